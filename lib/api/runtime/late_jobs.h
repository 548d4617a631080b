// late_jobs: runs the user code for which a manager has no thread left. It runs in order, on one
// detached thread that exists only while there are jobs.

#ifndef REDLOCK_LIB_API_RUNTIME_LATE_JOBS_H
#define REDLOCK_LIB_API_RUNTIME_LATE_JOBS_H

#include <unistd.h>

#include <deque>
#include <memory>
#include <mutex>

#include "platform/job.h"
#include "platform/uv/code_pin.h"

namespace redlock::detail {

// Thread safety: any thread. It must be owned by a std::shared_ptr.
class late_jobs : public std::enable_shared_from_this<late_jobs> {
 public:
  // The *turn* is the right to run the jobs. If it is `taken`, they wait for an existing thread.
  enum class turn : bool { free, taken };
  explicit late_jobs(platform::uv::code_pin pin, turn first = turn::free)
      : pin_(pin), turn_(first) {}

  // The jobs that belong to no manager. A forked child has its own.
  [[nodiscard]] static late_jobs& of_this_process();
  // The jobs that this thread is running, or null. A job that forks leaves them to the parent.
  [[nodiscard]] static late_jobs* of_this_thread() noexcept;

  // Throws std::system_error if it needs a thread, and the system gives none.
  void post(platform::job j);

  // The next three are for the thread that has the turn.
  //
  // Gives up the turn and returns true, unless a job is waiting.
  [[nodiscard]] bool end_turn_if_idle() noexcept;
  // Runs jobs until none is left, and gives up the turn.
  void run() noexcept;
  // Passes the turn to a new thread, if a job is waiting. Throws like post().
  void pass_turn();

 private:
  static thread_local late_jobs* running_here;

  const platform::uv::code_pin pin_;
  const pid_t process_ = ::getpid();
  std::mutex mutex_;  // guards the members below
  std::deque<platform::job> jobs_;
  turn turn_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_LATE_JOBS_H
