// server_table: what one client knows about each server that it connects to. It decides which
// servers take commands, how long they are guarded (D3, D4), and whether two addresses lead to the
// same server (D1).
//
//       connecting ───┐
//                     │ on_set_up()           on_hung()
//     reconnecting ───┼────────────► ready ◄───────────────► hung
//       ▲             │                │     on_answering()
//       │  disconnected                │
//       └────── on_reconnecting() ─────┘       on_down() leads from any state to `disconnected`.
//
// Each entry of the node list starts with one server, and a cluster gets more as its masters are
// found. The client carries out the effects that each input returns, and calls on_timer() at
// next_timer().

#ifndef REDLOCK_LIB_CORE_SAFETY_SERVER_TABLE_H
#define REDLOCK_LIB_CORE_SAFETY_SERVER_TABLE_H

#include <chrono>
#include <optional>
#include <span>
#include <vector>

#include "core/safety/clock_offset.h"
#include "core/safety/guard.h"
#include "core/safety/types.h"
#include "core/safety/voter_guard.h"

namespace redlock::core {

using server_id = std::uint16_t;
using server_list = std::vector<server_id>;

enum class server_state : std::uint8_t { connecting, ready, hung, reconnecting, disconnected };

class server_table {
 public:
  // What a server has told the client about itself during the handshake.
  struct server {
    // The hash of its replication ID, which changes when a replica is promoted.
    std::uint64_t replication = 0;
    bool promoted = false;                       // True if the server may once have been a replica.
    std::optional<std::chrono::seconds> uptime;  // Empty if the server did not identify itself.
    // True if the user has declared that it loses no data in a crash, and nothing contradicts that.
    bool durable = false;
    // A lower bound on the age of its promotion record, if it has one (D7).
    std::optional<nanoseconds> record_age = {};
    // The hash of the ID by which witnesses name the server; 0 for a standalone server.
    std::uint64_t id = 0;
  };

  // What the client must do after an input.
  struct effects {
    // These servers' clocks have stepped forward. Tell every operation (D4).
    server_list stepped = {};
    // These servers have a new connection. Tell every lease, so that it refills them (N8).
    server_list connected = {};
    server_list to_sample = {};  // Ask these servers for their clock and role.
    bool has_changed = false;    // A state or a guard has changed. Update the node tables.
  };

  // `configs` has one element for each entry of the node list. Server i starts as the server of
  // entry i.
  explicit server_table(std::vector<guard_config> configs);

  // Adds a further server for this entry of the node list.
  server_id add(std::size_t entry);
  // The address of server s has changed, or it has none any more. This resets the server's guard
  // and clock offset. REQUIRES: the server is not connected.
  void on_moved(server_id s) noexcept;

  // The handshake with server s has shown this hashed run ID; 0 if the server hides it.
  void on_introduced(server_id s, std::uint64_t process) noexcept;
  void on_seen_as_replica(server_id s) noexcept { servers_[s].guard.on_seen_as_replica(); }
  // The handshake has succeeded, so the server takes commands. `first` is the clock sample from the
  // handshake. `wall` is the client's wall clock minus `now`.
  effects on_set_up(server_id s, const server& info, const clock_sample& first, nanoseconds wall,
                    time_point now) noexcept;
  // The connection has ended or failed. `why` is unreachable, denied, duplicate or replica.
  effects on_down(server_id s, answer why) noexcept;
  // A healthy connection has broken, and the first reconnect is under way (A7).
  effects on_reconnecting(server_id s) noexcept;
  // The server has been silent for hung_timeout, but its connection stays open (D5).
  effects on_hung(server_id s) noexcept;
  // A hung server has answered on the same connection. Call this before handling the reply, so that
  // the guards apply to its votes.
  effects on_answering(server_id s) noexcept;

  // Takes a clock sample from a server that is up. `wall` is as for on_set_up().
  effects on_clock(server_id s, const clock_sample& sample, nanoseconds wall,
                   time_point now) noexcept;
  // Call this if the TIME command of a clock sample has failed. It ends the wait for that sample,
  // so that the next one can be requested.
  void on_no_clock(server_id s) noexcept { servers_[s].is_sampling = false; }
  // The server has confirmed that it is a master, in reply to an INFO sent at `sent`.
  // `was_promoted` is true if it may have been a replica since its previous reply.
  effects on_role(server_id s, std::uint64_t replication, bool was_promoted, time_point sent,
                  time_point now) noexcept;

  // The server's promotion record has this time, on the server's clock since 1970 (D7).
  effects on_record(server_id s, milliseconds recorded, time_point now) noexcept;

  // When the next clock sample is due; `never` if none is planned.
  [[nodiscard]] time_point next_timer() const noexcept;
  effects on_timer(time_point now) noexcept;

