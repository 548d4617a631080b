// Signals read from a signalfd. Only terminal.cc installs handlers, while it waits for `fg`.

#include "process/signals.h"

#include <fcntl.h>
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

// Sends `signal` to our group as a pipe's notification of input. Its code, POLL_IN, tells it apart
// from kill(). sigqueue() could mark a signal too, but cannot address a group.
bool notify_own_group(int signal) noexcept {
  int ends[2] = {-1, -1};
  if (::pipe2(ends, O_CLOEXEC) != 0) return false;
  const descriptor write_end(ends[1]);  // closed last, or the reader would be notified again
  const descriptor read_end(ends[0]);
  return ::fcntl(read_end.fd(), F_SETOWN, -::getpgrp()) == 0 &&
         ::fcntl(read_end.fd(), F_SETSIG, signal) == 0 &&
         ::fcntl(read_end.fd(), F_SETFL, O_ASYNC) == 0 && ::write(write_end.fd(), "", 1) == 1;
}

// Returns whether `signal` was pending.
bool discard_pending(int signal) noexcept {
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, signal);
  const timespec at_once{};
  return ::sigtimedwait(&only, nullptr, &at_once) == signal;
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

void relay_to_own_group(int signal) noexcept {
  if (notify_own_group(signal) && discard_pending(signal)) return;
  ::kill(0, signal);
  discard_pending(signal);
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

std::optional<received_signal> signal_queue::next_unfiltered() {
  signalfd_siginfo info{};
  if (::read(fd_.fd(), &info, sizeof info) != static_cast<ssize_t>(sizeof info))
    return std::nullopt;
  const int signal = static_cast<int>(info.ssi_signo);
  const bool is_relayed = info.ssi_code == POLL_IN && signal != SIGCHLD && signal != SIGIO;
  if (info.ssi_code == SI_KERNEL || is_relayed)
    return received_signal{signal, received_signal::terminal};
  return received_signal{signal, static_cast<pid_t>(info.ssi_pid)};
}

std::optional<received_signal> signal_queue::next() {
  while (const auto received = next_unfiltered()) {
    const int signal = received->number;
    if (signal == SIGCHLD && on_child_) on_child_();
    if (signal == SIGCHLD || signal == SIGPIPE) continue;
    if (received->sender != received_signal::terminal) return received;
    if (signal == SIGTTIN || signal == SIGTTOU) has_terminal_demand_ = true;
    if (signal == SIGTSTP) has_ctrl_z_ = true;
    const bool is_for_foreground = (signal == SIGINT || signal == SIGQUIT) && is_ignored(signal);
    if (!is_for_foreground && !is_suspending(signal)) return received;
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
