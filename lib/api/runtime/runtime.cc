// The parts that both runtimes share.

#include "api/runtime/runtime.h"

#include <exception>

#include "api/config/validate.h"
#include "api/runtime/virtual_platform.h"

namespace redlock::detail {

runtime::runtime(redlock::options o, client::settings s, std::unique_ptr<platform::event_loop> loop)
    : options_(std::move(o)),
      event_loop_(std::move(loop)),
      driver_(*event_loop_, std::move(s),
              options_.platform ? options_.platform->tracer() : nullptr) {}

result<void> runtime::outcome_of_close() const {
  if (unconfirmed_ == 0) return {};
  return failure(errc::no_quorum, std::to_string(unconfirmed_) +
                                      " releases are unconfirmed; the keys expire by themselves");
}

void runtime::hand_over(std::function<void()> completion) noexcept {
  try {
    options_.executor(std::move(completion));
  } catch (...) {
    std::terminate();  // in a handler, where it can say what was thrown
  }
}

std::shared_ptr<runtime> start_runtime(options o) {
  client::settings s = settings_of(o).value();
  if (o.platform) return start_virtual_runtime(std::move(o), std::move(s));
  return start_uv_runtime(std::move(o), std::move(s));
}

}  // namespace redlock::detail
