// inbox: the only way for other threads to hand work to the loop thread.

#ifndef REDLOCK_LIB_PLATFORM_UV_INBOX_H
#define REDLOCK_LIB_PLATFORM_UV_INBOX_H

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "platform/event_loop.h"
#include "platform/job.h"

struct uv_async_s;

namespace redlock::platform::uv {

// Thread safety: drain(), end_iteration(), open() and close() on the loop thread; the others from
// any thread. It may outlive the loop: after close() it refuses all jobs, so that late ones (from a
// slow name lookup) do no harm.
class inbox {
 public:
  // The thread that posts a job. Only another thread has to wake the loop. The loop checks the
  // inbox before it sleeps, and a helper either runs the loop next or calls wake().
  enum class poster : unsigned char { another_thread, the_loop, a_helper };

  // The most deferrable jobs in one iteration. Further ones wait in order, and other jobs overtake
  // them.
  static constexpr std::size_t slice = 1000;
  // The most jobs of any kind in one iteration.
  static constexpr std::size_t jobs_max = 2 * slice;

  // From now until close(), wakes the loop through `wake`.
  void open(uv_async_s* wake) noexcept;

  // Returns false, and destroys the job, if the inbox is closed.
  template <class F>
  bool post(F f, poster who = poster::another_thread) {
    job j(std::move(f));
    return put(j, who);
  }
  // Like post(), but leaves the job untouched if the inbox is closed.
  bool put(job& j, poster who);
  // Like put() by a helper, but drain() leaves the job waiting for more of its kind. That ends at
  // `until`, with stop_gathering(), or as soon as any other job is posted.
  bool gather(job& j, time_point until);
  void stop_gathering() noexcept;
  // When drain() will run the gathered jobs, or `never` if there are none.
  [[nodiscard]] time_point gathers_until() const noexcept { return gathers_until_; }

  // Wakes the loop if a job that a helper has posted is still waiting.
  void wake() noexcept;

  // Runs the jobs that were posted before the call, in order and up to the iteration's limit. True
  // if more have come meanwhile.
  bool drain() noexcept;

  // Releases the next slice of deferred jobs to drain(). Returns true if any jobs are due.
  [[nodiscard]] bool end_iteration();

  // Runs the jobs that are left. From now on, refuses all jobs.
  void close() noexcept;

 private:
  // These two need the mutex.
  void add(job& j);
  [[nodiscard]] bool has_due_jobs() const noexcept;

  std::mutex mutex_;
  std::atomic<time_point> gathers_until_ = never;  // Changed only under the mutex.
  std::vector<job> jobs_;
  std::deque<job> deferred_;
  std::size_t slice_left_ = slice;  // 0 while there are deferred jobs
  // These three belong to the loop thread.
  std::vector<job> running_;  // keeps its memory
  std::size_t next_ = 0;      // The index of the next job in running_.
  std::size_t jobs_left_ = jobs_max;
  uv_async_s* wake_ = nullptr;
  bool woken_ = false;  // True if the loop has been woken since the last drain().
  bool closed_ = false;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_INBOX_H
