// release_checker: checks that one operation releases its key wherever it may have set it, also
// after a reconnection (rules R1, R2).

#ifndef REDLOCK_TESTS_SIM_RELEASE_CHECKER_H
#define REDLOCK_TESTS_SIM_RELEASE_CHECKER_H

#include <array>

#include "sim/load_checker.h"
#include "sim/operation_facts.h"

namespace redlock::sim {

class release_checker {
 public:
  // Where keys may be.
  void on_attempt() noexcept { unsure_ = {}; }
  void on_acquire_written(core::node_id n) noexcept { unsure_.insert(n); }
  void on_key_command(const core::command& cmd, ns now) noexcept;
  // Any reply but that to a release. `is_current`: it is about the last attempt.
  void on_vote(const core::reply& r, bool is_current) noexcept;

  // `was_granted`: the operation has held the lock, or releases for one that has.
  void on_release_reply(const core::reply& r, bool is_current, bool was_granted,
                        core::node_set up) noexcept;
  void on_forget_releases(std::size_t nodes) noexcept {
    maybe_free_ = core::node_set::first(nodes);
  }

  // `before` and `nodes` are the connections before and after the input.
  void judge_rollback(const core::outbox& out, core::attempt_id attempt,
                      const core::node_view& before, const core::node_view& nodes,
                      findings& found) const;
  void judge_owed(const core::outbox& out, const load_checker& load, const core::node_view& before,
                  const core::node_view& nodes, ns now, findings& found) const;

 private:
  core::node_set unsure_;                     // acquire written, and not known to be in vain
  core::node_set release_lost_;               // with its connection, of any attempt
  core::node_set maybe_free_;                 // a release may have been confirmed there
  std::array<ns, nodes_max> stands_until_{};  // at least so long a key may be there,
  std::array<ns, nodes_max> owed_until_{};    // and as of the loss of its release
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_RELEASE_CHECKER_H
