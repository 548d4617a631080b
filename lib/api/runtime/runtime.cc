#include "api/runtime/runtime.h"

#include <exception>

#include "api/runtime/virtual_platform.h"
#include "protocol/reader.h"

namespace redlock::detail {

runtime::runtime(redlock::options o, client::settings s, std::unique_ptr<platform::event_loop> loop)
    : options_(std::move(o)),
      event_loop_(std::move(loop)),
      driver_(*event_loop_, std::move(s),
              options_.platform ? options_.platform->tracer() : nullptr) {}

bool runtime::wait(condition& changed, std::unique_lock<std::mutex>& lock,
                   const std::stop_token& stop, nanoseconds limit,
                   const std::function<bool()>& done) const {
  changed.wait(lock, stop, limit, done);
  return false;
}

result<void> runtime::outcome_of_close() const {
  if (unconfirmed_ == 0) return {};
  return failure(errc::no_quorum, std::to_string(unconfirmed_) +
                                      " releases are unconfirmed; the keys expire by themselves");
}

void runtime::hand_over(std::function<void()> completion) noexcept {
  try {
    options_.executor(std::move(completion));
  } catch (...) {
    std::terminate();  // Called in a catch block, so that it can print the exception.
  }
}

std::shared_ptr<runtime> start_runtime(options o, const void* caller) {
  protocol::check_hiredis();
  return o.platform ? start_virtual_runtime(std::move(o)) : start_uv_runtime(std::move(o), caller);
}

}  // namespace redlock::detail
