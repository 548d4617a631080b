// The parts of the API that acquire and release by themselves: elections, mutexes and with().

#include <shared_mutex>

#include "actors.h"
#include "calls.h"
#include "redlock/shared_mutex.h"

namespace redlock::threads {

void use_an_election(trial& r, std::shared_ptr<lock_manager> locks) {
  const bool is_short = r.has_short_leases();
  election_options o{.ttl = long_ttl, .poll_interval = 3ms};
  if (is_short) o.ttl = 90ms;
  if (is_short && one_in(2)) o.max_hold = 90ms;
  election candidate(*locks, is_short ? "short/election" : "long/election", o);
  locks.reset();

  const bool only_observes = one_in(3);
  std::stop_source stop;
  const std::jthread ender = in_a_thread([&] {
    nap(one_in(2) ? 8ms : 120ms);
    only_observes || one_in(2) ? static_cast<void>(stop.request_stop()) : candidate.resign();
  });
  if (only_observes) {
    const auto leader =
        finish(r, "next_leader()", candidate.next_leader_async({}, stop.get_token()));
    return r.expect("next_leader()", leader, {errc::cancelled});
  }
  const auto lead = [](const std::stop_token& term) {
    while (!term.stop_requested()) nap(500us);
  };
  const open_call call("election::run()");
  r.expect("election::run()", candidate.run(lead, stop.get_token()), {errc::cancelled});
}

void use_a_mutex(trial& r, lock_manager& locks) {
  const nanoseconds limit = one_in(3) ? nanoseconds{up_to(10ms)} : wait_forever;
  shared_mutex mutex(locks, r.new_resource(true), {.ttl = long_ttl, .give_up_after = limit});
  std::atomic<int> writers = 0;
  const auto write = [&] {
    std::unique_lock lock(mutex, std::defer_lock);
    one_in(2) ? lock.lock() : static_cast<void>(lock.try_lock_for(up_to(5ms)));
    if (!lock) return;
    if (++writers > 1) violated("two threads have locked a mutex");
    nap(500us);
    --writers;
  };
  const auto read = [&] {
    const std::shared_lock lock(mutex);
    // The manager's end releases a writer that is still at work.
    // A restarted server has no guard here.
    if (writers > 0 && !r.is_ending() && !r.has_outage())
      violated("a reader has locked a mutex beside a writer");
  };
  const auto work = [&] {
    for (int i = 0; i < 2; ++i) {
      const open_call call("a mutex");
      try {
        one_in(4) ? read() : write();
      } catch (const lock_error& error) {
        const result<void> failed(error.why());
        if (limit == wait_forever) r.expect("a mutex", failed, {});
        r.expect("a mutex", failed, {errc::held_by_other, errc::no_quorum, errc::too_slow});
      }
    }
  };
  const std::jthread others[] = {in_a_thread(work), in_a_thread(work)};
  work();
}

void use_with(trial& r, lock_manager& locks) {
  if (!r.has_short_leases()) return;
  const open_call call("with()");
  const lock_options o{.ttl = 50ms, .renewal = renewal::manual(), .stop_margin = 10ms};
  const result<void> done = locks.with(r.new_resource(false), o, [](const lease& held) {
    sleep_until_about(clock::now() + held.remaining() - (one_in(2) ? 10ms : 0ms));
  });
  r.expect("with()", done, {errc::lost, errc::too_slow, errc::no_quorum});
}

}  // namespace redlock::threads
