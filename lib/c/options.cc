// The options of the C API, by name. docs/c-api.md lists them.

#include <algorithm>
#include <array>
#include <limits>
#include <new>

#include "c/boundary.h"
#include "redlock/event.h"

namespace redlock::c {
namespace {

using all = redlock_options;
constexpr unsigned manager_use = all::of_manager;
constexpr unsigned acquire_use = all::of_acquire;
constexpr unsigned election_use = all::of_election;

// A value of a numeric option. Its conversions check the range of their type.
struct number {
  const char* name;
  std::int64_t value;

  [[noreturn]] void must_be(const std::string& allowed) const {
    refuse(std::string(name) + " must be " + allowed + ", but is " + std::to_string(value));
  }
  [[nodiscard]] std::int64_t up_to(std::int64_t most) const {
    if (value < 0) must_be("at least 0");
    if (value > most) must_be("at most " + std::to_string(most));
    return value;
  }
  [[nodiscard]] bool flag() const {
    if (value != 0 && value != 1) must_be("0 or 1");
    return value == 1;
  }
  [[nodiscard]] std::uint32_t count() const {
    return static_cast<std::uint32_t>(up_to(std::numeric_limits<std::uint32_t>::max()));
  }
  [[nodiscard]] nanoseconds time() const {
    return std::chrono::milliseconds{up_to(nanoseconds::max().count() / 1'000'000)};
  }
  [[nodiscard]] nanoseconds limit() const {
    if (value < -1) must_be("-1 (no limit) or at least 0");
    return value == -1 ? wait_forever : time();
  }
};

struct option {
  const char* name;
  unsigned uses;
  void (*set_int)(all&, number) = nullptr;
  void (*set_text)(all&, std::string_view) = nullptr;
};

constexpr option text(const char* name, unsigned uses, void (*set)(all&, std::string_view)) {
  return {name, uses, nullptr, set};
}

using bytes = std::string_view;
constexpr std::array table{
    text("nodes", manager_use,
         [](all& o, bytes v) {
           o.manager.nodes = parse_nodes(v);
           o.has_nodes = true;
         }),
    text("key_prefix", manager_use, [](all& o, bytes v) { o.manager.key_prefix = v; }),
    text("client_name", manager_use, [](all& o, bytes v) { o.manager.client_name = v; }),
    text("password_file", manager_use, [](all& o, bytes v) { o.manager.password_file = v; }),
    text("tls_ca_file", manager_use, [](all& o, bytes v) { o.manager.tls.ca_file = v; }),
    text("tls_certificate_file", manager_use,
         [](all& o, bytes v) { o.manager.tls.certificate_file = v; }),
    text("tls_key_file", manager_use, [](all& o, bytes v) { o.manager.tls.key_file = v; }),
    text("tls_server_name", manager_use, [](all& o, bytes v) { o.manager.tls.server_name = v; }),
    text("sentinel_password_file", manager_use,
         [](all& o, bytes v) { o.manager.sentinel_password_file = v; }),
    text("sentinel_tls_ca_file", manager_use,
         [](all& o, bytes v) { o.manager.sentinel_tls.ca_file = v; }),
    text("sentinel_tls_certificate_file", manager_use,
         [](all& o, bytes v) { o.manager.sentinel_tls.certificate_file = v; }),
    text("sentinel_tls_key_file", manager_use,
         [](all& o, bytes v) { o.manager.sentinel_tls.key_file = v; }),
    text("sentinel_tls_server_name", manager_use,
         [](all& o, bytes v) { o.manager.sentinel_tls.server_name = v; }),
    option{"tls_accept_announced_ip", manager_use,
           [](all& o, number v) { o.manager.tls.accept_announced_ip = v.flag(); }},
    option{"quorum", manager_use, [](all& o, number v) { o.manager.quorum = v.count(); }},
    option{"node_timeout_ms", manager_use,
           [](all& o, number v) { o.manager.node_timeout = v.time(); }},
    option{"connect_timeout_ms", manager_use,
           [](all& o, number v) { o.manager.connect_timeout = v.time(); }},
    option{"hung_timeout_ms", manager_use,
           [](all& o, number v) { o.manager.hung_timeout = v.time(); }},
    option{"long_wait_ms", manager_use, [](all& o, number v) { o.manager.long_wait = v.time(); }},
    option{"drift_ppm", manager_use,
           [](all& o, number v) { o.manager.drift_factor = v.count() / 1e6; }},
    option{"max_ttl_ms", manager_use, [](all& o, number v) { o.manager.max_ttl = v.time(); }},
    option{"max_clock_offset_ms", manager_use,
           [](all& o, number v) { o.manager.max_clock_offset = v.time(); }},
    option{"max_locks", manager_use, [](all& o, number v) { o.manager.max_locks = v.count(); }},
    option{"restart_guard", manager_use,
           [](all& o, number v) { o.manager.restart_guard = v.flag(); }},
    option{"clock_guard", manager_use, [](all& o, number v) { o.manager.clock_guard = v.flag(); }},
    option{"fairness", manager_use, [](all& o, number v) { o.manager.fairness = v.flag(); }},
    option{"wakeups", manager_use, [](all& o, number v) { o.manager.wakeups = v.flag(); }},
    option{"batching", manager_use, [](all& o, number v) { o.manager.batching = v.flag(); }},
    option{"require_noeviction", manager_use,
           [](all& o, number v) { o.manager.require_noeviction = v.flag(); }},

    option{"ttl_ms", acquire_use | election_use,
           [](all& o, number v) { o.election.ttl = o.lock.ttl = v.time(); }},
    option{"max_hold_ms", acquire_use | election_use,
           [](all& o, number v) { o.election.max_hold = o.lock.max_hold = v.time(); }},
    option{"stop_margin_ms", acquire_use | election_use,
           [](all& o, number v) { o.election.stop_margin = o.lock.stop_margin = v.time(); }},

    option{"wait_ms", acquire_use, [](all& o, number v) { o.lock.wait = v.limit(); }},
    option{"give_up_after_ms", acquire_use,
           [](all& o, number v) { o.lock.give_up_after = v.limit(); }},
    option{"max_attempts", acquire_use, [](all& o, number v) { o.lock.max_attempts = v.count(); }},
    option{"retry_delay_ms", acquire_use, [](all& o, number v) { o.lock.retry_delay = v.time(); }},
    option{"retry_max_ms", acquire_use, [](all& o, number v) { o.lock.retry_max = v.time(); }},
    option{"renew_every_ms", acquire_use,
           [](all& o, number v) {
             o.lock.renewal = v.value == 0 ? renewal::manual() : renewal::every(v.time());
           }},
    option{"min_validity_ms", acquire_use,
           [](all& o, number v) { o.lock.min_validity = v.time(); }},
    option{"fenced", acquire_use, [](all& o, number v) { o.lock.fenced = v.flag(); }},
    option{"shared", acquire_use, [](all& o, number v) { o.is_shared = v.flag(); }},
    option{"permits", acquire_use, [](all& o, number v) { o.lock.permits = v.count(); }},
    text("owner", acquire_use, [](all& o, bytes v) { o.lock.owner = v; }),
    text("label", acquire_use, [](all& o, bytes v) { o.lock.label = v; }),

    option{"poll_interval_ms", election_use,
           [](all& o, number v) { o.election.poll_interval = v.time(); }},
    text("value", election_use, [](all& o, bytes v) { o.election.value = v; }),
};

const option& find_option(const char* name) {
  const std::string_view wanted = required(name, "the option's name");
  const auto* const found =
      std::ranges::find_if(table, [&](const option& one) { return one.name == wanted; });
  if (found != table.end()) return *found;
  // Quote the name only if it is a plain word, since a mistake may put a URI with a password here.
  const bool is_word = wanted.size() <= 64 &&
                       wanted.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-.") == bytes::npos;
  refuse(is_word ? "unknown option: " + std::string(wanted) : "unknown option");
}

void note_use(all& o, const option& set) noexcept {
  if ((set.uses & manager_use) == 0) o.not_for_manager = set.name;
  if ((set.uses & acquire_use) == 0) o.not_for_acquire = set.name;
  if ((set.uses & election_use) == 0) o.not_for_election = set.name;
}

void pass_on(const event& e, redlock_event_callback callback, void* context) {
  std::string text;
  try {
    text = e.message();
  } catch (const std::bad_alloc&) {
    text = "out of memory";  // This text is short enough to need no allocation.
  }
  const redlock_event passed{.kind = to_string(e.kind).data(),  // a view of a whole literal
                             .message = text.c_str(),
                             .node = e.node.node.c_str(),
                             .is_warning = e.is_warning() ? 1 : 0,
                             .why = e.why ? report(*e.why, nullptr) : REDLOCK_OK,
                             .missed = e.missed};
  call_user(callback, context, &passed);
}

}  // namespace
}  // namespace redlock::c

