// fault_injector: starts the faults that last for a while, and ends them all after chaos_ms.

#ifndef REDLOCK_TESTS_SIM_FAULT_INJECTOR_H
#define REDLOCK_TESTS_SIM_FAULT_INJECTOR_H

#include <deque>

#include "sim/owners/owner_faults.h"
#include "sim/service.h"

namespace redlock::sim {

class fault_injector {
 public:
  fault_injector(run_state& run, layout& nodes, std::deque<machine>& machines,
                 std::deque<service>& services, checkers& all);

  // Call after each script that a server runs. This function may start a fault between two votes of
  // a round.
  void on_script(const server& on, const script_run& script);

 private:
  void schedule_next();
  void hit_voting_node(core::node_id id, std::size_t client);
  void thin_out_quorum(core::node_id id, std::size_t client);
  void disown(const script_run& renewal);
  void pause_long_lived_clients();
  void keep_fence_low(const server& on, const script_run& acquire);
  [[nodiscard]] const machine* draw_split_target();
  [[nodiscard]] real fault_end(ns longest);
  void strike(server& s, std::size_t client, ns longest);
  [[nodiscard]] bool is_allowed(fault f, const server& s, std::size_t client);
  void afflict_client(fault f, std::size_t client, const server& s, real end);
  void afflict_server(fault f, server& s, real end);
  void afflict_member(fault f, replicated_set& set, server& s, real end);
  void stop(server& s, real end);
  void restart(server& s, real end);
  void replace(server& s, real end);
  void cut_wakeups(path& p, real end);
  void disconnect_all(const server& s);
  [[nodiscard]] server& draw_stepping_server();
  void step_clock_forward(server& s);
  void forget(server& s);
  void lose_keys(server& s, bool is_noticed);
  void drop_keys(server& s, bool is_noticed);
  void calm_down();

  run_state& run_;
  layout& layout_;
  server_list& servers_ = layout_.servers();
  std::deque<machine>& machines_;
  std::deque<service>& services_;
  checkers& checkers_;
  owner_faults owners_{run_, servers_, machines_};
  real passed_at_ = 0;  // When the latest fault, and any guard that it causes, will be over.
  real disowns_from_ = 0;
  // With Sentinel or Cluster: the only server whose clock steps forward.
  server* stepping_ = nullptr;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_FAULT_INJECTOR_H
