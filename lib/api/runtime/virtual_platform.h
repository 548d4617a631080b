// virtual_platform: the type of options::platform. lib/testing and the simulator implement it.

#ifndef REDLOCK_LIB_API_RUNTIME_VIRTUAL_PLATFORM_H
#define REDLOCK_LIB_API_RUNTIME_VIRTUAL_PLATFORM_H

#include <memory>

#include "client/settings.h"
#include "platform/virtual_loop.h"

namespace redlock::client {
class operation_tracer;
}  // namespace redlock::client

namespace redlock::detail {

class lease_state;

class virtual_platform {
 public:
  virtual ~virtual_platform() = default;

  // The loop of one new lock_manager. Throws lock_error for options that it cannot serve.
  [[nodiscard]] virtual std::unique_ptr<platform::virtual_loop> make_loop(const options& o) = 0;
  [[nodiscard]] virtual client::operation_tracer* tracer() noexcept { return nullptr; }
  // Only the simulator overrides this. The limits apply to the loop of make_loop() alone.
  [[nodiscard]] virtual client::internal_limits limits() const noexcept { return {}; }

  // Called on the loop, before the result is delivered.
  virtual void on_acquired(const std::weak_ptr<lease_state>& /*granted*/) {}
  virtual void on_acquire_failed() {}
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_VIRTUAL_PLATFORM_H
