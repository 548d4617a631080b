// Tests that a fleet gets back to servers that need many connect_timeouts for all its connections,
// and that a client still leaves a dead route in time (A8).

#include <tuple>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

constexpr ns sec = 1'000 * ms;

bool is_connected(const lock_manager& locks) {
  return std::ranges::all_of(locks.nodes(), [](const node_status& n) {
    return n.state == node_state::up && n.last_error.empty();
  });
}

// Returns false if `condition` is still false after `limit`.
template <class Condition>
bool pass_until(default_world& world, ns limit, Condition condition) {
  const real end = world.run.now() + limit;
  while (!condition()) {
    if (world.run.now() >= end) return false;
    world.pass(50 * ms);
  }
  return true;
}

// The parameters are the topology, and the size of the servers' batches of new connections.
class a_fleet : public ::testing::TestWithParam<std::tuple<deployment_kind, int>> {
 protected:
  // A server needs 3 s to accept one connection from each manager.
  a_fleet() {
    for (int i = 0; i < 12; ++i) fleet_.push_back(&world_.start_client());
    world_.pass(3 * sec);
    for (server& s : world_.nodes.servers()) s.accepts = {250 * ms, std::get<1>(GetParam())};
  }

  void cut_all() {
    for (std::size_t i = 0; i < fleet_.size(); ++i) world_.cut(i);
    world_.pass(100 * ms);
  }

  // Every connection counts, including those to witnesses and for wake-ups: the fleet is back only
  // once it makes no new ones.
  void expect_return() {
    std::size_t made = 0;
    real changed_at = 0;
    EXPECT_TRUE(pass_until(world_, 300 * sec, [&] {
      std::size_t count = 0;
      for (std::size_t i = 0; i < fleet_.size(); ++i) count += world_.connections(i);
      if (std::exchange(made, count) != count) changed_at = world_.run.now();
      return world_.run.now() > changed_at + 3 * sec &&
             std::ranges::all_of(fleet_, [](const auto* locks) { return is_connected(*locks); });
    }));
  }

  default_world world_{std::get<0>(GetParam())};
  std::vector<lock_manager*> fleet_;
};

TEST_P(a_fleet, is_back_after_losing_all_connections) {
  cut_all();
  expect_return();
  EXPECT_EQ(outcome_of(fleet_[0]->acquire(lock_keys[0], {.wait = 2s})), "ok");
}

TEST_P(a_fleet, is_back_after_a_stall) {
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 3 * sec;
  world_.pass(3 * sec);
  expect_return();
}

TEST_P(a_fleet, gets_its_wake_ups_when_all_start_to_wait) {
  const result<lease> held = fleet_[0]->acquire(lock_keys[0], {.ttl = 60s});
  ASSERT_EQ(outcome_of(held), "ok");
  for (std::size_t i = 1; i < fleet_.size(); ++i) {
    fleet_[i]->acquire_async(lock_keys[0], {.wait = 1h}).then([](const result<lease>&) {});
  }
  world_.pass(2 * sec);
  expect_return();
  for (std::size_t i = 1; i < fleet_.size(); ++i) {
    EXPECT_TRUE(std::ranges::any_of(world_.machines[i].paths, &path::has_subscriber)) << i;
  }
}

INSTANTIATE_TEST_SUITE_P(on, a_fleet,
                         ::testing::Combine(::testing::Values(deployment_kind::standalone,
                                                              deployment_kind::one_group,
                                                              deployment_kind::whole_cluster),
                                            ::testing::Values(1, 30)));

class a_dead_route : public on_each_topology {
 protected:
  void slow_down(ns lag, ns time) {
    for (server& s : world_.nodes.servers()) s.lag = lag;
    world_.pass(time);
  }

