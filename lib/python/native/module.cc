// The module redlock_native._native, which _native.pyi describes. Only the package uses it.

#include <nanobind/stl/set.h>
#include <nanobind/stl/shared_ptr.h>
#include <nanobind/stl/string_view.h>
#include <nanobind/stl/unique_ptr.h>

#include <array>
#include <span>

#include "client/option_name.h"
#include "python/native/arguments.h"
#include "python/native/exit.h"
#include "python/native/idle.h"
#include "python/native/scope.h"
#include "redlock/version.h"

namespace redlock::python {
namespace {

// Other clients may store any bytes. The default keeps them, so that they can be passed back.
nb::object decoded(std::string_view raw, const char* errors = "surrogateescape") {
  return nb::steal(PyUnicode_DecodeUTF8(raw.data(), std::ssize(raw), errors));
}

nb::object printable(std::string_view message) { return decoded(message, "backslashreplace"); }

double seconds_of(nanoseconds time) { return std::chrono::duration<double>(time).count(); }

nb::object described(const std::optional<failure>& why) {
  if (!why) return nb::none();
  return nb::make_tuple(to_string(why->code()), printable(why->message()));
}

// Returns the fields of a _holds.Claim.
nb::tuple claim_of(const session& in, std::span<const std::string> resources, const lock_options& o,
                   bool is_shared) {
  const auto bytes = [](std::string_view text) { return nb::bytes(text.data(), text.size()); };
  const nb::dict names;
  for (const std::string& one : resources) names[bytes(in.key_of(one))] = bytes(one);
  const bool is_endless = o.wait == wait_forever && o.max_attempts == 0 &&
                          o.give_up_after == lock_options{}.give_up_after;
  return nb::make_tuple(names, seconds_of(o.ttl), is_shared, o.permits, bytes(o.owner),
                        !o.renewal.is_manual(), is_endless);
}

// A forked child gets a new lock_manager at its first call.
struct manager {
  explicit manager(const nb::dict& given) : chosen(manager_options({given})) {}
  manager(const manager&) = delete;
  manager& operator=(const manager&) = delete;
  ~manager() {
    if (current->is_inherited()) current->readings->detach();  // That session is never destroyed.
  }

  lock_manager& locks() {
    if (current->is_inherited()) {
      current = make_local<session>(chosen, current->readings);
      if (is_closed) static_cast<void>(current->locks->close().get());
    }
    return *current->locks;
  }

  std::unique_ptr<grant> acquire(const request& r, nb::handle wait) {
    lock_manager& l = locks();
    auto started = std::make_unique<grant>(current, !r.lock.owner.empty());
    lock_options o = r.lock;
    if (!wait.is_none()) convert("timeout", wait, o.wait);
    o.stop = started->cancellation();
    started->start(r.is_shared ? l.acquire_shared_async(r.resources[0], o)
                               : l.acquire_async(r.resources, o));
    return started;
  }

  [[nodiscard]] nb::tuple claim(const request& r) const {
    return claim_of(*current, r.resources, r.lock, r.is_shared);
  }

  std::unique_ptr<call> release(nb::handle resource, nb::handle token) {
    return start_call(locks().release_async(converted<std::string>("resource", resource),
                                            converted<std::string>("token", token)));
  }

  std::unique_ptr<call> inspect(nb::handle resource) {
    return start_call(locks().inspect_async(converted<std::string>("resource", resource)));
  }

  std::unique_ptr<call> close() {
    is_closed = true;
    current->readings->close();
    return start_call(locks().close());
  }

  const options chosen;
  std::shared_ptr<session> current = make_local<session>(chosen, std::make_shared<meter>());
  bool is_closed = false;
};

// Likewise, a forked child gets a new election. The Python object keeps the manager alive.
struct candidate {
  candidate(manager& m, const nb::dict& given) : of(m) {
    const keywords read{given};
    convert("name", given["name"], name);
    read("ttl", chosen.ttl, "max_hold", chosen.max_hold, "poll_interval", chosen.poll_interval);
    if (nanoseconds margin{0}; read("stop_margin", margin)) chosen.stop_margin = margin;
    if (std::string value; read("value", value)) chosen.value = value;
    here();
  }

