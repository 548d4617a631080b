// server_table: what one client knows of the servers that it connects to: which take commands,
// their guards (D3, D4), and which are the same server (D1).
//
//            on_set_up()
//     fresh ───────────► ready ◄─────────────► away, for a reason
//        │                      on_down(), on_set_up()    ▲
//        └────────────────────────────────────────────────┘
//                     on_down(): the first set-up has failed
//
// Each entry of the node list has one server, and a cluster gets more as they are found. The client
// carries out the effects that an input returns, and calls on_timer() at next_timer().

#ifndef REDLOCK_LIB_CORE_SAFETY_SERVER_TABLE_H
#define REDLOCK_LIB_CORE_SAFETY_SERVER_TABLE_H

#include <chrono>
#include <optional>
#include <span>
#include <vector>

#include "core/safety/guard.h"
#include "core/safety/types.h"
#include "core/safety/voter_guard.h"

namespace redlock::core {

using server_id = std::uint16_t;
using server_list = std::vector<server_id>;

enum class server_state : std::uint8_t { connecting, ready, disconnected };

class server_table {
 public:
  // What a server says about itself when a connection to it is set up. Its random ids are hashed to
  // numbers.
  struct server {
    std::uint64_t replication = 0;               // also drawn anew when a replica becomes a master
    bool promoted = false;                       // it may have been a replica
    std::optional<std::chrono::seconds> uptime;  // `nullopt`: it did not say who it is
    bool durable = false;  // declared to lose nothing in a crash, unless its settings differ
    std::optional<nanoseconds> record_age = {};  // at least, if it has a promotion record (D7)
    std::uint64_t id = 0;  // as witnesses name it; 0: it is standalone, and has no markers
  };

  // What the client must do after an input.
  struct effects {
    server_list stepped = {};    // their clocks went forward: tell every operation (D4)
    server_list connected = {};  // they have a new connection: tell every lease (N8)
    server_list to_sample = {};  // ask them for their clock and role
    bool has_changed = false;    // a state or a guard has: review the node tables
  };

  // There is one config for each entry. The first servers have the numbers of their entries.
  explicit server_table(std::vector<guard_config> configs);

  server_id add(std::size_t entry);
  // It stands for another address from now on, or for none. REQUIRES: it is not up.
  void on_moved(server_id s, bool has_address) noexcept;

  // The connection that is being set up leads to this process; 0: it does not say.
  void on_introduced(server_id s, std::uint64_t process) noexcept;
  void on_seen_as_replica(server_id s) noexcept { servers_[s].guard.on_seen_as_replica(); }
  // It takes commands from now on. `first`: its clock, as seen during the set-up. `wall`: how far
  // our wall clock is ahead of the clock of `now`.
  effects on_set_up(server_id s, const server& info, const clock_sample& first, nanoseconds wall,
                    time_point now) noexcept;
  effects on_down(server_id s, answer why) noexcept;  // unreachable, denied, duplicate or replica

  // What it says while it is up.
  effects on_clock(server_id s, const clock_sample& sample, nanoseconds wall,
                   time_point now) noexcept;
  void on_no_clock(server_id s) noexcept { servers_[s].is_sampling = false; }
  // It is a master, in answer to a request sent at `sent`. `was_promoted`: it may have been a
  // replica since the previous answer.
  effects on_role(server_id s, std::uint64_t replication, bool was_promoted, time_point sent,
                  time_point now) noexcept;

  [[nodiscard]] time_point next_timer() const noexcept;  // `never`: no sample is planned
  effects on_timer(time_point now) noexcept;

  [[nodiscard]] server_state state(server_id s) const noexcept { return servers_[s].state; }
  // Why it takes no commands while it is away.
  [[nodiscard]] answer down_reason(server_id s) const noexcept { return servers_[s].down_reason; }
  // True if it is away, and its server counts for another entry (D1).
  [[nodiscard]] bool is_duplicate(server_id s) const noexcept;
  // Of its last connection.
  [[nodiscard]] server_identity identity(server_id s) const noexcept {
    const record& r = servers_[s];
    return {r.id, r.process, r.last_replication, r.master_since};
  }
  [[nodiscard]] guard::status guard_status(server_id s) const noexcept {
    return servers_[s].guard.current();
  }

  // True if its clock is ahead of ours, and no other server has been sampled (D4).
  [[nodiscard]] bool is_ahead_of_client(server_id s) const noexcept {
    return servers_[s].guard.is_ahead_of_client();
  }

  // How far the servers' wall clocks are ahead of the clock of `now`: the median, so that no few
  // wrong ones matter. A server that was never seen counts as having ours, which is `wall` ahead.
  [[nodiscard]] nanoseconds wall_ahead(nanoseconds wall) const noexcept;
  // The same of one server.
  [[nodiscard]] nanoseconds wall_ahead(server_id s, nanoseconds wall) const noexcept {
    return servers_[s].guard.ahead_at_most().value_or(wall);
  }

  // A server counts once, for the first of its entries, even while that is down: its vote may
  // already count in a round under way (D1).
  struct registration {
    std::optional<server_id> duplicate_of = {};  // the server counts for this one, not for s
    server_list displaced = {};                  // the server no longer counts for these
    std::optional<server_id> still_used_by =
        {};  // still counts for this one; s must reconnect later
    [[nodiscard]] bool is_accepted() const noexcept { return !duplicate_of && !still_used_by; }
  };
  // Whether the server counts for s, whose set-up has ended. No round may ask a server as two
  // entries. If it counted for a later one, it still does while that is `busy` with commands, for a
  // limited number of `tries`. REQUIRES: if may_have_voted_for_later_entry(s), the commands that
  // waited for s were withdrawn.
  [[nodiscard]] registration check_registration(server_id s, const server_list& busy,
                                                std::uint32_t tries) const;
  [[nodiscard]] bool may_have_voted_for_later_entry(server_id s) const noexcept;

 private:
  struct record {
    std::size_t entry = 0;
    bool has_address = true;
    server_state state = server_state::connecting;
    answer down_reason = answer::unreachable;
    std::uint64_t id = 0;
    std::uint64_t process = 0;

    core::guard guard;
    std::uint64_t last_process = 0, last_replication = 0;  // by the last that said who it is
    time_point master_since{};                             // see server_identity
    time_point role_asked{};
    time_point next_sample{};
    time_point heard{};  // when its clock was last seen, or it was set up
    bool is_sampling = false;

    [[nodiscard]] bool is_same_server(const record& other) const noexcept {
      return process != 0 && process == other.process;
    }
  };

  // Of the records of the same server as s, the one heard last; s itself if the server has not said
  // who it is.
  [[nodiscard]] server_id latest_of_server(server_id s) const noexcept;
  void on_sample(server_id s, const clock_sample& sample, nanoseconds wall, time_point now,
                 effects& e) noexcept;
  void compare_clocks(nanoseconds wall, time_point now, effects& e) noexcept;
  void note_step(server_id s, time_point now, effects& e) noexcept;

  std::vector<guard_config> configs_;
  std::vector<record> servers_;
  mutable std::vector<nanoseconds> offsets_;  // room for a median
  bool is_compared_ = false;  // each clock with the others, since the last began to be watched
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_SERVER_TABLE_H
