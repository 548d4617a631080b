// admission_queue: holds a client's attempts back until the nodes have room for them, and decides
// which goes next (A1 to A3). An attempt's timeout starts only when it leaves this queue, so a
// burst of acquires cannot time itself out.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_ADMISSION_QUEUE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_ADMISSION_QUEUE_H

#include <algorithm>
#include <array>
#include <bitset>
#include <list>
#include <optional>

#include "client/topology/node_pool.h"
#include "core/lock_operation.h"

namespace redlock::client {

class lock_session;
class session_listener;

// Thread safety: the loop thread.
class admission_queue final : private timer {
  struct queued_attempt {
    lock_session* session;
    core::time_point since;
  };

 public:
  // The queue's record of one session. It must be idle when the session is destroyed.
  class ticket {
   public:
    [[nodiscard]] bool is_idle() const noexcept { return stage_ == stage::idle; }

   private:
    friend class admission_queue;
    enum class stage : std::uint8_t { idle, queued, open };
    // While queued: its position in the list for priority_.
    std::list<queued_attempt>::iterator at_;
    stage stage_ = stage::idle;
    // The priority with which the attempt is queued or was opened.
    core::priority priority_ = core::priority::first;
    // The priority of the operation's next attempt. prepare() saves it before each input, and
    // update() copies it to priority_ if the input has opened the attempt.
    core::priority next_ = core::priority::first;
  };

  admission_queue(loop_context& loop, const settings& config, const node_pool& nodes,
                  status_cache& status, session_listener& l) noexcept
      : loop_(loop), settings_(config), nodes_(nodes), status_(status), listener_(l) {}
  admission_queue(const admission_queue&) = delete;
  admission_queue& operator=(const admission_queue&) = delete;
  ~admission_queue() { loop_.timers().clear(*this); }

  // Tells the operation whether its next attempt may open. While the operation has no open attempt,
  // call this before each input.
  void prepare(ticket& t, core::lock_operation& op, core::lane_id lane) const noexcept;
  // Records whether the operation's attempt is now queued, open, or neither. Call it after each
  // input.
  void update(ticket& t, const core::lock_operation& op, lock_session& s, core::time_point now);
  void leave(ticket& t, core::time_point now) noexcept;

  [[nodiscard]] std::size_t queued() const noexcept { return queued_; }

  // Returns how many more round trips than usual a queued acquire needs (A9). The rounds of a busy
  // client vary widely, so this grows until only one admitted attempt in twenty is cut short.
  [[nodiscard]] double margin() const noexcept { return margin_; }
  void on_attempt_admitted() noexcept { margin_ = std::max(margin_ - margin_step / 20, 0.0); }
  void on_attempt_cut_short() noexcept { margin_ = std::min(margin_ + margin_step, margin_max); }

  // Opens up to `most` attempts for which there is room, and returns their number.
  std::size_t admit(std::size_t most, core::time_point now) noexcept;
  // Sets the timer that detects a stall. Returns true if admit() has more to do.
  [[nodiscard]] bool on_iteration_end(core::time_point now) noexcept;

 private:
  static constexpr double margin_step = 0.01, margin_max = 1.5;

  void enqueue(lock_session& s, ticket& t, core::priority in, core::time_point now);
  [[nodiscard]] std::list<queued_attempt>& waiting(core::priority in) noexcept {
    return waiting_[static_cast<std::size_t>(in)];
  }
  [[nodiscard]] bool is_empty(core::priority in) const noexcept {
    return waiting_[static_cast<std::size_t>(in)].empty();
  }
  [[nodiscard]] bool has_room(core::priority in, core::lane_id lane) const noexcept;
  [[nodiscard]] bool is_ready(core::priority in) const noexcept;
  [[nodiscard]] std::optional<core::priority> next_priority() const noexcept;
  [[nodiscard]] core::time_point stalls_at(core::lane_id lane) const noexcept;
  void on_time(core::time_point now) noexcept override;

  loop_context& loop_;
  const settings& settings_;
  const node_pool& nodes_;
  status_cache& status_;
  session_listener& listener_;
  // The queued attempts, by priority.
  std::array<std::list<queued_attempt>, core::priorities> waiting_;
  std::size_t queued_ = 0;                    // The number of attempts in all of those lists.
  std::size_t open_ = 0;                      // The number of open attempts.
  std::size_t open_retries_ = 0;              // How many of those are retries.
  double margin_ = 0;                         // In round trips.
  const ticket* admitted_ = nullptr;          // During admit(): the ticket that is being admitted.
  bool is_retry_next_ = false;                // True if a retry goes before the next first attempt.
  std::bitset<core::lane_count> is_stalled_;  // The lanes in which no quorum is answering (A3).
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_ADMISSION_QUEUE_H
