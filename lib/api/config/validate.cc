// Every limit of options.h, in one place.

#include "api/config/validate.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "api/config/access.h"
#include "api/config/bounds.h"
#include "api/config/settings.h"
#include "api/config/topology.h"
#include "protocol/stored_format.h"
#include "redlock/detail/ttl_limits.h"

namespace redlock::detail {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

constexpr nanoseconds shortest = milliseconds{1};
constexpr nanoseconds longest = hours{1};

// Beyond this, time points and durations could overflow when they are added.
constexpr nanoseconds hold_longest = hours{24 * 365};

failure wrong(std::string what) { return {errc::invalid_argument, std::move(what)}; }

std::string decimal(double number, int digits) {
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), number,
                                 std::chars_format::general, digits)
                       .ptr;
  return {text.data(), end};
}

struct duration_rule {
  const char* name;
  nanoseconds given;
  time_bound least = {shortest};
  time_bound most = {longest};
};

result<void> check_durations(std::initializer_list<duration_rule> rules) {
  for (const duration_rule& r : rules) {
    if (auto ok = check_duration(r.name, r.given, r.least, r.most); !ok) return ok;
  }
  return {};
}

result<void> check_node(const endpoint& e, bool has_password_source) {
  static constexpr std::string_view blanks(" \t\r\n\0", 5);
  if (e.unix_path.empty() && e.host.empty()) {
    return wrong("a node needs an address, but has neither host nor path");
  }
  if (e.host.find_first_of(blanks) != std::string::npos) {
    return wrong("the host of " + e.name() + " has white space in it");
  }
  if (!e.unix_path.empty() && e.unix_path[0] != '/') {
    return wrong("the path of a unix socket must be absolute, but is relative");
  }
  if (e.unix_path.find('\0') != std::string::npos) {
    return wrong("the path of a unix socket has a zero byte in it");
  }
  if (e.unix_path.empty() && e.port == 0) {
    return must_be("the port of " + e.name(), "between 1 and 65535", "0");
  }
  if (!e.username.empty() && e.password.empty() && !has_password_source) {
    return wrong("the node " + e.name() +
                 " has a user name and no password: write user:password@ or :password@");
  }
  if (e.database < 0) {
    return must_be("the database of " + e.name(), "at least 0", std::to_string(e.database));
  }
  return check_length("the path of a unix socket", e.unix_path, 0, unix_path_bytes_max);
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
  return "lock_options::ttl must leave more than " +
         (margin ? shown(c.stop_margin) + " (stop_margin)"
                 : shown(c.min_validity) + " (min_validity)") +
         " after the allowance for clock drift (" + decimal(c.drift_factor * 100, 6) +
         " % and 2 ms), but " + shown(c.ttl) + " leaves " +
         shown(std::max(validity, nanoseconds{0}));
}

std::string no_room_to_renew(const core::lock_config& c, nanoseconds validity) {
  const nanoseconds room = validity - c.renew_every;  // A stop_margin must be shorter than this.
  if (room <= nanoseconds{0}) {
    return "lock_options::ttl must stay valid beyond its automatic renewal after " +
           shown(c.renew_every) + ", but " + shown(c.ttl) + " leaves " + shown(validity) +
           " after the allowance for clock drift";
  }
  return "lock_options::stop_margin of " + shown(c.stop_margin) +
         " leaves no room for automatic renewal: with a ttl of " + shown(c.ttl) + ", at most " +
         shown(std::chrono::floor<milliseconds>(room - nanoseconds{1}));
}

std::string bad_interval(const core::lock_config& c, nanoseconds validity) {
  return "the interval of lock_options::renewal must be at least 1 ms and below " +
         shown(validity - c.stop_margin) + " (ttl less drift and stop_margin), but is " +
         shown(c.renew_every);
}

result<void> check_permits(const lock_options& o, core::lock_mode mode) {
  if (o.permits == 0) return {};
  if (auto ok = check_count("lock_options::permits", o.permits, 0, permits_max); !ok) return ok;
  if (mode == core::lock_mode::shared) {
    return wrong("lock_options::permits is for acquire(): readers share without a limit");
  }
  if (!o.owner.empty()) return wrong("lock_options::permits cannot be used with an owner");
  if (o.fenced) {
    return wrong("lock_options::permits cannot be fenced: only the latest holder could write");
  }
  return {};
}

result<void> check_quorum(const options& o) {
  if (quorum_of(o) >= majority_of(o) && quorum_of(o) <= node_count_of(o)) return {};
  return must_be(
      "options::quorum",
      "between " + std::to_string(majority_of(o)) + " and " + std::to_string(node_count_of(o)),
      std::to_string(o.quorum) +
          (o.quorum < majority_of(o) ? ": fewer than a majority would let two holders in" : ""));
}

result<void> check_ranges(const options& o) {
  constexpr std::size_t locks_max = 10'000'000;
  if (!std::isfinite(o.drift_factor) || o.drift_factor < 0 || o.drift_factor > 0.5) {
    return must_be("options::drift_factor", "between 0 and 0.5", decimal(o.drift_factor, 15));
  }
  for (const result<void>& ok :
       {check_count("options::max_locks", o.max_locks, 1, locks_max),
        check_count("options::max_leases", o.max_leases, 1, locks_max),
        check_length("options::client_name", o.client_name, 0, client_name_bytes_max),
        check_length("options::key_prefix", o.key_prefix, 0, resource_bytes_max)}) {
    if (!ok) return ok;
  }
  return check_durations({{"options::node_timeout", o.node_timeout},
                          {"options::connect_timeout", o.connect_timeout},
                          {"options::hung_timeout", o.hung_timeout},
                          {"options::max_ttl", o.max_ttl, {shortest}, {hold_longest}},
                          {"options::max_clock_offset", o.max_clock_offset},
                          {"options::long_wait", o.long_wait}});
}

