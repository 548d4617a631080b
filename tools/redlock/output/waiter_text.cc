#include "output/waiter_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "output/table.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr std::size_t waiters_in_cell_max = 2;

std::string wanted_by(const lock_waiter& w) {
  if (w.permits != 0) return fmt::format("1 of {} permits", w.permits);
  return w.shared ? "shared" : "exclusive";
}

json milliseconds_or_null(std::optional<std::chrono::milliseconds> time) {
  return time ? json(time->count()) : json(nullptr);
}

}  // namespace

std::string waited_text(std::optional<std::chrono::milliseconds> waited) {
  return waited ? fmt::format("{:.1f} s", static_cast<double>(waited->count()) / 1000) : "-";
}

std::string waiter_lines(const lock_status& seen) {
  const std::size_t count = seen.waiting.value_or(0);
  if (count == 0) return {};
  std::string out = fmt::format("  waiting: {} {}\n", count, count == 1 ? "process" : "processes");
  if (seen.waiters.empty()) return out;
  std::vector<std::vector<std::string>> rows{{"WAITER", "WANTS", "WAITED"}};
  for (const lock_waiter& w : seen.waiters) {
    rows.push_back({w.client.empty() ? "(unnamed)" : printable(w.client), wanted_by(w),
                    waited_text(w.waited)});
  }
  out += layout(rows);
  if (count > seen.waiters.size())
    out += fmt::format("  and {} more\n", count - seen.waiters.size());
  return out;
}

std::string waiter_names(const std::vector<lock_waiter>& waiters, std::size_t count) {
  std::vector<std::string> names;
  for (const lock_waiter& w : waiters) {
    if (!w.client.empty() && names.size() < waiters_in_cell_max)
      names.push_back(printable(w.client));
  }
  if (names.empty()) return "-";
  std::string out = fmt::format("{}", fmt::join(names, ", "));
  if (count > names.size()) out += fmt::format(" and {} more", count - names.size());
  return out;
}

void add_waiters(json& to, const std::vector<lock_waiter>& waiters,
                 std::optional<std::chrono::milliseconds> longest_wait) {
  to["waiters"] = json::array();
  for (const lock_waiter& w : waiters) {
    to["waiters"].push_back(
        json::object({{"client", w.client.empty() ? json(nullptr) : json(w.client)},
                      {"shared", w.shared},
                      {"permits", w.permits != 0 ? json(w.permits) : json(nullptr)},
                      {"waited_ms", milliseconds_or_null(w.waited)}}));
  }
  to["longest_wait_ms"] = milliseconds_or_null(longest_wait);
}

}  // namespace redlock::tool
