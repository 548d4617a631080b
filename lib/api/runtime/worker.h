// worker: a thread that runs the jobs it is given, in order. User code runs here, so that it never
// delays renewals.

#ifndef REDLOCK_LIB_API_RUNTIME_WORKER_H
#define REDLOCK_LIB_API_RUNTIME_WORKER_H

#include <unistd.h>

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "api/runtime/late_jobs.h"
#include "api/runtime/shutdown.h"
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

  // Runs f later, never inside this call, and never beside another job. After stop() or end(), f is
  // a late job, unless one of the worker's jobs posts it within shutdown_steps_max steps.
  // wake::later does not wake a sleeping worker: it sleeps until wake_up().
  enum class wake : bool { now, later };
  template <class F>
  void post(F f, wake when = wake::now) {
    put(platform::job(std::move(f)), when);
  }
  // REQUIRES: only one thread at a time posts with wake::later and calls this.
  void wake_up() noexcept;

  // From now on, post_without_manager() on this worker's thread posts to it. REQUIRES: no job yet.
  void become_executor() noexcept { queue_->executor_of = ::getpid(); }

  [[nodiscard]] bool is_idle() const noexcept;  // nothing is queued
  // True if no other job was queued together with the running one. REQUIRES: is_this_thread().
  [[nodiscard]] bool runs_a_single_job() const noexcept { return queue_->jobs_taken == 1; }
  [[nodiscard]] bool is_this_thread() const noexcept { return id_ == std::this_thread::get_id(); }

  // Lets the thread end once it has run all jobs. Never waits.
  void end() noexcept;
  // As end(), and waits for all but the late jobs, unless called on the thread or after detach().
  void stop() noexcept;
  void detach() noexcept;

 private:
  friend void park_callback_thread() noexcept;
  friend void post_without_manager(platform::job j);

  // Shared with the thread, which may outlive the worker, since one of its jobs may destroy the
  // worker.
  struct queue {
    explicit queue(platform::uv::code_pin pin)
        : late(std::make_shared<late_jobs>(pin, late_jobs::turn::taken)) {}

    const std::shared_ptr<late_jobs> late;  // the worker's thread has the first turn
    pid_t executor_of = 0;
    std::mutex mutex;  // guards the members below
    std::condition_variable filled;
    std::vector<platform::job> jobs;
    std::size_t jobs_taken = 0;  // how many its thread took last; only that thread uses this
    bool stopped = false;
    bool interruptible = false;  // its thread is in `while_idle`
    std::condition_variable emptied;
    bool ended = false;    // only late jobs are left
    bool lingers = false;  // the thread runs those, or is parked, so it cannot be joined
  };
  static thread_local queue* of_this_thread;
  static void run(queue& q, const std::function<void()>& while_idle) noexcept;
  void put(platform::job j, wake when);

  const std::function<void()> interrupt_;
  const platform::uv::code_pin pin_;
  bool has_to_wake_ = false;
  std::shared_ptr<queue> queue_ = std::make_shared<queue>(pin_);
  std::thread thread_;
  const std::thread::id id_ = thread_.get_id();
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_WORKER_H
