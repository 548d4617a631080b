#include "diagnostics/long_locks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>

#include "api/config/listed_limits.h"
#include "diagnostics/lock_scan.h"
#include "exit_code.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

using std::chrono::nanoseconds;

constexpr std::size_t locks_named_max = 10;

nanoseconds lowest_limit(const std::vector<endpoint>& nodes) {
  nanoseconds lowest = nanoseconds::max();
  for (const endpoint& e : nodes) {
    if (e.ttl_limit.count() != 0) lowest = std::min(lowest, e.ttl_limit);
  }
  return lowest;
}

std::string names_of(std::vector<counted_lock> locks) {
  std::ranges::stable_sort(locks, std::greater{}, &counted_lock::left);
  std::vector<std::string> names;
  for (const counted_lock& l : locks) {
    if (names.size() == locks_named_max) break;
    names.push_back(fmt::format("{} ({}, {} s left)", l.resource, holder_in(l.token),
                                std::chrono::ceil<std::chrono::seconds>(l.left).count()));
  }
  if (locks.size() > locks_named_max)
    names.push_back(fmt::format("and {} more", locks.size() - locks_named_max));
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace

std::optional<finding> find_long_locks(const options& current, const std::vector<endpoint>& next) {
  const nanoseconds limit = lowest_limit(next);
  if (limit >= lowest_limit(current.nodes)) return {};
  const std::string setting = detail::ttl_limit_parameter(limit);
  std::string obstacle;
  try {
    lock_scan all = scan_locks(current, "*");
    std::erase_if(all.locks, [limit](const counted_lock& l) { return l.left <= limit; });
    if (!all.locks.empty()) {
      return finding{severity::weak, long_locks_finding, "",
                     fmt::format("these locks outlast {}: {}", setting, names_of(all.locks)),
                     "lower their clients' TTLs first; only --once-per and release_after() may "
                     "leave such keys"};
    }
    if (all.unknown_lanes.empty()) return {};
    obstacle = "no quorum answered in " + lanes_text(all.unknown_lanes);
  } catch (const failed& why) {
    obstacle = why.what();
  }
  return finding{severity::weak, long_locks_finding, "",
                 fmt::format("cannot scan for locks that outlast {}: {}", setting, obstacle),
                 "repeat this check as a user with +scan, while a quorum answers"};
}

}  // namespace redlock::tool
