// admission_queue: the attempts of a client that wait for room on the nodes (rules A). An attempt's
// timeout starts only when it leaves this queue, so a burst cannot time itself out.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_ADMISSION_QUEUE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_ADMISSION_QUEUE_H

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
  // What the queue knows of one session. It must be idle when the session is destroyed.
  class ticket {
   public:
    [[nodiscard]] bool is_idle() const noexcept { return stage_ == stage::idle; }

   private:
    friend class admission_queue;
    enum class stage : std::uint8_t { idle, queued, open };
    std::list<queued_attempt>::iterator at_;
    stage stage_ = stage::idle;
    core::priority priority_ = core::priority::first;
    core::priority next_ = core::priority::first;  // of its next attempt, before the last input
  };

  admission_queue(loop_context& loop, const settings& config, const node_pool& nodes,
                  status_cache& status, session_listener& l) noexcept
      : loop_(loop), settings_(config), nodes_(nodes), status_(status), listener_(l) {}
  admission_queue(const admission_queue&) = delete;
  admission_queue& operator=(const admission_queue&) = delete;
  ~admission_queue() { loop_.timers().clear(*this); }

  // Before an input between attempts: tells the operation whether its next one may open.
  void prepare(ticket& t, core::lock_operation& op, core::lane_id lane) const noexcept;
  // After each input: records whether the operation's attempt waits, is open, or neither.
  void update(ticket& t, const core::lock_operation& op, lock_session& s, core::time_point now);
  void leave(ticket& t, core::time_point now) noexcept;

  // Opens the attempts that there is room for, up to `most`, and returns their number.
  std::size_t admit(std::size_t most, core::time_point now) noexcept;
  // Returns true if admit() has more to do.
  [[nodiscard]] bool on_iteration_end(core::time_point now) noexcept;

 private:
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
  std::array<std::list<queued_attempt>, core::priorities> waiting_;
  std::size_t queued_ = 0;
  std::size_t open_ = 0;
  std::size_t open_retries_ = 0;
  const ticket* admitted_ = nullptr;  // during admit()
  bool is_retry_next_ = false;
  std::bitset<core::lane_count> is_stalled_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_ADMISSION_QUEUE_H
