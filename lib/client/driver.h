// driver: assembles the parts of a client on an event loop. It decides the order of the work at the
// end of each loop iteration, and the steps of the shutdown. It is the entry point for lib/api; no
// other class of lib/client knows it.

#ifndef REDLOCK_LIB_CLIENT_DRIVER_H
#define REDLOCK_LIB_CLIENT_DRIVER_H

#include <memory>
#include <string>
#include <vector>

#include "client/operations/inspection.h"
#include "client/operations/multi_lock_session.h"
#include "client/operations/reentrant_session.h"
#include "client/operations/session_table.h"

namespace redlock::client {

// Thread safety: config(), loop() and status() may be called from any thread, everything else only
// on the loop thread.
class driver final : private timer, private platform::loop_handler {
 public:
  // The loop and the tracer must outlive the driver. The driver may be destroyed on any thread,
  // either before start() or once is_closed().
  driver(platform::event_loop& loop, settings s, operation_tracer* tracer);
  ~driver();  // Not inline, or lib/api would compile the destructors of the whole client.

  [[nodiscard]] const settings& config() const noexcept { return settings_; }
  [[nodiscard]] loop_context& loop() noexcept { return loop_; }
  [[nodiscard]] status_cache& status() noexcept { return status_; }

  void start() noexcept;

  // REQUIRES for the next four functions: the driver is not closing.
  [[nodiscard]] session_table& sessions() noexcept { return sessions_; }
  [[nodiscard]] owned_locks& reentrant_locks() noexcept { return owned_locks_; }
  [[nodiscard]] std::shared_ptr<multi_lock_session> open_set(
      const core::lock_config& config, std::vector<std::string> keys,
      std::shared_ptr<lock_observer> observer);
  // Starts an inspection after `delay`. The returned pointer is valid until `then` is called.
  // Returns null if `then` was already called during this call.
  inspection* inspect(std::string_view key, inspection::scope what, inspection::callback then,
                      core::nanoseconds delay = {});

  // Writes the queued commands now, instead of at the end of this iteration.
  void flush(core::time_point now) noexcept;

  // Ends all waits, and ends all leases by firing their stop signals and then releasing them. The
  // loop closes once the releases are answered, or after one node timeout.
  void close();
  [[nodiscard]] bool is_closing() const noexcept { return phase_ != phase::open; }
  [[nodiscard]] bool is_closed() const noexcept { return phase_ == phase::closed; }

 private:
  enum class phase : std::uint8_t { open, signalling, releasing, closed };

  void on_event(core::time_point now) noexcept override;
  core::time_point on_iteration_end(core::time_point read_until,
                                    core::time_point now) noexcept override;
  void on_time(core::time_point now) noexcept override;
  void fire_some(timer_kind kind, core::time_point due, core::time_point now) noexcept;
  void finish(core::time_point now) noexcept;

  const settings settings_;
  loop_context loop_;
  status_cache status_;
  node_pool nodes_;
  session_table sessions_;
  owned_locks owned_locks_;
  owning_list<inspection> inspections_;
  phase phase_ = phase::open;
  core::time_point close_by_{};  // When the shutdown stops waiting for the releases.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_DRIVER_H
