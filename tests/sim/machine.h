// machine: where a client runs. It has its own clocks, and can pause or die between any two events.

#ifndef REDLOCK_TESTS_SIM_MACHINE_H
#define REDLOCK_TESTS_SIM_MACHINE_H

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/link.h"

namespace redlock::sim {

// The address of a server. The port tells two addresses of one server apart.
[[nodiscard]] endpoint endpoint_of(core::node_id server, std::size_t position);

// How late the renewals of one operation were written (A2).
struct renewal_delay {
  real written_late_at = 0;  // its last write after the start of a round
  // The nodes to which its open round has yet to be written.
  std::vector<const path*> unwritten_on = {};
};

class machine {
 public:
  // `latencies`: one way, to each zone.
  machine(run_state& run, std::size_t number, server_list& servers,
          const std::array<ns, zones>& latencies);

  // The event loop for a lock_manager on this machine.
  [[nodiscard]] std::unique_ptr<platform::virtual_loop> make_loop();

  // Runs f on this machine at that time, or after the pause in which that time falls.
  template <class F>
  void at(real when, F f) {
    run_.at(when, [this, j = platform::job(std::move(f))]() mutable { dispatch(std::move(j)); });
  }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the closure owns the job

  void pause_until(real end);
  void die();
  // Lets a dead machine run again, so that its objects can be destroyed.
  void revive();

  [[nodiscard]] bool is_alive() const noexcept { return is_alive_; }
  [[nodiscard]] bool is_running() const noexcept {
    return is_alive_ && backlog_.empty() && paused_until_ <= run_.now();
  }
  [[nodiscard]] real resumes_at() const noexcept { return paused_until_; }  // 0: never paused
  // The first instant from `t` on that is not in a pause, as far as is known.
  [[nodiscard]] real first_runs_from(real t) const noexcept;
  [[nodiscard]] core::time_point local_time() const noexcept {
    return core::time_point{nanoseconds{clock.at(run_.now())}};
  }

  const std::size_t index;  // among the clients
  const std::string name;
  const skewed_clock clock;
  std::map<std::string, std::vector<std::string>> names;  // the hosts that a name resolves to
  real lookups_fail_until = 0;
  std::set<std::string> unresolved;  // the names for which a lookup has failed

  std::deque<path> paths;  // by server
  bool is_sick = false;    // reaches no quorum for a while, even after the faults have stopped
  std::map<std::string, renewal_delay, std::less<>> renewal_delays;  // by the base of the token
  // By key: the base of the last exclusive grant. A lease shows the token of only one resource.
  std::array<std::string, lock_keys.size()> last_exclusive_base;
  real slow_reply_at = -1;  // its last reply that took long enough to stall its queue (A3)
  // By key: its last refusal, or the end of the longest validity that it was granted.
  std::array<real, lock_keys.size()> saw_holder_until{};
  // By key and vote: the last refusal of an attempt that only looks for a re-entry (E6).
  std::array<std::array<std::optional<real>, nodes_max>, lock_keys.size()> reentry_refused_at{};

 private:
  class loop;

  void dispatch(platform::job j);
  void run_backlog();

  run_state& run_;
  ns wall_error_ = 0;
  bool is_alive_ = true;
  real paused_until_ = 0;
  std::vector<std::pair<real, real>> pauses_;  // their starts and ends
  std::deque<platform::job> backlog_;          // events that fell into a pause
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_MACHINE_H
