// multi_lock_fsm: acquires a set of resources, each with a lock_operation of its own (rules S).
//
//     at once: asks for all ──────── all granted, with one fence ────────────► complete
//        │ all have answered, anything else                                      ▲
//        ▼                                                                       │
//     in order: asks for the first that is missing; if none is, renews ──────────┘
//        │ refused, out of time, or out of attempts        all renewed, with one fence
//        ▼
//     failed: lets go of all. A cancel, or a refusal that is final, leads here from both of these.
//
// In order, each is taken like a lock alone, with a turn of its own. The set never waits for a
// resource while it holds a later one, so sets cannot deadlock (S1).
//
// A set that won some resources and has no time to wait retries between these two phases (S4): it
// lets go of all behind the first missing one, pauses, asks for that one, and then for the rest.

#ifndef REDLOCK_LIB_CORE_MULTI_LOCK_FSM_H
#define REDLOCK_LIB_CORE_MULTI_LOCK_FSM_H

#include <cstdint>
#include <optional>
#include <vector>

#include "core/waiting/lock_config.h"
#include "core/waiting/tie_break.h"

namespace redlock::core {

class multi_lock_fsm {
 public:
  // The resources are 0 to count - 1, in an order that all clients agree on.
  multi_lock_fsm(std::size_t count, const lock_config& config, time_point now);

  struct step {
    enum class kind : std::uint8_t { acquire, renew, release };
    kind what = kind::acquire;
    std::size_t resource = 0;
    nanoseconds wait{0};             // ask
    std::uint32_t max_attempts = 0;  // ask
    nanoseconds pause{0};            // ask: before the first attempt
    std::uint64_t fence = 0;         // renew: its fence must be at least this
  };
  // The next thing to do; nullopt if there is none before the next event.
  [[nodiscard]] std::optional<step> next(time_point now) noexcept;
  // Call next() by then, whatever happens.
  [[nodiscard]] time_point next_timer() const noexcept;

  // `attempts`: how many this grant or refusal took.
  void on_granted(std::size_t i, std::uint32_t attempts, std::uint64_t fence,
                  time_point valid_until, time_point now) noexcept;
  void on_refused(std::size_t i, errc why, time_point now, std::uint32_t attempts = 1) noexcept;
  void on_renewed(std::size_t i, std::uint64_t fence, time_point valid_until,
                  time_point now) noexcept;
  // A renewal has failed, and some nodes lack the key.
  void on_key_missing(std::size_t i, time_point now) noexcept;
  void on_expiring(std::size_t i, time_point now) noexcept;  // no more renewals: its time ends
  void on_lost(std::size_t i, time_point now) noexcept;
  void cancel() noexcept;  // no-op once it has ended

  [[nodiscard]] bool is_complete() const noexcept { return phase_ == phase::complete; }
  [[nodiscard]] bool has_failed() const noexcept { return phase_ == phase::failed; }
  // Of all of them; 0 without fencing.
  [[nodiscard]] std::uint64_t fence() const noexcept;

 private:
  struct part {
    enum class state : std::uint8_t { absent, requested, held, expiring };
    state where = state::absent;
    bool is_renewed = false;   // granted or renewed since all others were granted
    bool is_renewing = false;  // since next() has said so
    std::uint64_t fence = 0;
    time_point valid_until{};
  };

  void update_phase(time_point now) noexcept;
  [[nodiscard]] bool plan_retry(time_point now) noexcept;
  [[nodiscard]] std::optional<step> next_at_once() noexcept;
  [[nodiscard]] std::optional<step> next_in_order(time_point now) noexcept;
  [[nodiscard]] std::optional<step> next_renewal(time_point now) noexcept;
  [[nodiscard]] std::optional<step> request(std::size_t i, nanoseconds wait) noexcept;
  [[nodiscard]] std::optional<step> release_from(std::size_t first) noexcept;
  [[nodiscard]] bool may_request_again(time_point now) const noexcept;
  [[nodiscard]] std::size_t first_missing() const noexcept;
  [[nodiscard]] bool is_short(const part& p, time_point now) const noexcept;
  [[nodiscard]] bool is_ready(const part& p, time_point now) const noexcept;

  enum class phase : std::uint8_t { at_once, retrying, in_order, complete, failed };
  phase phase_ = phase::at_once;
  std::vector<part> parts_;
  std::size_t next_request_ = 0;   // at once, retrying: the next to ask for
  std::size_t requests_end_;       // … and the first not to
  std::uint32_t attempts_ = 0;     // that were refused
  std::uint32_t max_attempts_;     // 0: no limit
  nanoseconds least_validity_;     // that each must have left in the end (G3)
  nanoseconds round_time_;         // the most that the nodes have for one round
  time_point give_up_at_;          // no more asking from then on
  time_point renewed_by_ = never;  // once it has all: when it must be complete

  // S4
  nanoseconds wait_;
  nanoseconds validity_;                     // of a grant, from the start of its attempt
  std::uint32_t tie_attempts_max_;           // for each resource
  std::vector<std::uint32_t> tie_attempts_;  // by resource
  std::uint32_t retries_ = 0;
  nanoseconds round_trip_{0};  // of the slowest grant
  nanoseconds pause_{0};       // before the next step
  time_point retry_until_ = never;
  bool was_refused_ = false;  // since the last retry was planned
  bool has_fault_ = false;    // a resource failed for another reason than a rival
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_MULTI_LOCK_FSM_H
