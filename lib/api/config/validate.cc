// Every limit of options.h, in one place.

#include "api/config/validate.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "api/config/password_file.h"
#include "api/config/topology.h"
#include "api/config/ttl_limit.h"
#include "platform/uv/tls.h"

namespace redlock::detail {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

constexpr nanoseconds shortest = milliseconds{1};
constexpr nanoseconds longest = hours{1};

// Beyond this, time points and durations could overflow when they are added.
constexpr nanoseconds hold_longest = hours{24 * 365};

// The defaults in options.h.
constexpr nanoseconds default_max_ttl = std::chrono::seconds{60};
constexpr std::size_t default_max_locks = 100'000;

failure wrong(std::string what) { return {errc::invalid_argument, std::move(what)}; }

// Formats in the largest unit that gives a whole number: "10 s", "9898 ms".
std::string shown(nanoseconds t) {
  struct unit {
    std::int64_t nanoseconds;
    const char* name;
  };
  for (const unit u : {unit{1'000'000'000, " s"}, unit{1'000'000, " ms"}, unit{1'000, " us"}}) {
    if (t.count() % u.nanoseconds == 0) return std::to_string(t.count() / u.nanoseconds) + u.name;
  }
  return std::to_string(t.count()) + " ns";
}

// 0.01 is "1 %".
std::string percent(double factor) {
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), factor * 100,
                                 std::chars_format::general, 6)
                       .ptr;
  return std::string(text.data(), end) + " %";
}

bool within(nanoseconds t, nanoseconds least, nanoseconds most) noexcept {
  return t >= least && t <= most;
}

std::string host_and_pid() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '?';
  return std::string(host.data()) + ":" + std::to_string(::getpid());
}

// CLIENT SETNAME takes no spaces and no control characters.
std::string connection_name(std::string name) {
  for (char& c : name) {
    if (c <= ' ' || c > '~') c = '_';
  }
  return name;
}

// The side keys of fences and queues begin with these.
bool is_reserved(std::string_view key) noexcept {
  return key.starts_with("redlock-fence:") || key.starts_with("redlock-queue:");
}

result<void> check_node(const endpoint& e, bool has_password_source) {
  static constexpr std::string_view blanks(" \t\r\n\0", 5);
  if (e.unix_path.empty() && e.host.empty()) return wrong("a node has neither host nor path");
  if (e.host.find_first_of(blanks) != std::string::npos) {
    return wrong("the host of " + e.name() + " has white space in it");
  }
  if (!e.unix_path.empty() && e.unix_path[0] != '/') {
    return wrong("the path of a unix socket must be absolute");
  }
  if (e.unix_path.find('\0') != std::string::npos) {
    return wrong("the path of a unix socket has a zero byte in it");
  }
  if (e.unix_path.empty() && e.port == 0) return wrong("the port of " + e.name() + " is 0");
  if (e.unix_path.size() > unix_path_bytes_max) {
    return wrong("the path of a unix socket has more than 107 bytes");
  }
  if (!e.username.empty() && e.password.empty() && !has_password_source) {
    return wrong("the node " + e.name() +
                 " has a user name and no password: write user:password@ or :password@");
  }
  if (e.database < 0) return wrong("the database of " + e.name() + " is negative");
  return {};
}

// Another database of the same server is the same server (rule D1).
result<void> check_distinct(const std::vector<endpoint>& nodes) {
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const endpoint& e : nodes) names.push_back(e.name());
  std::ranges::sort(names);
  const auto twice = std::ranges::adjacent_find(names);
  if (twice == names.end()) return {};
  return wrong("options::nodes has " + *twice + " twice: every node needs a server of its own");
}

std::string too_short(const core::lock_config& c, nanoseconds validity) {
  const bool margin = c.stop_margin >= c.min_validity;
  return "lock_options::ttl of " + shown(c.ttl) + " leaves " +
         shown(std::max(validity, nanoseconds{0})) + " after the allowance for clock drift (" +
         percent(c.drift_factor) + " and 2 ms), not more than " +
         (margin ? shown(c.stop_margin) + " (stop_margin)"
                 : shown(c.min_validity) + " (min_validity)");
}

std::string no_room_to_renew(const core::lock_config& c, nanoseconds validity) {
  const nanoseconds room = validity - c.renew_every;  // for a stop_margin below it
  if (room <= nanoseconds{0}) {
    return "lock_options::ttl of " + shown(c.ttl) + " leaves no room for automatic renewal";
  }
  return "lock_options::stop_margin of " + shown(c.stop_margin) +
         " leaves no room for automatic renewal: with a ttl of " + shown(c.ttl) + ", at most " +
         shown(std::chrono::floor<milliseconds>(room - nanoseconds{1}));
}

