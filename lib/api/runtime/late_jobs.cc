#include "api/runtime/late_jobs.h"

#include <atomic>
#include <utility>

#include "platform/uv/thread.h"

namespace redlock::detail {

thread_local late_jobs* late_jobs::running_here = nullptr;

// A parent's jobs are leaked, since their thread and perhaps their mutex stay with the parent (H3).
late_jobs& late_jobs::of_this_process() {
  struct owner {
    std::shared_ptr<late_jobs> jobs = std::make_shared<late_jobs>(platform::uv::code_pin());
  };
  static std::atomic<owner*> current = nullptr;
  owner* found = current;
  if (found == nullptr || found->jobs->process_ != ::getpid()) {
    auto made = std::make_unique<owner>();
    if (current.compare_exchange_strong(found, made.get())) found = made.release();
  }
  return *found->jobs;
}

late_jobs* late_jobs::of_this_thread() noexcept {
  return running_here != nullptr && running_here->process_ == ::getpid() ? running_here : nullptr;
}

void late_jobs::post(platform::job j) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(j));
    if (std::exchange(turn_, turn::taken) == turn::taken) return;
  }
  pass_turn();
}

bool late_jobs::end_turn_if_idle() noexcept {
  const std::lock_guard lock(mutex_);
  if (jobs_.empty()) turn_ = turn::free;
  return jobs_.empty();
}

void late_jobs::run() noexcept {
  running_here = this;
  while (of_this_thread() == this && !end_turn_if_idle()) {
    std::unique_lock lock(mutex_);
    platform::job next = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    next.run();
  }
  running_here = nullptr;
}

void late_jobs::pass_turn() {
  if (end_turn_if_idle()) return;
  // The pin comes first, since a job may destroy this object as soon as the thread runs.
  pin_.keep_loaded();
  platform::uv::quiet_thread([self = shared_from_this()] { self->run(); }).detach();
}

}  // namespace redlock::detail
