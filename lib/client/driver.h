// driver: assembles a client on an event loop, ends each iteration, and shuts down. It is the entry
// point for lib/api; no other class of lib/client knows it.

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

// Thread safety: the first three accessors from any thread; all else on the loop thread.
class driver final : private timer, private platform::loop_handler {
 public:
  // The loop and the tracer must outlive the driver. It may be destroyed on any thread, before
  // start() or once is_closed().
  driver(platform::event_loop& loop, settings s, operation_tracer* tracer);

  [[nodiscard]] const settings& config() const noexcept { return settings_; }
  [[nodiscard]] loop_context& loop() noexcept { return loop_; }
  [[nodiscard]] status_cache& status() noexcept { return status_; }

  void start() noexcept;

  // REQUIRES for these four: not is_closing().
  [[nodiscard]] session_table& sessions() noexcept { return sessions_; }
  [[nodiscard]] owned_locks& reentrant_locks() noexcept { return owned_locks_; }
  [[nodiscard]] std::shared_ptr<multi_lock_session> open_set(
      const core::lock_config& config, std::vector<std::string> keys,
      std::shared_ptr<lock_observer> observer);
  // Returns the inspection, which is valid until it calls `then`, or null if it already has.
  inspection* inspect(std::string_view key, inspection::scope what, inspection::callback then,
                      core::nanoseconds delay = {});

  // Writes what is queued now, instead of at the end of this iteration.
  void flush(core::time_point now) noexcept;

  // Ends all waiting and all leases (signal, then release). Closes the loop once the releases are
  // answered or one node timeout has passed.
  void close();
  [[nodiscard]] bool is_closing() const noexcept { return phase_ != phase::open; }
  [[nodiscard]] bool is_closed() const noexcept { return phase_ == phase::closed; }

 private:
  enum class phase : std::uint8_t { open, signalling, releasing, closed };

  void on_event(core::time_point now) noexcept override;
  core::time_point on_iteration_end(core::time_point read_until,
                                    core::time_point now) noexcept override;
  void on_time(core::time_point now) noexcept override;
  void finish(core::time_point now) noexcept;

  const settings settings_;
  loop_context loop_;
  status_cache status_;
  node_pool nodes_;
  session_table sessions_;
  owned_locks owned_locks_;
  owning_list<inspection> inspections_;
  phase phase_ = phase::open;
  core::time_point close_by_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_DRIVER_H
