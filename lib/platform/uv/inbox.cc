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

bool inbox::put(job& j, poster who) {
  const std::lock_guard lock(mutex_);
  if (closed_) return false;
  if (j.is_deferrable && slice_left_ == 0) {  // the loop is awake, or has been woken
    deferred_.push_back(std::move(j));
    return true;
  }
  if (j.is_deferrable) --slice_left_;
  jobs_.push_back(std::move(j));
  // Wake the loop under the lock, so that close() cannot take the handle away meanwhile.
  if (who == poster::another_thread && wake_ != nullptr && !std::exchange(woken_, true)) {
    uv_async_send(wake_);
  }
  return true;
}

void inbox::wake() noexcept {
  const std::lock_guard lock(mutex_);
  if (!jobs_.empty() && wake_ != nullptr && !std::exchange(woken_, true)) uv_async_send(wake_);
}

bool inbox::drain() noexcept {
  {
    const std::lock_guard lock(mutex_);
    woken_ = false;
    if (running_.empty()) running_.swap(jobs_);
    if (running_.empty()) return false;
  }
  for (; jobs_left_ > 0 && next_ < running_.size(); --jobs_left_) {
    job(std::move(running_[next_++])).run();
  }
  if (next_ < running_.size()) return false;
  running_.clear();
  next_ = 0;
  const std::lock_guard lock(mutex_);
  return !jobs_.empty();
}

bool inbox::end_iteration() {
  jobs_left_ = jobs_max;
  if (!running_.empty()) return true;
  const std::lock_guard lock(mutex_);
  for (slice_left_ = slice; slice_left_ > 0 && !deferred_.empty(); --slice_left_) {
    jobs_.push_back(std::move(deferred_.front()));
    deferred_.pop_front();
  }
  return !jobs_.empty();
}

void inbox::close() noexcept {
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    wake_ = nullptr;
    for (job& j : std::exchange(deferred_, {})) jobs_.push_back(std::move(j));
  }
  jobs_left_ = std::numeric_limits<std::size_t>::max();
  while (drain()) {
  }
}

}  // namespace redlock::platform::uv
