// redlock run: holds a lock while CMD runs. The library decides whether it is held; supervisor.h
// deals with CMD; this file is what stands between them.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <optional>
#include <stop_token>
#include <utility>
#include <variant>

#include "arguments/command_options.h"
#include "arguments/duration.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "locking/once_per.h"
#include "locking/run_times.h"
#include "locking/waiting.h"
#include "output/node_warnings.h"
#include "output/streams.h"
#include "output/text.h"
#include "process/ancestor_locks.h"
#include "process/descriptor.h"
#include "process/program.h"
#include "process/signals.h"
#include "process/supervisor.h"
#include "process/watched_job.h"
#include "redlock/lock_manager.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

struct run_request {
  options nodes;  // and what else holds for all locks
  lock_options lock;
  given_times given;
  std::chrono::nanoseconds wait_for_quorum{0};
  std::chrono::nanoseconds kill_after = std::chrono::seconds{5};
  std::chrono::nanoseconds hold_at_least{0};  // from the grant, also when CMD has ended
  std::chrono::nanoseconds once_per{0};       // from the grant to the keys' expiry; 0: off
  std::chrono::nanoseconds max_hold{0};       // from the grant to SIGTERM; 0: no limit
  std::string owner;                          // lock_options::owner
  std::string label;                          // lock_options::label
  bool shared = false;                        // with others that ask for it so; of one resource
  std::vector<std::string> resources;         // all are locked, or none
  std::vector<std::string> command;
  bool signal_command_only = false;
  child_policy children = child_policy::wait_after_success;
  bool quiet = false;  // about warnings, and a lock that another client holds
  int conflict_exit_code = exit_code::not_acquired;
};

int parse_exit_code(const std::string& s) {
  if (const auto code = util::number_in<unsigned char>(s)) return *code;
  throw std::invalid_argument(fmt::format("'{}' is not a number from 0 to 255", s));
}

