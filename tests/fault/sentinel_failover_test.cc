// A Sentinel group under load, whose master dies, restarts or is replaced.

#include "support/deployments.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

class a_sentinel_group : public testing::Test {
 public:
  void SetUp() override {
    group.skip_guard();
    clients = load.add_team({group.uri()});
    group.await_discovery();
    ASSERT_TRUE(load.is_busy(clients));
    ASSERT_TRUE(eventually([&] { return clients.is_keeping(); }));
  }
  void TearDown() override { EXPECT_TRUE(load.ends_without_violation()); }

  // Sentinel refuses until it has heard enough of the replica.
  [[nodiscard]] bool fails_over_by_hand() {
    return eventually(
        [&] {
          const member& sentinel = group.sentinels()[0];
          return !sentinel->command({"SENTINEL", "FAILOVER", sentinel_group::name}).failed();
        },
        recovery_limit);
  }

  // The wait of a new owner outlasts every lease, so later grants are the new owner's.
  [[nodiscard]] testing::AssertionResult recovers(std::uint64_t losses_before) {
    if (!eventually([&] { return keeper_losses() > losses_before; }, recovery_limit)) {
      return testing::AssertionFailure() << "a lease outlived its master";
    }
    if (!eventually([&] { return clients.is_keeping(); }, recovery_limit)) {
      return testing::AssertionFailure() << "the lock is not granted again";
    }
    return load.gets_every_kind(clients);
  }
  [[nodiscard]] std::uint64_t keeper_losses() const { return clients.keeper->written().losses; }

  sentinel_group group;
  member& first = group.servers()[0];
  member& second = group.servers()[1];
  workload load;
  team clients;
};

TEST_F(a_sentinel_group, stays_exclusive_when_its_master_is_killed_and_returns) {
  const std::uint64_t losses = keeper_losses();
  first->kill();
  group.hasten_failover();
  ASSERT_TRUE(recovers(losses));
  EXPECT_TRUE(second.is_master());
  first->start();  // empty, and a master until the Sentinels correct it
  ASSERT_TRUE(first.is_master());
  EXPECT_TRUE(load.is_busy(clients));
  // A replica gets the effects of scripts, so only a client can have called one there.
  EXPECT_EQ(first->calls("evalsha") + first->calls("eval"), 0U);
}

TEST_F(a_sentinel_group, stays_exclusive_when_its_master_restarts_empty) {
  const std::uint64_t losses = keeper_losses();
  first->restart();
  ASSERT_TRUE(recovers(losses));
  EXPECT_EQ(&group.master(), &first);
}

// One Sentinel promotes the replica without the others, and the old master runs on for a while.
TEST_F(a_sentinel_group, stays_exclusive_through_a_manual_failover) {
  const std::uint64_t losses = keeper_losses();
  ASSERT_TRUE(fails_over_by_hand());
  ASSERT_TRUE(eventually([&] { return &group.master(1) == &second; }, recovery_limit));
  ASSERT_TRUE(recovers(losses));
}

TEST_F(a_sentinel_group, needs_a_majority_of_its_sentinels_and_no_more) {  // V4
  group.sentinels()[0]->kill();
  ASSERT_TRUE(load.stays_exclusive_for(witness_window));
  ASSERT_TRUE(load.gets_every_kind(clients));

  group.sentinels()[1]->kill();
  ASSERT_TRUE(eventually([&] { return !clients.is_keeping(); }));
  EXPECT_TRUE(failed_with(errc::no_quorum, lock_manager(options_for({group.uri()})).acquire("r")));

  group.sentinels()[0]->start();
  EXPECT_TRUE(load.gets_every_kind(clients));
}

}  // namespace
}  // namespace redlock::fault