std::string bad_interval(const core::lock_config& c, nanoseconds validity) {
  return "lock_options::renewal at " + shown(c.renew_every) +
         " is not from 1 ms to before the stop signal, at " + shown(validity - c.stop_margin) +
         " (ttl less drift and stop_margin)";
}

result<void> check_tls(const options& o) {
  if (std::ranges::none_of(o.nodes, &endpoint::tls)) {
    if (o.tls == tls_options{}) return {};
    return wrong("options::tls is given, but no node is rediss://: nothing would be encrypted");
  }
  if (!platform::uv::has_tls()) {
    return wrong("a node is rediss://, but this build of the library has no TLS (OpenSSL)");
  }
  if (o.tls.certificate_file.empty() && !o.tls.key_file.empty()) {
    return wrong("options::tls has a key_file, but no certificate_file");
  }
  if (o.tls.server_name.find('\0') != std::string::npos) {
    return wrong("options::tls has a server_name with a zero byte");
  }
  const bool has_nameless =
      std::ranges::any_of(o.nodes, [](const endpoint& e) { return e.tls && !e.unix_path.empty(); });
  if (has_nameless && o.tls.verify && o.tls.server_name.empty()) {
    return wrong("a node speaks TLS on a unix socket: options::tls needs a server_name");
  }
  return {};
}

result<void> check_permits(const lock_options& o, core::lock_mode mode) {
  if (o.permits == 0) return {};
  if (o.permits > permits_max) {
    return wrong("lock_options::permits is " + std::to_string(o.permits) + ", above 64");
  }
  if (mode == core::lock_mode::shared) {
    return wrong("lock_options::permits is for acquire(): readers share without a limit");
  }
  if (!o.owner.empty()) return wrong("lock_options::permits cannot be used with an owner");
  if (o.fenced) {
    return wrong("lock_options::permits cannot be fenced: only the latest holder could write");
  }
  return {};
}

// The default follows ttl_limit(), which test programs replace.
nanoseconds max_ttl_of(const options& o) {
  return o.max_ttl == default_max_ttl ? ttl_limit() : o.max_ttl;
}

// D6: other clients may use ttl_limit(), however small our own max_ttl is.
milliseconds guarded_ttl_of(const options& o) {
  return std::max(ttl_limit(), std::chrono::ceil<milliseconds>(max_ttl_of(o)));
}

result<void> check_ttl(const options& o, nanoseconds ttl, const char* name = "lock_options::ttl") {
  if (ttl <= nanoseconds{0}) return wrong(name + std::string(" is not above 0"));
  const nanoseconds most = max_ttl_of(o);
  if (ttl <= most) return {};
  const std::string above = name + (" is " + shown(ttl)) + ", above ";
  if (o.max_ttl != default_max_ttl) return wrong(above + "options::max_ttl, " + shown(most));
  return wrong(above + shown(most) +
               ": to hold a lock for longer, renew it, or raise options::max_ttl on every client");
}

std::size_t node_count_of(const options& o) {
  return o.nodes.size() == 1 ? client::votes_of(o.nodes.front()) : o.nodes.size();
}
std::size_t majority_of(const options& o) { return node_count_of(o) / 2 + 1; }  // G1
std::size_t quorum_of(const options& o) { return o.quorum != 0 ? o.quorum : majority_of(o); }

core::lock_config common_config_of(const options& all, const client::internal_limits& limits) {
  core::lock_config config;
  config.nodes = node_count_of(all);
  config.quorum = quorum_of(all);
  config.node_timeout = all.node_timeout;
  config.connect_timeout = all.connect_timeout;
  config.max_ttl = guarded_ttl_of(all);
  config.drift_factor = all.drift_factor;
  config.attempt_limit = limits.attempt;
  config.fair = all.fairness;
  return config;
}

}  // namespace

