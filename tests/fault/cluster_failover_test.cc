// A cluster under load, whose masters die, restart or are replaced.

#include <set>
#include <string>
#include <vector>

#include "stepped.h"
#include "support/deployments.h"
#include "support/short_ttls.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

class a_cluster : public testing::Test {
 public:
  void start(const cluster_options& o, int votes = 3) {
    nodes.emplace(o).skip_guard();
    clients = load.add_team({nodes->uri(votes)});
    ASSERT_TRUE(load.is_busy(clients));
  }
  void TearDown() override { EXPECT_TRUE(load.ends_without_violation()); }

  // Waits until this master has the vote for new locks in all its lanes.
  [[nodiscard]] bool comes_to_vote(const member& master) const {
    const short_ttls limit(workload_ttl);
    const lock_manager observer(options_for({nodes->uri()}));
    return eventually(
        [&] {
          return std::ranges::any_of(observer.nodes(), [&](const node_status& n) {
            return n.address == master.address() && all_vote({n});
          });
        },
        recovery_limit);
  }

  // An attempt gives up after 5 s. A replica that loses an election holds the next one only after
  // four node timeouts.
  [[nodiscard]] static bool fails_over_to(const member& replica) {
    return eventually(
        [&] {
          replica->command({"CLUSTER", "FAILOVER"});
          return eventually([&] { return replica.is_master(); }, 6s);
        },
        recovery_limit);
  }

  member& node(std::size_t i) { return (*nodes)[i]; }

  std::optional<cluster> nodes;
  workload load;
  team clients;
};

TEST_F(a_cluster, stays_exclusive_when_a_master_is_killed_and_returns) {
  ASSERT_NO_FATAL_FAILURE(start({.replicas = 1, .node_timeout = 3s}));
  node(0)->kill();
  EXPECT_TRUE(load.gets_every_kind(clients));
  ASSERT_TRUE(comes_to_vote(node(3)));
  node(0)->start();
  ASSERT_TRUE(eventually([&] { return node(0).is_synced_replica(); }, recovery_limit));
  // Every lock now needs the promoted replica.
  node(4)->kill();
  node(1)->kill();
  EXPECT_TRUE(load.gets_every_kind(clients));
}

TEST_F(a_cluster, stays_exclusive_through_a_manual_failover_of_every_shard) {
  ASSERT_NO_FATAL_FAILURE(start({.replicas = 1, .node_timeout = 5s}));
  for (std::size_t replica = 3; replica < 6; ++replica) ASSERT_TRUE(fails_over_to(node(replica)));
  ASSERT_TRUE(comes_to_vote(node(5)));
  EXPECT_TRUE(load.gets_every_kind(clients));
}

TEST_F(a_cluster, stays_exclusive_through_a_failover_with_delay_on_every_path) {
  ASSERT_NO_FATAL_FAILURE(start({.replicas = 1, .node_timeout = 3s, .is_proxied = true}));
  for (member& one : *nodes) one.delay(15ms);
  ASSERT_TRUE(load.is_busy(clients));
  node(0)->kill();
  ASSERT_TRUE(comes_to_vote(node(3)));
  EXPECT_TRUE(load.is_busy(clients));
}

// With one vote, each replicated expiry and hash deadline is read on the new owner's clock alone.
// The offsets stay within max_clock_offset of each other.
TEST_F(a_cluster, stays_exclusive_when_the_new_masters_have_other_clocks) {  // V7
  ASSERT_NO_FATAL_FAILURE(start({.replicas = 1, .node_timeout = 5s, .each = stepped()}, 1));
  for (std::size_t replica = 3; replica < 6; ++replica) node(replica)->step_clock(700ms);
  for (const std::size_t first : {3U, 0U}) {  // to the later clocks, and back
    for (std::size_t i = first; i < first + 3; ++i) ASSERT_TRUE(fails_over_to(node(i)));
    for (std::size_t i = first; i < first + 3; ++i) ASSERT_TRUE(comes_to_vote(node(i)));
    ASSERT_TRUE(load.is_busy(clients));
  }
}

TEST_F(a_cluster, guards_a_new_master_whose_clock_is_far_ahead) {  // D4
  ASSERT_NO_FATAL_FAILURE(start({.replicas = 1, .node_timeout = 5s, .each = stepped()}));
  node(3)->step_clock(2s);
  ASSERT_TRUE(fails_over_to(node(3)));
  ASSERT_TRUE(comes_to_vote(node(3)));
  // The marker is old enough now, but a new client has not watched this clock.
  const lock_manager observer(options_for({nodes->uri()}));
  const auto is_barred = [&] {
    return std::ranges::any_of(observer.nodes(), [&](const node_status& n) {
      return n.address == node(3).address() && n.no_vote == no_vote_reason::clock_stepped;
    });
  };
  EXPECT_TRUE(eventually(is_barred));
  EXPECT_TRUE(load.is_busy(clients));
}

