// group_job: a job that consists of one process group. Processes that leave the group survive it,
// and the caller's other children are left alone.

#ifndef REDLOCK_TOOLS_GROUP_JOB_H
#define REDLOCK_TOOLS_GROUP_JOB_H

#include "process/job.h"
#include "redlock/clock.h"

namespace redlock::tool {

class group_job final : public job {
 public:
  // `command` is our child and leads its own process group.
  group_job(pid_t command, clock::duration kill_after)
      : command_(command), kill_after_(kill_after) {}

  [[nodiscard]] pid_t group() const override { return command_; }
  void forward(received_signal signal) override;
  void resume() override;
  void end(int signal) override;
  [[nodiscard]] job_state update() override;

 private:
  void signal_group(int signal);
  [[nodiscard]] bool has_members() const;

  const pid_t command_;
  const clock::duration kill_after_;
  std::optional<int> status_;
  std::optional<clock::time_point> kill_at_;
  std::optional<pid_t> refused_by_;  // for the next update()
  bool killed_ = false;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_GROUP_JOB_H
