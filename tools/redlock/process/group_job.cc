// The group is polled while it ends, because some of its members are not our children.

#include "process/group_job.h"

#include <sys/prctl.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "process/descendants.h"

namespace redlock::tool {

void group_job::forward(received_signal signal) {
  if (!is_suspending(signal.number)) return signal_group(signal.number);
  if (!status_) ::kill(command_, signal.number);
}

void group_job::resume() { signal_group(SIGCONT); }

void group_job::signal_group(int signal) {
  int error = ::kill(-command_, signal) == 0 ? 0 : errno;
  // It may have left the group that it was started in.
  if (error == ESRCH && !status_ && ::kill(command_, signal) != 0) error = errno;
  if (!is_terminating(signal)) return;
  if (error == EPERM) refused_by_ = status_ ? 0 : command_;
  if (const auto member = refusing_member(command_)) refused_by_ = member;
}

void group_job::end(int signal) {
  // Zombies count as members of the group, and init may never reap them.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  signal_group(signal);
  resume();
  if (!kill_at_) kill_at_ = clock::now() + kill_after_;
}

job_state group_job::update() {
  job_state state;
  int status = 0;
  while (!status_ && ::waitpid(command_, &status, WNOHANG | WUNTRACED) > 0) {
    if (WIFSTOPPED(status)) {
      state.stopped_by = WSTOPSIG(status);
    } else {
      status_ = status;
    }
  }
  while (status_ && ::waitpid(-command_, nullptr, WNOHANG) > 0) {
  }
  if (kill_at_ && !killed_) {
    state.update_within = std::chrono::milliseconds{50};
    killed_ = clock::now() >= *kill_at_;
    if (killed_) signal_group(SIGKILL);
  }
  state.refused_by = std::exchange(refused_by_, std::nullopt);
  if (!kill_at_ || killed_ || !has_members()) state.status = status_;
  return state;
}

bool group_job::has_members() const { return ::kill(-command_, 0) == 0 || errno == EPERM; }

}  // namespace redlock::tool
