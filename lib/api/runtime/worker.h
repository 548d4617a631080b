// worker: a thread that runs the jobs it is given, in order. User code runs here, so that it never
// delays renewals.

#ifndef REDLOCK_LIB_API_RUNTIME_WORKER_H
#define REDLOCK_LIB_API_RUNTIME_WORKER_H

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "platform/job.h"
#include "platform/uv/code_pin.h"
#include "redlock/detail/thread_exit.h"

namespace redlock::detail {

// Thread safety: any thread.
class worker {
 public:
  // The thread calls `while_idle` when it has no jobs left. It must return once is_idle() is false;
  // a thread that posts a job calls `interrupt` to wake it up for that.
  // `pin` is for the threads that it does not wait for.
  // Throws std::system_error if the system gives no thread.
  explicit worker(std::function<void()> while_idle = {}, std::function<void()> interrupt = {},
                  platform::uv::code_pin pin = {});
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;
  ~worker();  // stops

  // Runs f later, never inside this call. After stop(), f runs on a thread of its own, once all
  // jobs that were queued before have run.
  // wake::later does not wake a sleeping worker: it sleeps until wake_up().
  enum class wake : bool { now, later };
  template <class F>
  void post(F f, wake when = wake::now) {
    put(platform::job(std::move(f)), when);
  }
  // REQUIRES: only one thread at a time posts with wake::later and calls this.
  void wake_up() noexcept;

  [[nodiscard]] bool is_idle() const noexcept;  // nothing is queued
  // True if no other job was queued together with the running one. REQUIRES: is_this_thread().
  [[nodiscard]] bool runs_a_single_job() const noexcept { return queue_->jobs_taken == 1; }
  [[nodiscard]] bool is_this_thread() const noexcept { return id_ == std::this_thread::get_id(); }

  // Runs the jobs that are still queued, and ends the thread. Waits for that, unless called on it.
  void stop() noexcept;

  // As stop(), but never waits.
  void leave() noexcept;

 private:
  friend void park_callback_thread() noexcept;

  // Shared with the thread, which may outlive the worker, since one of its jobs may destroy the
  // worker.
  struct queue {
    std::mutex mutex;
    std::condition_variable filled;
    std::vector<platform::job> jobs;
    std::size_t jobs_taken = 0;  // how many its thread took last; only that thread uses this
    bool stopped = false;
    bool interruptible = false;  // its thread is in `while_idle`
    std::condition_variable emptied;
    bool ended = false;   // the thread runs no more jobs
    bool parked = false;  // a job never returns, so the thread cannot be joined
  };
  static thread_local queue* of_this_thread;
  static void run(queue& q, const std::function<void()>& while_idle) noexcept;
  void end() noexcept;
  void put(platform::job j, wake when);

  const std::function<void()> interrupt_;
  const platform::uv::code_pin pin_;
  bool has_to_wake_ = false;
  std::shared_ptr<queue> queue_ = std::make_shared<queue>();
  std::thread thread_;
  const std::thread::id id_ = thread_.get_id();
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_WORKER_H
