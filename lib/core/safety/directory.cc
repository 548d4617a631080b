#include "core/safety/directory.h"

#include <algorithm>
#include <utility>

namespace redlock::core {
namespace {

// True if the witness knows more than half of these masters, and so belongs to their cluster.
bool knows_most(const witness_reply& reply, const std::vector<std::uint64_t>& masters) noexcept {
  const auto knows = [&reply](std::uint64_t id) {
    return std::ranges::binary_search(reply.node_ids, id);
  };
  return 2 * std::ranges::count_if(masters, knows) > std::ssize(masters);
}

}  // namespace

// Replies are stored by witness ID, so that a witness with several addresses counts once (V3).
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

// True if the reply comes from a known cluster (V3). A cluster is known if this client takes its
// locks there, or if the cluster has recently replied at an address in the user's node list.
//
// Addresses get reused, so an address that a cluster announces may lead to an unrelated cluster.
bool directory::is_from_known_cluster(const witness_reply& reply) const noexcept {
  return knows_most(reply, home_) ||
         std::ranges::any_of(seeds_, [&](const seed& s) { return knows_most(reply, s.masters); });
}

// Chooses the home cluster: the one in which this client takes its locks. The choice can change
// only when no node of the current home cluster replies any more.
void directory::update_home(time_point now) {
  // `seeds_` holds the replies from addresses in the user's node list. Until the home cluster is
  // known, only these replies identify the user's cluster. So keep the latest of them, however old
  // they are.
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

// Sets the assumed number of Sentinels to the largest group size that any of them reports (V10).
//
// This changes the number only if at least half of the Sentinels assumed so far have replied.
// Otherwise an isolated Sentinel that has forgotten its peers would be a majority by itself.
//
// The reported size must also be at least the number of replies. A smaller size means that the
// Sentinels have not found each other yet.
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
    // Never shorten a confirmation, so that the votes have no gap while the witnesses catch up.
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

// Returns the ownership if a majority of the witnesses name the same term as `claim` does. In a
// cluster, `claim` must be the owner's own reply.
std::optional<ownership> directory::confirm(voter_id v, const witness_reply& claim) const noexcept {
  const std::size_t majority = claim.witnesses / 2 + 1;
  // A marker may be written only if a majority of the witnesses name the term, and the owner's own
  // reply does not count towards that majority (V6). Otherwise an old and a new owner could each
  // count itself, and reach two majorities with no witness in common. A cluster of one or two
  // masters has too few other masters for a majority, so there it is enough that all others name
  // the term.
  const std::size_t others_needed = std::min(majority, claim.witnesses - (owners_witness_ ? 1 : 0));
  ownership result{.of = claim.terms[v]};
  if (others_needed == 0) result.named_by_others_since = claim.sent;
  std::size_t all = 0;
  std::size_t others = 0;
  std::size_t members = 0;
  // Set once a majority of all Sentinels, listed in the URI or not, have named the term (V10). The
  // value is when the oldest of their polls was sent.
  std::optional<time_point> group_since;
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

// Returns the term with the highest epoch that any witness names. This guess never makes a vote
// count. It only decides which server the client connects to, and so where releases go.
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
