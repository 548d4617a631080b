#include "client/topology/witness_group.h"

#include <algorithm>
#include <set>
#include <string>

namespace redlock::client {
namespace {

// To stay readable, an error message lists at most this many reasons, and at most this many
// witnesses for each reason.
constexpr std::size_t failures_named_max = 3;
// Bounds the extra connections that a client opens when no master replies.
constexpr std::size_t replicas_polled_max = 8;

// Removes the first witness from `failed`, along with all others that have the same error message.
// Returns their names, followed by that message.
std::string take_same_failures(std::vector<const witness_link*>& failed) {
  const std::string reason = failed.front()->failure()->message;
  const auto is_same = [&reason](const witness_link* s) { return s->failure()->message == reason; };
  std::string names;
  std::size_t count = 0;
  for (const witness_link* const s : failed) {
    if (!is_same(s) || ++count > failures_named_max) continue;
    names += count == 1 ? s->name() : ", " + s->address().name();
  }
  if (count > failures_named_max)
    names += " and " + std::to_string(count - failures_named_max) + " more";
  std::erase_if(failed, is_same);
  return names + ": " + reason;
}

}  // namespace

void witness_group::start(core::time_point now) noexcept {
  on_time(now);
  update(now);
}

void witness_group::stop() noexcept {
  next_poll_ = core::never;
  loop_.timers().clear(*this);
  loop_.timers().clear(slow_timer_);
  for (const auto& s : links_) s->stop();
}

void witness_group::on_time(core::time_point now) noexcept {
  if (has_paused(now)) {
    for (const auto& s : links_) s->refresh(now);
    listener_.on_paused(now);
  }
  polled_at_ = now;
  next_poll_ = now + guard_config_.poll_every();
  loop_.timers().set(*this, next_poll_);
  poll_or_reconnect(now);
  if (!listener_.polls_masters()) addresses_.forget_failures();
  const bool has_failure =
      std::ranges::any_of(links_, [](const auto& s) { return s->failure().has_value(); });
  if (has_failure || directory_.replies() < directory_.group_size())
    listener_.on_replies_missing(now);
}

// Keeps the polls at least a quarter of the usual interval apart. Otherwise many clients together
// would overload servers that are already in trouble.
void witness_group::poll_soon(core::time_point now) noexcept {
  if (next_poll_ == core::never) return;
  next_poll_ = std::min(next_poll_, std::max(now, polled_at_ + guard_config_.poll_every() / 4));
  loop_.timers().set(*this, next_poll_);
}

// Polls each witness, and replaces its connection if that may be stale. A connection is stale if
// its address now belongs to another server.
//
// There are two signs of a stale connection. If the listener is_stuck(), every connection may be
// stale. A single connection may be stale if it works while the master_link to the same address
// fails. Connections are replaced only after such signs have lasted for two witness windows.
void witness_group::poll_or_reconnect(core::time_point now) {
  const bool is_stuck = listener_.is_stuck(now);
  const auto is_suspect = [&](const auto& s) {
    return is_stuck || (s->server() != 0 && listener_.connected_master_at(s->address()) == 0U);
  };
  const bool has_suspect = std::ranges::any_of(links_, is_suspect);
  const bool is_due = now >= reconnect_at_;
  if (!has_suspect || is_due) reconnect_at_ = core::never;
  if (has_suspect) reconnect_at_ = std::min(reconnect_at_, now + 2 * guard_config_.witness_window);
  for (const auto& s : links_) {
    if (is_due && is_suspect(s)) s->reconnect(now);
    s->poll(now);
  }
}

const char* witness_group::on_report(const witness_link& from, protocol::topology_report report,
                                     core::time_point now) noexcept {
  listener_.on_witnesses_changed(now);
  const membership who = listener_.on_report(from, report);
  if (who == membership::unknown) return "its ID is unknown to the listed Sentinels";
  if (who == membership::duplicate) return nullptr;
  if (!directory_.on_reply(report.reply)) return "it belongs to another cluster";
  addresses_.on_report(report, from.address(), now);
  if (!report.replicas.empty()) replicas_.clear();
  for (const protocol::announced_server& r : report.replicas) {
    if (replicas_.size() >= replicas_polled_max) break;
    replicas_.push_back(r.address);
    if (!r.alternative.host.empty()) replicas_.push_back(r.alternative);
  }
  return addresses_.is_unexpected(report.reply.from, from.address())
             ? "it is not the master that is announced at this address"
             : nullptr;
}

protocol::reachability witness_group::reachability_of(std::uint64_t master,
                                                      const server_address& at,
                                                      core::time_point now) const noexcept {
  using enum protocol::reachability;
  if (master == 0) return unknown;
  const auto found = std::ranges::find(links_, at, &witness_link::address);
  const witness_link* const witness = found != links_.end() ? found->get() : nullptr;
  const std::optional<std::uint64_t> voter = listener_.connected_master_at(at);
  if (voter.value_or(0) != 0 && voter != master) return failed;
  // The address counts as gone if new connections to it fail, both for polls and for the
  // master_link. An old polling connection that still works does not make it reachable.
  const bool is_gone = witness != nullptr && witness->refuses_connections() && voter == 0U;
  if (witness != nullptr && witness->server() == master && !is_gone) return reachable;
  const bool polls_fail = witness != nullptr && (witness->server() != 0 || witness->failure() ||
                                                 now >= witness->slow_at());
  if (voter == master) return polls_fail ? votes_only : reachable;
  return voter || polls_fail ? failed : unknown;
}

bool witness_group::has_tried(const server_address& at) const noexcept {
  return std::ranges::any_of(
      links_, [&at](const auto& s) { return s->address() == at && !s->awaits_first_reply(); });
}

void witness_group::update(core::time_point now) noexcept {
  // After a pause of the client, this can run before the poll timer. Handle the pause first, so
  // that the witnesses are not blamed for replies that expired during it (A4).
  if (has_paused(now)) on_time(now);
  const auto was_tried = [this](const server_address& at) { return has_tried(at); };
  if (!listener_.is_probing() || std::ranges::all_of(listener_.unlisted_witnesses(), was_tried)) {
    listener_.end_probe();
    directory_.update(now);
  }
  addresses_.choose([&](std::uint64_t master, const server_address& at) {
    return reachability_of(master, at, now);
  });
  std::vector<server_address> wanted = addresses_to_poll();
  for (const auto& s : links_) {
    if (!s->address().host.empty() && std::erase(wanted, s->address()) == 0) s->stop();
    if (s->failure()) s->rename(addresses_.host_name_at(s->address()));
  }
  for (const server_address& at : wanted) {
    auto unused =
        std::ranges::find_if(links_, [](const auto& s) { return s->address().host.empty(); });
    if (unused == links_.end()) {
      unused = links_.insert(unused, listener_.make_witness({loop_, settings_, entry_, *this}));
    }
    (*unused)->start(at, addresses_.host_name_at(at), now);
  }
  core::time_point next_slow = core::never;
  for (const auto& s : links_) {
    if (s->slow_at() > now) next_slow = std::min(next_slow, s->slow_at());
  }
  loop_.timers().set(slow_timer_, next_slow);
}

// The addresses in the URI are always polled, so that the client notices if they lead to different
// clusters.
std::vector<server_address> witness_group::addresses_to_poll() const {
  const endpoint& listed = settings_.nodes[entry_];
  std::vector<server_address> all;
  const auto add = [&all](const server_address& at) {
    if (!at.host.empty() && std::ranges::count(all, at) == 0) all.push_back(at);
  };
  add({listed.host, listed.port});
  std::ranges::for_each(listed.more_addresses, add);
  std::ranges::for_each(listener_.unlisted_witnesses(), add);
  return all;
}

std::vector<server_address> witness_group::announced_servers() const {
  std::vector<server_address> all = addresses_.addresses_to_poll();
  if (!directory_.has_replies()) all.insert(all.end(), replicas_.begin(), replicas_.end());
  return all;
}

bool witness_group::awaits_first_replies() const noexcept {
  return listener_.is_probing() ||
         std::ranges::any_of(links_, [](const auto& s) { return s->awaits_first_reply(); });
}

bool witness_group::misses_master(const server_address& at) const noexcept {
  return std::ranges::any_of(links_, [&at](const auto& s) { return s->misses_master(at); });
}

bool witness_group::lists_one_twice() const {
  std::set<std::uint64_t> seen;
  return std::ranges::any_of(links_, [&](const auto& s) {
    return s->server() != 0 && protocol::is_listed(s->address(), settings_.nodes[entry_]) &&
           !seen.insert(s->server()).second;
  });
}

protocol::connect_error witness_group::failures() const {
  std::size_t polled = 0;
  std::vector<const witness_link*> failed;
  for (const auto& s : links_) {
    polled += s->address().host.empty() ? 0 : 1;
    if (s->failure()) failed.push_back(s.get());
  }
  const auto is_denied = [](const witness_link* s) {
    return s->failure()->down_reason == answer::denied;
  };
  const auto denied = static_cast<std::size_t>(std::ranges::count_if(failed, is_denied));
  std::stable_partition(failed.begin(), failed.end(), is_denied);
  protocol::connect_error result;
  if (denied > 0 && polled - denied <= polled / 2) result = *failed.front()->failure();
  if (!failed.empty()) result.trouble = failed.front()->failure()->trouble;
  std::vector<std::string> reasons;
  for (const auto& s : links_) {
    if (!s->leads_failover()) continue;
    reasons.push_back(s->name() + " leads a failover, and names no master until that is over");
    using enum protocol::node_trouble;
    if (result.trouble == unknown) result.trouble = failed.empty() ? failover : lost_master;
  }
  while (!failed.empty()) reasons.push_back(take_same_failures(failed));
  result.message.clear();
  for (std::size_t i = 0; i < std::min(reasons.size(), failures_named_max); ++i) {
    result.message.append(i > 0 ? "; " : "").append(reasons[i]);
  }
  if (reasons.size() > failures_named_max) {
    result.message += "; and " + std::to_string(reasons.size() - failures_named_max) + " more";
  }
  return result;
}

}  // namespace redlock::client
