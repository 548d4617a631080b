// leftover_excuses: decides on which nodes one operation may leave its key behind, even without a
// detach or a last extension. These excuses are the cases in which a client cannot complete its
// release (R2). Each excuse needs a cause that the simulator has seen itself, and covers only the
// nodes that the cause affects.

#ifndef REDLOCK_TESTS_SIM_LEFTOVER_EXCUSES_H
#define REDLOCK_TESTS_SIM_LEFTOVER_EXCUSES_H

#include <array>
#include <optional>

#include "sim/machine.h"
#include "sim/timing/operation_record.h"

namespace redlock::sim {

class leftover_excuses {
 public:
  // `run`, `host` and `nodes` must outlive this object.
  leftover_excuses(const run_state& run, const machine& host, const node_list& nodes,
                   const core::lock_config& config) noexcept
      : run_(run),
        host_(host),
        nodes_(nodes),
        ttl_(length(config.ttl)),
        timeout_(config.node_timeout.count()) {}

  void on_write(const core::command& cmd) noexcept;
  void on_step(const operation_step& step) noexcept;
  // Call after a step in which the operation stops resending its releases. `ended` is the number of
  // its manager's operations that neither wait for a lock nor hold one.
  void on_releases_forgotten(std::size_t ended, std::size_t max_locks) noexcept;
  // `since` is when the user closed the manager.
  void on_manager_closed(real since) noexcept;

  // Returns why the key may stay on the node at position `n` of the node list, or nothing if the
  // key must be gone.
  [[nodiscard]] std::optional<exemption> of(core::node_id n) const noexcept;

 private:
  [[nodiscard]] core::node_set disturbed() const noexcept;

  const run_state& run_;
  const machine& host_;
  const node_list& nodes_;
  const ns ttl_, timeout_;
  // By node: when any command was last written, and when a command that sets the key was last
  // written.
  std::array<real, nodes_max> written_at_{}, key_written_at_{};
  core::node_set just_written_;  // The nodes with a write since the last step.
  core::node_set up_;            // As the client sees them. This can only narrow an excuse.
  // The nodes that were sent the key, and have confirmed no release since.
  core::node_set may_have_key_;
  // The nodes for which a command that sets the key was lost with its connection. That command may
  // still run (R4).
  core::node_set lost_command_;
  // The nodes that have failed to confirm a release, or could not be sent one.
  core::node_set unconfirmed_;
  // The nodes that have the exemption delayed_command, forgotten_releases or closed_unfinished,
  // respectively.
  core::node_set delayed_, forgotten_, closed_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LEFTOVER_EXCUSES_H
