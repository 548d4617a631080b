// tree_job: a job that consists of all descendants of this process, in any group or session.

#ifndef REDLOCK_TOOLS_TREE_JOB_H
#define REDLOCK_TOOLS_TREE_JOB_H

#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "process/descendants.h"
#include "process/job.h"
#include "process/job_options.h"
#include "redlock/clock.h"

namespace redlock::tool {

// The watchdog's name in ps(1). It avoids "redlock" so that killing redlock by name spares it.
inline constexpr const char* watchdog_name = "job-watchdog";

// If CMD exits normally, job_options::children decides about the remaining processes. If a signal
// ends CMD, or end() is called, they are terminated, and the job is over when the last one has
// ended.
//
// REQUIRES: this process is a subreaper. update() reaps all of its children.
class tree_job final : public job {
 public:
  // `command` was started as the leader of a process group; 0 if its id is unknown. `strangers`,
  // their process groups and their descendants are not part of the job.
  tree_job(pid_t command, const job_options& options, std::vector<process> strangers = {});

  [[nodiscard]] pid_t group() const override { return command_; }
  void forward(received_signal signal) override;
  void resume() override;
  void end(int signal) override;
  [[nodiscard]] job_state update() override;

  // Like forward(), for a signal that the terminal has already sent to CMD's group.
  void on_terminal_signal(int signal);

  // update() calls `catch_up` before it decides whether CMD's exit ends the rest of the job.
  void before_judging_exit(std::function<void()> catch_up) { catch_up_ = std::move(catch_up); }

  // Limits the grace period, now or once the job is ending. Replaces the previous limit.
  void kill_by(clock::time_point latest) noexcept { kill_limit_ = latest; }

  // Stops waiting for processes that we cannot kill, once CMD has ended and SIGKILL is due.
  void give_up_on_survivors() noexcept { waits_for_survivors_ = false; }

 private:
  [[nodiscard]] bool is_stranger(const process& p) const;
  [[nodiscard]] std::vector<process> members() const;
  [[nodiscard]] bool was_interrupted(int status) const;
  [[nodiscard]] bool answers_for_orphans() const;
  [[nodiscard]] int signal_that_ended(int status) const;
  [[nodiscard]] std::optional<int> final_status() const;
  void reap(job_state& state);
  void on_command_exit(int status);
  void forward_to_command(int signal, bool is_from_terminal);
  bool note_stop_request(int signal, bool with_group);
  void forward_to_rest(int signal, int group_got);
  void note_refusal(int signal, pid_t by);
  bool signal_one(const process& p, int signal);
  void signal_command(int signal, bool with_group);
  bool signal_group(int signal);
  void signal_all(int signal, int group_got);
  void begin_to_end(int signal, int group_got);
  [[nodiscard]] bool kill_all();

  const pid_t command_;
  const job_options options_;
  const std::vector<process> strangers_;
  std::function<void()> catch_up_ = [] {};
  std::optional<int> status_;                 // once CMD is reaped
  std::optional<clock::time_point> kill_at_;  // once the job is ending
  clock::time_point kill_limit_ = clock::time_point::max();
  // When CMD ended before we had a signal to forward, so that we sent SIGTERM of our own accord.
  std::optional<clock::time_point> terminated_at_;
  std::optional<pid_t> refused_by_;  // for the next update()
  std::set<int> forwarded_;          // the terminating signals that we have passed on
  int stop_request_ = 0;             // the last forwarded signal that asks CMD to end
  int rest_stop_request_ = 0;        // the same for the remaining processes, after CMD has exited
  int cut_short_by_ = 0;             // the first forwarded signal that ended a process we wait for
  bool group_has_stop_request_ = false;
  bool waits_for_survivors_ = true;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TREE_JOB_H
