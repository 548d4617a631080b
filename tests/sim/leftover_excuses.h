// leftover_excuses: decides on which nodes one operation may leave its key behind, although it has
// neither detached nor extended its token. These are the limits of rule R2. Each excuse needs a
// cause that the simulator has seen itself, and covers only the nodes that the cause affects.

#ifndef REDLOCK_TESTS_SIM_LEFTOVER_EXCUSES_H
#define REDLOCK_TESTS_SIM_LEFTOVER_EXCUSES_H

#include <array>
#include <optional>

#include "sim/machine.h"
#include "sim/timing/operation_record.h"

namespace redlock::sim {

class leftover_excuses {
 public:
  // `run` and `host` must outlive this object.
  leftover_excuses(const run_state& run, const machine& host, core::milliseconds ttl) noexcept
      : run_(run), host_(host), ttl_(length(ttl)) {}

  void on_write(const core::command& cmd) noexcept;
  void on_step(const operation_step& step) noexcept;
  // Call after a step in which the operation gives its releases up. `ended` is the number of its
  // manager's operations that neither wait nor hold.
  void on_releases_forgotten(std::size_t ended, std::size_t max_locks) noexcept;
  void on_manager_closed() noexcept { closed_ = unconfirmed_; }

  // Returns why the key may stay on the node at position `n` of the node list, if it may.
  [[nodiscard]] std::optional<exemption> of(core::node_id n) const noexcept;

 private:
  const run_state& run_;
  const machine& host_;
  const ns ttl_;
  // By node: when a command was last written, and when one that sets the key was.
  std::array<real, nodes_max> written_at_{}, key_written_at_{};
  core::node_set just_written_;  // The nodes with a write since the last step.
  core::node_set up_;
  core::node_set may_have_key_;  // The key was written, and no release has been confirmed since.
  core::node_set lost_command_;  // A command that sets the key was lost, and may still run (R4).
  // The nodes that have failed to confirm a release, or could not be sent one.
  core::node_set unconfirmed_;
  core::node_set delayed_, forgotten_, closed_;  // The nodes that each excuse covers.
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LEFTOVER_EXCUSES_H
