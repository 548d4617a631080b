// redlock sandbox: some throw-away servers, for as long as CMD runs. server_set.h keeps them,
// fault_service.h answers `redlock fault`, and supervisor.h deals with CMD.

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "arguments/command_options.h"
#include "arguments/duration.h"
#include "arguments/node_list.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "faults/fault_service.h"
#include "output/streams.h"
#include "output/text.h"
#include "process/group_job.h"
#include "process/program.h"
#include "process/signals.h"
#include "process/spawn.h"
#include "process/supervisor.h"
#include "sandbox/deployments.h"
#include "sandbox/scratch_directory.h"
#include "sandbox/server_set.h"
#include "sandbox/standalone_masters.h"

namespace redlock::tool {
namespace {

struct sandbox_request {
  redlock::topology topology = redlock::topology::standalone;
  unsigned nodes = 0;                // masters: standalone ones, Sentinel groups or shards
  std::vector<std::string> command;  // empty: a shell
  standalone_options standalone;
};

unsigned sandbox_masters(topology of) {
  if (of == topology::standalone) return 5;
  return of == topology::cluster ? 3 : 1;
}

std::chrono::nanoseconds parse_ttl_limit(const std::string& s) {
  const std::chrono::nanoseconds limit = parse_duration(s);
  if (limit < std::chrono::seconds{10} || limit > std::chrono::seconds{60}) {
    throw std::invalid_argument(fmt::format("'{}' is not from 10s to 60s", s));
  }
  return limit;
}

void add_flags(subcommand& app, sandbox_request& r) {
  app.footer(
      "Starts a shell if CMD is omitted.\n"
      "Exit status: CMD's (128+n for signal n); 64 usage; 69 no server could be started;\n"
      "126 CMD not executable; 127 CMD not found.");
  app.add_value(
      "-n,--nodes", "N", [&r](const std::string& s) { r.nodes = parse_number(s, nodes_max); },
      fmt::format("Number of masters (default {}), Sentinel groups ({}) or shards ({})",
                  sandbox_masters(topology::standalone), sandbox_masters(topology::sentinel),
                  sandbox_masters(topology::cluster)));
  app.add_flag_callback(
      "--sentinel", [&r] { r.topology = topology::sentinel; },
      "Give each master a replica, and monitor them with three Sentinels");
  app.add_flag_callback(
      "--cluster", [&r] { r.topology = topology::cluster; },
      "Start a Redis Cluster with a replica in each shard");
  app.add_flag("--guarded", r.standalone.is_guarded,
               "Keep nothing on disk, as in production, so that a master has no vote for 68 s "
               "after each start; CMD starts after the first such guard");
  app.add_value(
      "--ttl-limit", "DURATION",
      [&r](const std::string& s) { r.standalone.ttl_limit = parse_ttl_limit(s); },
      "Put this ttl_limit into the URIs; 10s shortens each guard to 13 s");
}

void complete(const command_words& words, sandbox_request& r) {
  if (!words.has_mark() && words.has_more_bare_than(0)) {
    throw parse_error("put -- before the command");
  }
  if (!words.before_mark().empty()) throw parse_error("only -- and CMD may follow");
  r.command = words.behind_mark();
  if (words.has_mark() && r.command.empty()) throw parse_error("CMD is missing");
  if (words.has("--sentinel") && words.has("--cluster")) {
    throw parse_error("--sentinel excludes --cluster");
  }
  if (r.topology != topology::standalone && (words.has("--guarded") || words.has("--ttl-limit"))) {
    throw parse_error(
        "--guarded and --ttl-limit are for standalone masters; --sentinel and --cluster guard "
        "theirs already");
  }
  if (r.nodes == 0) r.nodes = sandbox_masters(r.topology);
}

constexpr auto kill_after = std::chrono::seconds{5};

std::string find_server_program() {
  for (const char* name : {"redis-server", "valkey-server"}) {
    try {
      if (const auto path = find_program(name)) return *path;
    } catch (const failed&) {
      // One that cannot be executed is as good as none.
    }
  }
  throw failed(exit_code::unavailable,
               "found neither redis-server nor valkey-server in PATH; install one of them");
}

program prepare_command(const sandbox_request& r) {
  if (!r.command.empty()) return prepare(r.command);
  const char* shell = std::getenv("SHELL");
  const bool usable = shell != nullptr && find_program(shell);
  return prepare({usable ? shell : "sh"});
}

// Returns the value of REDLOCK_NODES.
std::string start_servers(server_set& servers, const sandbox_request& r) {
  if (r.topology == topology::sentinel) return start_sentinel_groups(servers, r.nodes);
  if (r.topology == topology::cluster) return start_cluster(servers, r.nodes);
  return start_standalone_masters(servers, r.nodes, r.standalone);
}

void announce(const std::deque<server>& servers, const std::string& uris) {
  const bool needs_quotes = uris.contains('&');
  std::string text =
      fmt::format("export {}={}\n", nodes_variable, needs_quotes ? shell_word(uris) : uris);
  std::size_t i = 0;
  for (const server& s : servers) {
    text += fmt::format("node {}: {} pid {}{}\n", ++i, s.address(), s.pid(),
                        s.role().empty() ? "" : " (" + s.role() + ")");
  }
  print_error(text);
  if (!flush_errors()) throw failed(exit_code::output, "cannot write to standard error");
}

// Puts the directory of this very program before all others in PATH, ours and what comes of it: CMD
// may be `redlock`. REQUIRES: no other thread.
void put_own_directory_first() {
  const std::string own = std::filesystem::read_symlink("/proc/self/exe").parent_path().native();
  const char* path = std::getenv("PATH");
  const std::string all = path == nullptr ? own + ":/bin:/usr/bin" : own + ":" + path;
  if (::setenv("PATH", all.c_str(), 1) != 0) throw system_failure("setenv");
}

int run(const sandbox_request& r) {
  put_own_directory_first();
  program command = prepare_command(r);
  const std::string server_program = find_server_program();
  signal_queue signals;
  const scratch_directory scratch;

  server_set servers(server_program, scratch.path(), signals);
  std::string uris;
  try {
    uris = start_servers(servers, r);
  } catch (const start_interrupted& by) {
    return exit_code_of_signal(by.signal);
  }
  servers.disconnect();
  announce(servers.all(), uris);

  std::optional<fault_service> faults;
  try {
    faults.emplace(scratch.path(), servers.all(),
                   r.topology == topology::standalone ? std::optional(r.standalone) : std::nullopt);
  } catch (const failed& why) {
    // A TMPDIR that cannot hold a socket is still good enough for the servers.
    warn(fmt::format("'redlock fault' will not work: {}", why.what()));
  }

  command.set_variable(nodes_variable, uris);
  command.set_variable(sandbox_variable, scratch.path().native());
  group_job group(spawn(command, {.own = belonging::group, .death_signal = SIGTERM}), kill_after);
  signals.on_child([&] { faults ? faults->notice_ends() : servers.notice_ends(); });
  supervisor s(group, signals, {.signals_end_it = true});
  return s.wait();
}

}  // namespace

command sandbox_command() {
  return make_command<sandbox_request>(
      {"sandbox", "[OPTIONS] [-- CMD [ARGS...]]", "Run a command with throw-away masters"},
      add_flags, complete, run);
}

}  // namespace redlock::tool
