// An interpreter is idle while it has no acquire in progress and no held lease.
// Thread safety: only with the GIL.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_IDLE_H
#define REDLOCK_LIB_PYTHON_NATIVE_IDLE_H

#include <thread>

#include "python/native/grant.h"

namespace redlock::python {

// Returns the number of leases that only keep their keys, or nothing unless `home` is idle.
inline std::optional<std::uint64_t> leases_left_if_idle(interpreter_state& home) {
  std::uint64_t left = 0;
  for (auto next = home.grants.begin(); next != home.grants.end();) {
    const grant& g = **next;
    if (g.is_pending() || g.is_held()) return {};
    if (g.keeps_keys()) ++left;
    // A program may keep any number of released leases, which must not slow each later search.
    next = g.is_open() ? std::next(next) : home.grants.erase(next);
  }
  return left;
}

// Returns the number of acquires whose failure, or whose lease's end, the metrics do not have yet.
inline std::uint64_t uncounted_ends(const interpreter_state& home) {
  std::uint64_t all = 0;
  for (const session* s : home.sessions) {
    if (s->must_stay_open) continue;  // Its lease never ends.
    const metrics m = s->locks->metrics();
    std::uint64_t counted = m.hold_time.total();
    for (const auto& [code, times] : m.failures) counted += times;
    all += s->acquires - std::min(counted, s->acquires);
  }
  return all;
}

// Returns false unless this interpreter is idle. A cancellation or an expiry is counted on the
// library's thread a moment after Python has seen it, so this waits for that, for up to a second.
// It never waits for a node.
inline bool settle_if_idle() {
  using namespace std::chrono;
  interpreter_state& home = *this_interpreter();
  const auto deadline = steady_clock::now() + seconds{1};
  while (const auto left = leases_left_if_idle(home)) {
    if (uncounted_ends(home) <= *left || steady_clock::now() >= deadline) return true;
    without_gil([] { std::this_thread::sleep_for(50us); });
  }
  return false;
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_IDLE_H