namespace c = redlock::c;

void redlock_options::check(use in) const {
  const char* const wrong = in == of_manager   ? not_for_manager
                            : in == of_acquire ? not_for_acquire
                                               : not_for_election;
  if (wrong == nullptr) return;
  const char* const user = in == of_manager   ? "a manager"
                           : in == of_acquire ? "an acquire"
                                              : "an election";
  c::refuse(wrong + std::string(" is not an option of ") + user);
}

redlock_status redlock_options_new(redlock_options** options, char** message) {
  return c::create(options, message, [] { return new redlock_options(); });
}

redlock_status redlock_options_set_int(redlock_options* options, const char* name, int64_t value,
                                       char** message) {
  return c::guarded(message, [&]() -> redlock::result<void> {
    const c::option& option = c::find_option(name);
    if (option.set_int == nullptr) c::refuse(name + std::string(" takes a text, not a number"));
    option.set_int(*c::required(options, "the options"), {option.name, value});
    c::note_use(*options, option);
    return {};
  });
}

redlock_status redlock_options_set_text(redlock_options* options, const char* name,
                                        const char* value, size_t length, char** message) {
  return c::guarded(message, [&]() -> redlock::result<void> {
    constexpr std::size_t length_max = std::size_t{1} << 20;
    const c::option& option = c::find_option(name);
    if (option.set_text == nullptr) c::refuse(name + std::string(" takes a number, not a text"));
    option.set_text(*c::required(options, "the options"),
                    c::text_of(value, length, length_max, name));
    c::note_use(*options, option);
    return {};
  });
}

redlock_status redlock_options_set_event_callback(redlock_options* options,
                                                  redlock_event_callback callback, void* context,
                                                  char** message) {
  return c::guarded(message, [&]() -> redlock::result<void> {
    c::required(callback, "the callback");
    c::required(options, "the options")->manager.on_event = [=](const redlock::event& e) {
      c::pass_on(e, callback, context);
    };
    c::note_use(*options, {"the event callback", c::manager_use});
    return {};
  });
}

void redlock_options_free(redlock_options* options) { delete options; }
