// redlock top: scans the locks at intervals, and shows the most contended ones.

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <future>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "output/lock_table.h"
#include "output/streams.h"
#include "output/text.h"
#include "process/key_reader.h"

namespace redlock::tool {
namespace {

struct top_request {
  options nodes;
  std::string pattern;
  std::chrono::nanoseconds every = std::chrono::seconds{2};
  unsigned times = 0;  // 0: without end
};

void add_flags(subcommand& app, top_request& r) {
  add_connection_options(app, r.nodes);
  app.footer(
      "PATTERN is a Redis glob, such as 'nightly/*'. Press q to quit.\n"
      "Exit status: 0 success; 64 usage; 69 no quorum replied.");
  add_duration(app, "--every", r.every, "Refresh interval");
  app.add_value(
      "-n,--times", "N", [&r](const std::string& s) { r.times = parse_number(s, 1'000'000); },
      "Exit after N refreshes (default: no limit)");
}

void complete(const command_words& words, top_request& r) {
  r.pattern = words.pattern();
  r.nodes.nodes = words.nodes();
}

constexpr char quit_key = 'q';
constexpr std::size_t rows_without_terminal = 20;
constexpr std::chrono::milliseconds check_keys_every{50};

// Both are 0 if standard output is no terminal.
struct screen_size {
  std::size_t rows = 0;
  std::size_t columns = 0;
};

screen_size terminal_size() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return {};
  if (size.ws_row == 0 || size.ws_col == 0) return {24, 80};  // a serial line has no size
  return {std::max<std::size_t>(size.ws_row, 8), size.ws_col};
}

std::string summary(const lock_scan& all) {
  std::int64_t waiting = 0;
  for (const counted_lock& l : all.locks) waiting += l.waiting.value_or(0);
  const std::time_t now = std::time(nullptr);
  std::tm local{};
  ::localtime_r(&now, &local);
  // Not by <fmt/chrono.h>, since clang 22 rejects that of Debian 13.
  return fmt::format("{:02}:{:02}:{:02}  {} held, {} wait, on {} of {} nodes", local.tm_hour,
                     local.tm_min, local.tm_sec,
                     std::ranges::count_if(all.locks, std::bind_front(&lock_scan::is_held, &all)),
                     waiting, all.counted, all.nodes);
}

std::string screen_of(lock_scan all, screen_size size) {
  std::ranges::stable_sort(all.locks, std::greater{}, &counted_lock::waiting);
  std::vector<std::string> lines = scan_errors(all);
  if (const std::size_t most = size.rows / 4; size.rows != 0 && lines.size() > most) {
    lines[most - 1] = fmt::format("not counted: {} more nodes", lines.size() - most + 1);
    lines.resize(most);
  }
  lines.insert(lines.begin(), summary(all));
  if (!all.unknown_lanes.empty()) lines.push_back(unknown_lanes_text(all));
  lines.emplace_back();
  std::string screen;
  for (const std::string& line : lines) {
    screen += (size.columns == 0 ? line : shortened(line, size.columns)) + '\n';
  }
  // The heading takes one more line, and so does the cursor.
  const std::size_t rows = size.rows == 0 ? rows_without_terminal : size.rows - lines.size() - 2;
  return screen + lock_table(all, rows, size.columns);
}

// A scan cannot be cancelled, and waits for hung nodes. So the quit key ends the process at once.
lock_scan scan_or_quit(const top_request& r, key_reader& keys, int exit_with) {
  auto scan = std::async(std::launch::async, scan_locks, r.nodes, r.pattern);
  while (scan.wait_for(check_keys_every) != std::future_status::ready) {
    if (!keys.await(quit_key, std::chrono::milliseconds{1})) continue;
    key_reader::restore();
    std::_Exit(exit_with);
  }
  return scan.get();
}

int run(const top_request& r) {
  key_reader keys;
  int code = exit_code::ok;
  for (unsigned i = 1;; ++i) {
    std::string screen;
    try {
      lock_scan all = scan_or_quit(r, keys, code);
      code = all.unknown_lanes.empty() ? exit_code::ok : exit_code::unavailable;
      screen = screen_of(std::move(all), terminal_size());
    } catch (const failed& why) {  // the next scan may work
      screen = fmt::format("{}\n", why.what());
      code = why.code();
    }
    print((terminal_size().rows > 0 ? "\x1b[H\x1b[2J" : "") + screen);
    if (i == r.times || keys.await(quit_key, r.every)) return code;
  }
}

}  // namespace

command top_command() {
  return make_command<top_request>(
      {"top", "[OPTIONS] [PATTERN]", "Show a live view of the most contended locks"}, add_flags,
      complete, run);
}

}  // namespace redlock::tool
