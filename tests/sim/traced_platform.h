// traced_platform: runs one lock_manager on a machine, and shows its operations to the checkers.

#ifndef REDLOCK_TESTS_SIM_TRACED_PLATFORM_H
#define REDLOCK_TESTS_SIM_TRACED_PLATFORM_H

#include "api/runtime/virtual_platform.h"
#include "client/operations/operation_tracer.h"
#include "sim/contention_checker.h"
#include "sim/invariant_checker.h"
#include "sim/liveness_checker.h"
#include "sim/valid_until_checker.h"

namespace redlock::sim {

struct checkers {
  checkers(run_state& run, layout& of)
      : nodes(of),
        safety(run, nodes.servers(), operations),
        valid_until(run),
        liveness(run, nodes, operations),
        contention(run, nodes.servers(), operations) {}
  layout& nodes;
  operation_list operations;
  invariant_checker safety;
  valid_until_checker valid_until;
  liveness_checker liveness;
  contention_checker contention;
};

class traced_platform final : public detail::virtual_platform, private client::operation_tracer {
 public:
  traced_platform(run_state& run, machine& host, node_list nodes, core::milliseconds guarded_ttl,
                  checkers& all)
      : run_(run),
        host_(host),
        nodes_(std::move(nodes)),
        guarded_ttl_(guarded_ttl),
        checkers_(all) {}

  std::unique_ptr<platform::virtual_loop> make_loop(const options& o) override {
    max_locks_ = o.max_locks;
    return host_.make_loop();
  }
  client::operation_tracer* tracer() noexcept override { return this; }
  [[nodiscard]] client::internal_limits limits() const noexcept override;
  // Call when the user closes the manager.
  void on_closing() noexcept { closing_since_ = std::min(closing_since_, run_.now()); }

 private:
  void on_open(const core::lock_operation& c, std::string_view key, std::string_view owner,
               std::string_view token) noexcept override;
  void on_input(const core::lock_operation& c, const client::operation_input& input,
                const core::outbox& out, core::time_point now) noexcept override;
  void on_write(const core::lock_operation& c, const core::command& command,
                core::time_point now) noexcept override;
  void on_close(const core::lock_operation& c) noexcept override;

  [[nodiscard]] traced_operation& find(const core::lock_operation& c) noexcept;
  void check_safety(traced_operation& c, const client::operation_input& input,
                    const core::outbox& out);
  void check_timing(traced_operation& c, const client::operation_input& input,
                    const core::outbox& out);
  void note_input(traced_operation& c, const client::operation_input& input);
  void on_reply(traced_operation& c, const core::reply& r);
  void note_unwritten_renewal(const traced_operation& c);
  void note_holder(const traced_operation& c, const client::operation_input& input);
  void check_burst(const core::lock_operation& c, core::event told);
  void count_nodes(const core::node_view& known);

  run_state& run_;
  machine& host_;
  const node_list nodes_;
  const core::milliseconds guarded_ttl_;
  checkers& checkers_;
  core::node_set guarded_;  // The nodes that were guarded at the last input.
  std::size_t max_locks_ = 0;
  real closing_since_ = no_time;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TRACED_PLATFORM_H
