// When managers and leases end: with their last reference, or with the interpreter.
// Thread safety: only with the GIL, or after the interpreter has ended.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_LIFETIME_H
#define REDLOCK_LIB_PYTHON_NATIVE_LIFETIME_H

#include <algorithm>
#include <set>
#include <thread>

#include "python/native/call.h"

namespace redlock::python {

inline constexpr unsigned debug_level = 10, info_level = 20, warning_level = 30;  // as in `logging`
inline constexpr std::size_t events_max = 10'000;

class grant;
struct session;

// It is never destroyed, since daemon threads and the library's threads outlive static objects.
struct process_state : process_local {
  const std::shared_ptr<mailbox> events = std::make_shared<mailbox>();
  std::atomic<bool> logs_debug = false;
  std::atomic<int> releases = 0;  // in progress, with no caller that waits for them
  std::set<session*> sessions;
  std::set<grant*> grants;
  bool is_exiting = false;
  std::set<unsigned long> daemons;             // the threads that still ran when the exit began
  std::vector<std::shared_ptr<session>> kept;  // from then on, only end_all() closes these
};

inline process_state& this_process() {
  static process_state* current = nullptr;
  if (current == nullptr || current->is_inherited()) current = new process_state();
  return *current;
}

// A lock_manager of one process, whose events go to that process's log.
struct session : process_local, std::enable_shared_from_this<session> {
  explicit session(options o) {
    o.on_event = [&p = this_process(), missed = std::uint64_t{0}](const event& e) mutable {
      const bool is_routine = e.kind == event_kind::granted || e.kind == event_kind::released;
      missed += e.missed;
      if (is_routine && !p.logs_debug) return;
      std::string text = e.message();
      if (missed != 0) text += " (" + std::to_string(missed) + " earlier events were dropped)";
      const unsigned level = e.is_warning() ? warning_level : is_routine ? debug_level : info_level;
      missed = p.events->put({level, std::move(text)}, events_max) ? 0 : missed + 1;
    };
    locks = std::make_unique<lock_manager>(std::move(o));
    this_process().sessions.insert(this);
  }
  ~session() {
    this_process().sessions.erase(this);
    if (must_stay_open) static_cast<void>(locks.release());
    without_gil([this] { locks.reset(); });
  }

  std::unique_ptr<lock_manager> locks;
  bool must_stay_open = false;  // Closing it would release a daemon thread's lock.
};

// An acquire, and then its lease.
class grant : public call {
 public:
  explicit grant(std::shared_ptr<session> of) : session_(std::move(of)) {
    this_process().grants.insert(this);
  }
  ~grant() {
    if (session_->is_inherited()) return;
    process_state& p = this_process();
    p.grants.erase(this);
    if (auto* const l = get<lease>(); l != nullptr && l->held() && !p.is_exiting) {
      const failure why(errc::not_held, "its Lease was dropped without release()");
      p.events->put({warning_level, why.about(l->resource()).message()}, events_max);
    }
    end();
  }

  // Notes that `thread` uses the lease. REQUIRES: the acquire has succeeded.
  lease& use(unsigned long thread = PyThread_get_thread_ident()) {
    users_.insert(thread);
    return *get<lease>();
  }

  // Cancels the acquire, or releases its lease in the background.
  void abandon() {
    cancel();
    auto* const l = get<lease>();
    if (l == nullptr || session_->is_inherited() || has_let_go(*l)) return;
    ++this_process().releases;
    l->release_async().then([&p = this_process()](const result<void>&) noexcept { --p.releases; });
  }

  // Abandons it, unless a daemon thread may be working under its lock. Those keys are left to
  // expire.
  void end() {
    auto* const l = get<lease>();
    const auto is_daemon = [](auto thread) { return this_process().daemons.contains(thread); };
    if (l == nullptr || has_let_go(*l) || std::ranges::none_of(users_, is_daemon)) return abandon();
    if (l->detach()) return;
    session_->must_stay_open = true;
    static_cast<void>(new std::shared_ptr(state_));  // destroying the lease would release it
  }

 private:
  static bool has_let_go(const lease& l) {
    const auto why = l.why();
    return why == errc::not_held || why == errc::shut_down;
  }

  const std::shared_ptr<session> session_;
  std::set<unsigned long> users_{PyThread_get_thread_ident()};
};

inline void begin_exit(std::set<unsigned long> threads) {
  process_state& p = this_process();
  threads.erase(PyThread_get_thread_ident());
  p.daemons = std::move(threads);
  for (session* s : p.sessions) p.kept.push_back(s->shared_from_this());
  p.is_exiting = true;
}

// Ends the waits and leases of a process that is about to exit, and waits briefly for the nodes. It
// `destroys` the managers only after the interpreter, so that no thread of theirs runs during
// exit().
inline void end_all(bool destroys) {
  using namespace std::chrono;
  process_state& p = this_process();
  const auto deadline = steady_clock::now() + seconds{3};
  for (grant* g : p.grants) g->cancel();  // first, or a release could pass the lock to a waiter
  for (grant* g : p.grants) g->end();
  while (p.releases > 0 && steady_clock::now() < deadline) std::this_thread::sleep_for(1ms);
  for (session* s : p.sessions) {
    if (s->must_stay_open) continue;
    const auto status = s->locks->close().future().wait_until(deadline);
    if (destroys && status == std::future_status::ready) s->locks.reset();
  }
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_LIFETIME_H
