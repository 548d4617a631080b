// Signals read from a signalfd. No handler is ever installed.

#include "process/signals.h"

#include <poll.h>
#include <sys/signalfd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <limits>

namespace redlock::tool {
namespace {

bool is_fatal_by_default(int signal) noexcept {
  return !is_suspending(signal) && signal != SIGCONT && signal != SIGWINCH && signal != SIGURG &&
         signal != SIGCHLD;
}

}  // namespace

void unblock_fault_signals() noexcept {
  sigset_t faults;
  sigemptyset(&faults);
  for (const int fault : fault_signals) sigaddset(&faults, fault);
  ::pthread_sigmask(SIG_UNBLOCK, &faults, nullptr);
}

bool is_ignored(int signal) noexcept {
  struct sigaction now {};
  return ::sigaction(signal, nullptr, &now) == 0 && (now.sa_flags & SA_SIGINFO) == 0 &&
         now.sa_handler == SIG_IGN;
}

bool stays_ignored(int signal) noexcept {
  return signal != SIGINT && signal != SIGQUIT && signal != SIGTERM && signal != SIGPIPE &&
         is_fatal_by_default(signal) && is_ignored(signal);
}

bool is_terminating(int signal) noexcept {
  return is_fatal_by_default(signal) && !stays_ignored(signal);
}

bool is_termination_pending() noexcept {
  sigset_t pending;
  if (::sigpending(&pending) != 0) return false;
  for (int s = 1; s <= SIGRTMAX; ++s) {
    if (s != SIGPIPE && sigismember(&pending, s) == 1 && is_terminating(s)) return true;
  }
  return false;
}

bool is_suspending(int signal) noexcept {
  return signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
}

void die_of_interrupt() noexcept {
  std::signal(SIGINT, SIG_DFL);
  sigset_t interrupt;
  sigemptyset(&interrupt);
  sigaddset(&interrupt, SIGINT);
  ::pthread_sigmask(SIG_UNBLOCK, &interrupt, nullptr);
  std::raise(SIGINT);
}

signal_queue::signal_queue() {
  // Ignored, it would make children vanish without a status.
  if (is_ignored(SIGCHLD)) std::signal(SIGCHLD, SIG_DFL);

  // Linux queues a blocked signal even if it is ignored, and SIGCONT continues us all the same.
  const sigset_t blocked = all_signals_but_faults();
  if (const int rc = ::pthread_sigmask(SIG_BLOCK, &blocked, nullptr); rc != 0) {
    errno = rc;
    throw system_failure("pthread_sigmask");
  }
  fd_ = descriptor(::signalfd(-1, &blocked, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!fd_) throw system_failure("signalfd");
}

std::optional<received_signal> signal_queue::next() {
  signalfd_siginfo info{};
  while (::read(fd_.fd(), &info, sizeof info) == static_cast<ssize_t>(sizeof info)) {
    const int signal = static_cast<int>(info.ssi_signo);
    if (signal == SIGCHLD && on_child_) on_child_();
    if (signal == SIGCHLD || signal == SIGPIPE) continue;
    const bool from_terminal = info.ssi_code == SI_KERNEL;
    const bool is_for_foreground = (signal == SIGINT || signal == SIGQUIT) && is_ignored(signal);
    if (from_terminal && (is_for_foreground || is_suspending(signal))) continue;
    return received_signal{
        signal, from_terminal ? received_signal::terminal : static_cast<pid_t>(info.ssi_pid)};
  }
  return std::nullopt;
}

std::optional<int> signal_queue::next_terminating() {
  while (const auto signal = next()) {
    if (is_terminating(signal->number)) return signal->number;
  }
  return std::nullopt;
}

void signal_queue::wait(int other, int another,
                        std::optional<std::chrono::nanoseconds> at_most) const {
  int timeout = -1;
  if (at_most) {
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(*at_most).count();
    const auto longest = decltype(ms){std::numeric_limits<int>::max()};
    timeout = static_cast<int>(std::clamp<decltype(ms + 0)>(ms, 0, longest));
  }
  // poll() passes over a descriptor of -1.
  std::array<pollfd, 3> all{{{fd_.fd(), POLLIN, 0}, {other, POLLIN, 0}, {another, POLLIN, 0}}};
  if (::poll(all.data(), all.size(), timeout) < 0 && errno != EINTR) throw system_failure("poll");
}

}  // namespace redlock::tool