  election& here() {
    if (made_for != &of.locks()) current = std::make_unique<election>(of.locks(), name, chosen);
    made_for = &of.locks();
    return *current;
  }

  std::unique_ptr<grant> acquire() {
    election& e = here();
    auto started = std::make_unique<grant>(of.current, false);
    started->start(e.campaign_async(started->cancellation()));
    return started;
  }

  [[nodiscard]] nb::tuple claim() const {
    return claim_of(*of.current, {&name, 1}, {.ttl = chosen.ttl, .wait = wait_forever}, false);
  }

  std::unique_ptr<call> next_leader(nb::handle token, std::uint64_t term) {
    auto started = std::make_unique<call>();
    const leader_info known{.term = term, .token = converted<std::string>("token", token)};
    started->start(here().next_leader_async(known, started->cancellation()));
    return started;
  }

  manager& of;
  std::string name;
  election_options chosen;
  const lock_manager* made_for = nullptr;
  std::unique_ptr<election> current;
};

// An undecided inspection is a failure, since no holders would read as a free lock.
nb::object holders(const call& c) {
  const lock_status& seen = *c.get<lock_status>();
  if (!seen.known) {
    std::vector<node_answer> answers;
    answers.reserve(seen.nodes.size());
    for (const auto& n : seen.nodes) answers.push_back({n.node, n.answer, n.text, {}, n.cause});
    return described(failure(errc::no_quorum, {}, answers, "cannot tell whether the lock is held"));
  }
  nb::list all;
  for (const lock_holder& h : seen.holders) {
    all.append(nb::make_tuple(decoded(h.token.substr(h.token.find('@') + 1)), h.ttl.count()));
  }
  return {all};
}

nb::tuple leader(const call& c) {
  const leader_info& seen = *c.get<leader_info>();
  return nb::make_tuple(decoded(seen.value), seen.term.value_or(0), decoded(seen.token));
}

detail::metric_labels labels_in(const nb::tuple& pairs) {
  detail::metric_labels all;
  for (const nb::handle pair : pairs) {
    all.emplace_back(converted<std::string>("labels", pair[0]),
                     converted<std::string>("labels", pair[1]));
  }
  return all;
}

nb::list families(const meter& from, const nb::tuple& common) {
  nb::list all;
  for (const detail::metric_family& f : from.families(labels_in(common))) {
    nb::list samples;
    for (const detail::metric_sample& s : detail::samples_of(f)) {
      const nb::dict labels;
      for (const auto& [name, value] : s.labels) labels[name.c_str()] = decoded(value);
      samples.append(nb::make_tuple(s.name.c_str(), labels, s.value));
    }
    all.append(nb::make_tuple(f.name.c_str(), f.help.c_str(), type_name(f.type), samples));
  }
  return all;
}

// Each series is a tuple of its name, its help text, and its labels' names and values in turn.
nb::list counts(const meter& from) {
  nb::list all;
  for (const detail::metric_family& f : from.counters()) {
    const nb::str name(f.name.c_str()), help(f.help.c_str());
    for (const detail::metric_sample& s : detail::samples_of(f)) {
      nb::list series;
      series.append(name);
      series.append(help);
      for (const auto& [label, value] : s.labels) {
        series.append(label.c_str());
        series.append(decoded(value));
      }
      all.append(nb::make_tuple(nb::tuple(series), s.value));
    }
  }
  return all;
}

nb::list take_keys(key_mailbox& from) {
  nb::list all;
  for (const std::uint64_t key : from.take()) all.append(key);
  return all;
}

nb::list take_events() {
  nb::list all;
  for (const log_line& l : take_log_lines()) all.append(nb::make_tuple(l.level, printable(l.text)));
  return all;
}

void await_events(int milliseconds) {
  without_gil([&, home = this_interpreter()] { home->events.wait(milliseconds); });
}

// Returns the message of a loss or a stop signal, unless the holder has released the lease.
nb::object trouble(grant& g) {
  const std::optional<failure> why = g.use().why();
  return !why || *why == errc::not_held ? nb::none() : printable(g.why()->message());
}

void abandon(grant& g) {
  const bool needs_hook = has_end_hook && g.is_open();
  g.abandon();
  if (needs_hook) note_end();
}

void warn_at(grant& g, nb::handle file, int line) {
  g.warn_at(converted<std::string>("file", file), line);
}

nb::object fence(grant& g) {
  return g.granted().has_fence() ? nb::cast(g.granted().fence()) : nb::none();
}

std::unique_ptr<call> renew(grant& g, nb::handle ttl) {
  if (ttl.is_none()) return start_call(g.use().renew_async());
  return start_call(g.use().renew_async(converted<nanoseconds>("ttl", ttl)));
}

std::unique_ptr<call> release_after(grant& g, nb::handle delay) {
  return start_call(g.use().release_after_async(converted<nanoseconds>("delay", delay)));
}

void translate(const std::exception_ptr& thrown, void* /*payload*/) {
  try {
    std::rethrow_exception(thrown);
  } catch (const lock_error& e) {  // only constructors throw it, and only for an argument
    PyErr_SetObject(PyExc_ValueError, printable(e.what()).ptr());
  } catch (const std::system_error& e) {
    PyErr_SetObject(PyExc_OSError, nb::make_tuple(e.code().value(), e.what()).ptr());
  }
}

void define(nb::module_& m) {
  m.attr("version") = REDLOCK_VERSION;
  nb::class_<key_mailbox>(m, "Mailbox")
      .def(nb::new_([] { return make_local<key_mailbox>(); }))
      .def("fileno", &key_mailbox::descriptor)
      .def("take", take_keys);
  nb::class_<call>(m, "Call")
      .def(nb::init())
      .def("wait", &call::wait)
      .def("announce", &call::announce)
      .def("cancel", &call::cancel)
      .def("error", [](const call& c) { return described(c.error()); })
      .def("holders", holders)
      .def("leader", leader);
  nb::class_<grant, call>(m, "Grant")
      .def("abandon", abandon)
      .def("orphan", &grant::orphan)
      .def("warn_at", warn_at)
      .def("report_waiter", &grant::report_waiter)
      .def("used_by", &grant::used_by)
      .def("is_held", &grant::is_held)
      .def("has_owner", &grant::has_owner)
      .def("held", [](grant& g) { return g.use().held(); })
      .def("remaining", [](grant& g) { return g.use().remaining().count(); })
      .def("fence", fence)
      .def("token", [](grant& g) { return decoded(g.granted().token()); })
      .def("why", [](grant& g) { return described(g.why()); })
      .def("trouble", trouble)
      .def("stopped", [](grant& g) { return start_call(g.granted().stop_token()); })
      .def("watch", [](grant& g) { return start_call(g.get<lease>()->stop_token()); })
      .def("renew", renew, nb::arg().none())
      .def("release", &grant::release)
      .def("leave_keys", &grant::leave_keys)
      .def("release_after", release_after, nb::arg().none());
  nb::class_<request>(m, "Request").def(nb::init<nb::list, nb::dict>());
  nb::class_<manager>(m, "Manager")
      .def(nb::init<nb::dict>())
      .def("acquire", &manager::acquire, nb::arg(), nb::arg().none())
      .def("claim", &manager::claim)
      .def("release", &manager::release, nb::arg().none(), nb::arg().none())
      .def("long_wait", [](const manager& of) { return seconds_of(of.chosen.long_wait); })
      .def("inspect", &manager::inspect, nb::arg().none())
      .def("meter", [](const manager& of) { return of.current->readings; })
      .def("close", &manager::close);
  nb::class_<meter>(m, "Meter")
      .def("is_open", &meter::is_open)
      .def("is_detached", &meter::is_detached)
      .def("families", families)
      .def("counts", counts);
  m.def("fault_in_labels", [](const nb::tuple& pairs) {
    return printable(detail::fault_in_labels(labels_in(pairs)));
  });
  nb::class_<candidate>(m, "Candidate")
      .def(nb::init<manager&, nb::dict>(), nb::keep_alive<1, 2>())
      .def("acquire", &candidate::acquire)
      .def("claim", &candidate::claim)
      .def("leader", [](candidate& c) { return start_call(c.here().current_leader_async()); })
      .def("next_leader", &candidate::next_leader);
  m.def("leave", [](nb::handle s, nb::args a) { return leave_block(s, "leave", a); });
  m.def("leave_async", [](nb::handle s, nb::args a) { return leave_block(s, "leave_async", a); });
  m.def("leave_mutex", leave_mutex);
  m.def(
      "timeout", [](nb::handle t) { return seconds_of(converted<nanoseconds>("timeout", t)); },
      nb::arg().none());
  m.def("now", [] { return seconds_of(clock::now().time_since_epoch()); });
  m.def("fork_depth", [] { return fork_depth.load(); });
  m.def("log_debug", [](bool is_wanted) { this_interpreter()->logs_debug = is_wanted; });
  m.def("take_events", take_events);
  m.def("await_events", await_events);
  m.def("end_await_events", [] { this_interpreter()->events.wake(); });
  m.def("set_end_hook", set_end_hook);
  m.def("note_end", note_end);
  m.def("settle_if_idle", settle_if_idle);
  m.def("is_subinterpreter", is_subinterpreter);
  m.def("begin_exit", begin_exit);
  m.def("end_all", [] { end_all(*this_interpreter(), false); });
}

// nanobind can serve only one set of types, so all interpreters share those of this module. No
// interpreter lists it, so none clears it.
PyObject* shared_module = nullptr;

// Returns false with a Python exception.
bool make_shared_module() {
  auto made = nb::steal<nb::module_>(PyModule_New("redlock_native._native"));
  if (!made.is_valid() || !nb::register_module(made)) return false;
  nb::set_leak_warnings(false);  // daemon threads keep their objects at exit
  nb::register_exception_translator(translate);
  detail::spell_options_with(keyword_for);
  ::pthread_atfork(nullptr, nullptr, [] { ++fork_depth; });
  const auto at_exit = [] {
    end_process();
    shared_module = nullptr;  // The program may start Python again.
  };
  if (Py_AtExit(at_exit) != 0) throw std::runtime_error("too many exit functions");
  define(made);
  // The caches of two interpreters could confuse a mutable type with one of their own.
  for (const nb::handle member : nb::borrow<nb::dict>(PyModule_GetDict(made.ptr())).values()) {
    if (!member.is_type()) continue;
    auto* const type = reinterpret_cast<PyTypeObject*>(member.ptr());
    type->tp_flags |= Py_TPFLAGS_IMMUTABLETYPE;
    PyType_Modified(type);
  }
  shared_module = made.release().ptr();
  return true;
}

int fill_module(PyObject* module) noexcept {
  try {
    if (shared_module == nullptr && !make_shared_module()) return -1;
    if (is_subinterpreter()) end_with_subinterpreter();
    return PyDict_Merge(PyModule_GetDict(module), PyModule_GetDict(shared_module), 0);
  } catch (nb::python_error& e) {
    e.restore();
  } catch (const std::exception& e) {
    PyErr_SetString(PyExc_ImportError, e.what());
  }
  return -1;
}

}  // namespace
}  // namespace redlock::python

// By default, Python refuses the import in a subinterpreter that has a GIL of its own.
PyMODINIT_FUNC PyInit__native() {  // NOLINT: Python chooses the name
  static std::array slots{
      PyModuleDef_Slot{Py_mod_exec, reinterpret_cast<void*>(redlock::python::fill_module)},
      PyModuleDef_Slot{}};
  static PyModuleDef definition{
      .m_base = PyModuleDef_HEAD_INIT, .m_name = "_native", .m_slots = slots.data()};
  return PyModuleDef_Init(&definition);
}
