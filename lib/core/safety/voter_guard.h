// voter_guard: decides when the votes of one voter of a Sentinel group or a cluster count. The
// witnesses must confirm the voting server as the owner (V4). The voter's marker must name that
// owner (V5), and be old enough (V7). The guard also decides when to write the marker, and whether
// the new marker may keep the age of the old one (V11).

#ifndef REDLOCK_LIB_CORE_SAFETY_VOTER_GUARD_H
#define REDLOCK_LIB_CORE_SAFETY_VOTER_GUARD_H

#include <optional>

#include "core/safety/directory.h"
#include "core/safety/guard.h"

namespace redlock::core {

// What a server has said about itself on the connection that carries the votes. Each ID is a hash,
// and 0 if the server did not say.
struct server_identity {
  std::uint64_t id = 0;           // The ID by which witnesses name the server.
  std::uint64_t process = 0;      // Its run ID.
  std::uint64_t replication = 0;  // Its replication ID.
  // Since this time, the server has provably been a master: on one connection, without a promotion
  // and without a gap in the checks of its role.
  time_point master_since{};
};

// The value of a marker key. It says since when one server process has owned a voter without losing
// data.
struct marker {
  struct identity {
    std::uint64_t process = 0;
    std::uint64_t replication = 0;
    std::uint64_t epoch = 0;

    friend bool operator==(const identity&, const identity&) = default;
  };
  identity of;
  milliseconds written{0};  // When it was written, on the server's clock, since 1970.

  friend bool operator==(const marker&, const marker&) = default;
};

// A period in which nothing wrote or deleted a marker, as shown by the Redis command WATCH. This
// proves that the marker's hash slot stayed on the server for the whole period (V11).
struct marker_watch {
  time_point since = never;
  // The end of the period. It is time_point{} until the watch has been verified.
  time_point until{};
};

// Each `server` parameter is the identity of the server that the voter's commands currently go to.
class voter_guard {
 public:
  enum class marker_action : std::uint8_t {
    none,
    read_marker,
    write_marker,
    verify_watch,
    carry_over
  };

  // `config` must outlive the guard.
  explicit voter_guard(const guard_config& config) noexcept : config_(&config) {}

  void on_owner(const ownership& owner) noexcept { owner_ = owner; }
  [[nodiscard]] const ownership& owner() const noexcept { return owner_; }

  struct reading {
    bool counts = false;  // True if the votes that the server gave before this read count.
    bool is_new = false;  // True if the marker has changed, so current() may have too.
  };
  // Processes a marker that the client has just read. `read` is empty if the marker is missing or
  // malformed. `s` is the clock sample that followed the read on the same connection.
  reading on_marker(const server_identity& server, std::optional<marker> read,
                    const clock_sample& s) noexcept;

  // Returns what the client must do now to get a valid marker. The guard assumes that the client
  // does it. Every action ends with a read of the marker. Call this after each poll of the
  // witnesses and each change of the server. `watch` is null outside a cluster.
  [[nodiscard]] marker_action next_action(const server_identity& server, const marker_watch* watch,
                                          time_point now) noexcept;
  // The connection has ended or hangs, so a read or write of the marker may be lost. The next one
  // then does not wait for the poll interval (A7).
  void on_disconnected() noexcept { next_read_ = next_write_ = {}; }
  // Returns the marker as it was last read.
  [[nodiscard]] const std::optional<marker>& last_read() const noexcept { return marker_; }
  // Returns the deadline for marker_action::carry_over. That action updates the marker's epoch or
  // replication ID, but keeps the marker's age (V11). The deadline is on the server's clock, one
  // poll interval after the marker was last read.
  [[nodiscard]] milliseconds carry_deadline() const noexcept {
    return read_at_ + std::chrono::floor<milliseconds>(config_->poll_every());
  }

  // Returns the times from which this voter's votes count. The result combines two guards: the
  // guard after a change of owner, and the server's own guard after a clock step (D4). The caller
  // passes the status of the second guard as `clock`.
  [[nodiscard]] guard::status current(const server_identity& server, guard::status clock,
                                      time_point now) const noexcept;

  [[nodiscard]] bool is_confirmed(const server_identity& server, time_point now) const noexcept {
    return server.id == owner_.of.server && now < owner_.confirmed_until;
  }
  // True if the marker names this server in its current term.
  [[nodiscard]] bool is_marked(const server_identity& server) const noexcept {
    return marker_ && marker_->of == expected(server);
  }

 private:
  [[nodiscard]] marker::identity expected(const server_identity& server) const noexcept {
    return {server.process, server.replication, owner_.of.epoch};
  }

  [[nodiscard]] marker_action how_to_write(const server_identity& server, const marker_watch* watch,
                                           time_point now) const noexcept;

  // The last occasion on which the marker was valid and its owner confirmed.
  struct validity {
    std::optional<marker> of;
    time_point master_since{};  // The server's master_since on that occasion.
    time_point polled{};  // The confirmation came from polls that were sent at or after this time.
  };

  const guard_config* config_;
  ownership owner_;
  std::optional<marker> marker_;  // The marker as it was last read.
  milliseconds read_at_{0};       // When it was read, on the server's clock.
  validity valid_;
  time_point expected_since_{};  // When the result of expected() last changed.
  // The latest time, on the client's clock, at which the marker can have been written.
  time_point marked_by_{};
  time_point invalid_since_{};  // When a read last showed that a valid marker had changed.
  marker::identity asked_for_;  // The identity that was expected at the last next_action().
  marker::identity read_for_;   // The identity that was expected at the last read.
  time_point next_read_{};      // The earliest time for the next regular read of the marker.
  // The earliest time for the next write of the marker.
  time_point next_write_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_VOTER_GUARD_H
