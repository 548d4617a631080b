#include "api/runtime/worker.h"

#include <unistd.h>

#include "platform/uv/thread.h"

namespace redlock::detail {

thread_local worker::queue* worker::of_this_thread = nullptr;

void park_callback_thread() noexcept {
  if (worker::queue* const q = worker::of_this_thread) {
    const std::lock_guard lock(q->mutex);
    q->ended = q->parked = true;
    q->emptied.notify_all();
  }
  for (;;) ::pause();
}

worker::worker(std::function<void()> while_idle, std::function<void()> interrupt,
               platform::uv::code_pin pin)
    : interrupt_(std::move(interrupt)),
      pin_(pin),
      thread_(platform::uv::quiet_thread([q = queue_, f = std::move(while_idle)] { run(*q, f); })) {
}

worker::~worker() { stop(); }

void worker::put(platform::job j, wake when) {
  {
    const std::lock_guard lock(queue_->mutex);
    if (!queue_->stopped) {
      queue_->jobs.push_back(std::move(j));
      if (when == wake::later) {
        has_to_wake_ = true;
      } else if (queue_->interruptible) {
        interrupt_();
      } else {
        queue_->filled.notify_one();
      }
      return;
    }
  }
  // The worker has stopped, but its last jobs may still be running. The new job waits for them.
  const auto late = std::make_shared<platform::job>(std::move(j));
  try {
    pin_.detach(platform::uv::quiet_thread([q = queue_, late] {
      {
        std::unique_lock lock(q->mutex);
        q->emptied.wait(lock, [&] { return q->ended; });
      }
      platform::job(std::move(*late)).run();
    }));
  } catch (const std::system_error&) {
    // Many late jobs can use up the threads. The worker's own thread then takes the rest.
    const std::lock_guard lock(queue_->mutex);
    if (queue_->ended) throw;
    queue_->jobs.push_back(std::move(*late));
  }
}

void worker::wake_up() noexcept {
  if (std::exchange(has_to_wake_, false)) queue_->filled.notify_one();
}

bool worker::is_idle() const noexcept {
  const std::lock_guard lock(queue_->mutex);
  return queue_->jobs.empty();
}

void worker::end() noexcept {
  const std::lock_guard lock(queue_->mutex);
  queue_->stopped = true;
  queue_->filled.notify_one();
}

void worker::leave() noexcept {
  end();
  if (thread_.joinable()) pin_.detach(std::move(thread_));
}

void worker::stop() noexcept {
  end();
  if (!thread_.joinable()) return;
  // If this call comes from a job, the thread ends after it.
  bool can_join = thread_.get_id() != std::this_thread::get_id();
  if (can_join) {
    std::unique_lock lock(queue_->mutex);
    queue_->emptied.wait(lock, [&] { return queue_->ended; });
    can_join = !queue_->parked;
  }
  if (can_join) {
    thread_.join();
  } else {
    pin_.detach(std::move(thread_));
  }
}

void worker::run(queue& q, const std::function<void()>& while_idle) noexcept {
  of_this_thread = &q;
  std::vector<platform::job> now;
  std::unique_lock lock(q.mutex);
  for (;;) {
    q.filled.wait(lock, [&] { return !q.jobs.empty() || q.stopped; });
    if (q.jobs.empty()) break;
    now.swap(q.jobs);
    q.jobs_taken = now.size();
    lock.unlock();
    for (platform::job& j : now) j.run();
    now.clear();
    lock.lock();
    if (!while_idle || !q.jobs.empty() || q.stopped) continue;
    q.interruptible = true;
    lock.unlock();
    while_idle();
    lock.lock();
    q.interruptible = false;
  }
  q.ended = true;
  q.emptied.notify_all();
}

}  // namespace redlock::detail
