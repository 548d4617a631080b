#include "client/timer_queue.h"

#include <utility>

namespace redlock::client {

void timer_queue::set(timer& t, core::time_point at) {
  if (at == core::never) {
    clear(t);
    return;
  }
  if (t.slot_ == timer::off) {
    t.at_ = at;
    heap_.push_back(&t);
    t.slot_ = heap_.size() - 1;
    rise(t.slot_);
  } else if (at != t.at_) {
    t.at_ = at;
    rise(t.slot_);
    sink(t.slot_);
  }
}

void timer_queue::clear(timer& t) noexcept {
  if (t.slot_ == timer::off) return;
  const std::size_t slot = t.slot_;
  timer* last = heap_.back();
  heap_.pop_back();
  t.slot_ = timer::off;
  if (last == &t) return;
  heap_[slot] = last;
  last->slot_ = slot;
  rise(slot);
  sink(last->slot_);
}

bool timer_queue::wake_one(core::time_point now) noexcept {
  if (heap_.empty() || next() > now) return false;
  timer& t = *heap_.front();
  clear(t);
  t.on_time(now);
  return true;
}

void timer_queue::rise(std::size_t slot) noexcept {
  while (slot > 0) {
    const std::size_t parent = (slot - 1) / 2;
    if (heap_[parent]->at_ <= heap_[slot]->at_) return;
    swap(slot, parent);
    slot = parent;
  }
}

void timer_queue::sink(std::size_t slot) noexcept {
  for (;;) {
    const std::size_t left = 2 * slot + 1;
    if (left >= heap_.size()) return;
    const std::size_t right = left + 1;
    const bool go_right = right < heap_.size() && heap_[right]->at_ < heap_[left]->at_;
    const std::size_t child = go_right ? right : left;
    if (heap_[slot]->at_ <= heap_[child]->at_) return;
    swap(slot, child);
    slot = child;
  }
}

void timer_queue::swap(std::size_t a, std::size_t b) noexcept {
  std::swap(heap_[a], heap_[b]);
  heap_[a]->slot_ = a;
  heap_[b]->slot_ = b;
}

}  // namespace redlock::client
