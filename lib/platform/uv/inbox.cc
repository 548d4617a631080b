// The queue behind the inbox.

#include "platform/uv/inbox.h"

#include <uv.h>

#include <limits>

namespace redlock::platform::uv {

void inbox::open(uv_async_s* wake) noexcept {
  const std::lock_guard lock(mutex_);
  wake_ = wake;
  woken_ = !jobs_.empty();
  if (woken_) uv_async_send(wake_);
}

void inbox::add(job& j) {
  if (j.is_deferrable && slice_left_ == 0) return deferred_.push_back(std::move(j));
  if (j.is_deferrable) --slice_left_;
  jobs_.push_back(std::move(j));
}

bool inbox::put(job& j, poster who) {
  const std::lock_guard lock(mutex_);
  if (closed_) return false;
  add(j);
  gathers_until_.store(never, std::memory_order_relaxed);
  // Wake the loop under the lock, so that close() cannot take the handle away meanwhile.
  if (who == poster::another_thread && wake_ != nullptr && !std::exchange(woken_, true)) {
    uv_async_send(wake_);
  }
  return true;
}

// Jobs run in order, so a gathering starts only if no other job is waiting.
bool inbox::gather(job& j, time_point until) {
  const std::lock_guard lock(mutex_);
  if (closed_) return false;
  const bool is_first = jobs_.empty() && deferred_.empty();
  add(j);
  if (is_first) gathers_until_ = until;
  return true;
}

void inbox::stop_gathering() noexcept {
  const std::lock_guard lock(mutex_);
  gathers_until_ = never;
}

bool inbox::has_due_jobs() const noexcept {
  return !jobs_.empty() && (gathers_until() == never || clock::now() >= gathers_until());
}

void inbox::wake() noexcept {
  const std::lock_guard lock(mutex_);
  if (!jobs_.empty() && wake_ != nullptr && !std::exchange(woken_, true)) uv_async_send(wake_);
}

bool inbox::drain() noexcept {
  {
    const std::lock_guard lock(mutex_);
    woken_ = false;
    if (running_.empty() && has_due_jobs()) {
      running_.swap(jobs_);
      gathers_until_.store(never, std::memory_order_relaxed);
    }
    if (running_.empty()) return false;
  }
  for (; jobs_left_ > 0 && next_ < running_.size(); --jobs_left_) {
    job(std::move(running_[next_++])).run();
  }
  if (next_ < running_.size()) return false;
  running_.clear();
  next_ = 0;
  const std::lock_guard lock(mutex_);
  return has_due_jobs();
}

bool inbox::end_iteration() {
  jobs_left_ = jobs_max;
  if (!running_.empty()) return true;
  const std::lock_guard lock(mutex_);
  for (slice_left_ = slice; slice_left_ > 0 && !deferred_.empty(); --slice_left_) {
    jobs_.push_back(std::move(deferred_.front()));
    deferred_.pop_front();
  }
  return has_due_jobs();
}

void inbox::close() noexcept {
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    wake_ = nullptr;
    gathers_until_ = never;
    for (job& j : std::exchange(deferred_, {})) jobs_.push_back(std::move(j));
  }
  jobs_left_ = std::numeric_limits<std::size_t>::max();
  while (drain()) {
  }
}

}  // namespace redlock::platform::uv
