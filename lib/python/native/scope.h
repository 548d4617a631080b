// The native parts of a `with` statement. A signal handler may raise at the start of any Python
// function, so an __exit__ that is written in Python could strand the lock.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_SCOPE_H
#define REDLOCK_LIB_PYTHON_NATIVE_SCOPE_H

#include "python/native/process.h"

namespace redlock::python {

// `thrown` has the arguments of __exit__. Missing ones count as None.
inline nb::handle exception_in(const nb::args& thrown) {
  return thrown.size() > 1 ? thrown[1] : nb::none();
}

// Takes the block of a _pairing.Exit, if it has one, and starts its release. Then calls `finish`.
inline nb::object leave_block(nb::handle self, const char* finish, const nb::args& thrown) {
  const nb::object block = self.attr("block");
  nb::object release = nb::none();
  if (!block.is_none()) {
    self.attr("block") = nb::none();
    block.attr("is_open") = nb::bool_(false);
    // The holder's own release need not wake its loop.
    if (const nb::object stop = block.attr("stop"); !stop.is_none()) stop.attr("cancel")();
    release = block.attr("release")();
  }
  return call_method(self, finish, block, release, exception_in(thrown));
}

// Only Python code can tell who holds a mutex, so that code gets a second chance.
inline void leave_mutex(nb::handle self, const nb::args& thrown) {
  try {
    call_method(self, "_release", exception_in(thrown));
  } catch (nb::python_error& first) {
    // Destroying an error that was not restored would hang a subinterpreter.
    const nb::object raised = nb::borrow(first.value());
    first.restore();
    {
      const nb::error_scope kept;
      const nb::str method("_abandon");
      Py_XDECREF(call_python(
          [&] { return PyObject_CallMethodOneArg(self.ptr(), method.ptr(), raised.ptr()); }));
    }
    throw nb::python_error();
  }
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_SCOPE_H