result<client::settings> settings_of(const options& o, const client::internal_limits& limits) {
  if (o.nodes.empty() || o.nodes.size() > nodes_max) {
    return wrong("options::nodes has " + std::to_string(o.nodes.size()) + " nodes, not 1 to 31");
  }
  if (std::string what = topology_error(o); !what.empty()) return wrong(std::move(what));
  const bool has_password_source = o.credentials || !o.password_file.empty();
  for (const endpoint& e : o.nodes) {
    if (auto ok = check_node(e, has_password_source); !ok) return ok.error();
  }
  if (o.credentials && !o.password_file.empty()) {
    return wrong("options::credentials and options::password_file are both given");
  }
  if (auto ok = check_tls(o); !ok) return ok.error();
  if (auto ok = check_distinct(o.nodes); !ok) return ok.error();
  if (o.quorum != 0 && (o.quorum < majority_of(o) || o.quorum > node_count_of(o))) {
    return wrong(
        "options::quorum is " + std::to_string(o.quorum) + ", not " +
        std::to_string(majority_of(o)) + " to " + std::to_string(node_count_of(o)) +
        (o.quorum < majority_of(o) ? ": fewer than a majority would let two holders in" : ""));
  }
  if (!within(o.node_timeout, shortest, longest)) {
    return wrong("options::node_timeout is not 1 ms to 1 h");
  }
  if (!within(o.connect_timeout, shortest, longest)) {
    return wrong("options::connect_timeout is not 1 ms to 1 h");
  }
  if (!within(o.hung_timeout, shortest, longest)) {
    return wrong("options::hung_timeout is not 1 ms to 1 h");
  }
  if (!std::isfinite(o.drift_factor) || o.drift_factor < 0 || o.drift_factor > 0.5) {
    return wrong("options::drift_factor is not 0 to 0.5");
  }
  if (!within(o.max_ttl, shortest, hold_longest)) {
    return wrong("options::max_ttl is not 1 ms to 365 days");
  }
  if (!within(o.max_clock_offset, shortest, longest)) {
    return wrong("options::max_clock_offset is not 1 ms to 1 h");
  }
  if (!within(o.long_wait, shortest, longest)) {
    return wrong("options::long_wait is not 1 ms to 1 h");
  }
  if (o.max_locks < 1 || o.max_locks > 10'000'000) {
    return wrong("options::max_locks is not 1 to 10,000,000");
  }
  if (o.max_leases < 1 || o.max_leases > 10'000'000) {
    return wrong("options::max_leases is not 1 to 10,000,000");
  }
  if (o.client_name.size() > client_name_bytes_max) {
    return wrong("options::client_name has more than 256 bytes");
  }
  if (o.key_prefix.size() > resource_bytes_max) {
    return wrong("options::key_prefix has more than 4,096 bytes");
  }
  client::settings s;
  s.nodes = o.nodes;
  s.quorum = quorum_of(o);
  s.node_timeout = o.node_timeout;
  s.connect_timeout = o.connect_timeout;
  s.hung_timeout = std::max(o.hung_timeout, o.node_timeout);  // D5
  s.max_locks = o.max_locks != default_max_locks ? o.max_locks : o.max_leases;
  s.read_only_setup = o.read_only_setup;
  s.require_noeviction = o.require_noeviction;
  s.wakeups = o.wakeups;
  s.batching = o.batching;
  s.limits = limits;
  s.guard = {.restarts = o.restart_guard,
             .clocks = o.clock_guard,
             .max_ttl = guarded_ttl_of(o),
             .drift_factor = o.drift_factor,
             .max_clock_offset = o.max_clock_offset,
             .attempt_limit = s.limits.attempt,
             .witness_window = s.limits.witness_window,
             .writes_markers = !o.read_only_setup};
  s.tls = o.tls;
  s.credentials = o.credentials;
  if (!o.password_file.empty()) {
    s.credentials = [path = o.password_file](const endpoint& e) -> credentials {
      return {e.username, e.password.empty() ? read_password(path) : e.password};
    };
  }
  s.has_credentials_callback = o.credentials != nullptr;
  s.key_prefix = o.key_prefix;
  s.client_name = o.client_name.empty() ? host_and_pid() : o.client_name;
  s.connection_name = connection_name(s.client_name);
  return s;
}

