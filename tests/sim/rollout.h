// rollout: changes the node list of all clients, step by step, as docs/runbook.md describes.

#ifndef REDLOCK_TESTS_SIM_ROLLOUT_H
#define REDLOCK_TESTS_SIM_ROLLOUT_H

#include <algorithm>
#include <deque>

#include "sim/service.h"

namespace redlock::sim {

class rollout {
 public:
  // `votes`: how many there are, in the list or not.
  rollout(run_state& run, std::deque<service>& services, std::size_t votes)
      : run_(run), services_(services), votes_(votes), steps_left_(run.profile.rollouts) {
    run.at(run.random.upto(100 * ms), [this] { begin_step(); });
  }

 private:
  void begin_step() {
    if (steps_left_-- == 0 || run_.is_over) return;
    run_.seen.saw(fault::rollout);
    next_ = services_.front().nodes();
    const bool swaps = run_.profile.swap_nodes != 0;
    const bool grows =
        next_.size() < votes_ && (swaps || next_.size() == 1 || run_.random.of_1000(500));
    if (grows) {
      core::node_id unused = 0;
      while (std::ranges::count(next_, unused) != 0) ++unused;
      next_.push_back(unused);
    }
    if (!grows || swaps) next_.erase(next_.begin() + run_.random.upto(std::ssize(next_) - 1));
    for (service& s : services_) {
      run_.at(run_.now() + run_.random.upto(step_length), [this, &s] { s.restart(next_); });
    }
    run_.at(run_.now() + step_length, [this] { await_old_clients(); });
  }

  void await_old_clients() {
    if (run_.is_over) return;
    if (std::ranges::any_of(services_, &service::is_restarting)) {
      return run_.at(run_.now() + 20 * ms, [this] { await_old_clients(); });
    }
    // Detached tokens of the old list must have expired, too.
    const knob_value pause_ms = run_.profile.hand_over != 0 ? 2 * run_.profile.ttl_ms : 0;
    run_.at(run_.now() + pause_ms * ms, [this] { begin_step(); });
  }

  static constexpr ns step_length = 400 * ms;

  run_state& run_;
  std::deque<service>& services_;
  const std::size_t votes_;
  knob_value steps_left_;
  node_list next_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_ROLLOUT_H
