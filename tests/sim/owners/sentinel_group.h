// sentinel_group: the state of the simulated Sentinels of one group, with the failover states of
// Redis's sentinel.c. Several Sentinels can lead a failover at once, a leader can wait long for the
// promotion or for a replica's sync, and hello messages arrive late and in any order.

#ifndef REDLOCK_TESTS_SIM_OWNERS_SENTINEL_GROUP_H
#define REDLOCK_TESTS_SIM_OWNERS_SENTINEL_GROUP_H

#include <array>
#include <functional>
#include <limits>
#include <vector>

#include "sim/server.h"

namespace redlock::sim {

class sentinel_group {
 public:
  // The first of `servers` starts as the master, with this epoch.
  sentinel_group(run_state& run, std::array<const server*, 2> servers,
                 const std::vector<const server*>& sentinels, std::uint64_t epoch);
  sentinel_group(const sentinel_group&) = delete;
  sentinel_group& operator=(const sentinel_group&) = delete;

  // Makes one or more Sentinels lead a failover to the server with the index `master`.
  void fail_over(std::size_t master);
  // Makes each leader that promotes a replica before `until` wait that long for another replica.
  void stall_syncs(real until) noexcept { syncs_from_ = until; }
  // Announces the present master to all Sentinels under a new epoch.
  void raise_epoch();
  void reset();  // Runs SENTINEL RESET on each Sentinel.
  void on_server_restarted();
  // Keeps the Sentinel from receiving or doing anything until `until`.
  void freeze(const server& s, real until);

  // Returns since when all Sentinels have shown the present master and one epoch, or the far future
  // if they do not agree yet.
  [[nodiscard]] real agreed_since() const noexcept;

  // True if every Sentinel has seen the result of the latest failover, and one is free to lead the
  // next. A leader has seen its result at the promotion, although it may still wait for other
  // replicas. The model `failovers` reads the promise's condition in the same way.
  [[nodiscard]] bool may_begin_failover() const;
  [[nodiscard]] bool is_leader(const server& s) const;  // True while `s` leads a failover.

  // Returns the reply of the Sentinel `from` to a subcommand of SENTINEL.
  [[nodiscard]] testing::resp_value answer(const server& from, std::string_view command) const;

 private:
  struct term {
    std::size_t master = 0;  // An index into `servers_`.
    std::uint64_t epoch = 0;

    friend bool operator==(term, term) = default;
  };
  enum class failover_state : std::uint8_t { none, wait_promotion, reconf_slaves };
  struct sentinel {
    const server* host = nullptr;
    term shown;
    std::uint64_t run_id = 0;  // The master's run ID, from the master's last reply to INFO.
    real info_at = 0;
    bool is_blank = false;  // True if a reset or a switch has erased the run ID since that reply.
    failover_state state = failover_state::none;
    term result = {};   // The outcome of the failover that this Sentinel leads.
    int failovers = 0;  // How many failovers it has begun.
    real frozen_until = 0;

    // Returns the term that this Sentinel puts in its hello messages. A leader names the promoted
    // replica in its hellos earlier than in its replies to clients.
    [[nodiscard]] term announced() const noexcept {
      return {state == failover_state::reconf_slaves ? result.master : shown.master, shown.epoch};
    }
  };

  // Runs `step` after the delay, or after the Sentinel's freeze if that ends later.
  void after(ns delay, sentinel& s, std::function<void()> step);
  [[nodiscard]] ns draw_delay(knob_value slow_of_1000);
  void begin_failover(sentinel& s, term result, bool is_elected);
  void on_promoted(sentinel& s);
  void send_hellos(const sentinel& from);
  void on_hello(sentinel& s, term heard);
  void switch_to(sentinel& s, std::size_t master);
  void ask_master(sentinel& s, ns delay);
  void on_idle();

  [[nodiscard]] testing::resp_value describe_master(const sentinel& s) const;
  [[nodiscard]] testing::resp_value describe_replica(const sentinel& s) const;

  run_state& run_;
  const std::array<const server*, 2> servers_;
  std::vector<sentinel> sentinels_;
  term latest_;      // The server that was promoted last, and the highest epoch.
  int pending_ = 0;  // The number of steps that after() has scheduled and not yet run.
  real syncs_from_ = 0;
  real idle_since_ = std::numeric_limits<real>::min();
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_SENTINEL_GROUP_H