  [[nodiscard]] server_state state(server_id s) const noexcept { return servers_[s].state; }
  // Why a disconnected server takes no commands.
  [[nodiscard]] answer down_reason(server_id s) const noexcept { return servers_[s].down_reason; }
  // True if server s is disconnected because another entry of the node list uses the same server,
  // which must not vote twice (D1).
  [[nodiscard]] bool is_duplicate(server_id s) const noexcept;
  // Returns what the server said about itself on its latest connection.
  [[nodiscard]] server_identity identity(server_id s) const noexcept {
    const record& r = servers_[s];
    return {r.id, r.process, r.last_replication, r.master_since};
  }
  [[nodiscard]] guard::status guard_status(server_id s) const noexcept {
    return servers_[s].guard.current();
  }

  // True if the server is guarded because its clock is ahead of the client's, and no other server
  // has been sampled to compare it with (D4).
  [[nodiscard]] bool is_ahead_of_client(server_id s) const noexcept {
    return servers_[s].guard.is_ahead_of_client();
  }

  // Returns the offset of the servers' wall clocks from the client's boot clock, as
  // servers_offset() defines it. `wall` is the offset of the client's own wall clock.
  [[nodiscard]] nanoseconds wall_ahead(nanoseconds wall, time_point now) const noexcept;
  // Returns the most that the offset of one server can be, or `wall` if it was never sampled.
  [[nodiscard]] nanoseconds wall_ahead(server_id s, nanoseconds wall,
                                       time_point now) const noexcept {
    return servers_[s].offset.at(now).value_or(offset_bounds{wall, wall}).most;
  }

  // The result of check_registration(). If several entries of the node list lead to one server,
  // only the first of these entries may use the server. This holds even while the first entry is
  // disconnected, because a vote from before the disconnect may still count in an open round (D1).
  struct registration {
    // Set if an earlier entry uses the same server. The registering link must not use it then.
    std::optional<server_id> duplicate_of = {};
    server_list displaced = {};  // The links of later entries that must disconnect from the server.
    // Set if a later entry is still using the server. The registering link must reconnect later.
    std::optional<server_id> still_used_by = {};
    [[nodiscard]] bool is_accepted() const noexcept { return !duplicate_of && !still_used_by; }
  };
  // Decides whether link s may use the server that its handshake has just reached. One server must
  // never vote as two nodes, so only the first entry of the node list that leads to it may use it.
  //
  // If the link of a later entry is connected to the server, that link must disconnect. The
  // exception is a link in `busy`, which lists the links with outstanding commands: s must then
  // reconnect and try again. `tries` counts these retries. After a few of them, even a busy link
  // must disconnect.
  //
  // REQUIRES: if may_have_voted_for_later_entry(s), the commands queued for s have been withdrawn.
  [[nodiscard]] registration check_registration(server_id s, const server_list& busy,
                                                std::uint32_t tries) const;
  // True if a later entry of the node list has reached the same server as s.
  [[nodiscard]] bool may_have_voted_for_later_entry(server_id s) const noexcept;

 private:
  struct record {
    std::size_t entry = 0;  // The entry of the node list that the server belongs to.
    server_state state = server_state::connecting;
    answer down_reason = answer::unreachable;
    // The hash of the ID by which witnesses name the server; 0 for a standalone server.
    std::uint64_t id = 0;
    std::uint64_t process = 0;  // The hashed run ID from the latest handshake; 0 if hidden.

    core::guard guard;
    clock_offset offset;
    // The hashed run ID and replication ID from the last time that the server identified itself.
    std::uint64_t last_process = 0, last_replication = 0;
    time_point master_since{};  // Since when the server has provably been a master.
    time_point role_asked{};    // When the last answered INFO was sent, or the handshake ended.
    time_point next_sample{};
    time_point heard{};        // When the last clock sample arrived.
    bool is_sampling = false;  // True from a request for a sample until any sample arrives.

    [[nodiscard]] bool is_connected() const noexcept {
      return state == server_state::ready || state == server_state::hung;
    }
    [[nodiscard]] bool is_same_server(const record& other) const noexcept {
      return process != 0 && process == other.process;
    }
  };

  // Several records can describe the same server process. Returns the record with the newest clock
  // sample among those that have the same run ID as s. Returns s if the server hides its run ID.
  [[nodiscard]] server_id latest_of_server(server_id s) const noexcept;
  void on_sample(server_id s, const clock_sample& sample, nanoseconds wall, time_point now,
                 effects& e) noexcept;
  void compare_clocks(nanoseconds wall, time_point now, effects& e) noexcept;
  void note_step(server_id s, time_point now, effects& e) noexcept;

  std::vector<guard_config> configs_;
  std::vector<record> servers_;
  // Reusable buffers for computing medians.
  std::vector<nanoseconds> offsets_;
  mutable std::vector<offset_bounds> bounds_;
  // True if each clock has been compared with the median. A gap in any server's samples resets
  // this.
  bool is_compared_ = false;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_SERVER_TABLE_H
