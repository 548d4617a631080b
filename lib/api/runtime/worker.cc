// The queue of a worker, and its thread.

#include "api/runtime/worker.h"

#include "platform/uv/thread.h"

namespace redlock::detail {

worker::worker(std::function<void()> while_idle, std::function<void()> interrupt)
    : interrupt_(std::move(interrupt)),
      thread_(platform::uv::quiet_thread([l = line_, f = std::move(while_idle)] { run(*l, f); })) {}

worker::~worker() { stop(); }

void worker::put(platform::job j, wake when) {
  {
    const std::lock_guard lock(line_->mutex);
    if (!line_->stopped) {
      line_->jobs.push_back(std::move(j));
      if (when == wake::later) {
        has_to_wake_ = true;
      } else if (line_->interruptible) {
        interrupt_();
      } else {
        line_->filled.notify_one();
      }
      return;
    }
  }
  // It may come from a job that still runs; nothing runs beside that.
  platform::uv::quiet_thread([l = line_, late = std::move(j)]() mutable {
    {
      std::unique_lock lock(l->mutex);
      l->emptied.wait(lock, [&] { return l->ended; });
    }
    late.run();
  }).detach();
}

void worker::wake_up() noexcept {
  if (std::exchange(has_to_wake_, false)) line_->filled.notify_one();
}

bool worker::is_idle() const noexcept {
  const std::lock_guard lock(line_->mutex);
  return line_->jobs.empty();
}

void worker::end() noexcept {
  const std::lock_guard lock(line_->mutex);
  line_->stopped = true;
  line_->filled.notify_one();
}

void worker::leave() noexcept {
  end();
  if (thread_.joinable()) thread_.detach();
}

void worker::stop() noexcept {
  end();
  if (!thread_.joinable()) return;
  if (thread_.get_id() == std::this_thread::get_id()) {
    thread_.detach();  // this call comes from a job; the thread ends after it
  } else {
    thread_.join();
  }
}

void worker::run(line& l, const std::function<void()>& while_idle) noexcept {
  std::vector<platform::job> now;
  std::unique_lock lock(l.mutex);
  for (;;) {
    l.filled.wait(lock, [&] { return !l.jobs.empty() || l.stopped; });
    if (l.jobs.empty()) break;
    now.swap(l.jobs);
    lock.unlock();
    for (platform::job& j : now) j.run();
    now.clear();
    lock.lock();
    if (!while_idle || !l.jobs.empty() || l.stopped) continue;
    l.interruptible = true;
    lock.unlock();
    while_idle();
    lock.lock();
    l.interruptible = false;
  }
  l.ended = true;
  l.emptied.notify_all();
}

}  // namespace redlock::detail
