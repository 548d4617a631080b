// The tool's subcommands. The parser never sees the words after the first "--", so it cannot take
// an option of CMD for one of ours. RESOURCE is a word that no option takes. Each subcommand has a
// function below that adds all its options.

#include "arguments/command_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <concepts>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "arguments/command_options.h"
#include "arguments/duration.h"
#include "arguments/node_list.h"
#include "arguments/parser.h"
#include "arguments/run_times.h"
#include "exit_code.h"
#include "output/text.h"
#include "redlock/detail/key_text.h"
#include "redlock/version.h"

namespace redlock::tool {
namespace {

using strings = std::vector<std::string>;

int parse_exit_code(const std::string& s) {
  unsigned char code = 0;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), code);
  if (error != std::errc{} || end != s.data() + s.size()) {
    throw std::invalid_argument(fmt::format("'{}' is not a number from 0 to 255", s));
  }
  return code;
}

// Whether a misplaced word could be a private key, or a connection string with a password.
bool may_be_secret(std::string_view word) {
  return word.find_first_of("@=") != word.npos || word.contains("://") ||
         detail::looks_like_key(word);
}

// An option without the value that may be attached to it, as in -aPASSWORD or --url=URI.
std::string option_name(const std::string& word) {
  return word.substr(0, word.starts_with("--") ? word.find_first_of("=: ") : 2);
}

// What `run` has in place of this option of flock(1); empty for any other word.
std::string_view instead_of_flock(const std::string& option) {
  constexpr auto known = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"-n --nb --nonblock --nonblocking", "leave it out, since run waits only with --wait"},
      {"-w --timeout", "use --wait, with a unit, as in --wait 10s"},
      {"-s", "use --shared, and --wait if it should wait"},
      {"-x -e --exclusive", "leave it out, since a lock is exclusive without --shared"},
      {"-c --command", "use -- sh -c 'COMMAND'"},
      {"-u --unlock", "use 'redlock acquire' and 'redlock release'"},
      {"-o --close", "use --no-wait-for-children"},
      {"-F --no-fork", "leave it out, since redlock must stay to renew the lock"},
      {"--verbose", "leave it out, since run reports why it has no lock unless it has --quiet"},
  });
  for (const auto& [names, ours] : known) {
    if (fmt::format(" {} ", names).find(' ' + option + ' ') != std::string::npos) return ours;
  }
  return {};
}

std::string needs_one_resource(std::string_view option, const run_request& r) {
  return fmt::format("{} is for one RESOURCE, but {} were given", option, r.resources.size());
}

// Why --once-per cannot be used with the rest of `r`; empty if it can.
std::string once_per_conflict(const run_request& r) {
  if (r.once_per > std::chrono::days{365}) {
    return fmt::format("--once-per must be at most 365 days, but is {}", to_text(r.once_per));
  }
  if (r.resources.size() > 1) return needs_one_resource("--once-per", r);
  if (r.shared) return "--once-per excludes --shared";
  if (r.lock.permits != 0) return "--once-per excludes --permits";
  if (!r.owner.empty()) return "--once-per excludes --owner";
  if (r.hold_at_least.count() != 0) return "--once-per excludes --hold-at-least";
  if (r.lock.wait.count() != 0) {
    return "--once-per excludes --wait, since each waiting host would repeat the job: use "
           "--wait-for-quorum to wait out guards and outages";
  }
  if (r.wait_for_quorum >= r.once_per) {
    return fmt::format(
        "--wait-for-quorum must be shorter than --once-per ({}), or a waiting host can repeat the "
        "job, but is {}",
        to_text(r.once_per),
        r.wait_for_quorum == wait_forever ? "forever" : to_text(r.wait_for_quorum));
  }
  return {};
}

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

constexpr const char* sizes_form = "write one word with commas, as in --sizes 3,5,7";

std::set<std::size_t> parse_sizes(const std::string& list) {
  std::set<std::size_t> sizes;
  for (std::size_t from = 0; from <= list.size();) {
    const std::size_t to = std::min(list.find(',', from), list.size());
    std::string one = list.substr(from, to - from);
    one.erase(0, one.find_first_not_of(" \t"));
    one.erase(one.find_last_not_of(" \t") + 1);
    try {
      sizes.insert(parse_number(one, nodes_max));
    } catch (const std::invalid_argument& why) {
      throw std::invalid_argument(fmt::format("{}: {}", why.what(), sizes_form));
    }
    from = to + 1;
  }
  return sizes;
}

