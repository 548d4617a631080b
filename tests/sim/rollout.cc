// Implements the steps of each runbook procedure, and the waits between them.

#include "sim/rollout.h"

#include <algorithm>
#include <utility>

namespace redlock::sim {

rollout::rollout(run_state& run, std::deque<service>& services, std::size_t votes)
    : run_(run), services_(services), votes_(votes), steps_left_(run.profile.rollouts) {
  const ns latest = run.profile.is_covered() ? run.profile.chaos_ms * ms / 3 : 100 * ms;
  run.at(run.random.upto(latest), [this] { begin_change(); });
}

template <class Settings>
void rollout::roll_out(const Settings& next, step then) {
  const ns duration = (run_.profile.is_covered() ? 4'000 : 400) * ms;
  for (service& s : services_) {
    run_.at(run_.now() + run_.random.upto(duration), [&s, next] { s.restart(next); });
  }
  run_.at(run_.now() + duration, [this, then = std::move(then)] { await_old_clients(then); });
}

void rollout::await_old_clients(step then) {
  if (run_.is_over) return;
  if (std::ranges::none_of(services_, &service::is_restarting)) return then();
  run_.at(run_.now() + 20 * ms, [this, then = std::move(then)] { await_old_clients(then); });
}

void rollout::begin_change() {
  const fault_profile& p = run_.profile;
  if (run_.is_over || (p.is_covered() && run_.is_calm)) return;
  if (steps_left_-- > 0) return change_node_list();
  if (p.ttl_limit_ms == 0 || run_.is_calm) return;
  services_.front().ttls().ttl_limit.count() == p.ttl_limit_ms ? raise_ttl_limit()
                                                               : lower_ttl_limit();
}

void rollout::change_node_list() {
  run_.seen.saw(fault::rollout);
  node_list next = services_.front().nodes();
  const bool swaps = run_.profile.swap_nodes != 0;
  const bool grows =
      next.size() < votes_ && (swaps || next.size() == 1 || run_.random.of_1000(500));
  if (grows) {
    core::node_id unused = 0;
    while (std::ranges::count(next, unused) != 0) ++unused;
    next.push_back(unused);
  }
  if (!grows || swaps) next.erase(next.begin() + run_.random.upto(std::ssize(next) - 1));
  roll_out(next,
           [this] { run_.at(run_.now() + wait_for_old_locks(), [this] { begin_change(); }); });
}

// Returns how long to wait before the next change of the node list. After two changes, a quorum of
// the new list may share no node with a quorum of the old list. So the old list's detached tokens
// and the locks of its crashed clients must expire first, and the servers' clocks must pass its
// fences.
ns rollout::wait_for_old_locks() const {
  const fault_profile& p = run_.profile;
  const ns for_tokens = p.hand_over != 0 ? 2 * p.ttl_ms * ms : 0;
  if (p.hasty_rollouts != 0) return for_tokens;
  if (p.is_covered()) return p.guard_length();
  const bool has_crash = std::ranges::any_of(services_, &service::has_crashed);
  return std::max(for_tokens, has_crash ? p.guard_length() : 0);
}

void rollout::lower_ttl_limit() {
  const core::milliseconds low{run_.profile.ttl_limit_ms};
  const core::milliseconds high{run_.profile.ttl_ms};
  roll_out(ttl_settings{.max_ttl = low, .ttl_limit = high}, [this, low, high] {
    run_.at(run_.now() + length(high), [this, low] {
      if (run_.is_calm) return;
      run_.seen.saw(fault::ttl_limit_change);
      roll_out(ttl_settings{.max_ttl = low, .ttl_limit = low}, [this] { begin_change(); });
    });
  });
}

void rollout::raise_ttl_limit() {
  const core::milliseconds low{run_.profile.ttl_limit_ms};
  const core::milliseconds high{run_.profile.ttl_ms};
  run_.seen.saw(fault::ttl_limit_change);
  roll_out(ttl_settings{.max_ttl = low, .ttl_limit = high}, [this, high] {
    if (run_.is_calm) return;
    roll_out(ttl_settings{.max_ttl = high, .ttl_limit = high}, [this] { begin_change(); });
  });
}

}  // namespace redlock::sim
