#include "core/safety/directory.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

bool knows_most(const witness_reply& reply, const std::vector<std::uint64_t>& masters) noexcept {
  const auto knows = [&reply](std::uint64_t id) {
    return std::ranges::binary_search(reply.node_ids, id);
  };
  return 2 * std::ranges::count_if(masters, knows) > std::ssize(masters);
}

}  // namespace

// V3: a witness counts once, however many addresses lead to it.
bool directory::on_reply(witness_reply reply) {
  check(reply.terms.size() == owners_.size());
  if (owners_witness_ && !reply.is_listed && !is_from_known_cluster(reply)) return false;
  raise_group_size(reply.group_size);
  if (!reply.master_ids.empty() && knows_most(reply, home_)) home_ = reply.master_ids;
  if (!reply.master_ids.empty() && reply.is_listed) {
    std::erase_if(seeds_, [&reply](const seed& s) { return s.from == reply.from; });
    seeds_.push_back({reply.from, reply.sent, reply.master_ids});
  }
  const auto known = std::ranges::find(replies_, reply.from, &witness_reply::from);
  if (known != replies_.end()) {
    if (known->sent > reply.sent) return true;
    replies_.erase(known);
  }
  const auto is_older = [&reply](const witness_reply& r) { return r.sent <= reply.sent; };
  const auto position = std::ranges::find_if(replies_, is_older);
  replies_.insert(position, std::move(reply));
  return true;
}

// V3: another cluster may have taken over an address that a master once had. A cluster to which a
// listed address has led is forgotten when none does any more, unless it is the one in use.
bool directory::is_from_known_cluster(const witness_reply& reply) const noexcept {
  return knows_most(reply, home_) ||
         std::ranges::any_of(seeds_, [&](const seed& s) { return knows_most(reply, s.masters); });
}

// The cluster in use changes only after all its nodes have fallen silent.
void directory::update_home(time_point now) {
  // Until there is one, nothing else tells the client's cluster from others.
  const time_point latest = home_.empty() && !seeds_.empty() ? seeds_.back().sent : now;
  std::erase_if(seeds_, [&](const seed& s) { return s.sent + witness_window_ <= latest; });
  const auto is_home = [this](const witness_reply& r) { return knows_most(r, home_); };
  if (!owners_witness_ || std::ranges::any_of(replies_, is_home)) return;
  for (const ownership& o : owners_) {
    const auto claim = std::ranges::find(replies_, o.of.server, &witness_reply::from);
    if (now >= o.confirmed_until || claim == replies_.end()) continue;
    if (std::ranges::all_of(seeds_, [&](const seed& s) { return knows_most(*claim, s.masters); })) {
      home_ = claim->master_ids;
    }
    return;
  }
}

std::size_t directory::listed_replies() const noexcept {
  return static_cast<std::size_t>(std::ranges::count(replies_, true, &witness_reply::is_listed));
}

void directory::raise_group_size(std::size_t to) noexcept {
  group_size_ = std::max(group_size_, to);
}

// V10: an isolated Sentinel that has forgotten its peers must not become a majority. A size below
// the number of replies shows that the Sentinels have yet to find each other again.
void directory::update_group_size() noexcept {
  std::size_t reported = 0;
  for (const witness_reply& r : replies_) reported = std::max(reported, r.group_size);
  if (2 * replies_.size() >= group_size_ && reported >= replies_.size()) group_size_ = reported;
}

void directory::update(time_point now) noexcept {
  while (!replies_.empty() && replies_.back().sent + witness_window_ <= now) replies_.pop_back();
  update_group_size();
  const bool is_failing_over = std::ranges::any_of(replies_, &witness_reply::is_failing_over);
  for (voter_id v = 0; v < owners_.size(); ++v) {
    update(v, now);
    owners_[v].is_failing_over = is_failing_over;
  }
  update_home(now);
}

void directory::update(voter_id v, time_point now) noexcept {
  ownership& known = owners_[v];
  std::optional<ownership> found;
  for (const witness_reply& claim : replies_) {
    const term named = claim.terms[v];
    if (named.server == 0 || (owners_witness_ && named.server != claim.from)) continue;
    if (found && found->of == named) continue;
    const std::optional<ownership> confirmed = confirm(v, claim);
    if (confirmed && found) {
      known = {.of = known.of, .is_disputed = true};
      return;
    }
    if (confirmed) found = confirmed;
  }
  if (found) {
    // A confirmation lasts for its window, so that news may spread without a gap in the votes.
    if (found->of == known.of) {
      found->confirmed_until = std::max(found->confirmed_until, known.confirmed_until);
    }
    known = *found;
  } else if (now < known.confirmed_until) {
    known.named_by_others_since.reset();
  } else {
    known = {.of = best_guess(v)};
  }
}

// In a cluster, `claim` is the owner's own reply.
std::optional<ownership> directory::confirm(voter_id v, const witness_reply& claim) const noexcept {
  const std::size_t majority = claim.witnesses / 2 + 1;
  // V6: an old and a new owner could each count themselves, and share no witness.
  const std::size_t others_needed = std::min(majority, claim.witnesses - (owners_witness_ ? 1 : 0));
  ownership result{.of = claim.terms[v]};
  if (others_needed == 0) result.named_by_others_since = claim.sent;
  std::size_t all = 0;
  std::size_t others = 0;
  std::size_t members = 0;
  std::optional<time_point> group_since;  // a majority of the whole group has named it (V10)
  for (const witness_reply& r : replies_) {
    if (!r.is_witness || r.masters != claim.masters || r.terms[v] != result.of) continue;
    if (++members == group_size_ / 2 + 1) group_since = r.sent;
    if (!owners_witness_ && !r.is_listed) continue;
    if (++all == majority) result.confirmed_until = r.sent + witness_window_;
    if (r.from != result.of.server && ++others == others_needed)
      result.named_by_others_since = r.sent;
  }
  if (all < majority) return {};
  if (group_size_ > claim.witnesses) {
    if (!group_since) return {};
    result.confirmed_until = std::min(result.confirmed_until, *group_since + witness_window_);
    result.named_by_others_since = std::min(result.named_by_others_since, group_since);
  }
  if (owners_witness_) {
    result.confirmed_until = std::min(result.confirmed_until, claim.sent + witness_window_);
  }
  return result;
}

// This only decides where releases go, and which server the client connects to.
term directory::best_guess(voter_id v) const noexcept {
  const term known = owners_[v].of;
  term best;
  for (const witness_reply& r : replies_) {
    const term named = r.terms[v];
    const bool is_better = best.server == 0 || named.epoch > best.epoch ||
                           (named.epoch == best.epoch && named == known);
    if (named.server != 0 && is_better) best = named;
  }
  return best.server != 0 ? best : known;
}

}  // namespace redlock::core
