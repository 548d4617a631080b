// The faults that a test can inject.

#include <vector>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using cluster_faults = on_cluster;

void expect_lost(const lease& held) {
  EXPECT_FALSE(held.held());
  EXPECT_TRUE(held.stop_token().stop_requested());
  EXPECT_EQ(held.why().value().code(), errc::lost);
}

TEST_F(cluster_faults, a_lease_survives_one_stopped_node_but_not_two) {
  const lease held = locks.acquire("r").value();
  nodes.stop(0);
  nodes.advance(30s);
  EXPECT_EQ(held.nodes_held(), 2U);
  nodes.stop(1);
  nodes.advance(10s);
  expect_lost(held);
  EXPECT_EQ(error_of(rival.acquire("r")), errc::no_quorum);
}

TEST(a_waiting_set, takes_a_resource_again_whose_bare_quorum_has_lost_a_node) {  // S2
  for (const bool is_fenced : {false, true}) {
    cluster nodes(5);
    options minority = nodes.options();
    minority.nodes.resize(2);
    lock_manager locks(nodes.options()), holder(nodes.options()), rival(minority);
    lease split_vote = rival.acquire("a").value();
    lease b = holder.acquire("b").value();
    const started set(locks.acquire_async({"a", "b"}, {.wait = 30s, .fenced = is_fenced}));
    nodes.advance(500ms);
    nodes.stop(4);
    ASSERT_TRUE(split_vote.release());
    ASSERT_TRUE(b.release());
    nodes.advance(300ms);
    ASSERT_TRUE(set.has_ended());
    EXPECT_EQ(set.outcome().value().nodes_held(), 4U);
  }
}

TEST_F(cluster_faults, restarted_nodes_are_guarded_for_old_and_new_managers) {
  nodes.restart(0);
  nodes.stop(1);
  nodes.start(1);
  nodes.advance(65s);
  EXPECT_EQ(error_of(locks.acquire("r")), errc::no_quorum);
  EXPECT_EQ(error_of(lock_manager(nodes.options()).acquire("r")), errc::no_quorum);
  nodes.advance(5s);
  EXPECT_TRUE(locks.acquire("r"));
}

TEST_F(cluster_faults, a_restart_loses_the_keys_but_starting_a_running_node_does_not) {
  options o = nodes.options();
  o.restart_guard = false;
  block("r", 10s);
  for (const std::size_t node : {0U, 1U}) nodes.start(node);
  EXPECT_EQ(error_of(lock_manager(o).acquire("r")), errc::held_by_other);
  for (const std::size_t node : {0U, 1U}) nodes.restart(node);
  EXPECT_TRUE(lock_manager(o).acquire("r"));
}

TEST_F(cluster_faults, durable_nodes_keep_their_keys_and_their_vote) {
  options o = nodes.options();
  for (endpoint& node : o.nodes) node.durable = true;
  lock_manager durable(o);
  const lease held = durable.acquire("r").value();
  for (const std::size_t node : {0U, 1U, 2U}) nodes.restart(node);
  nodes.advance(20s);
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(durable.acquire("other"));
}

TEST_F(cluster_faults, an_acquire_takes_the_round_trip_of_the_quorum) {
  nodes.delay(0, 20ms);
  nodes.delay(1, 200ms);
  EXPECT_TRUE(locks.acquire("a"));
  EXPECT_EQ(elapsed(), 20ms);
  nodes.delay(0, 200ms);
  EXPECT_EQ(error_of(locks.acquire("b")), errc::no_quorum);
  nodes.delay(0, 0ms);
  EXPECT_TRUE(locks.acquire("b", {.wait = 1s}));
}

TEST_F(cluster_faults, cutting_off_affects_one_manager_until_it_reconnects) {
  const lease held = locks.acquire("r").value();
  nodes.cut_off(locks);
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(rival.acquire("r", {.wait = 11s}));
  expect_lost(held);
  EXPECT_EQ(error_of(locks.acquire("r")), errc::no_quorum);
  nodes.reconnect(locks);
  EXPECT_TRUE(locks.acquire("r", {.wait = 5s}));
}

