// Tests random faults: slow servers, cut or refused connections, and failing lookups. While the
// faults stay within the limits in docs/guarantees.md, no lease may be lost. An acquire whose wait
// outlasts the faults must succeed.

#include <algorithm>
#include <cstdlib>
#include <string>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

// The slowest replies that a lease with the default TTL survives, by docs/guarantees.md.
struct slowest_replies {
  ns master = 4'000 * ms;
  ns cluster_master = 2'200 * ms;  // The witness window, less the pause between two polls (V3, V4).
  ns sentinel = 1'300 * ms;
};
constexpr ns outage_max = 3'000 * ms;
// The time in which a client must reconnect after an outage. It covers the back-off, hung_timeout
// and a new connection's handshake, with a second to spare.
constexpr ns reconnected_within = 4'000 * ms;
constexpr ns hung_timeout = 1'000 * ms;
// The time in which the next health check is answered, which ends the patience (A8).
constexpr ns checked_within = 1'200 * ms;

constexpr real for_ever = 3'600'000 * ms;

// The environment variable REDLOCK_SEEDS sets the number of seeds, for a longer run.
std::uint64_t last_seed() {
  const char* const asked = std::getenv("REDLOCK_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  return asked != nullptr ? std::stoull(asked) : REDLOCK_IS_SANITIZED ? 3 : 60;
}

struct troubled_world : default_world {
  explicit troubled_world(std::uint64_t seed)
      : default_world(all_deployments.at(seed % all_deployments.size()), seed,
                      seed % 5 == 0 ? 30 * ms : ms) {}

  // Makes the servers reply late, and may prevent new connections. Existing connections keep
  // working.
  void slow_down(const slowest_replies& limits) {
    chance& random = run.random;
    const ns network = 2 * machines[0].paths[0].latency + 2 * ms;
    for (server& s : nodes.servers()) {
      const replicated_set* const set = nodes.set_of(s);
      const ns limit = set != nullptr && set->is_cluster()          ? limits.cluster_master
                       : set != nullptr && &set->master_of(0) != &s ? limits.sentinel
                                                                    : limits.master;
      const ns most = limit - network;
      const ns reply = random.of_1000(500) ? most : random.upto(most);
      // Split the delay: it comes before the server reads the command, or before the reply arrives,
      // or half and half.
      s.cycle = reply * random.upto(2) / 2;
      s.lag = reply - s.cycle;
      if (random.of_1000(500)) s.refuses = for_ever;
    }
    if (random.of_1000(300)) machines[0].lookups_fail_until = for_ever;
  }

  // Starts random faults on random servers, at random times until `end`. Returns the time by which
  // the client must have reconnected.
  real disturb_until(real end) {
    chance& random = run.random;
    real reconnected = end + reconnected_within;
    for (path& p : machines[0].paths) {
      if (random.of_1000(500)) p.to.refuses = end;
      if (random.of_1000(300)) p.to.stopped = run.now() + random.upto(end - run.now());
      const ns stall = p.to.stopped - run.now();
      for (int i = 0; i < 2; ++i) {
        const bool is_silent = random.of_1000(300);
        if (random.of_1000(400)) continue;
        const real cut = run.now() + random.upto(end - run.now());
        const bool follows_stall = cut >= p.to.stopped && cut < p.to.stopped + checked_within;
        if (is_silent && stall > hung_timeout && follows_stall) {
          // After a late answer, twice that wait takes the place of hung_timeout (A8).
          reconnected = std::max(reconnected, cut + reconnected_within - hung_timeout + 2 * stall);
        }
        run.at(cut, [this, &p, is_silent] {
          if (!is_silent) return p.sever_all();
          for (const auto& one : p.links) one->fall_silent(run.now() + 900'000 * ms);
        });
      }
    }
    if (random.of_1000(300)) machines[0].lookups_fail_until = end;
    return reconnected;
  }
};

// Returns "held", or why the lease has ended.
std::string state_of(const lease& l) { return l.held() ? "held" : l.why()->message(); }

std::string after_slow_replies(std::uint64_t seed, const slowest_replies& limits) {
  troubled_world world(seed);
  const result<lease> held = world.add_client().acquire(lock_keys[0], {.fenced = seed % 2 == 0});
  if (!held) return outcome_of(held);
  world.pass(world.run.random.upto(4'000 * ms));
  world.slow_down(limits);
  world.pass(40'000 * ms);
  return state_of(*held);
}

// Runs three disturbances of up to `outage` each. Returns "held", or the first failure.
std::string after_outages(std::uint64_t seed, ns outage) {
  troubled_world world(seed);
  chance& random = world.run.random;
  lock_manager& locks = world.add_client();
  const result<lease> held = locks.acquire(lock_keys[0], {.fenced = seed % 2 == 0});
  if (!held) return outcome_of(held);
  for (int i = 0; i < 3; ++i) {
    world.pass(random.upto(4'000 * ms));
    const ns length = random.of_1000(500) ? outage : 1 + random.upto(outage - 1);
    const real end = world.run.now() + length;
    const real reconnected = world.disturb_until(end);
    world.pass(random.upto(length));
    result<lease> other =
        locks.acquire(lock_keys[1], {.wait = nanoseconds{reconnected - world.run.now()}});
    if (!other) return "an acquire: " + outcome_of(other);
    world.pass(reconnected + reconnected_within - world.run.now());
    if (!held->held()) return state_of(*held);
    if (!other->held()) return "the second lease: " + state_of(*other);
  }
  return state_of(*held);
}

TEST(random_trouble, of_slow_servers_loses_no_lease_however_long_it_lasts) {
  for (std::uint64_t seed = 1; seed <= last_seed(); ++seed) {
    EXPECT_EQ(after_slow_replies(seed, {}), "held") << seed;
  }
}

TEST(random_trouble, of_any_kind_loses_no_lease_and_fails_no_acquire_that_outlasts_it) {
  for (std::uint64_t seed = 1; seed <= last_seed(); ++seed) {
    EXPECT_EQ(after_outages(seed, outage_max), "held") << seed;
  }
}

// In this world, a connection dies silently just after its server has stalled for 2.8 s.
TEST(random_trouble, delays_an_acquire_by_no_more_than_the_patience) {
  EXPECT_EQ(after_outages(400, outage_max), "held");
}

TEST(random_trouble, beyond_each_limit_does_lose_a_lease) {
  if (REDLOCK_IS_SANITIZED) GTEST_SKIP() << "too slow";
  const auto loses = [](auto world) {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
      if (world(seed) != "held") return true;
    }
    return false;
  };
  EXPECT_TRUE(loses([](auto seed) { return after_slow_replies(seed, {.master = 5'000 * ms}); }));
  EXPECT_TRUE(
      loses([](auto seed) { return after_slow_replies(seed, {.cluster_master = 3'200 * ms}); }));
  EXPECT_TRUE(loses([](auto seed) { return after_slow_replies(seed, {.sentinel = 3'000 * ms}); }));
  EXPECT_TRUE(loses([](auto seed) { return after_outages(seed, 8'000 * ms); }));
}

}  // namespace
}  // namespace redlock::sim