std::uint64_t parse_seed(const std::string& s) {
  std::uint64_t seed = 0;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), seed);
  if (error != std::errc{} || end != s.data() + s.size()) {
    throw std::invalid_argument(fmt::format("'{}' is not a whole number from 0 to 2^64 - 1", s));
  }
  return seed;
}

class command_line {
 public:
  // `own` without the program's name; `behind` is what stands behind "--", if that was there.
  command_line(strings own, bool has_mark, strings behind)
      : own_(std::move(own)), has_mark_(has_mark), behind_(std::move(behind)) {
    add_run();
    add_acquire();
    add_renew();
    add_release();
    add_status();
    add_list();
    add_top();
    add_nodes();
    add_doctor();
    add_bench();
    add_sandbox();
    add_fault();
    parser_.footer(fmt::format(
        "The nodes come from --node, or from {0}. For example:\n\n"
        "    export {0}=redis://a,redis://b,redis://c\n"
        "    redlock run --wait 1m nightly/report -- /usr/local/bin/report\n\n"
        "'redlock help COMMAND' lists a command's options, and 'man redlock' has the details.",
        nodes_variable));
  }

  request parse() {
    if (!own_.empty() && own_.front() == "help") {
      own_.erase(own_.begin());
      own_.emplace_back("--help");
    }
    if (!own_.empty()) check_command(own_.front());
    try {
      if (auto text = parser_.parse(own_)) return text_request{std::move(*text)};
    } catch (const misplaced_option& e) {
      refuse(fmt::format("unexpected {}: {}", option_name(own_.front()), e.what()));
    } catch (const parse_error& e) {
      refuse(e.what());
    }
    return finishers_.at(chosen().name())();
  }

 private:
  void add_run() {
    const auto r = std::make_shared<run_request>();
    subcommand& app =
        add(r, "run", "[OPTIONS] RESOURCE -- CMD [ARGS...]",
            "Run a command while holding one or more locks", [this, r] { finish_run(*r); });
    app.footer(
        "Exit status: CMD's (128+n for signal n); 64 usage; 69 no quorum replied in time;\n"
        "74 lock lost or --max-hold reached; 75 lock held by another client;\n"
        "78 misconfigured nodes; 126 CMD not executable; 127 CMD not found.");
    app.add_value(
        "--ttl", "DURATION", [this](const std::string& s) { run_times_.ttl = parse_duration(s); },
        "Expiry of the lock unless renewed (default 30s, or less under --max-ttl, ttl_limit or "
        "--once-per)");
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
    add_wait(app, r->lock.wait, "Time to wait for the lock",
             "hosts that start the same job then all run it, in turn");
    add_wait_for_quorum(app, r->wait_for_quorum, "it must be shorter than --once-per");
    add_policy(app, r->lock.policy);
    add_label(app, r->label);
    app.add_value(
        "--stop-margin", "DURATION",
        [this](const std::string& s) { run_times_.stop_margin = parse_duration(s); },
        "Send SIGTERM this long before an unrenewed lease expires; SIGKILL comes by the expiry "
        "(default: a fifth of the TTL)");
    app.add_flag("--fence", r->lock.fenced,
                 "Pass a fencing token to CMD in REDLOCK_FENCE; it protects only storage that "
                 "rejects lower ones");
    app.add_flag("--shared", r->shared,
                 "Take a shared (read) lock; its fencing token may be outdated");
    app.add_value(
        "--permits", "N",
        [r](const std::string& s) { r->lock.permits = parse_number(s, permits_max); },
        "Take one permit of a semaphore with N permits; clients with another N are refused");
    app.add_value(
        "--owner", "NAME", [r](const std::string& s) { r->owner = s; },
        "Take a re-entrant lock, shared by all clients with this owner name, on any host; make it "
        "unique to one job. A reused name can give an outdated fencing token, so with --fence use "
        "no owner, or a new name for each outermost run, retries included");
    add_duration(
        app, "--hold-at-least", r->hold_at_least,
        "Hold the lock this long even if CMD exits sooner; redlock keeps running for that time");
    add_duration(app, "--once-per", r->once_per,
                 "Keep other runs out this long from the start, even if CMD fails, but exit when "
                 "CMD does; keep it well below the schedule's interval");
    add_duration(app, "--kill-after", r->kill_after,
                 "Grace period between SIGTERM and SIGKILL, cut short if the lease expires");
    add_duration(app, "--max-hold", r->max_hold,
                 "Terminate the job once it has held the lock this long; 0 means no limit");
    app.add_value(
        "-E,--conflict-exit-code", "N",
        [r](const std::string& s) { r->conflict_exit_code = parse_exit_code(s); },
        "Exit with N instead of 75 if another client holds the lock");
    app.add_flag("-q,--quiet", r->quiet,
                 "Print nothing if another client holds the lock, and no warnings, not even of "
                 "unsafe nodes, unless the lock's keys were lost");
    app.add_flag("--signal-command-only", r->signal_command_only,
                 "Forward signals to CMD alone, not to its process group");
    app.add_flag_callback(
        "--no-wait-for-children", [r] { r->children = child_policy::leave; },
        "Release the lock when CMD exits, and let its background processes, such as an agent, run "
        "on without it");
    app.add_flag_callback(
        "--wait-for-children", [r] { r->children = child_policy::wait_always; },
        "Wait for CMD's background processes in silence, and also if CMD fails; by default, a "
        "failure ends them");
    add_resources(app,
                  "Lock this resource too; repeatable. Write a name that starts with a dash as "
                  "--resource=NAME");
  }

