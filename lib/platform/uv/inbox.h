// inbox: the only way for other threads to hand work to the loop thread.

#ifndef REDLOCK_LIB_PLATFORM_UV_INBOX_H
#define REDLOCK_LIB_PLATFORM_UV_INBOX_H

#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "platform/job.h"

struct uv_async_s;

namespace redlock::platform::uv {

// Thread safety: post(), put() and wake() from any thread; the others on the loop thread. It may
// outlive the loop: after close() it refuses all jobs, so that late ones (from a slow name lookup)
// do no harm.
class inbox {
 public:
  // Who posts. Only another thread has to wake the loop: the loop itself looks here before it
  // sleeps, and a helper will run the loop next, or call wake().
  enum class poster : unsigned char { another_thread, the_loop, a_helper };

  // The deferrable jobs of one iteration. Further ones wait, in order, and other jobs pass them.
  static constexpr std::size_t slice = 1000;
  // All jobs of one iteration.
  static constexpr std::size_t jobs_max = 2 * slice;

  // From now until close(), wakes the loop through `wake`.
  void open(uv_async_s* wake) noexcept;

  // False if the inbox is closed: the job was not taken, and is destroyed.
  template <class F>
  bool post(F f, poster who = poster::another_thread) {
    job j(std::move(f));
    return put(j, who);
  }
  // The same, but a job that was not taken is left as it is.
  bool put(job& j, poster who);

  // Wakes the loop if a job is left here that a helper has posted.
  void wake() noexcept;

  // Runs the jobs that were posted before the call, in order and up to the iteration's limit. True
  // if more have come meanwhile.
  bool drain() noexcept;

  // Gives the next slice to drain(). Returns true if there are jobs for it.
  [[nodiscard]] bool end_iteration();

  // Runs the jobs that are left. From now on, refuses all jobs.
  void close() noexcept;

 private:
  std::mutex mutex_;
  std::vector<job> jobs_;
  std::deque<job> deferred_;
  std::size_t slice_left_ = slice;  // 0 while there are deferred jobs
  // These three belong to the loop thread.
  std::vector<job> running_;  // keeps its memory
  std::size_t next_ = 0;      // in running_
  std::size_t jobs_left_ = jobs_max;
  uv_async_s* wake_ = nullptr;
  bool woken_ = false;  // since the last drain()
  bool closed_ = false;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_INBOX_H