  // For this time, the servers accept connections and answer nothing. Only the connections that are
  // made afterwards work.
  void fall_silent_for(ns time) {
    for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + time;
    world_.pass(time - ms);
    for (const path& p : world_.machines[0].paths) {
      for (const auto& one : p.links) one->fall_silent(3'600 * sec);
    }
    world_.heal();
  }

  // The servers answer after a stall, and these connections then die in silence.
  void stall_and_die(ns stall) {
    for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + stall;
    world_.pass(stall + 10 * ms);
    fall_silent_for(2 * ms);
  }

  [[nodiscard]] bool is_left_within(ns limit) {
    return pass_until(world_, limit, [this] { return is_connected(locks_); });
  }

  lock_manager& locks_ = world_.add_client();
};

// This is a connect_timeout, the longest back-off pause, and the time for the new connections.
constexpr ns without_patience = 2'100 * ms;

TEST_P(a_dead_route, is_left_at_once_if_it_was_never_slow) {
  fall_silent_for(20 * sec);
  EXPECT_TRUE(is_left_within(without_patience));
}

TEST_P(a_dead_route, is_left_at_once_if_it_has_answered_in_time_since_a_stall) {
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 20 * sec;
  world_.pass(23 * sec);
  fall_silent_for(3 * sec);
  EXPECT_TRUE(is_left_within(without_patience));
}

TEST_P(a_dead_route, is_left_after_twice_its_last_lateness) {
  slow_down(2'500 * ms, 10 * sec);
  fall_silent_for(20 * sec);
  EXPECT_TRUE(is_left_within(without_patience + 4 * sec));
}

TEST_P(a_dead_route, is_left_within_a_minute_however_late_it_was) {
  const real end = world_.run.now() + 200 * sec;
  for (server& s : world_.nodes.servers()) s.stopped = end;
  world_.pass(200 * sec + 10 * ms);
  fall_silent_for(3 * sec);
  EXPECT_TRUE(is_left_within(without_patience + 59 * sec));
}

TEST_P(a_dead_route, is_not_kept_longer_because_the_client_was_paused) {
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 2 * sec;
  world_.pass(1'900 * ms);
  world_.machines[0].pause_until(world_.run.now() + 30 * sec);
  world_.pass(sec);
  fall_silent_for(29 * sec);
  world_.pass(2 * sec);
  EXPECT_TRUE(is_left_within(without_patience + 4 * sec));
}

TEST_P(a_dead_route, has_at_most_three_connections_for_each_link) {
  const auto open = [this] {
    std::ptrdiff_t count = 0;
    for (const path& p : world_.machines[0].paths) {
      count += std::ranges::count_if(p.links, &link::is_open);
    }
    return count;
  };
  const std::ptrdiff_t healthy = open();
  fall_silent_for(200 * sec);
  EXPECT_LE(open(), 3 * healthy + 3);
  world_.pass(5 * sec);
  EXPECT_EQ(open(), healthy);
}

INSTANTIATE_TEST_SUITE_P(on, a_dead_route, ::testing::ValuesIn(all_deployments));

class a_lease_at_risk : public a_dead_route {
 protected:
  // A patient client stops making new connections to a server that always answers late.
  void expect_patience() {
    world_.nodes.servers()[0].lag = 1'500 * ms;
    world_.pass(4 * sec);
    const std::size_t made = world_.connections();
    world_.pass(6 * sec);
    EXPECT_EQ(world_.connections(), made);
  }
};

constexpr std::array<std::string_view, 7> lease_kinds{"plain", "fenced", "shared", "permit",
                                                      "owner", "set",    "adopted"};

result<lease> acquire_manual(lock_manager& locks, std::string_view kind) {
  lock_options how{.ttl = 60s, .renewal = renewal::manual()};
  how.fenced = kind == "fenced";
  if (kind == "permit") how.permits = 2;
  if (kind == "owner") how.owner = "worker";
  if (kind == "shared") return locks.acquire_shared(lock_keys[0], how);
  if (kind == "set") return locks.acquire({lock_keys[0], lock_keys[1]}, how);
  result<lease> held = locks.acquire(lock_keys[0], how);
  if (kind != "adopted" || !held) return held;
  return locks.adopt(lock_keys[0], held->detach().value(), how);
}

TEST_P(a_lease_at_risk, ends_the_patience) {
  const result<lease> held = locks_.acquire(lock_keys[0], {.ttl = 30s});
  ASSERT_EQ(outcome_of(held), "ok");
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 15 * sec;
  world_.pass(15 * sec + 10 * ms);
  fall_silent_for(2 * sec);
  world_.pass(40 * sec);
  EXPECT_TRUE(held->held());
}

// The lease needs no renewal here, so none fails before the call.
TEST_P(a_dead_route, fails_no_renewal_or_release_for_the_sake_of_patience) {
  for (const std::string_view kind : lease_kinds) {
    SCOPED_TRACE(kind);
    result<lease> held = acquire_manual(locks_, kind);
    ASSERT_EQ(outcome_of(held), "ok");
    for (const bool releases : {false, true}) {
      stall_and_die(10 * sec);
      world_.pass(3 * sec);
      EXPECT_EQ(releases ? outcome_of(held->release()) : outcome_of(held->renew()), "ok");
    }
    // The next lease may need other shards, whose links stay patient for twice the stall.
    world_.pass(20 * sec + without_patience);
  }
}

TEST_P(a_lease_at_risk, counts_until_its_release_is_confirmed) {
  result<lease> held = locks_.acquire(lock_keys[0], {.ttl = 60s, .renewal = renewal::manual()});
  ASSERT_EQ(outcome_of(held), "ok");
  stall_and_die(10 * sec);
  ASSERT_NE(outcome_of(held->release()), "ok");
  world_.pass(3 * sec);
  for (const server& s : world_.nodes.servers()) EXPECT_TRUE(s.is_free(0));
}

// A single lease that stayed in the count would rule out patience for the rest of a manager's life.
TEST_P(a_lease_at_risk, no_longer_counts_however_it_has_ended) {
  for (const std::string_view kind : lease_kinds) {
    for (const std::string_view end : {"release", "release_after", "detach", "expiry"}) {
      SCOPED_TRACE(std::string(kind) + ", " + std::string(end));
      result<lease> held = acquire_manual(locks_, kind);
      ASSERT_EQ(outcome_of(held), "ok");
      for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 5 * sec;
      ASSERT_NE(outcome_of(held->renew()), "ok");
      if (end == "release") std::ignore = held->release();
      if (end == "release_after") std::ignore = held->release_after(1s);
      if (end == "detach") std::ignore = held->detach();
      world_.pass(65 * sec);
      ASSERT_FALSE(held->held());
      expect_patience();
      world_.heal();
      world_.pass(5 * sec);
    }
  }
}

// The manager keeps a lost lease's session until the lease would have expired.
TEST_P(a_lease_at_risk, no_longer_counts_once_its_keys_are_gone) {
  result<lease> held = acquire_manual(locks_, "plain");
  ASSERT_EQ(outcome_of(held), "ok");
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 3 * sec;
  ASSERT_NE(outcome_of(held->renew()), "ok");
  for (server& s : world_.nodes.servers()) s.lose_locks();
  world_.pass(5 * sec);
  ASSERT_EQ(held->renew().error().code(), errc::lost);
  expect_patience();
}

TEST_P(a_lease_at_risk, no_longer_counts_once_it_is_renewed_or_over) {
  const result<lease> renewed = locks_.acquire(lock_keys[0], {.ttl = 60s});
  result<lease> lost = locks_.acquire(lock_keys[1], {.ttl = 2s});
  ASSERT_TRUE(renewed && lost);
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 25 * sec;
  world_.pass(27 * sec);
  ASSERT_TRUE(renewed->held() && !lost->held());
  expect_patience();
}

INSTANTIATE_TEST_SUITE_P(on, a_lease_at_risk, ::testing::Values(deployment_kind::standalone));

}  // namespace
}  // namespace redlock::sim
