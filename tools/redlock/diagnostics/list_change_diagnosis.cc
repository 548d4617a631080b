// Turns the comparison of two node lists into findings.

#include "diagnostics/list_change_diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "api/config/listed_limits.h"

namespace redlock::tool {
namespace {

using std::chrono::nanoseconds;

// A lower max_ttl shortens a client's guards at once, down to a minute. Locks that last longer must
// therefore have ended first.
std::string fix_for_lower_limit(std::int64_t limit_s, std::int64_t old_ttl_s) {
  constexpr std::int64_t minute_s = 60;
  const std::string start =
      old_ttl_s <= minute_s
          ? "first"
          : fmt::format("keep max_ttl, lower all TTLs to {} s or less, and wait {} s; only then",
                        minute_s, old_ttl_s);
  return fmt::format(
      "{0} set max_ttl to {1} s on all clients, upgrade them to 0.11.0, and wait {2} s; then "
      "repeat this check with --max-ttl {1}s",
      start, limit_s, std::min(old_ttl_s, minute_s));
}

}  // namespace

// D11. Only a node that both lists have can forget the lock of the other list's client.
std::vector<finding> diagnose_limits(const listed_nodes& from, const listed_nodes& to,
                                     nanoseconds max_ttl) {
  const auto options_of = [max_ttl](const listed_nodes& list) {
    options o{.max_ttl = max_ttl};
    for (const listed_node& n : list) o.nodes.push_back(n.where);
    return o;
  };
  const options before = options_of(from);
  const options after = options_of(to);
  std::vector<finding> found;
  for (const listed_node& n : to) {
    if (!n.where.restart_guard) found.push_back(restart_guard_finding(n.where.name()));
    const auto old =
        std::ranges::find_if(from, [&n](const listed_node& o) { return is_same_server(n, o); });
    if (old == from.end()) continue;
    const std::int64_t old_ttl = whole_seconds(detail::longest_ttl(before));
    const nanoseconds old_guard = detail::guarded_ttl(before, old->where);
    const nanoseconds new_guard = detail::guarded_ttl(after, n.where);
    if (new_guard < detail::longest_ttl(before)) {
      const std::int64_t limit = std::chrono::floor<std::chrono::seconds>(new_guard).count();
      found.push_back(
          {severity::unsafe, "ttl_limit", n.where.name(),
           fmt::format("gets a ttl_limit of {} s, but current clients can use TTLs up to {} s",
                       limit, old_ttl),
           fix_for_lower_limit(limit, old_ttl)});
    } else if (old_guard < detail::longest_ttl(after)) {
      found.push_back(
          {severity::weak, "ttl_limit", n.where.name(),
           fmt::format("keeps its ttl_limit of {} s on the clients with the current list",
                       whole_seconds(old_guard)),
           "keep all TTLs within that limit until all clients have the new list"});
    }
  }
  return found;
}

std::vector<finding> diagnose_change(const listed_nodes& from, const listed_nodes& to,
                                     std::size_t quorum) {
  std::vector<finding> found;
  std::set<std::string> unknown;
  for (const listed_nodes* list : {&from, &to}) {
    for (const listed_node& n : *list) {
      if (!n.run_id.empty() || !unknown.insert(n.where.name()).second) continue;
      found.push_back({severity::weak, "unreachable", n.where.name(),
                       "did not tell its run_id, and is compared by its address" +
                           (n.error.empty() ? "" : ": " + n.error),
                       ""});
    }
  }
  for (const listed_node& n : to) {
    const auto first = std::ranges::find_if(
        to, [&](const listed_node& other) { return is_same_server(n, other); });
    if (&*first == &n) continue;
    found.push_back({severity::weak, "duplicate", n.where.name(),
                     "is the same server as " + first->where.name() + ": the two have one vote",
                     ""});
  }
  if (quorums_intersect(from, to, quorum)) return found;
  found.push_back({severity::unsafe, "change", "",
                   "a client with the current list and one with the new list can both get one lock",
                   "roll out these lists in order, with your credentials; after each, wait until "
                   "the leases and tokens of the list before have ended"});
  for (const listed_nodes& step : steps_between(from, to))
    found.back().steps.push_back(as_uris(step));
  if (found.back().steps.empty())
    found.back().fix = "stop all clients before the change, and let their leases end";
  return found;
}

}  // namespace redlock::tool
