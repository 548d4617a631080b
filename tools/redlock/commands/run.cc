// redlock run: holds a lock while CMD runs. The library decides whether it is held; supervisor.h
// deals with CMD; this file is what stands between them.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <stop_token>
#include <utility>
#include <variant>

#include "arguments/duration.h"
#include "arguments/request.h"
#include "commands/once_per.h"
#include "commands/waiting.h"
#include "exit_code.h"
#include "output/streams.h"
#include "output/text.h"
#include "process/ancestor_locks.h"
#include "process/descriptor.h"
#include "process/program.h"
#include "process/signals.h"
#include "process/supervisor.h"
#include "process/watched_job.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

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

}  // namespace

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

}  // namespace redlock::tool