result<core::lock_config> config_of(const options& all, const lock_options& one,
                                    core::lock_mode mode, const client::internal_limits& limits) {
  if (auto ok = check_ttl(all, one.ttl); !ok) return ok.error();
  if (one.wait < nanoseconds{0}) return wrong("lock_options::wait is negative");
  if (!within(one.retry_delay, shortest, longest)) {
    return wrong("lock_options::retry_delay is not 1 ms to 1 h");
  }
  if (!within(one.retry_max, one.retry_delay, longest)) {
    return wrong("lock_options::retry_max is not retry_delay to 1 h");
  }
  if (!within(one.spin_interval, shortest, longest)) {
    return wrong("lock_options::spin_interval is not 1 ms to 1 h");
  }
  if (!within(one.spin_budget, nanoseconds{0}, longest)) {
    return wrong("lock_options::spin_budget is not 0 to 1 h");
  }
  if (!within(one.long_hold, nanoseconds{0}, longest)) {
    return wrong("lock_options::long_hold is not 0 to 1 h");
  }
  if (!within(one.short_hold, nanoseconds{0}, one.long_hold)) {
    return wrong("lock_options::short_hold is not 0 to long_hold");
  }
  if ((one.policy == retry_policy::custom) != (one.retry_pause != nullptr)) {
    return wrong("lock_options::retry_pause belongs to retry_policy::custom, and it to that");
  }
  if (one.owner.size() > owner_bytes_max)
    return wrong("lock_options::owner has more than 256 bytes");
  if (auto ok = check_permits(one, mode); !ok) return ok.error();
  if (one.min_validity < nanoseconds{0}) return wrong("lock_options::min_validity is negative");
  if (one.stop_margin < nanoseconds{0}) return wrong("lock_options::stop_margin is negative");

  core::lock_config config = common_config_of(all, limits);
  config.ttl = std::chrono::ceil<milliseconds>(one.ttl);  // C3
  config.fenced = one.fenced;
  const bool has_owner = !one.owner.empty() && mode == core::lock_mode::exclusive;
  config.mode = has_owner ? core::lock_mode::reentrant : mode;
  if (one.permits != 0) config.mode = core::lock_mode::permit;
  config.permits = static_cast<core::slot_id>(one.permits);
  config.wait = one.wait;
  config.max_attempts = one.max_attempts;
  config.retry = {.policy = one.policy,
                  .delay = one.retry_delay,
                  .max = one.retry_max,
                  .spin_interval = one.spin_interval,
                  .spin_budget = one.spin_budget,
                  .spin_tries = one.spin_tries,
                  .short_hold = one.short_hold,
                  .long_hold = one.long_hold,
                  .own = one.retry_pause,
                  .context = one.retry_context};
  config.max_hold = one.max_hold;
  config.min_validity = one.min_validity;
  config.stop_margin = one.stop_margin;

  const nanoseconds validity = config.ttl - config.drift(config.ttl);
  if (validity <= std::max(one.min_validity, one.stop_margin)) {
    return wrong(too_short(config, validity));
  }
  if (one.max_hold < nanoseconds{0} || (one.max_hold > nanoseconds{0} && one.max_hold < one.ttl)) {
    return wrong("lock_options::max_hold is neither 0 nor at least the ttl");
  }
  if (one.max_hold > hold_longest) return wrong("lock_options::max_hold is above 365 days");
  if (!one.renewal.is_manual()) {
    const bool automatic = one.renewal.is_automatic();
    config.renew_every = automatic ? nanoseconds{config.ttl} / 3 : one.renewal.interval();
    if (config.renew_every < shortest || config.renew_every >= validity - one.stop_margin) {
      return wrong(automatic ? no_room_to_renew(config, validity) : bad_interval(config, validity));
    }
  }
  return config;
}

result<milliseconds> renewal_ttl_of(const options& all, nanoseconds ttl) {
  if (auto ok = check_ttl(all, ttl, "the ttl of renew()"); !ok) return ok.error();
  return std::chrono::ceil<milliseconds>(ttl);  // C3
}

core::lock_config release_config_of(const options& all, const client::internal_limits& limits) {
  core::lock_config config = common_config_of(all, limits);
  config.ttl = config.max_ttl;
  return config;
}

result<void> check_resource(std::string_view prefix, std::string_view resource) {
  if (resource.empty()) return wrong("the resource's name is empty");
  if (resource.size() > resource_bytes_max) {
    return wrong("the resource's name has " + std::to_string(resource.size()) +
                 " bytes, more than 4,096");
  }
  if (is_reserved(std::string(prefix) + std::string(resource))) {
    return wrong("the key, prefix and resource, begins with a name reserved for side keys");
  }
  return {};
}

result<std::vector<std::string>> order_resources(std::string_view prefix,
                                                 std::vector<std::string> all) {
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  if (all.empty() || all.size() > resources_max) {
    return wrong(std::to_string(all.size()) + " resources are asked for, not 1 to " +
                 std::to_string(resources_max));
  }
  for (const std::string& resource : all) {
    if (auto ok = check_resource(prefix, resource); !ok) return ok.error();
  }
  return all;
}

}  // namespace redlock::detail
