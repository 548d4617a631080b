// machine: the host of one client. It has its own clocks, and can pause or die between any two
// events.

#ifndef REDLOCK_TESTS_SIM_MACHINE_H
#define REDLOCK_TESTS_SIM_MACHINE_H

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/link.h"

namespace redlock::sim {

// Returns a server's address. The port depends on the position in the node list, so that a server
// that is listed twice has two addresses.
[[nodiscard]] endpoint endpoint_of(core::node_id server, std::size_t position);

// How late the renewals of one operation were written (A2).
struct renewal_delay {
  // The last time that a renewal was written after its round had started.
  real written_late_at = 0;
  // The paths to the nodes to which the open renewal has not been written yet.
  std::vector<const path*> unwritten_on = {};
};

class machine {
 public:
  // `latencies` has the one-way delay to each zone.
  machine(run_state& run, std::size_t number, server_list& servers,
          const std::array<ns, zones>& latencies);

  // Returns an event loop for a lock_manager on this machine.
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
  // Returns the end of the latest pause, or 0 if the machine has never paused.
  [[nodiscard]] real resumes_at() const noexcept { return paused_until_; }
  // Returns `t`, or the end of the pause in which `t` falls. Only pauses that have begun are known.
  [[nodiscard]] real first_runs_from(real t) const noexcept;
  // Returns the time from which the machine has run for `span` until `t`, not counting its pauses.
  [[nodiscard]] real run_time_before(real t, ns span) const noexcept;
  [[nodiscard]] ns wall_error() const noexcept { return wall_error_; }
  [[nodiscard]] core::time_point local_time() const noexcept {
    return core::time_point{nanoseconds{clock.at(run_.now())}};
  }

  const std::size_t index;  // The client's number.
  const std::string name;
  const skewed_clock clock;
  std::map<std::string, std::vector<std::string>> names;  // The hosts to which each name resolves.
  real lookups_fail_until = 0;
  std::map<std::string, real> lookup_failed_at;  // By name: its latest failed lookup.

  std::deque<path> paths;  // By server.
  // True if the client reaches only the lead for a while after the faults have stopped.
  bool is_sick = false;
  std::map<std::string, renewal_delay, std::less<>> renewal_delays;  // By token base.
  // By token base: when a release was last written a second time, as after NOSCRIPT (B5).
  std::map<std::string, real> release_rewritten_at;
  // By resource: the token base of the last exclusive grant. The lease of a set shows only one of
  // its tokens, so the checkers find the others here.
  std::array<std::string, lock_keys.size()> last_exclusive_base;
  // When a reply last arrived that was slow enough to stall the admission queue (A3).
  real slow_reply_at = -1;
  // By resource: the latest time for which the client has evidence that the lock was held. The
  // evidence is a node's refusal, or the client's own lease.
  std::array<real, lock_keys.size()> saw_holder_until{};
  // By resource and node: when an attempt that only tries to re-enter was last refused (E6).
  std::array<std::array<std::optional<real>, nodes_max>, lock_keys.size()> reentry_refused_at{};

 private:
  class loop;

  void dispatch(platform::job j);
  void run_backlog();

  run_state& run_;
  ns wall_error_ = 0;
  std::size_t loops_ = 0;  // The number of event loops so far. Each lock_manager has one.
  bool is_alive_ = true;
  real paused_until_ = 0;
  std::vector<std::pair<real, real>> pauses_;  // The start and end of each pause.
  std::deque<platform::job> backlog_;          // The events that became due during a pause.
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_MACHINE_H
