// redlock acquire: takes a lock, and gives it away by its token.

#include <variant>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "locking/give_away.h"
#include "locking/waiting.h"
#include "output/error_text.h"
#include "output/node_warnings.h"
#include "output/streams.h"
#include "output/token_text.h"
#include "process/signals.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

struct acquire_request {
  options nodes;
  lock_options lock{.renewal = renewal::manual()};
  std::chrono::nanoseconds wait_for_quorum{0};
  std::string label;  // lock_options::label
  std::string resource;
  bool json = false;
};

void add_flags(subcommand& app, acquire_request& r) {
  add_connection_options(app, r.nodes);
  add_json(app, r.json);
  app.footer(
      "The lock expires after its TTL unless you extend it with 'redlock renew'.\n"
      "Exit status: 0 acquired; 64 usage; 69 no quorum replied in time; 75 lock held by "
      "another client; 78 misconfigured nodes; 128+n interrupted by signal n.");
  add_ttl(app, r.lock.ttl);
  add_max_ttl(app, r.nodes);
  add_guards(app, r.nodes);
  add_wait(app, r.lock.wait);
  add_wait_for_quorum(app, r.wait_for_quorum);
  add_policy(app, r.lock.policy);
  add_label(app, r.label);
  app.add_flag("--fence", r.lock.fenced, "Get a fencing token; scripts read it with --json");
  add_resources(app);
}

void complete(const command_words& words, acquire_request& r) {
  r.resource = words.resource();
  r.nodes.nodes = words.nodes();
  r.nodes.on_event = node_warning_printer();
}

int run(const acquire_request& r) {
  signal_queue signals;  // before the library starts its threads
  lock_manager locks(telling_of_trouble(r.nodes));
  const auto acquire = [&](lock_options o) {
    o.label = r.label;
    return locks.acquire_async(r.resource, o);
  };
  auto outcome = wait_for_lock(acquire, r.lock, {r.wait_for_quorum}, signals);
  if (const auto* by = std::get_if<interrupted>(&outcome)) {
    return exit_code_of_signal(by->signal);
  }
  auto& granted = std::get<result<lease>>(outcome);
  if (!granted) {
    const failure& why = granted.error();
    throw failed(exit_code_of(why.code()), refusal_text({&r.resource, 1}, 0, why));
  }
  fill_up(locks, *granted, r.nodes);
  // Signals are blocked, so none could end a print() into a full pipe.
  while (!await_output(signals.fd())) {
    if (const auto signal = signals.next_terminating()) return exit_code_of_signal(*signal);
  }
  // Printed before it is given away: a token that nobody could read is released.
  print(r.json ? token_json(*granted) : std::string(granted->token()) + "\n");
  if (r.lock.fenced && !r.json) warn("fence " + std::to_string(granted->fence()));
  give_away(std::move(*granted), r.resource);
  return exit_code::ok;
}

}  // namespace

command acquire_command() {
  return make_command<acquire_request>(
      {"acquire", "[OPTIONS] RESOURCE", "Take a lock and print its token, for scripts"}, add_flags,
      complete, run);
}

}  // namespace redlock::tool