  void finish_run(run_request& r) {
    // With any number of bare names, a CMD that has a "--" of its own would run in part.
    if (has_more_words_than(has_mark_ || resources_.empty() ? 1 : 0)) {
      refuse(
          "put -- before the command, right after one RESOURCE, as in 'redlock run NAME -- CMD "
          "ARGS'; name further locks with --resource, as in 'redlock run NAME --resource OTHER -- "
          "CMD ARGS'");
    }
    r.resources = left_over();
    if (r.resources.empty()) refuse("RESOURCE is missing");
    if (behind_.empty()) refuse("CMD is missing");
    const bool has_permits = r.lock.permits != 0;
    if (r.resources.size() > 1) {
      if (r.shared) refuse(needs_one_resource("--shared", r));
      if (has_permits) refuse(needs_one_resource("--permits", r));
    }
    if (r.shared && has_permits) refuse("--shared excludes --permits");
    if (r.max_hold.count() != 0 && r.hold_at_least > r.max_hold) {
      refuse(fmt::format("--hold-at-least must be at most --max-hold ({}), but is {}",
                         to_text(r.max_hold), to_text(r.hold_at_least)));
    }
    if (chosen().has("--wait-for-children") && chosen().has("--no-wait-for-children")) {
      refuse("--wait-for-children excludes --no-wait-for-children");
    }
    if (r.once_per.count() != 0) {
      if (const std::string why = once_per_conflict(r); !why.empty()) refuse(why);
    }
    r.command = std::move(behind_);
  }

  void add_acquire() {
    const auto r = std::make_shared<acquire_request>();
    r->lock.renewal = renewal::manual();
    subcommand& app =
        add(r, "acquire", "[OPTIONS] RESOURCE", "Take a lock and print its token, for scripts",
            [this, r] { r->resource = std::move(words(1)[0]); });
    app.footer(
        "The lock expires after its TTL unless you extend it with 'redlock renew'.\n"
        "Exit status: 0 acquired; 64 usage; 69 no quorum replied in time; 75 lock held by "
        "another client; 78 misconfigured nodes; 128+n interrupted by signal n.");
    add_ttl(app, r->lock.ttl);
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
    add_wait(app, r->lock.wait);
    add_wait_for_quorum(app, r->wait_for_quorum);
    add_policy(app, r->lock.policy);
    add_label(app, r->label);
    app.add_flag("--fence", r->lock.fenced, "Get a fencing token; scripts read it with --json");
    add_resources(app);
  }

