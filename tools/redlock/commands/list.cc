// redlock list: scans the locks once, and prints them by name.

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "output/json_line.h"
#include "output/lock_table.h"
#include "output/streams.h"
#include "output/text.h"
#include "output/waiter_text.h"

namespace redlock::tool {
namespace {

struct list_request {
  options nodes;
  std::string pattern;  // of resources, as KEYS takes it
  bool json = false;
};

void add_flags(subcommand& app, list_request& r) {
  add_connection_options(app, r.nodes);
  add_json(app, r.json);
  app.footer(
      "PATTERN is a Redis glob, such as 'nightly/*'. Scans all keys in batches of 1,000.\n"
      "Exit status: 0 success; 64 usage; 69 no quorum replied.");
}

void complete(const command_words& words, list_request& r) {
  r.pattern = words.pattern();
  r.nodes.nodes = words.nodes();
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

std::string as_text(const lock_scan& all) {
  std::string out = lock_table(all, all.locks.size());
  for (const std::string& line : scan_errors(all)) out += line + '\n';
  return out;
}

int run(const list_request& r) {
  const lock_scan all = scan_locks(r.nodes, r.pattern);
  print(r.json ? as_json(all) : as_text(all));
  if (!all.unknown_lanes.empty()) throw failed(exit_code::unavailable, unknown_lanes_text(all));
  return exit_code::ok;
}

}  // namespace

command list_command() {
  return make_command<list_request>(
      {"list", "[OPTIONS] [PATTERN]", "List locks with their holders and waiters"}, add_flags,
      complete, run);
}

}  // namespace redlock::tool
