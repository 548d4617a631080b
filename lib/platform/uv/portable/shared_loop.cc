// A loop without guests: only its own thread runs it.

#include "platform/uv/shared_loop.h"

#include <uv.h>

namespace redlock::platform::uv {

shared_loop::shared_loop(uv_loop_s* loop, const bool& is_unsettled)
    : loop_(loop), is_unsettled_(is_unsettled) {}

shared_loop::~shared_loop() {}  // NOLINT(modernize-use-equals-default): the one in linux/ has work

void shared_loop::run() noexcept {
  runner_ = std::this_thread::get_id();
  while (uv_run(loop_, UV_RUN_ONCE) != 0) {
  }
  runner_ = std::thread::id();
}

// NOLINTBEGIN(readability-convert-member-functions-to-static): the header serves both directories
bool shared_loop::enter() noexcept { return false; }
bool shared_loop::iterate(time_point /*until*/) noexcept { return false; }
void shared_loop::leave() noexcept {}
// NOLINTEND(readability-convert-member-functions-to-static)

}  // namespace redlock::platform::uv
