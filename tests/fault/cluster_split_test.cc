// A cluster in which a replica takes over a shard whose master still accepts writes.

#include <optional>
#include <string>

#include "partition.h"
#include "support/deployments.h"
#include "support/markers.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

class a_split_cluster : public testing::Test {
 public:
  void start(std::chrono::milliseconds node_timeout, int votes) {
    // A failover of the other shards would be a second one, which the promise excludes.
    const server_options each{.arguments = {"--cluster-replica-no-failover", "yes"}};
    nodes.emplace(cluster_options{
        .replicas = 1, .node_timeout = node_timeout, .each = each, .is_proxied = true});
    nodes->skip_guard();
    old_side = load.add_team({nodes->uri(votes)}, new_host());
    ASSERT_TRUE(eventually([&] { return old_side.is_keeping(); }));
    new_side = load.add_team({nodes->uri(votes)}, new_host());
    ASSERT_TRUE(load.gets_every_kind(new_side));
    ASSERT_TRUE(load.is_busy(old_side));
  }

  // Shard 0 has a master on each side, so each side has a majority of its own list of masters.
  void split_evenly() {
    cut.emplace(side{{&node(0), &node(1), &node(4)}, {old_side.host}},
                side{{&node(3), &node(2), &node(5)}, {new_side.host}});
    node(3)->require({"CLUSTER", "FAILOVER", "TAKEOVER"});
  }

  void expect_two_masters(std::size_t shard) {
    const std::string marker = marker_keys(node(shard)).at(0);
    const std::string key = marker.substr(marker.find('{'));
    EXPECT_TRUE(cut->is_tight());
    EXPECT_TRUE(eventually([&] { return accepts_writes(node(shard), key); }));
    EXPECT_TRUE(eventually([&] { return accepts_writes(node(shard + 3), key); }));
  }

  void expect_recovery(std::size_t shard) {
    cut.reset();
    EXPECT_TRUE(eventually([&] { return !node(shard).is_master(); }, recovery_limit));
    EXPECT_TRUE(load.gets_every_kind(old_side));
    EXPECT_TRUE(load.gets_every_kind(new_side));
    EXPECT_TRUE(load.ends_without_violation());
  }

  member& node(std::size_t i) { return (*nodes)[i]; }

  std::optional<cluster> nodes;
  workload load;
  team old_side;
  team new_side;
  std::optional<partition> cut;
};

// The parameter is the ttl_limit in seconds, or 0.
class a_guarded_split_cluster : public a_split_cluster, public testing::WithParamInterface<int> {
 public:
  a_guarded_split_cluster() { load.set_ttl_limit(std::chrono::seconds{GetParam()}); }
};

INSTANTIATE_TEST_SUITE_P(ttl_limit, a_guarded_split_cluster, testing::Values(0, 10));

// The new master has only one witness besides itself, so it gets no marker.
TEST_P(a_guarded_split_cluster,
       with_a_majority_on_both_sides_grants_locks_only_on_the_old_one) {  // V6
  ASSERT_NO_FATAL_FAILURE(start(3s, 3));
  split_evenly();
  ASSERT_TRUE(eventually([&] { return !new_side.is_keeping(); }));
  ASSERT_TRUE(load.stays_exclusive_for(load.guard()));
  const std::uint64_t grants = new_side.grants();
  ASSERT_TRUE(load.stays_exclusive_for(witness_window));
  EXPECT_TRUE(load.gets_every_kind(old_side));
  EXPECT_EQ(new_side.grants(), grants);
  expect_two_masters(0);
  expect_recovery(0);
}

// The control for the test above. The test writes the markers as a client without witnesses would,
// which leaves only their waits.
TEST_F(a_split_cluster, has_two_holders_if_markers_are_written_without_witnesses) {
  ASSERT_NO_FATAL_FAILURE(start(3s, 3));
  split_evenly();
  const member& promoted = node(3);
  const std::string info = promoted->require({"CLUSTER", "INFO"}).text;
  const std::string field = "cluster_my_epoch:";
  const std::string marker =
      promoted->info("server", "run_id") + ' ' + promoted->info("replication", "master_replid") +
      ' ' + std::to_string(std::stoull(info.substr(info.find(field) + field.size()))) + ' ' +
      promoted->require({"TIME"}).items.at(0).text + "000";
  for (const std::string& key : marker_keys(promoted)) {
    ASSERT_TRUE(eventually([&] { return !promoted->command({"SET", key, marker}).failed(); }));
  }
  EXPECT_FALSE(load.stays_exclusive_for(recovery_limit));
  expect_two_masters(0);
}

// With one vote, the old master alone would be a quorum, until its node timeout. A longer timeout
// would slow the recovery, since Valkey reconnects the bus only ten times in each.
TEST_P(a_guarded_split_cluster, takes_the_vote_from_an_isolated_master) {  // V4
  ASSERT_NO_FATAL_FAILURE(start(2min, 1));
  std::size_t shard = 0;
  ASSERT_TRUE(eventually([&] {
    shard = (shard + 1) % 3;
    return !keys_on(*node(shard), "redlock:*}" + resource_name(kept_resource)).empty();
  }));
  side rest{{}, {new_side.host}};
  for (member& other : *nodes) {
    if (&other != &node(shard)) rest.servers.push_back(&other);
  }
  cut.emplace(side{{&node(shard)}, {old_side.host}}, rest);
  node(shard + 3)->require({"CLUSTER", "FAILOVER", "TAKEOVER"});
  ASSERT_TRUE(load.stays_exclusive_for(load.guard()));
  ASSERT_TRUE(eventually([&] { return !old_side.is_keeping(); }));
  ASSERT_TRUE(eventually([&] { return new_side.is_keeping(); }, recovery_limit));
  const std::uint64_t grants = old_side.grants();
  EXPECT_TRUE(load.is_busy(new_side));
  EXPECT_EQ(old_side.grants(), grants);
  expect_two_masters(shard);
  expect_recovery(shard);
}

}  // namespace
}  // namespace redlock::fault
