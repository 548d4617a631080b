// voter_guard: when one vote of a Sentinel group or a cluster counts. The witnesses must confirm
// its server as the owner (V4), and its marker must name that owner (V5) and be old enough (V7). A
// marker keeps its age if the server has provably lost nothing (V11).

#ifndef REDLOCK_LIB_CORE_SAFETY_VOTER_GUARD_H
#define REDLOCK_LIB_CORE_SAFETY_VOTER_GUARD_H

#include <optional>

#include "core/safety/directory.h"
#include "core/safety/guard.h"

namespace redlock::core {

// What a server has said on the voting connection. IDs are hashed to numbers; 0: it did not say.
struct server_identity {
  std::uint64_t id = 0;  // as witnesses name it
  std::uint64_t process = 0;
  std::uint64_t replication = 0;
  // Since then it was a master on one connection, without a promotion or a missed sample.
  time_point master_since{};
};

// Says since when a server process has owned a vote, without a break in its data.
struct marker {
  struct identity {
    std::uint64_t process = 0;
    std::uint64_t replication = 0;
    std::uint64_t epoch = 0;

    friend bool operator==(const identity&, const identity&) = default;
  };
  identity of;
  milliseconds written{0};  // by the server's clock, since 1970

  friend bool operator==(const marker&, const marker&) = default;
};

// A cluster node has not written or deleted a marker between these times, so its slot has stayed.
struct marker_watch {
  time_point since = never;
  time_point until{};  // the epoch, until the watch has been verified
};

// The functions take the identity of the server that the vote is sent to.
class voter_guard {
 public:
  enum class marker_action : std::uint8_t {
    none,
    read_marker,
    write_marker,
    verify_watch,
    carry_over
  };

  // The configuration must outlive the guard.
  explicit voter_guard(const guard_config& config) noexcept : config_(&config) {}

  void on_owner(const ownership& owner) noexcept { owner_ = owner; }
  [[nodiscard]] const ownership& owner() const noexcept { return owner_; }

  struct reading {
    bool counts = false;  // the votes that the server gave before it
    bool is_new = false;  // vote() may have changed
  };
  // `read` is empty if the marker is missing or malformed. `s` follows it on the same connection.
  reading on_marker(const server_identity& server, std::optional<marker> read,
                    const clock_sample& s) noexcept;

  // What the client must do now to get a marker. Call it after each poll and each change of the
  // server. All tasks end with a read. `watch` is null if the vote is not a hash slot.
  [[nodiscard]] marker_action next_action(const server_identity& server, const marker_watch* watch,
                                          time_point now) noexcept;
  // The marker as last read, and by the server's clock, until when it may be carried over.
  [[nodiscard]] const std::optional<marker>& last_read() const noexcept { return marker_; }
  [[nodiscard]] milliseconds carry_deadline() const noexcept {
    return read_at_ + std::chrono::floor<milliseconds>(config_->poll_every());
  }

  // `clock`: the standing of the server by D4.
  [[nodiscard]] guard::status current(const server_identity& server, guard::status clock,
                                      time_point now) const noexcept;

  [[nodiscard]] bool is_confirmed(const server_identity& server, time_point now) const noexcept {
    return server.id == owner_.of.server && now < owner_.confirmed_until;
  }
  [[nodiscard]] bool is_marked(const server_identity& server) const noexcept {
    return marker_ && marker_->of == expected(server);
  }

 private:
  [[nodiscard]] marker::identity expected(const server_identity& server) const noexcept {
    return {server.process, server.replication, owner_.of.epoch};
  }

  [[nodiscard]] marker_action how_to_write(const server_identity& server, const marker_watch* watch,
                                           time_point now) const noexcept;

  // The last time that a marker was valid.
  struct validity {
    std::optional<marker> of;
    time_point master_since{};
    time_point polled{};  // its term was confirmed by polls sent since then
  };

  const guard_config* config_;
  ownership owner_;
  std::optional<marker> marker_;  // as last read
  milliseconds read_at_{0};       // by the server's clock
  validity valid_;
  time_point expected_since_{};  // when asked_for_ last changed
  time_point marked_by_{};       // it was written no later than this
  time_point invalid_since_{};   // when a valid marker was last found changed
  marker::identity asked_for_;   // what was expected at the last task, and at the last read
  marker::identity read_for_;
  time_point next_read_{};
  time_point next_write_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_VOTER_GUARD_H
