// guard: decides from when the votes of one server count. A server has no vote while it may have
// forgotten a live lock: after a restart or promotion (D3), or after its clock has stepped forward
// (D4). The guard lasts as long as the longest TTL (D6), and carries over to new connections.

#ifndef REDLOCK_LIB_CORE_SAFETY_GUARD_H
#define REDLOCK_LIB_CORE_SAFETY_GUARD_H

#include <optional>
#include <span>

#include "core/safety/lease_config.h"
#include "core/safety/messages.h"
#include "redlock/status.h"

namespace redlock::core {

// The interval between two readings of a node's clock. It must stay below one second, since a clock
// step could go unnoticed in a longer gap (D4).
inline constexpr nanoseconds sample_every = milliseconds{800};

// How long a poll of the witnesses confirms an owner. All clients must use the same value, since a
// new owner waits this long for the old one's votes to end (V4, V7).
inline constexpr milliseconds default_witness_window{3000};

// The guard settings for one entry of the node list.
struct guard_config {
  bool restarts = true;     // True if lost keys and new owners are guarded (D3, D10, V7).
  bool clocks = true;       // True if clock steps are guarded (D4).
  milliseconds max_ttl{0};  // The longest TTL that a guard must outlast (D6, D11).
  double drift_factor = 0.01;
  // After a gap in its samples, a clock counts as stepped if it is more than this far ahead of the
  // other clocks.
  nanoseconds max_clock_offset{0};
  // The longest time in which an attempt can still be granted (G8).
  milliseconds attempt_limit = default_attempt_limit;
  milliseconds witness_window = default_witness_window;
  bool writes_markers = true;  // False for a client that only reads.

  // The interval between polls of the witnesses: 800 ms by default, so that a confirmation survives
  // two lost polls.
  [[nodiscard]] nanoseconds poll_every() const noexcept {
    return nanoseconds{witness_window} * 4 / 15;
  }
};

// What a server has told the client about itself during the handshake.
struct handshake_info {
  // False if INFO was denied or incomplete. Then only `durable` and `has_markers` have a meaning.
  bool is_identified = false;
  bool is_new_process = false;  // True if its run ID differs from the previous one.
  bool promoted = false;        // True if the server may once have been a replica.
  // True if that promotion may have happened since the previous handshake.
  bool is_new_promotion = false;
  std::chrono::seconds uptime{0};
  // True if the user has declared that the server loses no data in a crash, and nothing that the
  // server shows contradicts that. A server that denies CONFIG confirms nothing.
  bool durable = false;
  // A lower bound on the age of the promotion record, if the server has one that applies (D7).
  std::optional<nanoseconds> record_age = {};
  // True for a master of a Sentinel group or cluster. Its markers replace the restart guard (V5).
  bool has_markers = false;
};

// One reading of a server's clock. The clock showed `shown` at some instant between `sent` and
// `received`, which are times on the client's clock.
struct clock_sample {
  nanoseconds shown{0};  // The server's time since 1970.
  time_point sent{};
  time_point received{};
};

class guard {
 public:
  // When the server's votes count again.
  struct status {
    // The cause of the guard that ends last; `none` if there has never been one.
    no_vote_reason reason = no_vote_reason::none;
    time_point until{};  // Votes on acquires count from this time on.
    // Votes on adoptions count from this time on. Unlike `until`, this ignores a guard that exists
    // only because the server is unverified (T3).
    time_point adoptions_until{};
    renewal_guard renewals = {};  // From when votes on renewals count.
    // Why a voter's owner has no vote. Only voter_guard sets this.
    owner_guard ownership = owner_guard::none;
  };

  explicit guard(const guard_config& config) noexcept : config_(config) {}

  // Copies the state of `other`, but not its settings. Use this when two addresses lead to the same
  // server, and `other` is the guard for the other address (D1).
  void learn_from(const guard& other) noexcept {
    const guard_config own = config_;
    *this = other;
    config_ = own;
  }

  // Starts or extends the guard according to a new handshake.
  void on_set_up(const handshake_info& server, time_point now) noexcept;
  // The server has been promoted since the handshake, without losing its connection.
  void on_promoted(time_point now) noexcept;
  // The server has a promotion record that is at least `age` old, although INFO shows no promotion.
  void on_record(nanoseconds age, time_point now) noexcept;
  // Notes that the client has seen the server as a replica. The guard for a promotion that INFO
  // shows then starts when this client sees it, and not at the time in the promotion record (D7).
  void on_seen_as_replica() noexcept { was_seen_ = true; }

