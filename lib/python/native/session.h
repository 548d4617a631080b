// session: one lock_manager. interpreter_state: the sessions and leases of one Python interpreter.
// Thread safety: only with the GIL, or after the interpreter has ended.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_SESSION_H
#define REDLOCK_LIB_PYTHON_NATIVE_SESSION_H

#include <map>
#include <set>

#include "python/native/mailbox.h"
#include "python/native/meter.h"
#include "redlock/lock_manager.h"

namespace redlock::python {

inline constexpr unsigned debug_level = 10, info_level = 20, warning_level = 30;  // as in `logging`
inline constexpr std::size_t events_max = 10'000;

struct log_line {
  unsigned level = warning_level;
  std::string text;
  // Only for a waiter behind a holder: session::key_of() of its resources, and when it waited.
  std::vector<std::string> wanted = {};
  std::chrono::system_clock::time_point at = {};
};

class grant;
struct session;

struct interpreter_state : process_local {
  void log(log_line line) {
    if (!events.put(std::move(line), events_max)) count_dropped(1);
  }
  void count_dropped(std::uint64_t count) noexcept {
    if (count != 0 && dropped.fetch_add(count) == 0) events.wake();
  }

  mailbox<log_line> events;
  std::atomic<std::uint64_t> dropped = 0;  // the events that no log line has counted yet
  std::atomic<bool> logs_debug = false;
  std::atomic<int> releases = 0;  // in progress, with no caller that waits for them
  std::set<session*> sessions;
  std::set<grant*> grants;  // at least the open ones
  bool is_exiting = false;
  std::set<unsigned long> daemons;             // the threads that still ran when the exit began
  std::vector<std::shared_ptr<session>> kept;  // from then on, only end_all() closes these
};

// It is never destroyed, since daemon threads outlive static objects.
inline auto& interpreters() {
  static auto* const all = new std::map<PyInterpreterState*, std::shared_ptr<interpreter_state>>();
  return *all;
}

// A forked child gets a new state at its first call.
inline const std::shared_ptr<interpreter_state>& this_interpreter() {
  auto& current = interpreters()[PyInterpreterState_Get()];
  if (current == nullptr || current->is_inherited()) current = make_local<interpreter_state>();
  return current;
}

// A lock_manager of one process, whose events go to its interpreter's log.
struct session : process_local, std::enable_shared_from_this<session> {
  session(options o, std::shared_ptr<meter> m)
      : key_space(key_space_of(o)), readings(std::move(m)) {
    o.on_event = [this](const event& e) {
      const bool is_routine = e.kind == event_kind::granted || e.kind == event_kind::released;
      home->count_dropped(e.missed);
      if (is_routine && !home->logs_debug) return;
      const unsigned level = e.is_warning() ? warning_level : is_routine ? debug_level : info_level;
      log_line line{.level = level, .text = e.message(), .at = e.at};
      if (e.kind == event_kind::waiting && e.why && *e.why == errc::held_by_other) {
        for (const std::string& resource : e.resources) line.wanted.push_back(key_of(resource));
      }
      home->log(std::move(line));
    };
    locks = std::make_unique<lock_manager>(std::move(o));
    home->sessions.insert(this);
    readings->attach(*locks);
  }
  ~session() {
    home->sessions.erase(this);
    readings->detach();
    without_gil([this] { locks.reset(); });
  }

  // Two sessions give the same text only for the same lock.
  [[nodiscard]] std::string key_of(const std::string& resource) const {
    return key_space + resource;
  }

  const std::shared_ptr<interpreter_state> home = this_interpreter();
  const std::string key_space;
  const std::shared_ptr<meter> readings;
  std::unique_ptr<lock_manager> locks;
  std::uint64_t acquires = 0;   // all that it has started, with campaigns
  bool must_stay_open = false;  // Closing it would release a daemon thread's lock.

 private:
  static std::string key_space_of(const options& o) {
    std::set<std::string> nodes;
    for (const endpoint& e : o.nodes) nodes.insert(e.name() + '/' + std::to_string(e.database));
    std::string text;
    for (const std::string& node : nodes) text += node + ',';
    return text + '\n' + o.key_prefix;
  }
};

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_SESSION_H
