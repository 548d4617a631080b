#include "client/timer_queue.h"

#include <utility>

namespace redlock::client {

void timer_queue::move(timer& t, core::time_point at, timer_kind kind) {
  if (at == core::never || kind != t.kind_) clear(t);
  t.kind_ = kind;
  if (at == core::never) return;
  heap& timers = heap_of(kind);
  if (t.slot_ == timer::off) {
    timers.push_back(&t);
    t.slot_ = static_cast<std::uint32_t>(timers.size() - 1);
  }
  t.at_ = at;
  rise(timers, t.slot_);
  sink(timers, t.slot_);
}

void timer_queue::clear(timer& t) noexcept {
  if (t.slot_ == timer::off) return;
  heap& timers = heap_of(t.kind_);
  const std::uint32_t slot = std::exchange(t.slot_, timer::off);
  t.at_ = core::never;
  timer* last = timers.back();
  timers.pop_back();
  if (last == &t) return;
  timers[slot] = last;
  last->slot_ = slot;
  rise(timers, slot);
  sink(timers, last->slot_);
}

void timer_queue::rise(heap& timers, std::size_t slot) noexcept {
  while (slot > 0) {
    const std::size_t parent = (slot - 1) / 2;
    if (timers[parent]->at_ <= timers[slot]->at_) return;
    swap(timers, slot, parent);
    slot = parent;
  }
}

void timer_queue::sink(heap& timers, std::size_t slot) noexcept {
  for (;;) {
    const std::size_t left = 2 * slot + 1;
    if (left >= timers.size()) return;
    const std::size_t right = left + 1;
    const bool go_right = right < timers.size() && timers[right]->at_ < timers[left]->at_;
    const std::size_t child = go_right ? right : left;
    if (timers[slot]->at_ <= timers[child]->at_) return;
    swap(timers, slot, child);
    slot = child;
  }
}

void timer_queue::swap(heap& timers, std::size_t a, std::size_t b) noexcept {
  std::swap(timers[a], timers[b]);
  std::swap(timers[a]->slot_, timers[b]->slot_);
}

}  // namespace redlock::client
