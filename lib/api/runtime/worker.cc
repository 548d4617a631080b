#include "api/runtime/worker.h"

#include <utility>

#include "platform/uv/thread.h"

namespace redlock::detail {

thread_local worker::queue* worker::of_this_thread = nullptr;

void park_callback_thread() noexcept {
  if (worker::queue* const q = worker::of_this_thread) {
    q->late->pass_turn();
    const std::lock_guard lock(q->mutex);
    q->ended = q->lingers = true;
    q->emptied.notify_all();
  } else if (late_jobs* const late = late_jobs::of_this_thread()) {
    late->pass_turn();
  }
  for (;;) ::pause();
}

void post_without_manager(platform::job j) {
  if (late_jobs* const late = late_jobs::of_this_thread()) return late->post(std::move(j));
  worker::queue* const q = worker::of_this_thread;
  // A callback may have forked.
  if (q == nullptr || q->executor_of != ::getpid())
    return late_jobs::of_this_process().post(std::move(j));
  const std::lock_guard lock(q->mutex);
  q->jobs.push_back(std::move(j));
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
    if (!queue_->stopped || of_this_thread == queue_.get()) {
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
  queue_->late->post(std::move(j));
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

void worker::detach() noexcept {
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
    can_join = !queue_->lingers;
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
  for (int step = 0; step <= shutdown_steps_max;) {
    q.filled.wait(lock, [&] { return !q.jobs.empty() || q.stopped; });
    if (q.jobs.empty()) break;
    if (q.stopped) ++step;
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
  of_this_thread = nullptr;
  for (platform::job& j : std::exchange(q.jobs, {})) q.late->post(std::move(j));
  const bool has_late_jobs = !q.late->end_turn_if_idle();
  q.ended = true;
  q.lingers = has_late_jobs;
  q.emptied.notify_all();
  lock.unlock();
  if (has_late_jobs) q.late->run();
}

}  // namespace redlock::detail
