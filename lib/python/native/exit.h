// What the end of an interpreter means for its managers and leases.
// Thread safety: only with the GIL, or after the interpreter has ended.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_EXIT_H
#define REDLOCK_LIB_PYTHON_NATIVE_EXIT_H

#include <thread>

#include "python/native/grant.h"

namespace redlock::python {

inline void begin_exit(std::set<unsigned long> threads) {
  interpreter_state& home = *this_interpreter();
  threads.erase(PyThread_get_thread_ident());
  home.daemons = std::move(threads);
  for (session* s : home.sessions) home.kept.push_back(s->shared_from_this());
  home.is_exiting = true;
}

// Ends the waits and leases of an interpreter, and waits briefly for the nodes. It `destroys` the
// managers only after the main interpreter, so that no thread of theirs runs during exit().
inline void end_all(interpreter_state& home, bool destroys) {
  using namespace std::chrono;
  const auto deadline = steady_clock::now() + seconds{3};
  for (grant* g : home.grants) g->cancel();  // first, or a release could pass the lock to a waiter
  for (grant* g : home.grants) g->end();
  while (home.releases > 0 && steady_clock::now() < deadline) std::this_thread::sleep_for(1ms);
  for (session* s : home.sessions) {
    if (s->must_stay_open) continue;
    const auto status = s->locks->close().future().wait_until(deadline);
    if (destroys && status == std::future_status::ready) s->locks.reset();
  }
}

// For Py_AtExit(). The states are leaked, since destroying a session needs the GIL.
inline void end_process() {
  for (const auto& [interpreter, home] : *new auto(std::exchange(interpreters(), {}))) {
    if (home != nullptr && !home->is_inherited()) end_all(*home, true);
  }
}

inline bool is_subinterpreter() { return PyInterpreterState_Get() != PyInterpreterState_Main(); }

// Makes the end of this subinterpreter end its leases and managers. Python clears an interpreter's
// dictionary after its modules.
inline void end_with_subinterpreter() {
  PyInterpreterState* const self = PyInterpreterState_Get();
  const nb::capsule hook(self, [](void* ending) noexcept {
    const auto home = interpreters().extract(static_cast<PyInterpreterState*>(ending));
    if (home.empty() || home.mapped() == nullptr || home.mapped()->is_inherited()) return;
    end_all(*home.mapped(), false);
    std::exchange(home.mapped()->kept, {}).clear();
  });
  const auto hooks = nb::borrow<nb::dict>(PyInterpreterState_GetDict(self));
  hooks[hook] = nb::none();
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_EXIT_H
