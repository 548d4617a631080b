// What fork() and the end of the interpreter mean for native code.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_PROCESS_H
#define REDLOCK_LIB_PYTHON_NATIVE_PROCESS_H

#include <nanobind/nanobind.h>
#include <unistd.h>

#include <atomic>
#include <memory>
#include <utility>

namespace redlock::python {

namespace nb = nanobind;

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

// Likewise, for a function that returns a new reference, or null with an exception.
template <class... Parameters, class... Arguments>
nb::object from_python(PyObject* (*function)(Parameters...), Arguments... arguments) {
  PyObject* const returned = call_python([&] { return function(arguments...); });
  if (returned == nullptr) throw nb::python_error();
  return nb::steal(returned);
}

// Calls a method of one of the package's own classes.
template <class... Arguments>
nb::object call_method(nb::handle self, const char* name, Arguments... arguments) {
  const nb::object method = self.attr(name);
  return from_python(PyObject_CallObject, method.ptr(), nb::make_tuple(arguments...).ptr());
}

template <class F>
void without_gil(F function) noexcept {
  PyThreadState* const thread = PyEval_SaveThread();
  function();
  call_python([thread] { PyEval_RestoreThread(thread); });
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_PROCESS_H
