// guard: from when one node may vote. It has no vote while it may have forgotten a live lock (D3),
// or for a while after its clock stepped forward (D4). The longest TTL sets the length (D6). A
// guard lasts over all connections to its node.

#ifndef REDLOCK_LIB_CORE_SAFETY_GUARD_H
#define REDLOCK_LIB_CORE_SAFETY_GUARD_H

#include <optional>
#include <span>

#include "core/safety/lease_config.h"
#include "core/safety/messages.h"
#include "redlock/status.h"

namespace redlock::core {

// How often a node's clock is sampled. It counts as unwatched after a second without a sample (D4).
inline constexpr nanoseconds sample_every = milliseconds{800};

// For how long a poll of the witnesses confirms an owner (V4). All clients must use the same time.
inline constexpr milliseconds default_witness_window{3000};

// The settings of the guards of one entry of the node list.
struct guard_config {
  bool restarts = true;     // D3, V7
  bool clocks = true;       // D4
  milliseconds max_ttl{0};  // that the guards cover (D6, D11)
  double drift_factor = 0.01;
  nanoseconds max_clock_offset{0};
  milliseconds attempt_limit = default_attempt_limit;  // G8
  milliseconds witness_window = default_witness_window;
  bool writes_markers = true;

  // 800 ms, so that a confirmation outlasts two lost polls.
  [[nodiscard]] nanoseconds poll_every() const noexcept {
    return nanoseconds{witness_window} * 4 / 15;
  }
};

// What a server said about itself when a connection was set up.
struct handshake_info {
  // Whether it said anything at all. If not, only `durable` is meaningful below.
  bool is_identified = false;
  bool is_new_process = false;    // it is another process than last time
  bool promoted = false;          // it may have been a replica
  bool is_new_promotion = false;  // if so: it may have been promoted since last time
  std::chrono::seconds uptime{0};
  bool durable = false;  // declared to lose nothing in a crash, unless its settings differ
  // The least age of its promotion record, if it has one for this process (D7).
  std::optional<nanoseconds> record_age = {};
  bool has_markers = false;  // they take the place of D3 (V5)
};

// A node's clock showed `shown` at some instant between `sent` and `received`.
struct clock_sample {
  nanoseconds shown{0};  // since 1970
  time_point sent{};
  time_point received{};
};

enum class clock_change : std::uint8_t {
  none,
  forward,  // voids the node's votes before this sample
  back,     // costs liveness only: keys live longer
};

class guard {
 public:
  // An acquire vote counts from `until` on. `why` is the reason that lasts longest, or none if
  // there never was any.
  struct status {
    no_vote_reason reason = no_vote_reason::none;
    time_point until{};
    time_point adoptions_until{};  // the same, if being unverified were no reason (T3)
    renewal_guard renewals = {};
    owner_guard ownership = owner_guard::none;  // set by voter_guard
  };

  explicit guard(const guard_config& config) noexcept : config_(config) {}

  // Takes over what another entry's guard knows of the same server (D1).
  void learn_from(const guard& other) noexcept {
    const guard_config own = config_;
    *this = other;
    config_ = own;
  }

  void on_set_up(const handshake_info& server, time_point now) noexcept;
  // Promoted since on_set_up(), on the same connection.
  void on_promoted(time_point now) noexcept;
  void on_seen_as_replica() noexcept { was_seen_ = true; }

  [[nodiscard]] clock_change on_sample(const clock_sample& s) noexcept;

  // Whether an unwatched clock is so far ahead of the others that it counts as gone forward. Call
  // it after any node's first sample after a gap, for as long as an earlier step could matter.
  [[nodiscard]] bool compare(nanoseconds median, time_point now) noexcept;

  // The same while no other clock was sampled, with the client's wall clock. The next compare()
  // replaces this verdict.
  [[nodiscard]] bool compare_alone(nanoseconds wall, time_point now) noexcept;
  [[nodiscard]] bool is_ahead_of_client() const noexcept { return ahead_of_client_.has_value(); }

  [[nodiscard]] status current() const noexcept;

  // How far the node's clock is ahead of the client's, at most; empty if never sampled. The median
  // uses this bound: by the lower one, a near node would seem ahead of two distant ones.
  [[nodiscard]] std::optional<nanoseconds> ahead_at_most() const noexcept { return ahead_at_most_; }
  // The size of the last step, negative if it went back; 0 if there was none.
  [[nodiscard]] nanoseconds step() const noexcept { return step_; }
  // Whether the last sample was the first, or came after a gap in which nobody watched the clock.
  [[nodiscard]] bool was_unwatched() const noexcept {
    return last_sample_ && watched_since_ == *last_sample_;
  }
  // Whether the last sample took so long that a clock which is too far ahead may not have shown it.
  [[nodiscard]] bool is_imprecise() const noexcept {
    return last_sample_ && *ahead_at_most_ - *ahead_at_least_ > config_.max_clock_offset / 16;
  }

 private:
  [[nodiscard]] bool is_unwatched(time_point now) const noexcept;
  void note_step(std::optional<time_point>& when, nanoseconds by, time_point now) noexcept;

  [[nodiscard]] nanoseconds length() const noexcept;

  guard_config config_;
  time_point noticed_at_{};  // when we learned of the latest restart, promotion or step (N9)

  // D3
  bool durable_ = false;
  bool has_markers_ = false;
  bool was_seen_ = false;  // in any state: a later promotion is one that we saw ourselves
  std::optional<time_point> born_by_;        // by its own uptime, it has run since then
  std::optional<time_point> replaced_at_;    // when we saw that it is another process than before
  std::optional<time_point> promoted_at_;    // when we found that it had been a replica
  std::optional<time_point> unverified_at_;  // when it was last set up without identifying itself

  // D4. No sample may lie above this line, which goes through the lowest earlier sample and rises
  // by the rate bound. We store its height at time 0.
  std::optional<nanoseconds> step_threshold_;
  std::optional<nanoseconds> ahead_at_least_;  // by the last sample
  std::optional<nanoseconds> ahead_at_most_;
  std::optional<time_point> last_sample_;  // the last sample
  time_point watched_since_{};
  std::optional<time_point> stepped_at_;
  std::optional<time_point> ahead_of_client_;  // by compare_alone()
  nanoseconds step_{0};
};

// The median; for an even number, the lower of the two in the middle. Sorts the offsets. REQUIRES:
// not empty.
[[nodiscard]] nanoseconds lower_median(std::span<nanoseconds> offsets) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_GUARD_H
