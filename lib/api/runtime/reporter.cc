// However slow the user's function is, the events that wait for it stay few.

#include "api/runtime/reporter.h"

#include <utility>

namespace redlock::detail {
namespace {

constexpr std::size_t waiting_max = 10'000;

}  // namespace

reporter::reporter(std::function<void(const event&)> f)
    : listener_(std::make_shared<listener>(std::move(f))) {}

void reporter::report(event e) {
  if (listener_->waiting >= waiting_max) {
    ++missed_;
    return;
  }
  e.missed = std::exchange(missed_, 0);
  ++listener_->waiting;
  thread_.post(
      [to = listener_, e = std::move(e)] {
        to->f(e);
        --to->waiting;
      },
      worker::wake::later);
}

}  // namespace redlock::detail
