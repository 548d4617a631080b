// Converts Python's arguments to the library's options. The library checks their exact ranges.
// An argument can run Python code in any conversion, so each goes through call_python().

#ifndef REDLOCK_LIB_PYTHON_NATIVE_ARGUMENTS_H
#define REDLOCK_LIB_PYTHON_NATIVE_ARGUMENTS_H

#include <algorithm>
#include <cmath>

#include "api/config/node_entries.h"
#include "python/native/process.h"
#include "redlock/election.h"

namespace redlock::python {

// The message gives only the type, since the value may be a password.
[[noreturn]] inline void wrong_type(const std::string& name, const char* allowed, nb::handle v) {
  const std::string given = Py_TYPE(v.ptr())->tp_name;
  throw nb::type_error((name + " must be " + allowed + ", not " + given).c_str());
}

[[noreturn]] inline void wrong_value(const std::string& name, const char* allowed, nb::handle v) {
  const auto given = nb::borrow<nb::str>(from_python(PyObject_Str, v.ptr()));
  throw nb::value_error((name + " must be " + allowed + ", but is " + given.c_str()).c_str());
}

inline bool has_attribute(nb::handle v, const char* name) {
  return call_python([&] { return PyObject_HasAttrString(v.ptr(), name); }) != 0;
}

inline void convert(const char* name, nb::handle v, bool& to) {
  if (!nb::try_cast(v, to, false)) wrong_type(name, "a bool", v);
}

template <std::unsigned_integral T>
void convert(const char* name, nb::handle v, T& to) {
  if (PyBool_Check(v.ptr()) || PyIndex_Check(v.ptr()) == 0) wrong_type(name, "an int", v);
  std::uint32_t count = 0;
  if (!nb::try_cast(from_python(PyNumber_Index, v.ptr()), count)) {
    wrong_value(name, "at least 0 and below 2**32", v);
  }
  to = count;
}

// The time that a request has left. A negative one counts as 0.
struct time_left {
  nanoseconds& to;
};

inline void convert(const char* name, nb::handle v, nanoseconds& to, bool may_be_over = false) {
  nb::object number = borrow(v);
  if (!PyLong_CheckExact(v.ptr()) && !PyFloat_CheckExact(v.ptr())) {
    if (has_attribute(v, "total_seconds")) {
      const nb::object method = from_python(PyObject_GetAttrString, v.ptr(), "total_seconds");
      number = from_python(PyObject_CallNoArgs, method.ptr());
    }
    if (PyBool_Check(v.ptr()) || !has_attribute(number, "__float__")) {
      wrong_type(name, "a number of seconds or a timedelta", v);
    }
  }
  double seconds = call_python([&] { return PyFloat_AsDouble(number.ptr()); });
  if (may_be_over && seconds < 0 && PyErr_Occurred() == nullptr) seconds = 0;
  if (!(seconds >= 0 && seconds <= 365 * 86'400)) {
    PyErr_Clear();  // a failed conversion gives -1
    wrong_value(name, "between 0 and 31536000 seconds (365 days)", number);
  }
  // A tiny time must not become 0, which has a meaning of its own.
  to = nanoseconds{std::max<std::int64_t>(std::llround(seconds * 1e9), seconds > 0 ? 1 : 0)};
}

inline void convert(const char* name, nb::handle v, time_left left) {
  convert(name, v, left.to, /*may_be_over=*/true);
}

inline void convert(const char* name, nb::handle v, std::string& to) {
  const nb::object raw =
      nb::isinstance<nb::str>(v)
          ? nb::steal(PyUnicode_AsEncodedString(v.ptr(), "utf-8", "surrogateescape"))
          : borrow(v);
  if (!raw.is_valid()) throw nb::python_error();
  if (!nb::isinstance<nb::bytes>(raw)) wrong_type(name, "a str or bytes", v);
  to.assign(PyBytes_AsString(raw.ptr()), static_cast<std::size_t>(PyBytes_Size(raw.ptr())));
}

template <class T>
T converted(const char* name, nb::handle v) {
  T to{};
  convert(name, v, to);
  return to;
}

// Reads keyword arguments, given as pairs of a name and its destination. None keeps the default.
struct keywords {
  // Returns false if the first one is None.
  bool operator()(const std::string& name, auto&& to, auto&&... more) const {
    const nb::object v = given[name.c_str()];
    if (!v.is_none()) convert(name.c_str(), v, to);
    if constexpr (sizeof...(more) != 0) (*this)(more...);
    return !v.is_none();
  }
  nb::dict given;
};

inline options manager_options(const keywords& read) {
  options o;
  if (const nb::object nodes = read.given["nodes"]; nb::isinstance<nb::list>(nodes)) {
    std::vector<detail::node_entry> entries;
    for (nb::handle uri : nodes)
      entries.push_back(detail::parse_entry(converted<std::string>("a node", uri)));
    o.nodes = detail::nodes_of(entries);
  } else if (nodes.is_none()) {
    o = options::from_environment();
  } else {
    if (!nb::isinstance<nb::str>(nodes)) wrong_type("nodes", "a str or a list of URIs", nodes);
    o.nodes = parse_nodes(converted<std::string>("nodes", nodes));
  }
  read("key_prefix", o.key_prefix, "client_name", o.client_name);
  read("password_file", o.password_file, "sentinel_password_file", o.sentinel_password_file);
  for (const auto& [of, tls] :
       {std::pair{std::string("tls_"), &o.tls}, {"sentinel_tls_", &o.sentinel_tls}}) {
    read(of + "ca_file", tls->ca_file, of + "server_name", tls->server_name);
    read(of + "certificate_file", tls->certificate_file, of + "key_file", tls->key_file);
  }
  read("tls_accept_announced_ip", o.tls.accept_announced_ip);
  read("node_timeout", o.node_timeout, "connect_timeout", o.connect_timeout);
  read("hung_timeout", o.hung_timeout, "long_wait", o.long_wait);
  read("max_ttl", o.max_ttl, "max_clock_offset", o.max_clock_offset, "max_locks", o.max_locks);
  read("restart_guard", o.restart_guard, "clock_guard", o.clock_guard);
  read("quorum", o.quorum, "require_noeviction", o.require_noeviction);
  read("fairness", o.fairness, "wakeups", o.wakeups, "batching", o.batching);
  if (std::uint32_t ppm = 0; read("drift_ppm", ppm)) {
    if (ppm > 500'000) wrong_value("drift_ppm", "between 0 and 500000", nb::int_(ppm));
    o.drift_factor = ppm / 1e6;
  }
  return o;
}

// The arguments of an acquire.
struct request {
  request(const nb::list& names, const nb::dict& given) {
    const keywords read{given};
    for (nb::handle name : names) resources.push_back(converted<std::string>("resource", name));
    read("ttl", lock.ttl, "give_up_after", time_left{lock.give_up_after});
    if (lock.give_up_after.count() == 0) {
      read("wait", time_left{lock.wait});
    } else {
      read("wait", lock.wait);
    }
    read("max_attempts", lock.max_attempts);
    read("retry_delay", lock.retry_delay, "retry_max", lock.retry_max, "max_hold", lock.max_hold);
    read("min_validity", lock.min_validity, "stop_margin", lock.stop_margin);
    read("fenced", lock.fenced, "shared", is_shared, "permits", lock.permits);
    if (nanoseconds interval{0}; read("renew_every", interval)) {
      lock.renewal = interval.count() == 0 ? renewal::manual() : renewal::every(interval);
    }
    if (std::string owner; read("owner", owner)) lock.owner = owner;
    if (std::string label; read("label", label)) lock.label = label;
    if (is_shared && (resources.size() != 1 || lock.permits != 0)) {
      throw nb::value_error("shared is for one resource, and cannot be combined with permits");
    }
  }
  request(const request&) = delete;

  std::vector<std::string> resources;
  lock_options lock{.wait = wait_forever};
  bool is_shared = false;
};

// Gives the library's messages the names of the keywords, such as tls_key_file for tls.key_file.
inline std::string keyword_for(std::string_view field) {
  std::string name(field == "renewal" ? "renew_every" : field);
  if (name.ends_with("tls")) name += "_*";
  std::ranges::replace(name, '.', '_');
  return name;
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_ARGUMENTS_H