// Together the two have forgotten a quorum of every lock.
TEST_F(a_cluster, stays_exclusive_when_two_masters_restart_empty_and_when_all_do) {
  ASSERT_NO_FATAL_FAILURE(start({}));
  for (const std::size_t count : {2U, 3U}) {
    ASSERT_TRUE(load.is_busy(clients));
    for (std::size_t i = 0; i < count; ++i) node(i)->kill();
    for (std::size_t i = 0; i < count; ++i) node(i)->start();
    ASSERT_TRUE(comes_to_vote(node(0)));
    ASSERT_TRUE(load.gets_every_kind(clients));
  }
}

// All masters but the first answer polls, but their paused script loads keep a new client from
// sampling their clocks.
void stall_other_handshakes(cluster& nodes, std::chrono::milliseconds period) {
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    nodes[i]->require({"SCRIPT", "FLUSH"});
    nodes[i]->require({"CLIENT", "PAUSE", std::to_string(period.count()), "WRITE"});
  }
}

// With one vote, each master is a quorum.
TEST(a_cluster_with_one_stepped_clock, lets_no_new_client_in_on_that_master_alone) {  // D4, V9
  cluster nodes({.node_timeout = 1h, .each = stepped()});
  nodes.skip_guard();
  lock_manager first(options_for({nodes.uri(1)}));
  std::vector<lease> leases;
  while (keys_on(*nodes[0], "redlock:*").empty()) {
    const std::string name = std::to_string(leases.size());
    leases.push_back(first.acquire(name, {.ttl = 60s, .wait = patience}).value());
  }
  const std::string resource(leases.back().resource());
  ASSERT_TRUE(succeeded(leases.back().detach()));
  nodes[0]->step_clock(2min);
  stall_other_handshakes(nodes, 2s);
  lock_manager second(options_for({nodes.uri(1)}));
  EXPECT_TRUE(failed_with(errc::no_quorum, second.acquire(resource)));
}

TEST(a_cluster_whose_clocks_are_all_ahead, grants_a_new_clients_first_attempt) {  // D4
  cluster nodes({.node_timeout = 1h, .each = stepped()});
  for (member& node : nodes) node->step_clock(2min);
  nodes.skip_guard();
  for (int i = 0; i < 20; ++i) {
    stall_other_handshakes(nodes, 200ms);
    EXPECT_TRUE(succeeded(lock_manager(options_for({nodes.uri(1)})).acquire(std::to_string(i))));
  }
}

class a_cluster_of : public testing::TestWithParam<std::size_t> {};

INSTANTIATE_TEST_SUITE_P(, a_cluster_of, testing::Values(3, 5, 6),
                         testing::PrintToStringParamName());

// With the default TTL and timeouts.
TEST_P(a_cluster_of, shards_loses_no_lease_with_one_master) {
  constexpr std::size_t count = 256;
  cluster nodes({.shards = GetParam(), .node_timeout = 3s});
  nodes.skip_guard();
  lock_manager locks({nodes.uri()});
  std::vector<lease> leases;
  leases.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    leases.push_back(locks.acquire(std::to_string(i), {.wait = patience}).value());
  }
  std::set<std::string> tags;
  ASSERT_TRUE(eventually([&] {
    std::size_t keys = 0;
    for (member& node : nodes) {
      for (const std::string& key : keys_on(*node, "redlock:*")) {
        tags.insert(key.substr(0, key.find('}')));
        ++keys;
      }
    }
    return keys == 3 * count;
  }));
  ASSERT_EQ(tags.size(), 96U) << "the leases cover all lanes";

  nodes[0]->kill();  // also the first seed
  // A lease that lasts beyond this was renewed after the last confirmation by the dead master, and
  // after the cluster declared it failed.
  const clock::time_point outlived = clock::now() + 2 * witness_window + lock_options().ttl;
  EXPECT_TRUE(eventually(
      [&] {
        return std::ranges::all_of(
            leases, [&](const lease& l) { return !l.held() || l.expires_at() > outlived; });
      },
      recovery_limit));
  EXPECT_EQ(std::ranges::count_if(leases, &lease::held), count);
  lock_manager newcomer(options_for({nodes.uri()}));
  for (std::size_t i = 0; i < count; ++i) {
    EXPECT_TRUE(failed_with(errc::held_by_other, newcomer.acquire(std::to_string(i))));
    EXPECT_TRUE(succeeded(leases[i].release()));
    ASSERT_TRUE(succeeded(newcomer.acquire(std::to_string(i), {.wait = patience})));
  }
}

}  // namespace
}  // namespace redlock::fault
