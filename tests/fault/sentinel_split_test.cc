// A Sentinel group with two masters, both of which accept writes.

#include <deque>
#include <optional>

#include "partition.h"
#include "support/deployments.h"
#include "support/short_ttls.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

// The old master keeps one replica and one Sentinel. The two other Sentinels promote the other
// replica.
class a_split_sentinel_group : public testing::Test {
 public:
  void start_clients(const std::string& old_uri, const std::string& new_uri) {
    group.skip_guard();
    old_side = load.add_team({old_uri}, new_host());
    ASSERT_TRUE(eventually([&] { return old_side.is_keeping(); }));
    new_side = load.add_team({new_uri}, new_host());
    group.await_discovery();
    old_master->configure("min-replicas-to-write", "1");
    ASSERT_TRUE(load.gets_every_kind(new_side));
    ASSERT_TRUE(load.is_busy(old_side));
  }

  void split() {
    std::deque<member>& sentinels = group.sentinels();
    cut.emplace(side{{&old_master, &group.servers()[2], &sentinels[0]}, {old_side.host}},
                side{{&new_master, &sentinels[1], &sentinels[2]}, {new_side.host}});
    group.hasten_failover();
    ASSERT_TRUE(eventually([&] { return &group.master(1) == &new_master; }, recovery_limit));
  }

  // With min-replicas-to-write, the write also shows that the old master still has its replica.
  void expect_two_masters() {
    EXPECT_TRUE(cut->is_tight());
    EXPECT_EQ(&group.master(0), &old_master);
    EXPECT_EQ(&group.master(1), &new_master);
    EXPECT_TRUE(accepts_writes(old_master, "old"));
    EXPECT_TRUE(accepts_writes(new_master, "new"));
  }

  sentinel_group group{{.replicas = 2, .is_proxied = true}};
  member& old_master = group.servers()[0];
  member& new_master = group.servers()[1];
  workload load;
  team old_side;
  team new_side;
  std::optional<partition> cut;
};

// The parameter is the ttl_limit in seconds, or 0.
class a_guarded_split_sentinel_group : public a_split_sentinel_group,
                                       public testing::WithParamInterface<int> {
 public:
  a_guarded_split_sentinel_group() { load.set_ttl_limit(std::chrono::seconds{GetParam()}); }
};

INSTANTIATE_TEST_SUITE_P(ttl_limit, a_guarded_split_sentinel_group, testing::Values(0, 10));

TEST_P(a_guarded_split_sentinel_group, grants_locks_only_on_the_side_of_most_sentinels) {
  ASSERT_NO_FATAL_FAILURE(start_clients(group.uri(), group.uri()));
  // This client wakes up with old confirmations, and with a connection to the old master.
  client& paused = *old_side.wanderers[0];
  paused.stop();
  ASSERT_NO_FATAL_FAILURE(split());
  ASSERT_TRUE(eventually([&] { return new_side.is_keeping(); }, recovery_limit));
  ASSERT_TRUE(load.gets_every_kind(new_side));
  EXPECT_FALSE(old_side.is_keeping());

  paused.cont();
  const std::uint64_t paused_grants = paused.written().grants;
  const std::uint64_t others_grants = old_side.grants() - paused_grants;
  ASSERT_TRUE(load.is_busy(new_side));
  EXPECT_LE(paused.written().grants, paused_grants + 1) << "one may have preceded the pause";
  EXPECT_EQ(old_side.grants() - paused.written().grants, others_grants);
  expect_two_masters();

  cut.reset();
  EXPECT_TRUE(load.gets_every_kind(old_side));
  EXPECT_TRUE(load.ends_without_violation());
}

// The control for the test above. Each client has only a witness that agrees with its master, which
// leaves the markers and their waits.
TEST_F(a_split_sentinel_group, has_two_holders_without_witnesses) {
  ASSERT_NO_FATAL_FAILURE(start_clients(group.uri({group.sentinels()[0].address()}),
                                        group.uri({group.sentinels()[1].address()})));
  ASSERT_NO_FATAL_FAILURE(split());
  EXPECT_FALSE(load.stays_exclusive_for(recovery_limit));
  expect_two_masters();
}

// The replies name the old master, but they answer polls that were sent before it was replaced.
TEST(delayed_witness_replies, do_not_confirm_a_replaced_master) {  // V4
  const short_ttls limit(workload_ttl);
  sentinel_group group({.is_proxied = true});
  member& old_master = group.servers()[0];
  group.skip_guard();
  group.await_discovery();
  std::deque<proxy> paths;
  std::vector<std::string> addresses;
  for (const member& sentinel : group.sentinels()) {
    addresses.push_back(paths.emplace_back(sentinel->port()).name());
  }
  options never_hung = options_for({group.uri(addresses)});
  never_hung.hung_timeout = recovery_limit * 2;
  lock_manager misled(never_hung);
  ASSERT_TRUE(succeeded(misled.acquire("r", {.ttl = workload_ttl, .wait = patience})));
  for (proxy& path : paths) path.hold(direction::replies);
  for (proxy& path : paths) {
    ASSERT_TRUE(eventually([&] { return path.held(direction::replies) > 0; }));
  }

  std::set<loopback_host> servers{group.servers()[1].host()};
  for (const member& sentinel : group.sentinels()) servers.insert(sentinel.host());
  old_master.block(servers);
  group.hasten_failover();
  for (std::size_t i = 0; i < paths.size(); ++i) {
    ASSERT_TRUE(eventually([&] { return &group.master(i) != &old_master; }, recovery_limit));
  }
  lock_manager informed(options_for({group.uri()}));
  const lease held = must(informed.acquire("r", {.ttl = workload_ttl, .wait = recovery_limit}));

  for (proxy& path : paths) {
    path.hold(direction::requests);
    path.pass(direction::replies);
  }
  // The client polls again only when it has the reply to its last poll.
  for (proxy& path : paths) {
    ASSERT_TRUE(eventually([&] { return path.held(direction::requests) > 0; }));
  }
  EXPECT_TRUE(failed_with(errc::no_quorum, misled.acquire("r", {.ttl = workload_ttl})));
  EXPECT_EQ(misled.nodes()[0].address, old_master.address());
  EXPECT_EQ(misled.nodes()[0].ownership, owner_guard::unconfirmed);
  EXPECT_TRUE(accepts_writes(old_master, "old"));
}

}  // namespace
}  // namespace redlock::fault
