// Tests that a client leaves a route that keeps answering late, and which leases survive on such a
// route (D5, A8).

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

void set_lag(default_world& world, ns least, ns most = 0) {
  for (server& s : world.nodes.servers()) {
    s.lag = least;
    s.lag_spread = std::max<ns>(most - least, 0);
  }
}

// An overloaded proxy is taken out of service: its connections stay slow, and new ones are fast.
void drain(default_world& world) {
  for (const path& p : world.machines[0].paths) {
    for (const auto& one : p.links) one->set_lag(p.to.lag);
  }
  world.heal();
}

// New connections to the server get another proxy, and the open ones keep their delay.
void set_lag_of_new_connections(default_world& world, server& s, ns lag) {
  for (const path& p : world.machines[0].paths) {
    if (&p.to != &s) continue;
    for (const auto& one : p.links) one->set_lag(s.lag - lag);
  }
  s.lag = lag;
}

void expect_first_connections(const lock_manager& locks) {
  for (const node_status& n : locks.nodes()) EXPECT_EQ(n.connects, 1U) << n.node;
}

using a_slow_route = ::testing::TestWithParam<deployment_kind>;

TEST_P(a_slow_route, is_left_by_an_idle_client) {
  for (const ns lag : {1'100 * ms, 1'500 * ms, 2'000 * ms, 3'000 * ms, 6'000 * ms}) {
    default_world world(GetParam());
    lock_manager& locks = world.add_client();
    set_lag(world, lag);
    world.pass(10'000 * ms);
    drain(world);
    world.pass(30'000 * ms + 5 * lag);
    EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok") << lag;
  }
}

TEST_P(a_slow_route, is_left_by_a_waiter_whose_attempts_keep_it_from_falling_silent) {
  for (const ns lag : {2'000 * ms, 3'000 * ms}) {
    default_world world(GetParam());
    lock_manager& locks = world.add_client();
    set_lag(world, lag);
    world.run.at(world.run.now() + 20'000 * ms, [&] { drain(world); });
    EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0], {.wait = 65s})), "ok") << lag;
  }
}

