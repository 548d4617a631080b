// redlock list, and redlock top, which does the same again and again.

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <functional>
#include <thread>

#include "arguments/request.h"
#include "diagnostics/lock_scan.h"
#include "exit_code.h"
#include "output/json.h"
#include "output/streams.h"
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

std::string as_table(const lock_scan& all, std::size_t rows_max) {
  std::vector<std::vector<std::string>> rows{
      {"RESOURCE", "HOLDER", "NODES", "WAITING", "LEFT", "WAITERS", "WAITED"}};
  for (const counted_lock& l : all.locks) {
    if (rows.size() > rows_max) break;
    rows.push_back(row_of(all, l));
  }
  return layout(rows);
}

json names_in(const std::vector<std::string>& tokens) {
  json names = json::array();
  for (const std::string& token : tokens) names.push_back(std::string(holder_in(token)));
  return names;
}

std::string as_json(const lock_scan& all) {
  json out = json::array();
  for (const counted_lock& l : all.locks) {
    const bool held = all.is_held(l);
    const std::optional<bool> taken = all.is_taken(l);
    out.push_back(
        json::object({{"resource", l.resource},
                      {"held", all.is_known(l) ? json(held) : json(nullptr)},
                      {"holder", held ? json(std::string(holder_in(l.token))) : json(nullptr)},
                      {"holders", names_in(l.holders)},
                      {"votes", l.votes},
                      {"left_ms", l.left.count()},
                      {"waiting", l.waiting ? json(*l.waiting) : json(nullptr)},
                      {"taken", taken ? json(*taken) : json(nullptr)},
                      {"foreign", l.foreign}}));
    add_waiters(out.back(), l.waiters, l.longest_wait);
  }
  return as_line(out);
}

std::string scan_errors(const lock_scan& all) {
  std::string out;
  for (const std::string& why : all.silent) out += "not counted: " + why + "\n";
  return out;
}

std::string unknown_lanes_text(const lock_scan& all) {
  return "locks may be missing: no quorum answered in " + lanes_text(all.unknown_lanes);
}

std::string summary(const lock_scan& all) {
  std::int64_t waiting = 0;
  for (const counted_lock& l : all.locks) waiting += l.waiting.value_or(0);
  const std::time_t now = std::time(nullptr);
  std::tm local{};
  ::localtime_r(&now, &local);
  return fmt::format("{:%H:%M:%S}  {} held, {} wait, on {} of {} nodes\n", local,
                     std::ranges::count_if(all.locks, std::bind_front(&lock_scan::is_held, &all)),
                     waiting, all.counted, all.nodes);
}

// 0 if it is no terminal.
std::size_t terminal_rows() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return 0;
  return std::max<std::size_t>(size.ws_row, 8);
}

}  // namespace

int list(const list_request& r) {
  const lock_scan all = scan_locks(r.nodes, r.pattern);
  print(r.json ? as_json(all) : as_table(all, all.locks.size()) + scan_errors(all));
  if (!all.unknown_lanes.empty()) throw failed(exit_code::unavailable, unknown_lanes_text(all));
  return exit_code::ok;
}

int top(const top_request& r) {
  for (unsigned i = 1;; ++i) {
    const std::size_t rows = terminal_rows();
    int code = exit_code::ok;
    std::string screen = rows > 0 ? "\x1b[H\x1b[2J" : "";
    try {
      lock_scan all = scan_locks(r.nodes, r.pattern);
      std::ranges::stable_sort(all.locks, std::greater{}, &counted_lock::waiting);
      std::size_t above = 4 + all.silent.size();
      screen += summary(all) + scan_errors(all);
      if (!all.unknown_lanes.empty()) {
        screen += unknown_lanes_text(all) + "\n";
        ++above;
        code = exit_code::unavailable;
      }
      screen += "\n" + as_table(all, rows == 0 ? 20 : rows - std::min(rows, above));
    } catch (const failed& why) {  // it may pass
      screen += fmt::format("{}\n", why.what());
      code = why.code();
    }
    print(screen);
    if (i == r.times) return code;
    std::this_thread::sleep_for(r.every);
  }
}

}  // namespace redlock::tool