TEST_F(cluster_faults, every_kind_of_lease_can_be_lost_in_no_time) {
  options o = nodes.options();
  o.key_prefix = "app:";
  lock_manager prefixed(o);
  std::vector<lease> all;
  all.push_back(prefixed.acquire("plain").value());
  all.push_back(prefixed.acquire("manual", {.renewal = renewal::manual()}).value());
  all.push_back(prefixed.acquire("limited", {.max_hold = 10s}).value());
  all.push_back(prefixed.acquire("fenced", {.fenced = true}).value());
  all.push_back(prefixed.acquire("owned", {.owner = "job"}).value());
  all.push_back(prefixed.acquire("permit", {.permits = 3}).value());
  all.push_back(prefixed.acquire_shared("read").value());
  all.push_back(prefixed.acquire({"b", "a"}).value());
  all.push_back(prefixed.adopt("kept", prefixed.acquire("kept").value().detach().value()).value());
  for (const lease& held : all) {
    SCOPED_TRACE(held.resource());
    EXPECT_FALSE(held.stop_token().stop_requested());
    nodes.lose(held);
    expect_lost(held);
    EXPECT_TRUE(lock_manager(o).acquire(held.resources()));
    EXPECT_EQ(elapsed(), 0s);
  }
}

TEST_F(cluster_faults, a_mutex_can_be_lost_by_its_resource) {
  mutex hidden(locks, "r");
  const std::lock_guard lock(hidden);
  const std::stop_token stop = hidden.stop_token();
  EXPECT_EQ(nodes.lose("r"), 1U);
  EXPECT_FALSE(hidden.held());
  EXPECT_TRUE(stop.stop_requested());
  EXPECT_EQ(nodes.lose("r"), 0U);
  EXPECT_EQ(elapsed(), 0s);
}

TEST_F(cluster_faults, losing_a_resource_ends_its_current_leases_and_no_others) {
  const lease first = locks.acquire_shared("r").value();
  const lease second = rival.acquire_shared("r").value();
  const lease set = locks.acquire({"a", "b"}).value();
  const started next(rival.acquire_async("r", {.wait = 1min}));
  EXPECT_EQ(nodes.lose("r"), 2U);
  expect_lost(first);
  expect_lost(second);
  nodes.advance(15s);
  EXPECT_TRUE(next.outcome().value().held());
  EXPECT_EQ(nodes.lose("b"), 1U);
  expect_lost(set);
}

TEST_F(cluster_faults, a_loss_spares_other_holders_but_not_reentered_leases) {
  const lease outer = locks.acquire_shared("r", {.owner = "job"}).value();
  const lease inner = locks.acquire_shared("r", {.owner = "job"}).value();
  lease other = locks.acquire_shared("r").value();
  nodes.lose(inner);
  expect_lost(outer);
  nodes.lose(outer);
  EXPECT_TRUE(other.renew());
}

TEST_F(cluster_faults, a_manager_that_is_cut_off_notices_the_loss_at_expiry) {
  const lease held = locks.acquire("r").value();
  const clock::time_point end = held.expires_at();
  nodes.cut_off(locks);
  nodes.lose(held);
  expect_lost(held);
  EXPECT_EQ(nodes.now(), end);
}

TEST_F(cluster_faults, holders_share_an_old_fence_after_every_node_has_restarted) {  // E4
  const lock_options reading{.wait = 2min, .fenced = true};
  const lock_options writing{.wait = 2min, .fenced = true, .owner = "me"};
  const lease reader = locks.acquire_shared("r", reading).value();
  const lease writer = locks.acquire("w", writing).value();
  for (const std::size_t node : {0U, 1U, 2U}) {
    nodes.restart(node);
    nodes.advance(2min);
  }
  EXPECT_EQ(rival.acquire_shared("r", reading).value().fence(), reader.fence());
  EXPECT_EQ(rival.acquire("w", writing).value().fence(), writer.fence());
}

TEST_F(cluster_faults, a_renewal_in_flight_does_not_prevent_the_loss) {
  lease held = locks.acquire("r").value();
  for (const std::size_t node : {0U, 1U, 2U}) nodes.delay(node, 20ms);
  const started renewing(held.renew_async());
  nodes.advance(15ms);
  nodes.lose(held);
  EXPECT_TRUE(renewing.outcome());
  expect_lost(held);
}

}  // namespace
}  // namespace redlock::testing
