// The native parts of a `with` statement. A signal handler may raise at the start of any Python
// function, so an __exit__ that is written in Python could strand the lock.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_SCOPE_H
#define REDLOCK_LIB_PYTHON_NATIVE_SCOPE_H

#include "python/native/process.h"

// This needs Python.h first.
#include <opcode.h>

namespace redlock::python {

struct special_method {};  // the base of _pairing.SpecialMethod
struct mutex_scope {};     // the base of Mutex

// True if `frame` is looking up the methods of a `with` or `async with` statement.
inline bool is_at_with(nb::handle frame) {
  auto* const running = reinterpret_cast<PyFrameObject*>(frame.ptr());
  const nb::object code = nb::steal(reinterpret_cast<PyObject*>(PyFrame_GetCode(running)));
  const nb::object bytes = nb::steal(PyCode_GetCode(reinterpret_cast<PyCodeObject*>(code.ptr())));
  if (!bytes.is_valid()) throw nb::python_error();
  const int position = PyFrame_GetLasti(running);
  if (position < 0) return false;
  const auto opcode = static_cast<unsigned char>(PyBytes_AsString(bytes.ptr())[position]);
#ifdef LOAD_SPECIAL
  return opcode == LOAD_SPECIAL;
#else
  return opcode == BEFORE_WITH || opcode == BEFORE_ASYNC_WITH;
#endif
}

// The __get__ of a special method. Both look-ups of a statement get methods of one new Statement.
inline nb::object look_up(nb::handle self, nb::handle lock, nb::handle /*type*/) {
  auto* const running = reinterpret_cast<PyObject*>(PyEval_GetFrame());
  const nb::handle frame = running != nullptr ? running : Py_None;
  if (lock.is_none() || frame.is_none() || !is_at_with(frame)) {
    return call_method(self, "look_up_by_hand", lock, frame);
  }
  const nb::object kind = self.attr("statement"), unpaired = kind.attr("unpaired");
  const nb::int_ address(reinterpret_cast<std::uintptr_t>(running));
  nb::object statement = unpaired.attr("pop")(address, nb::none());
  if (!statement.is_none() && !self.is(statement.attr("first")) &&
      lock.is(statement.attr("lock"))) {
    statement.attr("is_paired") = nb::bool_(true);
  } else {
    statement = kind();
    statement.attr("first") = self;
    statement.attr("lock") = lock;
    statement.attr("frame") = address;
    statement.attr("code") = frame.attr("f_code");
    unpaired[address] = statement;
  }
  const nb::object function = self.attr("of_statement");
  return from_python(PyMethod_New, function.ptr(), statement.ptr());
}

// `thrown` has the arguments of __exit__. Missing ones count as None.
inline nb::handle exception_in(const nb::args& thrown) {
  return thrown.size() > 1 ? thrown[1] : nb::none();
}

// Takes the block of a Statement, if it has one, and starts its release. Then calls `finish`.
inline nb::object leave_statement(nb::handle self, const char* finish, const nb::args& thrown) {
  const nb::object block = self.attr("block");
  nb::object release = nb::none();
  self.attr("is_paired") = nb::bool_(false);
  if (!block.is_none()) {
    self.attr("block") = nb::none();
    self.attr("lock").attr("_blocks").attr("pop")(block, nb::none());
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
