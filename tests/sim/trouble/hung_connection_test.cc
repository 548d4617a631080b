// Tests that a hung connection stays in use until a new one works (D5).

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class a_hung_connection : public on_each_topology {
 protected:
  [[nodiscard]] std::size_t nodes_up() const {
    return static_cast<std::size_t>(
        std::ranges::count(locks_.nodes(), node_state::up, &node_status::state));
  }

  lock_manager& locks_ = world_.add_client();
  const std::size_t masters_ = locks_.nodes().size();
};

TEST_P(a_hung_connection, keeps_a_lease_through_a_stall_while_no_other_can_be_made) {
  const result<lease> held = locks_.acquire(lock_keys[0]);
  ASSERT_EQ(outcome_of(held), "ok");
  world_.pass(2'000 * ms);
  for (server& s : world_.nodes.servers()) {
    s.stopped = world_.run.now() + 4'000 * ms;
    s.refuses = no_time;
  }
  world_.pass(30'000 * ms);
  EXPECT_TRUE(held->held());
  for (const node_status& n : locks_.nodes()) EXPECT_EQ(n.connects, 1U);
}

TEST_P(a_hung_connection, is_reported_after_hung_timeout_and_fails_acquires_at_once) {
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 10'000 * ms;
  // The next health check is sent within 800 ms, and hung_timeout (1 s) counts from that check.
  world_.pass(1'810 * ms);
  EXPECT_EQ(nodes_up(), 0U);
  for (const node_status& n : locks_.nodes()) EXPECT_EQ(n.last_error, "its reply is overdue");
  EXPECT_LT(world_.time_of([&] { EXPECT_NE(outcome_of(locks_.acquire(lock_keys[0])), "ok"); }),
            25 * ms);
}

TEST_P(a_hung_connection, that_a_nat_has_forgotten_is_replaced_after_hung_timeout) {
  for (const path& p : world_.machines[0].paths) {
    for (const auto& one : p.links) one->fall_silent(world_.run.now() + 900'000 * ms);
  }
  world_.pass(1'830 * ms);
  EXPECT_EQ(nodes_up(), masters_);
  for (const node_status& n : locks_.nodes()) EXPECT_EQ(n.connects, 2U);
  EXPECT_EQ(outcome_of(locks_.acquire(lock_keys[0])), "ok");
}

INSTANTIATE_TEST_SUITE_P(on, a_hung_connection, ::testing::ValuesIn(all_deployments));

TEST(a_hung_minority, gets_nothing_for_leases_that_were_granted_without_it) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  world.nodes.servers()[0].stopped = world.run.now() + 100'000 * ms;
  world.pass(2'000 * ms);
  const std::size_t pending = locks.nodes()[0].pending;
  for (int i = 0; i < 10; ++i) {
    result<lease> held = locks.acquire(lock_keys[0]);
    ASSERT_EQ(outcome_of(held), "ok");
    EXPECT_EQ(outcome_of(held->renew()), "ok");
    EXPECT_TRUE(locks.inspect(lock_keys[0]));
  }
  EXPECT_EQ(locks.nodes()[0].pending, pending);
}

TEST(a_replacement, that_reaches_a_restarted_server_starts_its_guard) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  for (const auto& one : world.machines[0].paths[0].links)
    one->fall_silent(world.run.now() + 900'000 * ms);
  world.nodes.servers()[0].restart(world.run.now());
  world.pass(2'000 * ms);
  EXPECT_EQ(locks.nodes()[0].state, node_state::up);
  EXPECT_EQ(locks.nodes()[0].no_vote, no_vote_reason::restarted);
}

TEST(a_replacement, that_is_dropped_starts_no_guard_on_an_unverified_node) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  for (path& p : world.machines[0].paths) p.user.may_use_info = false;
  world.cut();
  world.pass(70'000 * ms);
  for (server& s : world.nodes.servers()) s.stopped = world.run.now() + 2'500 * ms;
  world.pass(3'000 * ms);
  EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok");
}

// Acquires `count` leases over 3 s, and returns how many of them are lost after 20 s of slow
// replies.
std::ptrdiff_t lost_of(int count, bool uses_tls, ns server::*slowness, ns reply) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client(uses_tls);
  std::vector<lease> leases;
  for (int i = 0; i < count; ++i) {
    locks.acquire_async(std::to_string(i) + '/' + std::string(lock_keys[0]))
        .then([&](result<lease> r) { leases.push_back(r ? *std::move(r) : lease()); });
    world.pass(3'000 * ms / count);
  }
  for (server& s : world.nodes.servers()) s.*slowness = reply;
  world.pass(20'000 * ms);
  world.heal();
  return count - std::ranges::count_if(leases, &lease::held);
}

// If a slow server has the capacity to renew all leases, the client's send window must not cause
// the loss of any.
TEST(many_leases, survive_slow_servers) {
  const int count = REDLOCK_IS_SANITIZED ? 100 : 1'000;
  for (const ns reply : {200 * ms, 450 * ms, 1'200 * ms, 3'000 * ms}) {
    EXPECT_EQ(lost_of(count, false, &server::lag, reply), 0) << reply;
    EXPECT_EQ(lost_of(count, false, &server::cycle, reply), 0) << reply;
  }
}

TEST(many_leases, survive_slow_servers_that_read_one_tls_record_at_a_time) {
  for (const ns cycle : {200 * ms, 600 * ms, 1'200 * ms}) {
    EXPECT_EQ(lost_of(100, true, &server::cycle, cycle), 0) << cycle;
  }
  EXPECT_EQ(lost_of(100, true, &server::lag, 3'000 * ms), 0);
}

TEST(a_cluster_with_tls, gets_no_more_polls_than_its_busy_masters_read) {
  default_world world(deployment_kind::whole_cluster);
  const result<lease> held = world.add_client(/*uses_tls=*/true).acquire(lock_keys[0]);
  ASSERT_EQ(outcome_of(held), "ok");
  for (server& s : world.nodes.servers()) s.cycle = 1'200 * ms;
  world.pass(30'000 * ms);
  EXPECT_TRUE(held->held()) << held->why()->message();
}

}  // namespace
}  // namespace redlock::sim