  void add_renew() {
    const auto r = std::make_shared<renew_request>();
    r->lock.renewal = renewal::manual();
    subcommand& app =
        add(r, "renew", "[OPTIONS] RESOURCE TOKEN", "Extend a lock, given its token", [this, r] {
          strings both = words(2);
          r->resource = std::move(both[0]);
          r->token = std::move(both[1]);
        });
    app.footer(
        "Exit status: 0 renewed; 64 usage; 69 no quorum replied in time; 74 lock lost; "
        "78 misconfigured nodes.");
    add_ttl(app, r->lock.ttl);
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
    add_resources(app);
  }

  void add_release() {
    const auto r = std::make_shared<release_request>();
    subcommand& app = add(r, "release", "[OPTIONS] RESOURCE TOKEN | --force [--yes] RESOURCE",
                          "Release a lock, given its token", [this, r] {
                            if (r->yes && !r->force) refuse("--yes is for --force");
                            strings given = words(r->force ? 1 : 2);
                            r->resource = std::move(given[0]);
                            if (!r->force) r->token = std::move(given[1]);
                          });
    app.footer(
        "Exit status: 0 released; 1 prompt declined; 64 usage; 69 release not confirmed; "
        "74 lock already lost.");
    app.add_flag("--force", r->force,
                 "Delete the lock without its token, after a prompt; a live holder works on until "
                 "its next renewal, so stop it first");
    app.add_flag("--yes", r->yes, "Skip the prompt of --force");
    add_resources(app);
  }

  void add_status() {
    const auto r = std::make_shared<status_request>();
    subcommand& app = add(r, "status", "[OPTIONS] RESOURCE...",
                          "Show who holds a lock, and who waits", [this, r] {
                            r->resources = left_over_and_behind();
                            if (r->resources.empty()) refuse("RESOURCE is missing");
                          });
    app.footer("Exit status: 0 every RESOURCE is held; 1 some are not; 64 usage; 69 unknown.");
    add_max_ttl(app, r->nodes);
    add_resources(app);
  }

  void add_list() {
    const auto r = std::make_shared<list_request>();
    subcommand& app =
        add(r, "list", "[OPTIONS] [PATTERN]", "List locks with their holders and waiters",
            [this, r] { r->pattern = pattern(); });
    app.footer(
        "PATTERN is a Redis glob, such as 'nightly/*'. Scans all keys in batches of 1,000.\n"
        "Exit status: 0 success; 64 usage; 69 no quorum replied.");
  }

  void add_top() {
    const auto r = std::make_shared<top_request>();
    subcommand& app =
        add(r, "top", "[OPTIONS] [PATTERN]", "Show a live view of the most contended locks",
            [this, r] { r->pattern = pattern(); });
    app.footer(
        "PATTERN is a Redis glob, such as 'nightly/*'. Press q to quit.\n"
        "Exit status: 0 success; 64 usage; 69 no quorum replied.");
    add_duration(app, "--every", r->every, "Refresh interval");
    app.add_value(
        "-n,--times", "N", [r](const std::string& s) { r->times = parse_number(s, 1'000'000); },
        "Exit after N refreshes (default: no limit)");
  }

  void add_nodes() {
    const auto r = std::make_shared<nodes_request>();
    subcommand& app = add(r, "nodes", "[OPTIONS]", "Show the state of each node", [this, r] {
      expect_no_words();
      const bool is_gate = r->required != nodes_request::voters::unspecified || r->wait.count() > 0;
      if (r->prometheus && (r->json || is_gate || r->after_restart)) {
        refuse("--prometheus cannot be combined with --json, --require, --wait or --after-restart");
      }
      if (r->after_restart && (r->required != nodes_request::voters::all || r->wait.count() == 0)) {
        refuse("--after-restart needs --require all and --wait");
      }
    });
    app.footer("Exit status: 0 enough nodes vote; 64 usage; 69 too few nodes vote.");
    app.add_value(
        "--require", "all|quorum",
        [r](const std::string& s) {
          if (s != "all" && s != "quorum")
            throw std::invalid_argument(fmt::format("'{}' is not all or quorum", s));
          r->required = s == "all" ? nodes_request::voters::all : nodes_request::voters::quorum;
        },
        "Exit with 0 only if all nodes, or a quorum, would vote for a new client; this takes "
        "locks, so it needs the clients' user");
    add_wait(app, r->wait, "Time to wait for enough nodes to vote");
    app.add_flag("--after-restart", r->after_restart,
                 "Also wait until all nodes vote for running clients, which can take a whole "
                 "guard; use this between two restarts");
    app.add_flag("--prometheus", r->prometheus,
                 "Print metrics for node_exporter's textfile collector, and exit with 0 even in an "
                 "outage; this takes locks, so it needs the clients' user");
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
  }

