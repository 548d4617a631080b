#include "output/lock_table.h"

#include <fmt/format.h>

#include "output/table.h"
#include "output/text.h"
#include "output/waiter_text.h"

namespace redlock::tool {
namespace {

std::string holder_of(const counted_lock& l) {
  const std::string name = printable(holder_in(l.token));
  const std::size_t others = l.holders.size() - 1;
  return others > 0 ? fmt::format("{} and {} more", name, others) : name;
}

std::string seconds_of(std::chrono::milliseconds time) {
  return fmt::format("{:.1f} s", static_cast<double>(time.count()) / 1000);
}

// Without a holder, a row describes the keys that are in the way.
std::vector<std::string> row_of(const lock_scan& all, const counted_lock& l) {
  std::string holder = all.is_known(l) ? "-" : "?";
  std::size_t nodes = l.votes;
  std::string left = seconds_of(l.left);
  if (all.is_held(l)) {
    holder = holder_of(l) + (l.foreign ? " (and foreign)" : "");
  } else if (l.foreign || l.votes == 0 || all.is_taken(l) == true) {
    if (all.is_known(l)) holder = l.foreign ? "(foreign)" : l.votes == 0 ? "(reserved)" : "(split)";
    nodes = l.keys;
    left = l.taken_for ? seconds_of(*l.taken_for) : "forever";
  }
  return {printable(l.resource),
          holder,
          fmt::format("{}/{}", nodes, all.nodes),
          l.waiting ? std::to_string(*l.waiting) : "-",
          left,
          waiter_names(l.waiters, static_cast<std::size_t>(l.waiting.value_or(0))),
          waited_text(l.longest_wait)};
}

}  // namespace

std::string lock_table(const lock_scan& all, std::size_t rows_max, std::size_t width) {
  std::vector<std::vector<std::string>> rows{
      {"RESOURCE", "HOLDER", "NODES", "WAITING", "LEFT", "WAITERS", "WAITED"}};
  for (const counted_lock& l : all.locks) {
    if (rows.size() > rows_max) break;
    rows.push_back(row_of(all, l));
  }
  // Only names are shortened, and the resource least: with it, `redlock status` shows the others.
  if (width != 0) fit(rows, width, {2, 1, 0, 0, 0, 1, 0});
  return layout(rows);
}

std::vector<std::string> scan_errors(const lock_scan& all) {
  std::vector<std::string> lines;
  lines.reserve(all.silent.size());
  for (const std::string& why : all.silent) lines.push_back("not counted: " + why);
  return lines;
}

std::string unknown_lanes_text(const lock_scan& all) {
  return "locks may be missing: no quorum answered in " + lanes_text(all.unknown_lanes);
}

}  // namespace redlock::tool
