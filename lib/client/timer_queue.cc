#include "client/timer_queue.h"

#include <utility>

namespace redlock::client {

void timer_queue::move(timer& t, core::time_point at, timer_kind kind) {
  if (at == core::never || kind != t.kind_) clear(t);
  t.kind_ = kind;
  if (at == core::never) return;
  heap& timers = heap_of(kind);
  if (t.heap_index_ == timer::off) {
    timers.push_back(&t);
    t.heap_index_ = static_cast<std::uint32_t>(timers.size() - 1);
  }
  t.at_ = at;
  rise(timers, t.heap_index_);
  sink(timers, t.heap_index_);
}

void timer_queue::clear(timer& t) noexcept {
  if (t.heap_index_ == timer::off) return;
  heap& timers = heap_of(t.kind_);
  const std::uint32_t index = std::exchange(t.heap_index_, timer::off);
  t.at_ = core::never;
  timer* last = timers.back();
  timers.pop_back();
  if (last == &t) return;
  timers[index] = last;
  last->heap_index_ = index;
  rise(timers, index);
  sink(timers, last->heap_index_);
}

void timer_queue::rise(heap& timers, std::size_t index) noexcept {
  while (index > 0) {
    const std::size_t parent = (index - 1) / 2;
    if (timers[parent]->at_ <= timers[index]->at_) return;
    swap(timers, index, parent);
    index = parent;
  }
}

void timer_queue::sink(heap& timers, std::size_t index) noexcept {
  for (;;) {
    const std::size_t left = 2 * index + 1;
    if (left >= timers.size()) return;
    const std::size_t right = left + 1;
    const bool go_right = right < timers.size() && timers[right]->at_ < timers[left]->at_;
    const std::size_t child = go_right ? right : left;
    if (timers[index]->at_ <= timers[child]->at_) return;
    swap(timers, index, child);
    index = child;
  }
}

void timer_queue::swap(heap& timers, std::size_t a, std::size_t b) noexcept {
  std::swap(timers[a], timers[b]);
  std::swap(timers[a]->heap_index_, timers[b]->heap_index_);
}

}  // namespace redlock::client
