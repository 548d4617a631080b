// redlock status: asks who holds what, and how that ends. How it looks is status_text.h.

#include <utility>
#include <vector>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "diagnostics/client_view.h"
#include "exit_code.h"
#include "output/error_text.h"
#include "output/status_text.h"
#include "output/streams.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

struct status_request {
  options nodes;
  std::vector<std::string> resources;
  bool json = false;
};

void add_flags(subcommand& app, status_request& r) {
  add_connection_options(app, r.nodes);
  add_json(app, r.json);
  app.footer("Exit status: 0 every RESOURCE is held; 1 some are not; 64 usage; 69 unknown.");
  add_max_ttl(app, r.nodes);
  add_resources(app);
}

void complete(const command_words& words, status_request& r) {
  r.resources = words.operands();
  if (r.resources.empty()) throw parse_error("RESOURCE is missing");
  r.nodes.nodes = words.nodes();
}

int exit_code_for(const std::vector<resource_status>& all) {
  int code = exit_code::ok;
  for (const auto& one : all) {
    if (one.seen.held()) continue;
    // That one is not held decides the question whether all are, whatever is unknown of others.
    if (one.seen.known) return exit_code::not_held;
    code = exit_code::unavailable;
  }
  return code;
}

int run(const status_request& r) {
  const std::unique_ptr<lock_manager> locks = start_reader(r.nodes);
  std::vector<resource_status> all;
  for (const auto& resource : r.resources) {
    auto seen = locks->inspect(resource);
    if (!seen) throw failed_on(resource, seen.error());
    all.push_back({resource, std::move(*seen)});
  }
  print(r.json ? as_json(all) : as_table(all, votes_of(*locks)));
  return exit_code_for(all);
}

}  // namespace

command status_command() {
  return make_command<status_request>(
      {"status", "[OPTIONS] RESOURCE...", "Show who holds a lock, and who waits"}, add_flags,
      complete, run);
}

}  // namespace redlock::tool
