// The module redlock_native._native, which _native.pyi describes. Only the package uses it.

#include <nanobind/stl/set.h>
#include <nanobind/stl/shared_ptr.h>
#include <nanobind/stl/string_view.h>
#include <nanobind/stl/unique_ptr.h>

#include "python/native/arguments.h"
#include "python/native/lifetime.h"
#include "redlock/detail/option_name.h"
#include "redlock/version.h"

namespace redlock::python {
namespace {

// Other clients may store any bytes. The default keeps them, so that they can be passed back.
nb::object decoded(std::string_view raw, const char* errors = "surrogateescape") {
  return nb::steal(PyUnicode_DecodeUTF8(raw.data(), std::ssize(raw), errors));
}

nb::object printable(std::string_view message) { return decoded(message, "backslashreplace"); }

nb::object described(const std::optional<failure>& why, std::string_view resource = {}) {
  if (!why) return nb::none();
  const failure named = why->resource().empty() ? why->about(resource) : *why;
  return nb::make_tuple(to_string(why->code()), printable(named.message()));
}

// A forked child gets a new lock_manager at its first call.
struct manager {
  explicit manager(const nb::dict& given) : chosen(manager_options({given})) {}

  lock_manager& locks() {
    if (current->is_inherited()) {
      current = make_local<session>(chosen);
      if (is_closed) static_cast<void>(current->locks->close().get());
    }
    return *current->locks;
  }

  std::unique_ptr<grant> acquire(const request& r) {
    lock_manager& l = locks();
    auto started = std::make_unique<grant>(current);
    lock_options o = r.lock;
    o.stop = started->cancellation();
    started->start(r.is_shared ? l.acquire_shared_async(r.resources[0], o)
                               : l.acquire_async(r.resources, o));
    return started;
  }

  std::unique_ptr<call> inspect(nb::handle resource) {
    return start_call(locks().inspect_async(converted<std::string>("resource", resource)));
  }

  std::unique_ptr<call> close() {
    is_closed = true;
    return start_call(locks().close());
  }

  const options chosen;
  std::shared_ptr<session> current = make_local<session>(chosen);
  bool is_closed = false;
};

// Likewise, a forked child gets a new election. The Python object keeps the manager alive.
struct candidate {
  candidate(manager& m, const nb::dict& given) : of(m) {
    const keywords read{given};
    convert("name", given["name"], name);
    read("ttl", chosen.ttl, "max_hold", chosen.max_hold, "poll_interval", chosen.poll_interval);
    if (nanoseconds margin{0}; read("stop_margin", margin)) chosen.stop_margin = margin;
    if (read("value", value)) chosen.value = value;
    here();
  }

  election& here() {
    if (made_for != &of.locks()) current = std::make_unique<election>(of.locks(), name, chosen);
    made_for = &of.locks();
    return *current;
  }

  std::unique_ptr<grant> acquire() {
    election& e = here();
    auto started = std::make_unique<grant>(of.current);
    started->start(e.campaign_async(started->cancellation()));
    return started;
  }

  std::unique_ptr<call> next_leader(nb::handle token, std::uint64_t term) {
    auto started = std::make_unique<call>();
    const leader_info known{.term = term, .token = converted<std::string>("token", token)};
    started->start(here().next_leader_async(known, started->cancellation()));
    return started;
  }

