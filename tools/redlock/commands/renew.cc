// redlock renew: adopts a lock by its token, extends it, and gives it away again.

#include <tuple>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "locking/give_away.h"
#include "output/error_text.h"
#include "output/streams.h"
#include "output/token_text.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

struct renew_request {
  options nodes;
  lock_options lock{.renewal = renewal::manual()};
  std::string resource;
  std::string token;
  bool json = false;
};

void add_flags(subcommand& app, renew_request& r) {
  add_connection_options(app, r.nodes);
  add_json(app, r.json);
  app.footer(
      "Exit status: 0 renewed; 64 usage; 69 no quorum replied in time; 74 lock lost; "
      "78 misconfigured nodes.");
  add_ttl(app, r.lock.ttl);
  add_max_ttl(app, r.nodes);
  add_guards(app, r.nodes);
  add_resources(app);
}

void complete(const command_words& words, renew_request& r) {
  std::tie(r.resource, r.token) = words.resource_and_token();
  r.nodes.nodes = words.nodes();
}

int run(const renew_request& r) {
  lock_manager locks(r.nodes);
  auto adopted = locks.adopt(r.resource, r.token, r.lock);
  if (!adopted) throw failed_on(r.resource, adopted.error());
  fill_up(locks, *adopted, r.nodes);
  const std::string text = r.json ? token_json(*adopted) : std::string();
  give_away(std::move(*adopted), r.resource);  // even if the output is lost
  print(text);
  return exit_code::ok;
}

}  // namespace

command renew_command() {
  return make_command<renew_request>(
      {"renew", "[OPTIONS] RESOURCE TOKEN", "Extend a lock, given its token"}, add_flags, complete,
      run);
}

}  // namespace redlock::tool
