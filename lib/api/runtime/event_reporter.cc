#include "api/runtime/event_reporter.h"

namespace redlock::detail {
namespace {

constexpr std::size_t queued_events_max = 10'000;

// One iteration of the loop can fill the queue, so this many events do not wait for its end.
constexpr std::size_t events_that_wake = 100;

}  // namespace

void event_reporter::report(event e) {
  std::unique_lock lock(queue_->mutex);
  std::deque<event>& events = queue_->events;
  if (events.size() == queued_events_max) {
    e.missed = events.back().missed + 1;
    events.back() = std::move(e);
    return;
  }
  events.push_back(std::move(e));
  const auto when = events.size() == events_that_wake ? worker::wake::now : worker::wake::later;
  lock.unlock();
  thread_.post([from = queue_] { from->deliver_oldest(); }, when);
}

void event_reporter::queue::deliver_oldest() {
  std::unique_lock lock(mutex);
  const event e = std::move(events.front());
  events.pop_front();
  lock.unlock();
  on_event(e);
}

}  // namespace redlock::detail