  manager& of;
  std::string name, value;
  election_options chosen;
  const lock_manager* made_for = nullptr;
  std::unique_ptr<election> current;
};

// An undecided inspection is a failure, since no holders would read as a free lock.
nb::object holders(const call& c) {
  const lock_status& seen = *c.get<lock_status>();
  if (!seen.known) {
    std::vector<node_answer> answers;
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

nb::list take(mailbox& from) {
  nb::list all;
  for (const auto& [number, text] : from.take())
    all.append(nb::make_tuple(number, printable(text)));
  return all;
}

std::unique_ptr<call> renew(grant& g, nb::handle ttl) {
  if (ttl.is_none()) return start_call(g.use().renew_async());
  return start_call(g.use().renew_async(converted<nanoseconds>("ttl", ttl)));
}

std::unique_ptr<call> release_after(grant& g, nb::handle delay) {
  return start_call(g.use().release_after_async(converted<nanoseconds>("delay", delay)));
}

// A signal handler may raise at the start of any Python function, which would strand the lock. So
// __exit__ is native. It pops the calling frame's block and starts its release, before `finish`.
struct scope {};
nb::object leave(nb::handle lock, const char* finish, nb::handle error) {
  const nb::dict open = lock.attr("_blocks");
  auto* const caller = reinterpret_cast<PyObject*>(PyEval_GetFrame());
  PyObject* const frame = caller != nullptr ? caller : Py_None;
  nb::object block = nb::none(), release = nb::none();
  if (const nb::object blocks = open.get(frame, nb::none()); !blocks.is_none()) {
    block = blocks.attr("pop")();
    if (nb::len(blocks) == 0) nb::del(open[frame]);
    // The holder's own release need not wake its loop.
    if (const nb::object stop = block.attr("stop"); !stop.is_none()) stop.attr("cancel")();
    release = block.attr("grant").attr("release")();
  }
  const nb::tuple arguments = nb::make_tuple(nb::handle(frame), block, release, error);
  const nb::object method = lock.attr(finish);
  auto* const returned =
      call_python([&] { return PyObject_CallObject(method.ptr(), arguments.ptr()); });
  if (returned == nullptr) throw nb::python_error();
  return nb::steal(returned);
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
  nb::class_<mailbox>(m, "Mailbox")
      .def(nb::new_([] { return make_local<mailbox>(); }))
      .def("fileno", &mailbox::descriptor)
      .def("take", take);
  nb::class_<call>(m, "Call")
      .def("wait", &call::wait)
      .def("announce", &call::announce)
      .def("cancel", &call::cancel)
      .def("error", [](const call& c) { return described(c.error()); })
      .def("holders", holders)
      .def("leader", leader);
  nb::class_<grant, call>(m, "Grant")
      .def("abandon", &grant::abandon)
      .def("used_by", [](grant& g, unsigned long thread) { g.use(thread); })
      .def("held", [](grant& g) { return g.use().held(); })
      .def("remaining", [](grant& g) { return g.use().remaining().count(); })
      .def("fence", [](grant& g) { return g.use().fence(); })
      .def("token", [](grant& g) { return decoded(g.use().token()); })
      .def("why", [](grant& g) { return described(g.use().why(), g.use().resource()); })
      .def("stopped", [](grant& g) { return start_call(g.use().stop_token()); })
      .def("renew", renew, nb::arg().none())
      .def("release", [](grant& g) { return start_call(g.use().release_async()); })
      .def("release_after", release_after, nb::arg().none());
  nb::class_<request>(m, "Request").def(nb::init<nb::list, nb::dict>());
  nb::class_<manager>(m, "Manager")
      .def(nb::init<nb::dict>())
      .def("acquire", &manager::acquire)
      .def("inspect", &manager::inspect, nb::arg().none())
      .def("close", &manager::close);
  nb::class_<candidate>(m, "Candidate")
      .def(nb::init<manager&, nb::dict>(), nb::keep_alive<1, 2>())
      .def("acquire", &candidate::acquire)
      .def("leader", [](candidate& c) { return start_call(c.here().current_leader_async()); })
      .def("next_leader", &candidate::next_leader);
  nb::class_<scope>(m, "Scope")
      .def("__exit__", [](nb::handle l, nb::args a) { return leave(l, "_finish", a[1]); })
      .def("__aexit__", [](nb::handle l, nb::args a) { return leave(l, "_finish_async", a[1]); });
  m.def("timeout", [](nb::handle time) { return converted<nanoseconds>("timeout", time).count(); });
  m.def("events", [] { return this_process().events; });
  m.def("log_debug", [](bool is_wanted) { this_process().logs_debug = is_wanted; });
  m.def("begin_exit", begin_exit);
  m.def("end_all", [] { end_all(false); });
}

}  // namespace
}  // namespace redlock::python

NB_MODULE(_native, m) {
  using namespace redlock::python;
  nb::set_leak_warnings(false);  // daemon threads keep their objects at exit
  nb::register_exception_translator(translate);
  redlock::detail::spell_options_with(keyword_for);
  ::pthread_atfork(nullptr, nullptr, [] { ++fork_depth; });
  if (Py_AtExit([] { end_all(true); }) != 0) throw nb::import_error("too many exit functions");
  define(m);
}
