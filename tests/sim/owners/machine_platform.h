// machine_platform: runs a lock_manager on a simulated machine, with the limits of a profile.

#ifndef REDLOCK_TESTS_SIM_OWNERS_MACHINE_PLATFORM_H
#define REDLOCK_TESTS_SIM_OWNERS_MACHINE_PLATFORM_H

#include "api/runtime/virtual_platform.h"
#include "sim/machine.h"

namespace redlock::sim {

class machine_platform final : public detail::virtual_platform {
 public:
  machine_platform(const fault_profile& p, machine& host) : profile_(p), host_(host) {}

  std::unique_ptr<platform::virtual_loop> make_loop(const options& /*o*/) override {
    return host_.make_loop();
  }
  [[nodiscard]] client::internal_limits limits() const noexcept override {
    return {.attempt = core::milliseconds{profile_.attempt_limit_ms},
            .witness_window = core::milliseconds{profile_.witness_window_ms},
            .window = static_cast<std::size_t>(profile_.window)};
  }

 private:
  const fault_profile& profile_;
  machine& host_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_MACHINE_PLATFORM_H
