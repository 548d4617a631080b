// stamp_guard: decides whether a running server may have lost one voter's keys, in a flush or by
// eviction (D10). It judges the voter's stamp, which the client reads behind its votes.

#ifndef REDLOCK_LIB_CORE_SAFETY_STAMP_GUARD_H
#define REDLOCK_LIB_CORE_SAFETY_STAMP_GUARD_H

#include <optional>
#include <utility>

#include "core/safety/guard.h"

namespace redlock::core {

// The value of a stamp key: no key was lost after `since`, unless the server's count of evicted
// keys differs from `evicted`. A flush deletes the stamp.
struct stamp {
  milliseconds since{0};  // On the server's clock, since 1970.
  std::uint64_t evicted = 0;
  no_vote_reason cause = no_vote_reason::flushed;  // Only reports may use this.

  friend bool operator==(const stamp&, const stamp&) = default;
};

// What a server's INFO shows about eviction.
struct evictions {
  std::optional<std::uint64_t> count = {};  // Empty if the server hides it.
  bool are_possible = false;                // False if the server hides its policy.
  bool spare_stamps = true;                 // True unless it may evict keys without a TTL.

  friend bool operator==(const evictions&, const evictions&) = default;
};

// True if `read` needs no new time. `shown` is the server's time after the read.
[[nodiscard]] bool is_current(const std::optional<stamp>& read, const evictions& server,
                              nanoseconds shown) noexcept;

class stamp_guard {
 public:
  // `config` must outlive the guard. `has_marker` is true for a voter of a Sentinel group or a
  // cluster.
  stamp_guard(const guard_config& config, bool has_marker) noexcept
      : config_(&config), has_marker_(has_marker) {}

  // Judges a stamp that the client has read, which is empty if it is missing or malformed. `s` is
  // the clock sample that followed the read. Returns true if the result of extend() has changed.
  bool on_read(std::optional<stamp> read, const evictions& server, const clock_sample& s) noexcept;

  // Returns to the state before the first read, and returns true if that has ended a guard.
  bool forget() noexcept {
    return std::exchange(*this, stamp_guard(*config_, has_marker_)).until_ != time_point{};
  }

  // True if the last read vouches for the votes before it, which were sent at `sent`.
  [[nodiscard]] bool admits(time_point sent) const noexcept {
    return is_current_ && sent >= until_;
  }
  // Returns `other`, with this guard for acquires and adoptions. Each lease decides by itself
  // whether a renewal counts (N9).
  [[nodiscard]] guard::status extend(guard::status other) const noexcept;

  // True if the stamp needs a new time. The new stamp takes its other fields from successor().
  [[nodiscard]] bool is_outdated() const noexcept { return was_read_ && !is_current_; }
  [[nodiscard]] stamp successor() const noexcept { return {{}, evicted(), cause_}; }
  // True if the client should read the stamp even without a vote, so that the next guard begins
  // when the last key is lost.
  [[nodiscard]] bool needs_review(const evictions& server, time_point now) const noexcept {
    return is_outdated() || now < until_ || (was_read_ && server.count != server_.count);
  }

 private:
  [[nodiscard]] std::uint64_t evicted() const noexcept {
    return server_.count.value_or(read_ ? read_->evicted : 0);
  }

  const guard_config* config_;
  bool has_marker_;
  bool was_read_ = false;
  bool is_current_ = false;
  no_vote_reason cause_ = no_vote_reason::none;
  // The arguments of the last on_read().
  std::optional<stamp> read_;
  evictions server_;
  time_point until_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_STAMP_GUARD_H
