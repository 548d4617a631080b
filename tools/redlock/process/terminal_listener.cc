// The listener's loop, and the requests to it. Its standard input is the terminal.

#include "process/terminal_listener.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <exception>
#include <string>
#include <utility>

#include "exit_code.h"
#include "process/terminal.h"

namespace redlock::tool {
namespace {

constexpr std::chrono::seconds listener_patience{5};

// Returns whether SIGTSTP was among the signals.
bool report_signals(signal_queue& signals, const watchdog_channel& channel) {
  bool is_suspended = false;
  while (const auto signal = signals.next_unfiltered()) {
    const int number = signal->number;
    is_suspended = is_suspended || number == SIGTSTP;
    if (number == SIGINT || number == SIGQUIT || number == SIGHUP || number == SIGWINCH) {
      channel.send(message_kind::overheard, number, std::to_string(signal->sender));
    }
  }
  return is_suspended;
}

void listen_in_group(pid_t parent, watchdog_channel& channel, signal_queue& signals) {
  ctrl_z_undo undo;
  while (::getppid() == parent && channel.is_open()) {
    signals.wait(channel.fd(), undo.next_scan());
    // The request is read first, so that its reply follows all earlier signals.
    const auto request = channel.receive();
    if (undo.is_due(report_signals(signals, channel))) ::kill(0, SIGCONT);
    if (!request) continue;
    if (request->kind == message_kind::end) return;
    const auto group = static_cast<pid_t>(request->value);
    if (request->kind == message_kind::join && ::setpgid(0, group) != 0) return;
    channel.send(message_kind::done);
  }
}

[[noreturn]] void listener_main(pid_t parent, pid_t lender, watchdog_channel channel,
                                signal_queue& signals) noexcept {
  int code = exit_code::ok;
  try {
    if (::setpgid(0, 0) != 0) throw system_failure("setpgid");
    while (signals.next()) {  // these were for redlock's group
    }
    ::prctl(PR_SET_NAME, listener_name);
    ::prctl(PR_SET_PDEATHSIG, SIGCONT);
    close_all_but({STDIN_FILENO, channel.fd(), signals.fd()});
    listen_in_group(parent, channel, signals);
  } catch (const std::exception&) {
    code = exit_code::internal;
  }
  pass_terminal(STDIN_FILENO, ::getpgrp(), lender);
  ::_exit(code);
}

}  // namespace

terminal_listener::terminal_listener(signal_queue& signals) : lender_(::getpgrp()) {
  if (!may_lend_from_start()) return;
  auto ends = watchdog_channel::make_pair();
  const pid_t self = ::getpid();
  id_ = ::fork();
  if (id_ < 0) throw system_failure("fork");
  if (id_ == 0) listener_main(self, lender_, std::move(ends.second), signals);
  channel_ = std::move(ends.first);
}

bool terminal_listener::take_terminal(clock::time_point latest) {
  return channel_.is_open() && ::tcgetpgrp(STDIN_FILENO) == lender_ &&
         ask(message_kind::join, ::getpgrp(), latest) &&
         pass_terminal(STDIN_FILENO, lender_, ::getpgrp());
}

std::vector<received_signal> terminal_listener::receive() {
  read_reports();
  return std::exchange(heard_, {});
}

std::vector<received_signal> terminal_listener::flush(clock::time_point latest) {
  ask(message_kind::flush, 0, latest);
  return receive();
}

void terminal_listener::on_child(pid_t child, int status) noexcept {
  if (child != id_) return;
  if (WIFSTOPPED(status)) {
    ::kill(id_, SIGCONT);
  } else {
    id_ = 0;
  }
}

void terminal_listener::close() noexcept {
  channel_.send(message_kind::end);
  while (id_ != 0) {
    int status = 0;
    if (::waitpid(id_, &status, WUNTRACED) > 0 || errno != EINTR) on_child(id_, status);
  }
}

bool terminal_listener::ask(message_kind kind, pid_t group, clock::time_point latest) {
  latest = std::min(latest, clock::now() + listener_patience);
  channel_.send(kind, group);
  while (!read_reports()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(latest - clock::now());
    if (!channel_.is_open() || left.count() <= 0) return false;
    pollfd reply{.fd = fd(), .events = POLLIN, .revents = 0};
    ::poll(&reply, 1, static_cast<int>(left.count()));
  }
  return true;
}

// Returns whether the reply to a request was among them.
bool terminal_listener::read_reports() {
  bool is_done = false;
  while (const auto m = channel_.receive()) {
    if (m->kind == message_kind::done) is_done = true;
    if (m->kind == message_kind::overheard) heard_.push_back(signal_in(*m));
  }
  return is_done;
}

}  // namespace redlock::tool