result<void> check_ranges(const lock_options& o) {
  constexpr nanoseconds zero{0};
  for (const auto& [name, given] : {std::pair{"lock_options::wait", o.wait},
                                    {"lock_options::min_validity", o.min_validity},
                                    {"lock_options::stop_margin", o.stop_margin}}) {
    if (given < zero) return must_be(name, "at least 0", shown(given));
  }
  if (auto ok = check_length("lock_options::owner", o.owner, 0, owner_bytes_max); !ok) return ok;
  return check_durations(
      {{"lock_options::retry_delay", o.retry_delay},
       {"lock_options::retry_max", o.retry_max, {o.retry_delay, "retry_delay"}},
       {"lock_options::spin_interval", o.spin_interval},
       {"lock_options::spin_budget", o.spin_budget, {zero}},
       {"lock_options::long_hold", o.long_hold, {zero}},
       {"lock_options::short_hold", o.short_hold, {zero}, {o.long_hold, "long_hold"}}});
}

}  // namespace

result<void> check_ttl(const options& o, nanoseconds ttl, const char* name) {
  const nanoseconds most = longest_ttl(o);
  if (ttl <= nanoseconds{0}) return must_be(name, "above 0 and at most " + shown(most), shown(ttl));
  if (ttl <= most) return {};
  const std::string above = name + (" is " + shown(ttl)) + ", above ";
  if (const auto e = std::ranges::find(o.nodes, most, &endpoint::ttl_limit); e != o.nodes.end()) {
    return wrong(above + "the ttl_limit of " + e->name() + ", " + shown(most) +
                 ": use a shorter one, since renewal keeps a lock for any time");
  }
  if (o.max_ttl != default_max_ttl) return wrong(above + "options::max_ttl, " + shown(most));
  return wrong(above + shown(most) +
               ": to hold a lock for longer, renew it, or raise options::max_ttl on every client");
}

result<void> check_options(const options& o) {
  if (o.nodes.empty() || o.nodes.size() > nodes_max) {
    return wrong("options::nodes must have 1 to 31 nodes, but has " +
                 std::to_string(o.nodes.size()));
  }
  if (std::string what = topology_error(o); !what.empty()) return wrong(std::move(what));
  const bool has_password_source = o.credentials || !o.password_file.empty();
  for (const endpoint& e : o.nodes) {
    if (auto ok = check_node(e, has_password_source); !ok) return ok;
  }
  if (auto ok = check_access(o); !ok) return ok;
  if (auto ok = check_distinct(o.nodes); !ok) return ok;
  if (auto ok = check_quorum(o); !ok) return ok;
  if (auto ok = check_ranges(o); !ok) return ok;
  return {};
}

result<void> check_lock_options(const options& all, const lock_options& one, core::lock_mode mode) {
  if (auto ok = check_ttl(all, one.ttl, "lock_options::ttl"); !ok) return ok;
  if (auto ok = check_ranges(one); !ok) return ok;
  if (one.policy == retry_policy::custom && one.retry_pause == nullptr) {
    return must_be("lock_options::retry_pause", "set for retry_policy::custom", "null");
  }
  if (one.policy != retry_policy::custom && one.retry_pause != nullptr) {
    return must_be("lock_options::retry_pause", "null without retry_policy::custom", "set");
  }
  if (auto ok = check_permits(one, mode); !ok) return ok;
  return {};
}

result<void> check_lease_times(const lock_options& one, const core::lock_config& config) {
  const nanoseconds validity = config.ttl - config.drift(config.ttl);
  if (validity <= std::max(one.min_validity, one.stop_margin)) {
    return wrong(too_short(config, validity));
  }
  if (one.max_hold != nanoseconds{0} && (one.max_hold < one.ttl || one.max_hold > hold_longest)) {
    return must_be(
        "lock_options::max_hold",
        "0 (no limit) or between ttl (" + shown(one.ttl) + ") and " + shown(hold_longest),
        shown(one.max_hold));
  }
  if (!one.renewal.is_manual()) {
    const bool automatic = one.renewal.is_automatic();
    if (config.renew_every < shortest || config.renew_every >= validity - one.stop_margin) {
      return wrong(automatic ? no_room_to_renew(config, validity) : bad_interval(config, validity));
    }
  }
  return {};
}

result<void> check_resource(std::string_view prefix, std::string_view resource) {
  if (auto ok = check_length("the resource's name", resource, 1, resource_bytes_max); !ok)
    return ok;
  if (protocol::is_reserved_key(std::string(prefix) + std::string(resource))) {
    return wrong(std::string("the key (prefix and resource) must not begin with ")
                     .append(protocol::fence_prefix)
                     .append(" or ")
                     .append(protocol::queue_prefix)
                     .append(", which are reserved"));
  }
  return {};
}

result<std::vector<std::string>> order_resources(std::string_view prefix,
                                                 std::vector<std::string> all) {
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  if (auto ok = check_count("the number of resources", all.size(), 1, resources_max); !ok) {
    return ok.error();
  }
  for (const std::string& resource : all) {
    if (auto ok = check_resource(prefix, resource); !ok) return ok.error();
  }
  return all;
}

}  // namespace redlock::detail
