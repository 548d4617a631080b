// The end hook: a Python function that is called when a call or a lease has ended. Only the
// multiprocess mode of prometheus.py sets one. Thread safety: only with the GIL.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_END_HOOK_H
#define REDLOCK_LIB_PYTHON_NATIVE_END_HOOK_H

#include "python/native/process.h"

namespace redlock::python {

// The hook is in the interpreter's dictionary, which a forked child keeps.
inline constexpr const char* end_hook_key = "redlock_native.end_hook";
inline bool has_end_hook = false;  // in any interpreter; it saves other programs the look-up

inline void set_end_hook(nb::handle hook) {
  nb::borrow<nb::dict>(PyInterpreterState_GetDict(PyInterpreterState_Get()))[end_hook_key] = hook;
  has_end_hook = true;
}

inline bool is_finalizing() noexcept {
#if PY_VERSION_HEX >= 0x030D0000
  return Py_IsFinalizing() != 0;
#else
  return _Py_IsFinalizing() != 0;
#endif
}

// Returns false with a Python exception. A finalizing Python has stopped its daemon threads, so the
// hook could wait for ever for a mutex that one of them holds.
inline bool call_end_hook() noexcept {
  if (!has_end_hook || is_finalizing()) return true;
  PyObject* const hook =
      PyDict_GetItemString(PyInterpreterState_GetDict(PyInterpreterState_Get()), end_hook_key);
  if (hook == nullptr) return true;
  const nb::object kept = nb::borrow(hook);  // Another thread may set it meanwhile.
  return nb::steal(call_python([hook] { return PyObject_CallNoArgs(hook); })).is_valid();
}

inline void note_end() {
  if (!call_end_hook()) throw nb::python_error();
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_END_HOOK_H
