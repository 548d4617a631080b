// Job control, as far as one child needs it.

#include "process/terminal.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <thread>
#include <utility>

#include "process/descendants.h"
#include "process/signals.h"
#include "process/terminal_listener.h"
#include "process/tree_job.h"

namespace redlock::tool {
namespace {

// Without SA_RESTART, the signal makes a system call fail with EINTR.
void interrupt_with(int signal, void (*handler)(int)) noexcept {
  struct sigaction action {};
  action.sa_handler = handler;
  ::sigaction(signal, &action, nullptr);
}

// SIGCONT may come just before the call that would stop us, which then must not.
void on_continued(int /*signal*/) noexcept {
  interrupt_with(SIGTTOU, [](int) {});
}

// The kernel stops a background group that asks for the terminal, including a calling script, whose
// shell must notice. An orphaned group, which nobody could continue, gets an error instead.
//
// The kernel would also repeat the call after each SIGCONT, and stop us again before we have read
// the SIGTERM that came with it. So SIGCONT has a handler meanwhile.
lending stop_for_foreground(int tty) noexcept {
  if (is_ignored(SIGTTOU)) return lending::impossible;  // we would take it from others
  sigset_t both;
  sigset_t before;
  sigemptyset(&both);
  sigaddset(&both, SIGTTOU);
  sigaddset(&both, SIGCONT);
  interrupt_with(SIGCONT, on_continued);
  ::pthread_sigmask(SIG_UNBLOCK, &both, &before);
  const bool is_refused =
      !is_termination_pending() && ::tcsetpgrp(tty, ::getpgrp()) != 0 && errno != EINTR;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  interrupt_with(SIGCONT, SIG_DFL);
  interrupt_with(SIGTTOU, SIG_DFL);
  if (::tcgetpgrp(tty) == ::getpgrp()) return lending::done;
  return is_refused ? lending::impossible : lending::in_background;
}

// Whether a run in our group, or a chain of nested ones, has lent the terminal to `group`. Our
// group is then still the shell's foreground job, and must not stop to wait for `fg`.
bool has_borrowed_from_us(pid_t group) {
  constexpr int nesting_max = 16;
  for (int i = 0; i < nesting_max && group > 0; ++i) {
    // A listener outlives CMD, but only a terminal that was lent from the start has one.
    const pid_t lender = group_of_parent(listener_name, group);
    group = lender != 0 ? lender : group_above(watchdog_name, group);
    if (group != 0 && group == ::getpgrp()) return true;
  }
  return false;
}

bool is_empty(pid_t group) noexcept {
  return group > 1 && ::kill(-group, 0) != 0 && errno == ESRCH;
}

// Whether our group has the terminal, or has lent it. The job of a parallel run may have just
// ended, and left it with an empty group for a moment.
bool is_at_our_disposal(int tty) {
  constexpr int tries_max = 100;
  for (int i = 0; i < tries_max; ++i) {
    const pid_t holder = ::tcgetpgrp(tty);
    if (holder == ::getpgrp() || has_borrowed_from_us(holder)) return true;
    if (!is_empty(holder) && holder == ::tcgetpgrp(tty)) break;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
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

bool ctrl_z_undo::is_due(bool was_pressed) {
  if (was_pressed) until_ = clock::now() + std::chrono::seconds{10};
  return was_pressed || (next_scan() && own_group_has_stopped_member());
}

std::optional<clock::duration> ctrl_z_undo::next_scan() const {
  if (clock::now() >= until_) return std::nullopt;
  return std::chrono::milliseconds{200};
}

terminal::terminal() {
  // In the background, we would see the modes of another job, or of the shell's line editor.
  if (open() && is_foreground()) save_modes();
}

bool terminal::is_foreground() const noexcept { return ::tcgetpgrp(tty_.fd()) == ::getpgrp(); }

void terminal::save_modes() noexcept {
  termios now{};
  if (::tcgetattr(tty_.fd(), &now) == 0) modes_ = now;
}

bool terminal::has_other_modes() const noexcept {
  termios now{};
  return modes_ && ::tcgetattr(tty_.fd(), &now) == 0 && now.c_lflag != modes_->c_lflag;
}

void terminal::restore_modes() const noexcept {
  if (modes_ && is_foreground()) ::tcsetattr(tty_.fd(), TCSANOW, &*modes_);
}

void terminal::note_lent(pid_t group) {
  if (open()) lent_to_ = group;
  was_lent_ = true;
}

bool terminal::take_back() noexcept {
  if (!is_lent()) return false;
  const pid_t borrower = std::exchange(lent_to_, 0);
  // Our shell may have taken the terminal meanwhile, and keeps it. But a shell in the job that was
  // killed leaves it with an empty group.
  const pid_t holder = ::tcgetpgrp(tty_.fd());
  return pass_terminal(tty_.fd(), is_empty(holder) ? holder : borrower, ::getpgrp());
}

bool terminal::open() {
  if (!tty_) tty_ = descriptor(::open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC));
  return static_cast<bool>(tty_);
}

bool terminal::is_absent() { return !open() && errno == ENXIO; }

lending terminal::lend(pid_t group, bool may_stop) {
  if (!open()) return lending::impossible;
  if (::tcgetpgrp(tty_.fd()) == group) return lending::done;
  if (!is_at_our_disposal(tty_.fd()) && !is_foreground()) {
    const lending outcome = may_stop ? stop_for_foreground(tty_.fd()) : lending::in_background;
    if (outcome != lending::done) return outcome;
  }
  // A parallel run's job may have changed the modes, so earlier ones are better.
  if (!std::exchange(was_lent_, true) && (!modes_ || is_foreground())) save_modes();
  // The job may have ended while we waited for `fg`.
  if (::tcsetpgrp(tty_.fd(), group) != 0)
    return is_empty(group) ? lending::done : lending::impossible;
  lent_to_ = group;
  return lending::done;
}

}  // namespace redlock::tool