  void add_doctor() {
    const auto r = std::make_shared<doctor_request>();
    const auto lists = std::make_shared<strings>();
    subcommand& app =
        add(r, "doctor", "[OPTIONS]", "Check the nodes for unsafe settings and suggest fixes",
            [this, r, lists] {
              expect_no_words();
              r->change_to = nodes_in("--change-to", *lists);
              if (r->rewrite_sentinel_files && !lists->empty()) {
                refuse("--change-to excludes --rewrite-sentinel-files");
              }
            });
    app.footer("Exit status: 0 no unsafe findings; 1 unsafe findings; 64 usage.");
    app.add_values(
        "--change-to", "LIST", [lists](const std::string& s) { lists->push_back(s); },
        "Only check that it is safe to roll out this node list; repeatable, like --node");
    app.add_flag("--rewrite-sentinel-files", r->rewrite_sentinel_files,
                 "Check that each Sentinel can save its configuration file; the rewrite discards "
                 "edits that it has not loaded, and can change the file's mode");
    add_guards(app, r->nodes);
    add_max_ttl(app, r->nodes);
  }

  void add_bench() {
    const auto r = std::make_shared<bench_request>();
    subcommand& app =
        add(r, "bench", "[OPTIONS]", "Measure lock latency and throughput", [this, r] {
          if (!r->sizes.empty() && has_more_words_than(0))
            refuse(fmt::format("--sizes: {}", sizes_form));
          expect_no_words();
        });
    app.footer(
        "Acquires and releases scratch locks on one node, then two, and so on up to all.\n"
        "Exit status: 0 success; 64 usage; 69 no quorum replied in time; 78 misconfigured nodes.");
    add_guards(app, r->nodes);
    app.add_values(
        "--sizes", "LIST", [r](const std::string& s) { r->sizes.merge(parse_sizes(s)); },
        "Measure only these numbers of nodes, separated by commas, such as 3,5,7; repeatable");
    add_duration(app, "--for", r->span, "Length of each measurement");
    app.add_value(
        "--at-once", "N", [r](const std::string& s) { r->at_once = parse_number(s, 10'000); },
        fmt::format("Concurrent locks in the throughput test (default {})", r->at_once));
    app.add_value(
        "--plot", "FILE.svg", [r](const std::string& s) { r->plot = s; },
        "Also plot the results (needs gnuplot)");
  }

  void add_sandbox() {
    const auto r = std::make_shared<sandbox_request>();
    subcommand& app = add(r, "sandbox", "[OPTIONS] [-- CMD [ARGS...]]",
                          "Run a command with throw-away masters", [this, r] {
                            if (!has_mark_ && has_more_words_than(0))
                              refuse("put -- before the command");
                            if (!left_over().empty()) refuse("only -- and CMD may follow");
                            if (has_mark_ && behind_.empty()) refuse("CMD is missing");
                            r->command = std::move(behind_);
                            if (chosen().has("--sentinel") && chosen().has("--cluster")) {
                              refuse("--sentinel excludes --cluster");
                            }
                            if (r->topology != topology::standalone &&
                                (chosen().has("--guarded") || chosen().has("--ttl-limit"))) {
                              refuse(
                                  "--guarded and --ttl-limit are for standalone masters; "
                                  "--sentinel and --cluster guard theirs already");
                            }
                            if (r->nodes == 0) r->nodes = sandbox_masters(r->topology);
                          });
    app.footer(
        "Starts a shell if CMD is omitted.\n"
        "Exit status: CMD's (128+n for signal n); 64 usage; 69 no server could be started;\n"
        "126 CMD not executable; 127 CMD not found.");
    app.add_value(
        "-n,--nodes", "N", [r](const std::string& s) { r->nodes = parse_number(s, nodes_max); },
        fmt::format("Number of masters (default {}), Sentinel groups ({}) or shards ({})",
                    sandbox_masters(topology::standalone), sandbox_masters(topology::sentinel),
                    sandbox_masters(topology::cluster)));
    app.add_flag_callback(
        "--sentinel", [r] { r->topology = topology::sentinel; },
        "Give each master a replica, and monitor them with three Sentinels");
    app.add_flag_callback(
        "--cluster", [r] { r->topology = topology::cluster; },
        "Start a Redis Cluster with a replica in each shard");
    app.add_flag("--guarded", r->standalone.is_guarded,
                 "Keep nothing on disk, as in production, so that a master has no vote for 68 s "
                 "after each start; CMD starts after the first such guard");
    app.add_value(
        "--ttl-limit", "DURATION",
        [r](const std::string& s) { r->standalone.ttl_limit = parse_ttl_limit(s); },
        "Put this ttl_limit into the URIs; 10s shortens each guard to 13 s");
  }

  void add_fault() {
    const auto r = std::make_shared<fault_request>();
    const auto routes = std::make_shared<strings>();
    subcommand& app =
        add(r, "fault", "[OPTIONS] VERB [ARGS...]", "Inject a fault into the enclosing sandbox",
            [this, r, routes] { finish_fault(*r, *routes); });
    app.footer(
        "Verbs, where N is the number of a server as the sandbox has printed it:\n"
        "  kill N...            End the servers with SIGKILL\n"
        "  start N...           Start dead servers again\n"
        "  restart N...         Kill and start them\n"
        "  pause N...           Freeze them with SIGSTOP\n"
        "  resume N...          Let them continue\n"
        "  flush N...           Delete all their keys with FLUSHALL\n"
        "  evict N...           Make them evict all keys with a TTL, which takes 6 s\n"
        "  route NAME           Print a node list that leads through relays of its own\n"
        "  delay DURATION N...  Add this to each round trip of a route\n"
        "  cut N...             Silence a route, also for new connections\n"
        "  disconnect N...      Close a route's open connections\n"
        "  heal                 Undo all faults, and keep the routes\n"
        "  random               Inject random faults, print them, and then heal\n\n"
        "Exit status: 0 it has taken effect; 64 usage, or no sandbox; 69 a server did not start, "
        "or the sandbox has ended; "
        "128+n interrupted by signal n.");
    app.add_values(
        "--route", "NAME", [routes](const std::string& s) { routes->push_back(s); },
        "Delay, cut or disconnect only this route; repeatable (default: all routes)");
    app.add_value(
        "--seed", "N", [r](const std::string& s) { r->seed = parse_seed(s); },
        "Choose the schedule of random (default: a new one)");
    add_duration(app, "--for", r->span, "Length of random");
  }

  void finish_fault(fault_request& r, const strings& routes) {
    const strings all = left_over_and_behind();
    if (!all.empty() && all.front() == "random") {
      if (all.size() > 1 || !routes.empty()) refuse("random takes only --seed and --for");
      return;
    }
    try {
      r.one = parse_fault(all, routes);
    } catch (const std::invalid_argument& why) {
      refuse(why.what());
    }
    if (r.seed || chosen().has("--for")) {
      refuse("--seed and --for are for random; other faults last until heal");
    }
  }

  // A command that fills `r`; `finish` is called once all words are read.
  template <class Request, class F>
  subcommand& add(const std::shared_ptr<Request>& r, const char* name, const char* usage,
                  const char* about, F finish) {
    subcommand& app = parser_.add(name, fmt::format("redlock {} {}", name, usage), about);
    constexpr bool asks_nodes = requires { r->nodes.key_prefix; };
    if constexpr (asks_nodes) {
      app.heading("Connection options");
      add_node_options(app, nodes_);
      add_client_options(app, r->nodes);
      // bench measures every number of nodes, each with its majority.
      if constexpr (!std::same_as<Request, bench_request>) add_quorum(app, r->nodes);
      add_tls_options(app, nodes_);
      app.heading(subcommand::own_options);
    }
    if constexpr (requires { r->json; }) app.add_flag("--json", r->json, "Print JSON");
    const auto give = [this, r, finish] {
      finish();
      if constexpr (asks_nodes) use_nodes(r->nodes);
      if constexpr (std::same_as<Request, run_request>) choose_times(*r, run_times_);
      return request(*r);
    };
    finishers_.emplace(name, give);
    return app;
  }

  // Named as well, so that a script can pass on a name that begins with a dash: --resource=NAME.
  void add_resources(
      subcommand& app,
      const char* about =
          "Alternative to RESOURCE for names that start with a dash: --resource=NAME") {
    app.add_values(
        "--resource", "NAME", [this](const std::string& s) { resources_.push_back(s); }, about);
  }

  void check_command(const std::string& name) const {
    if (name.starts_with('-')) return;
    if (!finishers_.contains(name)) {
      refuse(fmt::format("unknown subcommand {}", name));
    }
  }

  // Whether more than `most` bare words precede "--" and any unknown option. Those are the start of
  // CMD if its "--" was forgotten.
  [[nodiscard]] bool has_more_words_than(std::ptrdiff_t most) const {
    const strings all = chosen().remaining();
    const auto option = std::ranges::find_if(all, [](const auto& w) { return w.starts_with('-'); });
    return option - all.begin() > most;
  }

  // Those that were named, and the words before "--".
  strings left_over() {
    for (auto& word : chosen().remaining()) {
      if (word.starts_with('-')) refuse_option(option_name(word));
      resources_.push_back(std::move(word));
    }
    return std::exchange(resources_, {});
  }

  [[noreturn]] void refuse_option(const std::string& name) const {
    const std::string_view ours = chosen().name() == "run" ? instead_of_flock(name) : "";
    refuse(fmt::format("unknown option {}{}{}", name,
                       ours.empty() ? "" : ", which is flock's: ", ours));
  }

  strings left_over_and_behind() {
    strings all = left_over();
    std::ranges::move(behind_, std::back_inserter(all));
    return all;
  }

  // RESOURCE, and what else is named by its place.
  strings words(std::size_t count) {
    strings all = left_over_and_behind();
    if (all.empty()) refuse("RESOURCE is missing");
    if (all.size() > count) {
      refuse(fmt::format("expected {}, but got {} arguments",
                         count == 1 ? "one RESOURCE" : "RESOURCE and TOKEN", all.size()));
    }
    if (all.size() < count) refuse("TOKEN is missing");
    return all;
  }

  std::string pattern() {
    strings all = left_over_and_behind();
    if (all.size() > 1) refuse("more than one PATTERN: put it in quotes");
    return all.empty() ? "*" : std::move(all[0]);
  }

  void expect_no_words() {
    if (!left_over_and_behind().empty()) refuse("nothing but options may follow");
  }

  void use_nodes(options& o) const {
    o.nodes = node_list(nodes_.uris);
    o.password_file = nodes_.password_file;
    o.tls = nodes_.tls;
    o.sentinel_password_file = nodes_.sentinel_password_file;
    o.sentinel_tls = nodes_.sentinel_tls;
  }

  // Requires that the words have been parsed without an error.
  [[nodiscard]] const subcommand& chosen() const { return *parser_.chosen(); }

  [[noreturn]] void refuse(std::string why) const {
    for (std::string word : own_) {
      // PEM begins with dashes too, and can end in '='.
      if (word.starts_with("--") && !word.starts_with("---")) word.erase(0, word.find('=') + 1);
      const std::size_t at = may_be_secret(word) ? why.find(word) : why.npos;
      if (at != why.npos) why.replace(at, word.size(), "...");
    }
    throw failed(exit_code::usage, fmt::format("{}\nUsage: {}", printable(why), parser_.usage()));
  }

  strings own_;
  bool has_mark_;
  strings behind_;
  node_words nodes_;
  strings resources_;
  given_times run_times_;
  std::map<std::string, std::function<request()>> finishers_;  // By the name of the subcommand.
  parser parser_{"redlock", "redlock COMMAND [OPTIONS] ...",
                 "Distributed locks on a quorum of Redis masters.",
                 std::string("redlock ") + redlock::version()};
};

}  // namespace

request parse_command_line(const std::vector<std::string>& all) {
  const auto mark = std::find(all.begin(), all.end(), "--");
  const bool has_mark = mark != all.end();
  return command_line(strings(all.begin(), mark), has_mark,
                      strings(has_mark ? mark + 1 : mark, all.end()))
      .parse();
}

}  // namespace redlock::tool
