// Job control, as far as one child needs it.

#include "process/terminal.h"

#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "process/descendants.h"
#include "process/signals.h"
#include "process/terminal_listener.h"

namespace redlock::tool {
namespace {

// Whether the terminal serves our process group. Unless it does, the kernel stops the group as soon
// as it wants to change that, and as often as it is continued in the background. [Whoever started
// us, a script perhaps, must stop with us for its own parent to notice.] An orphaned group, which
// nobody could continue, is not stopped, and gets an error.
bool comes_to_foreground(int tty) noexcept {
  if (::tcgetpgrp(tty) == ::getpgrp()) return true;
  if (is_ignored(SIGTTOU)) return false;  // we would take it from others
  sigset_t ttou;
  sigset_t before;
  sigemptyset(&ttou);
  sigaddset(&ttou, SIGTTOU);
  ::pthread_sigmask(SIG_UNBLOCK, &ttou, &before);
  const bool does = ::tcsetpgrp(tty, ::getpgrp()) == 0;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return does;
}

// Whether a run in our group, or a chain of nested ones, has lent the terminal to `group` from the
// start. Our group is then still the shell's foreground job, and must not stop to wait for `fg`.
bool has_borrowed_from_us(pid_t group) {
  constexpr int nesting_max = 16;
  for (int i = 0; i < nesting_max && group > 0; ++i) {
    group = group_of_parent(listener_name, group);
    if (group != 0 && group == ::getpgrp()) return true;
  }
  return false;
}

bool is_out_of_reach(pid_t id) noexcept {
  return id > 0 && ::getpgid(id) == ::getpgrp() && ::kill(id, 0) != 0;
}

}  // namespace

bool may_lend_from_start() {
  // A script's background job is in the foreground group, and differs only in ignoring these.
  if (is_ignored(SIGINT) || is_ignored(SIGQUIT)) return false;
  const pid_t session = ::getsid(0);
  if (::tcgetsid(STDIN_FILENO) != session || ::tcgetsid(STDOUT_FILENO) != session) return false;
  // We could neither return the terminal to a group outside our PID namespace, nor relay Ctrl-C to
  // another user's script.
  return ::getpgrp() != 0 && !is_out_of_reach(::getpgrp()) && !is_out_of_reach(::getppid());
}

bool pass_terminal(int tty, pid_t from, pid_t to) noexcept {
  return ::tcgetpgrp(tty) == from && ::tcsetpgrp(tty, to) == 0;
}

void terminal::note_lent(pid_t group) {
  if (open()) lent_to_ = group;
}

bool terminal::take_back() noexcept {
  if (!is_lent()) return false;
  const pid_t borrower = std::exchange(lent_to_, 0);
  // Our shell may have taken the terminal meanwhile, and keeps it. But a shell in the job that was
  // killed leaves it with an empty group.
  const pid_t holder = ::tcgetpgrp(tty_.fd());
  const bool is_abandoned = holder > 1 && ::kill(-holder, 0) != 0 && errno == ESRCH;
  return pass_terminal(tty_.fd(), is_abandoned ? holder : borrower, ::getpgrp());
}

bool terminal::open() {
  if (!tty_) tty_ = descriptor(::open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC));
  return static_cast<bool>(tty_);
}

bool terminal::is_absent() { return !open() && errno == ENXIO; }

bool terminal::lend(pid_t group) {
  if (!open()) return false;
  const pid_t holder = ::tcgetpgrp(tty_.fd());
  if (holder == group) return true;
  const bool is_ours = holder != ::getpgrp() && has_borrowed_from_us(holder);
  if ((!is_ours && !comes_to_foreground(tty_.fd())) || ::tcsetpgrp(tty_.fd(), group) != 0)
    return false;
  lent_to_ = group;
  return true;
}

}  // namespace redlock::tool