// Says what `run` has in place of this option of flock(1). It is empty for any other word.
std::string flock_hint(const std::string& option) {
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
    if (fmt::format(" {} ", names).contains(' ' + option + ' ')) {
      return fmt::format(", which is flock's: {}", ours);
    }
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

void add_flags(subcommand& app, run_request& r) {
  add_connection_options(app, r.nodes);
  app.footer(
      "Exit status: CMD's (128+n for signal n); 64 usage; 69 no quorum replied in time;\n"
      "74 lock lost or --max-hold reached; 75 lock held by another client;\n"
      "78 misconfigured nodes; 126 CMD not executable; 127 CMD not found.");
  app.add_value(
      "--ttl", "DURATION", [&r](const std::string& s) { r.given.ttl = parse_duration(s); },
      "Expiry of the lock unless renewed (default 30s, or less under --max-ttl, ttl_limit or "
      "--once-per)");
  add_max_ttl(app, r.nodes);
  add_guards(app, r.nodes);
  add_wait(app, r.lock.wait, "Time to wait for the lock",
           "hosts that start the same job then all run it, in turn");
  add_wait_for_quorum(app, r.wait_for_quorum, "it must be shorter than --once-per");
  add_policy(app, r.lock.policy);
  add_label(app, r.label);
  app.add_value(
      "--stop-margin", "DURATION",
      [&r](const std::string& s) { r.given.stop_margin = parse_duration(s); },
      "Send SIGTERM this long before an unrenewed lease expires; SIGKILL comes by the expiry "
      "(default: a fifth of the TTL)");
  app.add_flag("--fence", r.lock.fenced,
               "Pass a fencing token to CMD in REDLOCK_FENCE; it protects only storage that "
               "rejects lower ones");
  app.add_flag("--shared", r.shared,
               "Take a shared (read) lock; its fencing token may be outdated");
  app.add_value(
      "--permits", "N",
      [&r](const std::string& s) { r.lock.permits = parse_number(s, permits_max); },
      "Take one permit of a semaphore with N permits; clients with another N are refused");
  app.add_value(
      "--owner", "NAME", [&r](const std::string& s) { r.owner = s; },
      "Take a re-entrant lock, shared by all clients with this owner name, on any host; make it "
      "unique to one job. A reused name can give an outdated fencing token, so with --fence use "
      "no owner, or a new name for each outermost run, retries included");
  add_duration(
      app, "--hold-at-least", r.hold_at_least,
      "Hold the lock this long even if CMD exits sooner; redlock keeps running for that time");
  add_duration(app, "--once-per", r.once_per,
               "Keep other runs out this long from the start, even if CMD fails, but exit when "
               "CMD does; keep it well below the schedule's interval");
  add_duration(app, "--kill-after", r.kill_after,
               "Grace period between SIGTERM and SIGKILL, cut short if the lease expires");
  add_duration(app, "--max-hold", r.max_hold,
               "Terminate the job once it has held the lock this long; 0 means no limit");
  app.add_value(
      "-E,--conflict-exit-code", "N",
      [&r](const std::string& s) { r.conflict_exit_code = parse_exit_code(s); },
      "Exit with N instead of 75 if another client holds the lock");
  app.add_flag("-q,--quiet", r.quiet,
               "Print nothing if another client holds the lock, and no warnings, not even of "
               "unsafe nodes, unless the lock's keys were lost");
  app.add_flag("--signal-command-only", r.signal_command_only,
               "Forward signals to CMD alone, not to its process group");
  app.add_flag_callback(
      "--no-wait-for-children", [&r] { r.children = child_policy::leave; },
      "Release the lock when CMD exits, and let its background processes, such as an agent, run "
      "on without it");
  app.add_flag_callback(
      "--wait-for-children", [&r] { r.children = child_policy::wait_always; },
      "Wait for CMD's background processes in silence, and also if CMD fails; by default, a "
      "failure ends them");
  add_resources(app,
                "Lock this resource too; repeatable. Write a name that starts with a dash as "
                "--resource=NAME");
}

void complete(const command_words& words, run_request& r) {
  // With any number of bare names, a CMD that has a "--" of its own would run in part.
  if (words.has_more_bare_than(words.has_mark() || !words.has("--resource") ? 1 : 0)) {
    throw parse_error(
        "put -- before the command, right after one RESOURCE, as in 'redlock run NAME -- CMD "
        "ARGS'; name further locks with --resource, as in 'redlock run NAME --resource OTHER -- "
        "CMD ARGS'");
  }
  r.resources = words.before_mark(flock_hint);
  if (r.resources.empty()) throw parse_error("RESOURCE is missing");
  if (words.behind_mark().empty()) throw parse_error("CMD is missing");
  const bool has_permits = r.lock.permits != 0;
  if (r.resources.size() > 1) {
    if (r.shared) throw parse_error(needs_one_resource("--shared", r));
    if (has_permits) throw parse_error(needs_one_resource("--permits", r));
  }
  if (r.shared && has_permits) throw parse_error("--shared excludes --permits");
  if (r.max_hold.count() != 0 && r.hold_at_least > r.max_hold) {
    throw parse_error(fmt::format("--hold-at-least must be at most --max-hold ({}), but is {}",
                                  to_text(r.max_hold), to_text(r.hold_at_least)));
  }
  if (words.has("--wait-for-children") && words.has("--no-wait-for-children")) {
    throw parse_error("--wait-for-children excludes --no-wait-for-children");
  }
  if (r.once_per.count() != 0) {
    if (const std::string why = once_per_conflict(r); !why.empty()) throw parse_error(why);
  }
  r.command = words.behind_mark();
  r.nodes.nodes = words.nodes();
  choose_times(r.lock, r.given, r.nodes, r.once_per);
  if (!r.quiet) r.nodes.on_event = node_warning_printer();
}

constexpr clock::duration longest_max_hold = std::chrono::days{365};  // the library's limit

// Saturates instead of overflowing.
clock::time_point time_after(clock::time_point from, clock::duration span) {
  return from + std::min(span, clock::time_point::max() - from);
}

// At --max-hold the job is ended while the lock is still held. The library's own limit comes later,
// and frees the lock if even SIGKILL does not end the job.
lock_options lock_options_of(const run_request& r) {
  lock_options o = r.lock;
  if (r.max_hold.count() == 0 || std::max({r.max_hold, r.kill_after, o.ttl}) > longest_max_hold) {
    return o;
  }
  const auto limit = r.max_hold + r.kill_after + o.ttl;
  if (limit <= longest_max_hold) o.max_hold = limit;
  return o;
}

std::string names_of(const run_request& r) {
  return fmt::format("{}", fmt::join(r.resources, ", "));
}

// Keeps the lock after CMD has ended, until a signal arrives or the lock is lost: for CMD that
// makes no difference any more.
void keep(const lease& l, const event& over, clock::time_point until, signal_queue& signals) {
  while (l.held() && !l.stop_token().stop_requested()) {
    const auto left = until - clock::now();
    if (left <= left.zero()) return;
    if (signals.next_terminating()) return;
    signals.wait(over.fd(), left);
  }
}

// False for a lease that has merely run out.
bool shows_lost_keys(const failure& why) {
  const auto lacking = std::ranges::count_if(why.nodes(), [](const node_answer& n) {
    return n.answer == answer::absent || n.answer == answer::foreign;
  });
  return why.code() == errc::lost && lacking > why.votes().nodes - why.votes().quorum;
}

// Ends the lease, and leaves its keys until `keys_until` if that is still to come. Returns false if
// the keys were gone, so that the job may have run beside another holder.
bool release_at(lease& l, clock::time_point keys_until, const run_request& r) {
  const auto left = keys_until - clock::now();
  const bool keeps_keys = left > left.zero();
  const result<void> ended = keeps_keys ? l.release_after(left) : l.release();
  if (ended) return true;
  const std::string names = printable(names_of(r));
  if (shows_lost_keys(ended.error())) {
    warn(fmt::format("lost the lock on {}, perhaps while the job ran: {}", names,
                     printable_message(detail::cause_text(ended.error()))));
    return false;
  }
  const std::string why = printable_message(ended.error().message());
  warn(keeps_keys
           ? fmt::format(
                 "cannot keep the lock on {} for --once-per, so the job may run again early: {}",
                 names, why)
           : fmt::format("cannot release the lock on {}, which ends by itself after at most {}: {}",
                         names, to_text(r.lock.ttl), why));
  return true;
}

// Runs the job, ends the lease unless it was lost, and returns the exit code.
int run_under(lock_manager& locks, lease& l, watched_job& work, const run_request& r,
              signal_queue& signals) {
  const auto since = clock::now();
  event over;
  const auto token = l.stop_token();
  const std::stop_callback tell(token, [&over]() noexcept { over.set(); });

  const auto loss = [&]() -> std::string {
    if (l.held() && !token.stop_requested() && !work.expired()) return {};
    const auto why = l.why();
    const std::string cause = why ? detail::cause_text(*why) : "its time runs out";
    return fmt::format("{} the lock on {}{}{}", l.held() ? "losing" : "lost",
                       printable(names_of(r)), cause.empty() ? "" : ": ", printable_message(cause));
  };
  const auto lost = [&] {
    const std::string text = loss();
    if (!text.empty()) warn(text);
    return !text.empty();
  };
  if (lost()) return exit_code::lost;

  std::optional<clock::time_point> limit;
  if (r.max_hold.count() != 0) limit = time_after(since, r.max_hold);
  bool is_overdue = false;
  const auto why_end = [&]() -> std::string {
    std::string text = loss();
    is_overdue = text.empty() && limit && clock::now() >= *limit;
    if (!is_overdue) return text;
    return fmt::format("the lock on {} has been held for {} (--max-hold): ending the job",
                       printable(names_of(r)), to_text(r.max_hold));
  };

  supervisor s(work, signals, {.wake = over.fd(), .wake_at = limit, .why_end = why_end});
  int status = 0;
  try {
    // A lost lease reports no expiry, but its keys keep rivals out until the last one that it did.
    work.start([&l, last = clock::time_point{}]() mutable {
      return last = std::max(last, l.expires_at());
    });
    status = s.wait();
  } catch (...) {
    work.close();  // before the lease's destructor releases the lock
    throw;
  }
  // CMD may have ended before we saw that it had to: it was not protected to its end all the same.
  if ((s.had_to_end() && !is_overdue) || lost()) return exit_code::lost;
  const bool is_unwanted = s.was_terminated() || status == exit_code::interrupted ||
                           status == exit_code::signal_base + SIGINT ||
                           status == exit_code::signal_base + SIGHUP ||
                           status == exit_code::signal_base + SIGQUIT;
  if (!is_unwanted) keep(l, over, time_after(since, r.hold_at_least), signals);
  const auto keys_until = is_unwanted ? since : since + r.once_per;
  // The keys of the grant already cover a period of up to one TTL.
  if (keys_until - since > r.lock.ttl) await_quorum(locks, l, r.lock.ttl, keys_until, signals);
  return release_at(l, keys_until, r) && !is_overdue ? status : exit_code::lost;
}

int run(const run_request& r) {
  program what = prepare(r.command);      // a command that cannot run needs no lock
  what.remove_variable("REDLOCK_FENCE");  // of a run around this one, for another resource

  // Both must exist before the library or a message starts a thread.
  signal_queue signals;
  watched_job work(what,
                   {.stop_margin = r.lock.stop_margin,
                    .kill_after = r.kill_after,
                    .signal_command_only = r.signal_command_only,
                    .children = r.children},
                   signals);
  lock_manager locks(telling_of_trouble(r.nodes, r.lock.permits, r.quiet));

  if (!r.quiet && r.hold_at_least.count() != 0) {
    if (r.lock.wait.count() != 0) {
      warn(
          "warning: --wait with --hold-at-least can run the job once on each host, because a "
          "waiter gets the lock when the hold ends");
    }
    if (r.wait_for_quorum >= r.hold_at_least) {
      warn(
          "warning: --wait-for-quorum is not shorter than --hold-at-least, so a host that waits "
          "can repeat the job");
    }
  }

  const auto acquire = [&](lock_options o) {
    o.owner = r.owner;
    o.label = r.label;
    return r.shared ? locks.acquire_shared_async(r.resources.front(), o)
                    : locks.acquire_async(r.resources, o);
  };
  auto outcome = wait_for_lock(acquire, lock_options_of(r), {r.wait_for_quorum, r.quiet}, signals);
  if (const auto* by = std::get_if<interrupted>(&outcome)) {
    return exit_code_of_signal(by->signal);
  }
  auto& granted = std::get<result<lease>>(outcome);
  if (!granted) {
    if (!r.quiet || !is_for_a_holder(granted.error())) {
      warn(refusal_text(r.resources, r.lock.permits, granted.error()));
    }
    const int code = exit_code_of(granted.error().code());
    return code == exit_code::not_acquired ? r.conflict_exit_code : code;
  }

  work.set_variable("REDLOCK_RESOURCE", granted->resource());
  work.set_variable("REDLOCK_TOKEN", granted->token());
  if (r.lock.fenced) work.set_variable("REDLOCK_FENCE", std::to_string(granted->fence()));
  const descriptor shown =
      show_to_descendants(r.resources, holder_in(granted->token()), r.lock.permits);
  return run_under(locks, *granted, work, r, signals);
}

}  // namespace

command run_command() {
  return make_command<run_request>({"run", "[OPTIONS] RESOURCE -- CMD [ARGS...]",
                                    "Run a command while holding one or more locks"},
                                   add_flags, complete, run);
}

}  // namespace redlock::tool
