// A node list of two Sentinel groups and a cluster, with delay on every path, under load.

#include <string>
#include <vector>

#include "support/deployments.h"
#include "support/short_ttls.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

class a_mixed_list : public testing::Test {
 public:
  void SetUp() override {
    for (sentinel_group* group : {&first, &second}) {
      group->skip_guard();
      group->await_discovery();
      for (member& server : group->servers()) server.delay(each_way);
      for (member& sentinel : group->sentinels()) sentinel.delay(each_way);
    }
    third.skip_guard();
    for (member& node : third) node.delay(each_way);
    clients = load.add_team({first.uri(), second.uri(), third.uri(1)});
    ASSERT_TRUE(load.is_busy(clients));
  }
  void TearDown() override { EXPECT_TRUE(load.ends_without_violation()); }

  // Waits until the group's replica has its vote for new locks.
  [[nodiscard]] static bool replica_comes_to_vote(sentinel_group& group) {
    const short_ttls limit(workload_ttl);
    const lock_manager observer(options_for({group.uri()}));
    return eventually(
        [&] {
          const std::vector<node_status> seen = observer.nodes();
          return all_vote(seen) && seen[0].address == group.servers()[1].address();
        },
        recovery_limit);
  }

  static constexpr std::chrono::milliseconds each_way{10};

  sentinel_group first{{.is_proxied = true}};
  sentinel_group second{{.is_proxied = true}};
  cluster third{{.is_proxied = true}};
  workload load;
  team clients;
};

TEST_F(a_mixed_list, grants_locks_while_one_group_after_the_other_has_no_master) {
  for (sentinel_group* group : {&first, &second}) {
    group->servers()[0]->kill();
    // The second time, every lock needs the first group's promoted replica.
    ASSERT_TRUE(load.is_busy(clients));
    group->hasten_failover();
    ASSERT_TRUE(replica_comes_to_vote(*group));
  }
}

// The two replicas then are a quorum that has lost its locks.
TEST_F(a_mixed_list, stays_exclusive_when_two_groups_fail_over_to_empty_replicas) {
  for (sentinel_group* group : {&first, &second}) {
    group->servers()[0]->require({"FLUSHALL"});
    ASSERT_TRUE(eventually([&] { return group->servers()[1]->calls("flushall") == 1; }));
    group->servers()[0]->kill();
    group->hasten_failover();
  }
  ASSERT_TRUE(replica_comes_to_vote(first));
  ASSERT_TRUE(replica_comes_to_vote(second));
  for (member& node : third) node->kill();
  EXPECT_TRUE(load.gets_every_kind(clients));
}

}  // namespace
}  // namespace redlock::fault
