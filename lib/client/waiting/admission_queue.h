// admission_queue: the attempts of a client that wait for room on the nodes (rules A). An attempt's
// timeout starts only when it leaves this queue, so a burst cannot time itself out.

#ifndef REDLOCK_LIB_CLIENT_WAITING_ADMISSION_QUEUE_H
#define REDLOCK_LIB_CLIENT_WAITING_ADMISSION_QUEUE_H

#include <array>
#include <list>
#include <optional>

#include "client/nodes/node_pool.h"
#include "core/waiting/admission.h"

namespace redlock::client {

class lock_session;

// Thread safety: the loop thread.
class admission_queue final : private timer {
  struct entry {
    lock_session* session;
    core::time_point since;
  };

 public:
  class handler {
   public:
    // The queued sessions must look at state_for() again.
    virtual void on_stalled(core::time_point now) noexcept = 0;

   protected:
    ~handler() = default;
  };

  // What the queue knows of one session. It must be idle when the session is destroyed.
  class ticket {
   public:
    [[nodiscard]] bool is_idle() const noexcept { return stage_ == stage::idle; }

   private:
    friend class admission_queue;
    enum class stage : std::uint8_t { idle, queued, open };
    std::list<entry>::iterator at_;
    stage stage_ = stage::idle;
    core::lane lane_ = core::lane::first;
  };

  admission_queue(scheduler& loop, const settings& config, const node_pool& nodes,
                  status_cache& status, handler& h) noexcept
      : scheduler_(loop), settings_(config), nodes_(nodes), status_(status), handler_(h) {}
  admission_queue(const admission_queue&) = delete;
  admission_queue& operator=(const admission_queue&) = delete;
  ~admission_queue() { scheduler_.timers().clear(*this); }

  // For a session whose next attempt belongs in this lane.
  [[nodiscard]] core::admission_state state_for(const ticket& t, core::lane in) const noexcept;

  // After each input of a session: its attempt waits, is open, or neither.
  void on_queued(lock_session& s, ticket& t, core::lane in, core::time_point now);
  void on_open(ticket& t, core::lane in, core::time_point now) noexcept;
  void on_idle(ticket& t, core::time_point now) noexcept;

  // Opens the attempts that there is room for, up to `most`, and returns their number.
  std::size_t admit(std::size_t most, core::time_point now) noexcept;
  // Returns true if admit() has more to do.
  [[nodiscard]] bool on_iteration_end(core::time_point now) noexcept;

 private:
  [[nodiscard]] std::list<entry>& lane(core::lane in) noexcept {
    return lanes_[static_cast<std::size_t>(in)];
  }
  [[nodiscard]] bool is_empty(core::lane in) const noexcept {
    return lanes_[static_cast<std::size_t>(in)].empty();
  }
  [[nodiscard]] core::node_set voters() const noexcept;
  [[nodiscard]] bool has_room(core::lane in) const noexcept;
  [[nodiscard]] std::optional<core::lane> next_lane() const noexcept;
  [[nodiscard]] core::time_point stalls_at() const noexcept;
  void on_time(core::time_point now) noexcept override;

  scheduler& scheduler_;
  const settings& settings_;
  const node_pool& nodes_;
  status_cache& status_;
  handler& handler_;
  std::array<std::list<entry>, core::lanes> lanes_;
  std::size_t queued_ = 0;
  std::size_t open_ = 0;
  std::size_t open_retries_ = 0;
  const ticket* admitted_ = nullptr;  // during admit()
  bool is_retry_next_ = false;
  bool is_stalled_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_WAITING_ADMISSION_QUEUE_H
