// What fork() and the end of the interpreter mean for native code.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_PROCESS_H
#define REDLOCK_LIB_PYTHON_NATIVE_PROCESS_H

#include <Python.h>
#include <unistd.h>

#include <atomic>
#include <memory>
#include <utility>

namespace redlock::python {

inline std::atomic<unsigned> fork_depth = 0;  // greater in a child than in its parent

// The base of an object that a forked child must not use, since it lacks the parent's threads.
struct process_local {
  [[nodiscard]] bool is_inherited() const noexcept { return depth != fork_depth; }
  const unsigned depth = fork_depth;
};

// A forked child leaks the object, because a thread of the parent may have locked its mutexes.
template <class T, class... Arguments>
std::shared_ptr<T> make_local(Arguments&&... arguments) {
  return {new T(std::forward<Arguments>(arguments)...), [](T* made) {
            if (!made->is_inherited()) delete made;
          }};
}

// Calls a C function that may take the GIL. Before 3.13.8, a finalizing Python then ends a daemon
// thread by unwinding it, which would abort in nanobind. The thread sleeps instead, as in 3.13.8.
template <class F>
auto call_python(F function) noexcept {
  try {
    return function();
  } catch (...) {
    for (;;) ::pause();
  }
}

template <class F>
void without_gil(F function) noexcept {
  PyThreadState* const thread = PyEval_SaveThread();
  function();
  call_python([thread] { PyEval_RestoreThread(thread); });
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_PROCESS_H
