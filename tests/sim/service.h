// service: one client program, which consists of a real lock_manager and the users that share it.

#ifndef REDLOCK_TESTS_SIM_SERVICE_H
#define REDLOCK_TESTS_SIM_SERVICE_H

#include <deque>

#include "sim/traced_platform.h"
#include "sim/user.h"

namespace redlock::sim {

// The options of a client that a rollout of the TTL limit changes (D11).
struct ttl_settings {
  core::milliseconds max_ttl{0};
  core::milliseconds ttl_limit{0};  // The limit of every node, or 0 for no limit.
};

class service {
 public:
  service(run_state& run, machine& host, const layout& servers, const node_list& nodes,
          checkers& all, loose_tokens& tokens);

  // Closes the lock_manager, as at the end of a process, and starts another with the new settings.
  void restart(const node_list& nodes);
  void restart(const ttl_settings& ttls);
  [[nodiscard]] const ttl_settings& ttls() const noexcept { return ttls_; }
  [[nodiscard]] bool has_crashed() const noexcept { return !host_.is_alive(); }
  [[nodiscard]] const node_list& nodes() const noexcept { return nodes_; }
  [[nodiscard]] bool is_restarting() const noexcept { return host_.is_alive() && closing_ > 0; }

  [[nodiscard]] bool is_done() const;
  void check();  // Call before virtual time advances.
  void check_at_rest() const;
  void shut_down() { managers_.clear(); }  // Runs the world until the managers have shut down.

 private:
  [[nodiscard]] bool has_recovered() const;
  void replace_manager();
  void start_manager(const node_list& nodes);
  void on_node_event(const event& e, real started);

  run_state& run_;
  machine& host_;
  const layout& layout_;
  checkers& checkers_;
  options options_;
  node_list nodes_;
  ttl_settings ttls_;
  contract_checker contract_{run_, host_, layout_, options_};
  workload work_;
  std::deque<user> users_;
  std::shared_ptr<traced_platform> platform_;  // The platform of the latest manager.
  std::deque<lock_manager> managers_;          // Only the last one is open.
  int closing_ = 0;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_SERVICE_H