TEST_P(a_slow_route, is_not_left_for_a_slower_one) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    default_world world(GetParam(), seed);
    lock_manager& locks = world.add_client(/*uses_tls=*/false, {.connect_timeout = 10s});
    const lease held = locks.acquire(lock_keys[0]).value();
    for (const ns lag : {400 * ms, 800 * ms, 1'200 * ms}) {
      set_lag(world, lag);
      world.pass(2'000 * ms);
    }
    for (server& s : world.nodes.servers()) set_lag_of_new_connections(world, s, 5'500 * ms);
    world.pass(120'000 * ms);
    EXPECT_TRUE(held.held()) << seed;
  }
}

// The next poll becomes overdue before such a probe has logged in, and that ends the probe. From
// 2.4 s, the old route itself ends about half of the leases.
TEST(a_probe_of_a_sentinel, does_not_move_to_a_slower_route) {
  for (const ns lag : {1'550 * ms, 2'000 * ms, 2'200 * ms}) {
    default_world world(deployment_kind::one_group);
    lock_manager& locks = world.add_client(/*uses_tls=*/false, {.connect_timeout = 10s});
    const lease held = locks.acquire(lock_keys[0]).value();
    const auto is_sentinel = [&](const server& s) { return world.nodes.set_of(s)->is_sentinel(s); };
    for (server& s : world.nodes.servers()) s.lag = is_sentinel(s) ? lag : 0;
    world.pass(5'000 * ms);
    for (server& s : world.nodes.servers()) {
      if (is_sentinel(s)) set_lag_of_new_connections(world, s, 5'500 * ms);
    }
    world.pass(120'000 * ms);
    EXPECT_TRUE(held.held()) << lag;
  }
}

// A witness's old connection is closed once the probe has logged in, before its first poll.
TEST(a_probe_of_a_sentinel, is_replaced_if_it_falls_silent_after_its_login) {
  default_world world(deployment_kind::one_group, 1, 10 * ms);
  lock_manager& locks = world.add_client();
  set_lag(world, 3'000 * ms);
  world.pass(10'000 * ms);
  drain(world);
  std::vector<std::pair<const path*, const link*>> in_use;
  for (const path& p : world.machines[0].paths) {
    if (!p.links.empty()) in_use.emplace_back(&p, p.links.front().get());
  }
  for (int i = 0; i < 10'000; ++i) {
    world.pass(5 * ms);
    std::erase_if(in_use, [&](const auto& one) {
      if (one.second->is_open()) return false;
      one.first->links.back()->fall_silent(world.run.now() + 900'000 * ms);
      return true;
    });
  }
  EXPECT_TRUE(in_use.empty());
  EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0], {.wait = 15s})), "ok");
}

INSTANTIATE_TEST_SUITE_P(on, a_slow_route, ::testing::ValuesIn(all_deployments));

class a_probe : public ::testing::Test {
 protected:
  default_world world_{deployment_kind::standalone};
  lock_manager& locks_ = world_.add_client();
};

TEST_F(a_probe, leaves_the_connection_alone_if_it_fails) {
  const result<lease> held = locks_.acquire(lock_keys[0]);
  ASSERT_EQ(outcome_of(held), "ok");
  set_lag(world_, 1'500 * ms);
  world_.pass(5'000 * ms);
  for (const real refuses : {real{0}, no_time}) {
    for (server& s : world_.nodes.servers()) s.refuses = refuses;
    world_.pass(60'000 * ms);
    EXPECT_TRUE(held->held());
    expect_first_connections(locks_);
  }
}

TEST_F(a_probe, comes_every_10_to_30_seconds_plus_twice_the_patience) {
  set_lag(world_, 1'500 * ms);
  world_.pass(5'000 * ms);
  const std::size_t before = world_.connections();
  world_.pass(160'000 * ms);
  EXPECT_GE(world_.connections() - before, 3U * 4);
  EXPECT_LE(world_.connections() - before, 3U * 10);
}

TEST_F(a_probe, does_not_follow_a_pause_of_the_client) {
  set_lag(world_, 900 * ms);  // A health check is then in flight when the pause begins.
  world_.pass(5'000 * ms);
  world_.machines[0].pause_until(world_.run.now() + 60'000 * ms);
  world_.heal();
  world_.pass(65'000 * ms);
  expect_first_connections(locks_);
}

// The renewals of these leases overlap, so the connection is never hung, and never without one.
TEST_F(a_probe, drops_no_renewal) {
  std::vector<lease> leases;
  for (int i = 0; i < 10; ++i) {
    leases.push_back(locks_.acquire(std::to_string(i) + '/' + std::string(lock_keys[0])).value());
    world_.pass(330 * ms);
  }
  for (const ns lag : {500 * ms, 1'000 * ms, 1'500 * ms}) {
    set_lag(world_, lag);
    world_.pass(5'000 * ms);
  }
  drain(world_);
  const std::size_t before = world_.connections();
  world_.pass(45'000 * ms);
  EXPECT_GT(world_.connections(), before);
  expect_first_connections(locks_);
  EXPECT_TRUE(std::ranges::all_of(leases, &lease::held));
}

// These are the tool's timeouts. Without INFO, each new connection starts a guard (D3).
TEST(an_equally_slow_probe, starts_no_guard_on_an_unverified_node) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks =
      world.add_client(/*uses_tls=*/false, {.node_timeout = 1s, .connect_timeout = 3s});
  for (path& p : world.machines[0].paths) p.user.may_use_info = false;
  world.cut();
  world.pass(70'000 * ms);
  // The requests keep the connection from falling silent, which would end each probe.
  for (ns lag = 100 * ms; lag < 20'000 * ms; lag += 100 * ms) {
    set_lag(world, std::min<ns>(lag, 1'500 * ms));
    locks.acquire_async(std::to_string(lag) + '/' + std::string(lock_keys[0]))
        .then([](const result<lease>&) {});
    world.pass(300 * ms);
  }
  world.heal();
  world.pass(3'000 * ms);
  EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok");
}

// Returns how many of eight leases with the default TTL are lost in five minutes of such delays.
int lost_with_delays(ns least, ns most, const options& o = {}) {
  int lost = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    default_world world(deployment_kind::standalone, seed);
    const lease held = world.add_client(/*uses_tls=*/false, o).acquire(lock_keys[0]).value();
    set_lag(world, least, most);
    world.pass(300'000 * ms);
    lost += held.held() ? 0 : 1;
  }
  return lost;
}

// These are the statements of "What a lease survives" in docs/guarantees.md.
TEST(late_replies, cost_no_lease_if_their_delay_is_steady) {
  EXPECT_EQ(lost_with_delays(4'000 * ms, 4'000 * ms), 0);
}

TEST(late_replies, with_uneven_delays_cost_leases_unless_they_are_within_hung_timeout) {
  EXPECT_GT(lost_with_delays(200 * ms, 4'000 * ms), 0);
  EXPECT_EQ(lost_with_delays(0, 990 * ms), 0);
  options o;
  o.hung_timeout = 5s;
  EXPECT_EQ(lost_with_delays(200 * ms, 4'000 * ms, o), 0);
}

}  // namespace
}  // namespace redlock::sim