  // Compares a clock reading with the earlier ones. After a forward step, keys may have expired
  // early, so this starts a guard and returns true. A backward step only makes keys last longer.
  [[nodiscard]] bool on_sample(const clock_sample& s) noexcept;

  // Checks whether the clock has stepped during a gap in its samples. `median` is the median clock
  // offset of all servers. If this server's offset is too far ahead of `median`, the function
  // assumes a step, starts a guard and returns true.
  //
  // Whenever one server is sampled after a gap, call this for every server (D4).
  [[nodiscard]] bool compare(nanoseconds median, time_point now) noexcept;

  // Like compare(), but compares with the client's wall clock, and counts only the growth of the
  // server's lead over that clock. Use it while no other server has been sampled. The next
  // compare() overrides the result.
  [[nodiscard]] bool compare_alone(nanoseconds wall, time_point now) noexcept;
  // Notes the lead that the last sample shows. Call it for each sample, after any comparison.
  void accept_lead(nanoseconds wall, time_point now) noexcept;
  // True while the server is guarded only on the evidence of compare_alone().
  [[nodiscard]] bool is_ahead_of_client() const noexcept { return ahead_of_client_.has_value(); }

  [[nodiscard]] status current() const noexcept;

  // Returns an upper bound on the clock offset, which is the server's time minus the client's. The
  // result is empty before the first sample.
  //
  // The `median` for compare() is taken over these upper bounds. Lower bounds would not work,
  // because a long round trip makes a lower bound too low. If most servers were distant, a nearby
  // server with a correct clock would then seem to be ahead.
  [[nodiscard]] std::optional<nanoseconds> ahead_at_most() const noexcept { return ahead_at_most_; }
  // True if the last sample was the first one, or followed a gap in the sampling.
  [[nodiscard]] bool was_unwatched() const noexcept {
    return last_sample_ && watched_since_ == *last_sample_;
  }
  // True if the last sample had a long round trip. Such a sample is imprecise, and can hide a clock
  // that is too far ahead.
  [[nodiscard]] bool is_imprecise() const noexcept {
    return last_sample_ && *ahead_at_most_ - *ahead_at_least_ > config_.max_clock_offset / 16;
  }

 private:
  [[nodiscard]] bool is_unwatched(time_point now) const noexcept;
  void note_step(std::optional<time_point>& when, time_point now) noexcept;

  [[nodiscard]] nanoseconds length() const noexcept;

  guard_config config_;
  // When the client learned of the latest restart, promotion or clock step. The server may have
  // forgotten a vote for a rival's attempt then. Its votes on renewals count again 5 s later, when
  // that attempt must be over (N9).
  time_point noticed_at_{};

  // ---- Restarts and promotions (D3) ----

  bool durable_ = false;
  bool has_markers_ = false;
  // True once the client has reached this server, as a master or as a replica. The client sees any
  // later promotion itself, and need not rely on the promotion record.
  bool was_seen_ = false;
  // The latest time at which the process can have started, according to its uptime.
  std::optional<time_point> born_by_;
  std::optional<time_point> replaced_at_;  // When the client saw that the run ID had changed.
  std::optional<time_point> promoted_at_;  // When the promotion was first seen.
  // The time of the last handshake, if the server did not identify itself in it.
  std::optional<time_point> unverified_at_;

  // Detects a forward clock step (D4). The server's clock offset may grow by a tenth of the elapsed
  // time. So at time t, an offset above `step_threshold_ + t/10` counts as a step. Each sample
  // yields a threshold, and this member keeps the lowest.
  std::optional<nanoseconds> step_threshold_;
  // These two bound the server's clock offset, according to the last sample.
  std::optional<nanoseconds> ahead_at_least_;
  std::optional<nanoseconds> ahead_at_most_;
  std::optional<time_point> last_sample_;  // When the last sample arrived.
  time_point watched_since_{};             // When the latest gap in the clock samples ended.
  std::optional<time_point> stepped_at_;   // When the latest forward step was noticed.
  // When compare_alone() found the clock too far ahead.
  std::optional<time_point> ahead_of_client_;
  // How far this process's clock may be ahead of the client's wall clock without a new step. It is
  // never negative, so a fast wall clock that is set right does not look like one.
  nanoseconds accepted_lead_{0};
};

// Returns the median, or for an even count the lower of the two middle values. Reorders `offsets`.
// REQUIRES: `offsets` is not empty.
[[nodiscard]] nanoseconds lower_median(std::span<nanoseconds> offsets) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_GUARD_H
