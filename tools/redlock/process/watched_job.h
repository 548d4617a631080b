// watched_job: redlock's handle on a job that runs under a watchdog.
//
//   redlock ---- watchdog ---- CMD ---- workers
//        \               \---- orphans of the job
//         \---- terminal listener, if any
//
// Both redlock and the watchdog are subreapers, and each ends the job if the other dies. Children
// that redlock inherited through exec are outside the watchdog's tree, and are only reaped.

#ifndef REDLOCK_TOOLS_WATCHED_JOB_H
#define REDLOCK_TOOLS_WATCHED_JOB_H

#include <functional>
#include <string_view>
#include <vector>

#include "process/job.h"
#include "process/terminal_listener.h"
#include "process/tree_job.h"
#include "process/watchdog.h"

namespace redlock::tool {

// Reaps all children of this process for as long as it lives.
class watched_job final : public job {
 public:
  // Forks the watchdog. Throws failed(system). REQUIRES: no other thread has been started.
  watched_job(const program& what, job_options options, signal_queue& signals);
  ~watched_job() override;

  // Adds to CMD's environment, before start().
  void set_variable(std::string_view name, std::string_view value);

  // Starts CMD. update() calls `deadline` for the current end of the lease, and throws what spawn()
  // throws if CMD cannot be run.
  void start(std::function<clock::time_point()> deadline);

  // Ends the job unless it is over, and waits for the watchdog to exit.
  void close() noexcept;

  // Whether the job, now over, was still running at the deadline less the stop margin.
  [[nodiscard]] bool expired() const noexcept { return expired_; }

  [[nodiscard]] pid_t group() const override { return command_; }
  [[nodiscard]] int fd() const override { return channel_.fd(); }
  void forward(received_signal signal) override;
  void resume() override;
  void end(int signal) override;
  [[nodiscard]] job_state update() override;
  [[nodiscard]] std::vector<received_signal> stop_listening() override;

 private:
  void reap();
  void send_deadline();
  void name_children_when_due();
  [[nodiscard]] job_state read_reports();
  [[nodiscard]] job_state update_adopted();

  const job_options options_;
  signal_queue& signals_;
  watchdog_channel channel_;
  bool may_have_strangers_;
  terminal_listener listener_;  // forked after the check for strangers
  pid_t watchdog_ = 0;          // 0 once it is reaped
  pid_t command_ = 0;
  std::function<clock::time_point()> deadline_;
  clock::time_point deadline_sent_;
  bool expired_ = false;
  std::optional<clock::time_point> name_children_at_;  // while the job goes on without CMD
  std::vector<process> strangers_;                     // our descendants before CMD started
  std::optional<tree_job> adopted_;  // the job, while we end it in place of a dead watchdog
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_WATCHED_JOB_H
