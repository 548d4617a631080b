// The watchdog has one thread, talks to no server and prints nothing, so nothing can block it.
// Its waits for the terminal listener end before the job would have to.

#include "process/watchdog.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <exception>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "exit_code.h"
#include "process/descriptor.h"
#include "process/signal_copies.h"
#include "process/spawn.h"
#include "process/tree_job.h"

namespace redlock::tool {
namespace {

// The timeout of poll() does not count the time that the machine is suspended.
constexpr clock::duration longest_sleep = std::chrono::seconds{1};

clock::time_point deadline_in(const watchdog_message& m) {
  return clock::time_point(clock::duration(m.value));
}

// Returns the first deadline, or nothing if redlock ended without starting the job.
std::optional<clock::time_point> await_start(program& what, watchdog_channel& channel,
                                             signal_queue& signals) {
  clock::time_point deadline;
  while (channel.is_open()) {
    signals.wait(channel.fd(), std::nullopt);
    while (signals.next()) {
    }
    while (const auto m = channel.receive()) {
      if (m->kind == message_kind::start) return deadline;
      if (m->kind == message_kind::deadline) deadline = deadline_in(*m);
      if (m->kind == message_kind::variable) {
        const auto equals = m->text.find('=');
        what.set_variable(m->text.substr(0, equals), m->text.substr(equals + 1));
      }
    }
  }
  return std::nullopt;
}

// The route of a signal that redlock has received.
signal_route route_through_redlock(pid_t sender) {
  std::string name;
  std::getline(std::ifstream("/proc/" + std::to_string(sender) + "/comm"), name);
  return name == watchdog_name ? signal_route::from_outer_run : signal_route::to_redlock;
}

void watch_job(pid_t parent, tree_job& tree, clock::time_point deadline, const job_options& options,
               watchdog_channel& channel, terminal_listener& listener, signal_queue& signals) {
  const clock::duration stop_margin = options.stop_margin;
  bool expired = false;
  signal_copies copies;
  const auto report = [&](const std::vector<received_signal>& overheard) {
    for (const auto& signal : overheard) {
      if (signal.sender == received_signal::terminal) tree.on_terminal_signal(signal.number);
      channel.send(message_kind::overheard, signal.number, std::to_string(signal.sender));
    }
  };
  // CMD may exit on Ctrl-C before the listener has reported it.
  tree.before_judging_exit([&] { report(listener.flush(deadline - stop_margin)); });
  for (;;) {
    std::vector<received_signal> to_forward;
    bool must_resume = false;
    // A CMD that signals its parent means redlock. redlock's own SIGCONT is only for us.
    while (const auto signal = signals.next()) {
      if (signal->sender == parent) continue;
      if (!copies.is_new(*signal, signal_route::to_watchdog, clock::now())) continue;
      to_forward.push_back(*signal);
      channel.send(message_kind::signalled, signal->number);
    }
    // Read before the messages, so that a pause here cannot make a renewed lease look expired.
    const auto now = clock::now();
    while (const auto m = channel.receive()) {
      if (m->kind == message_kind::deadline) deadline = deadline_in(*m);
      if (m->kind == message_kind::forward) {
        const received_signal signal = signal_in(*m);
        if (copies.is_new(signal, route_through_redlock(signal.sender), now)) {
          to_forward.push_back(signal);
        }
      }
      if (m->kind == message_kind::resume) must_resume = true;
      if (m->kind == message_kind::end) tree.end(static_cast<int>(m->value));
    }
    expired = expired || now >= deadline - stop_margin;
    if (expired || !channel.is_open()) tree.end(SIGTERM);
    // After redlock's death SIGTERM came at once, so no margin needs sparing.
    tree.kill_by(channel.is_open() ? options.kill_limit(deadline) : deadline - time_to_kill);
    if (now >= deadline) tree.give_up_on_survivors();
    // These come last, so that a stopped job that must end is told so before it continues.
    for (const auto& signal : to_forward) tree.forward(signal);
    report(listener.receive());
    if (must_resume) tree.resume();

    const auto state = tree.update();
    if (state.refused_by) channel.send(message_kind::refused, *state.refused_by);
    if (state.status) {
      return channel.send(expired ? message_kind::expired : message_kind::over, *state.status);
    }
    if (state.left_children) channel.send(message_kind::left_children);
    if (state.stopped_by) channel.send(message_kind::stopped, *state.stopped_by);
    auto sleep = state.update_within.value_or(longest_sleep);
    if (!expired) sleep = std::min(sleep, deadline - stop_margin - clock::now());
    signals.wait(channel.fd(), listener.fd(), sleep);
  }
}

}  // namespace

void watchdog_main(pid_t parent, program what, job_options options, watchdog_channel channel,
                   terminal_listener& listener, signal_queue& signals) noexcept {
  pid_t command = 0;
  try {
    // Its own group protects it from signals to redlock's. It stays in the session, so that CMD can
    // use the terminal.
    if (::setpgid(0, 0) != 0) throw system_failure("setpgid");
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    ::prctl(PR_SET_NAME, watchdog_name);
    if (const auto deadline = await_start(what, channel, signals)) {
      const auto take_terminal = [&] {
        if (listener.take_terminal(*deadline - options.stop_margin)) {
          channel.send(message_kind::lent, ::getpgrp());
        }
      };
      command = spawn(
          what, {.own = belonging::group, .death_signal = SIGTERM, .before_exec = take_terminal});
      channel.send(message_kind::started, command);
      close_all_but({channel.fd(), listener.fd(), signals.fd()});
      tree_job tree(command, options);
      watch_job(parent, tree, *deadline, options, channel, listener, signals);
    }
    ::_exit(exit_code::ok);
  } catch (const failed& e) {
    // Once CMD runs, an exit without a report makes redlock take over the job.
    if (command == 0) channel.send(message_kind::error, e.code(), e.what());
    ::_exit(e.code());
  } catch (const std::exception&) {
    ::_exit(exit_code::internal);
  }
}

}  // namespace redlock::tool
