// A cluster under load, whose slots move between masters.

#include <string>
#include <vector>

#include "migration.h"
#include "support/deployments.h"
#include "support/fair_queue.h"
#include "support/process.h"
#include "support/short_ttls.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

class resharding : public testing::Test {
 public:
  void start_clients(int votes) {
    clients = load.add_team({nodes.uri(votes)});
    ASSERT_TRUE(load.is_busy(clients));
  }
  void TearDown() override { EXPECT_TRUE(load.ends_without_violation()); }

  // Waits until the votes are on so many masters, this one included, and all count for new locks.
  [[nodiscard]] bool settles_on(std::size_t masters, const member& one) const {
    const lock_manager observer(options_for({nodes.uri()}));
    return eventually(
        [&] {
          const std::vector<node_status> seen = observer.nodes();
          return seen.size() == masters && all_vote(seen) &&
                 std::ranges::count(seen, one.address(), &node_status::address) == 1;
        },
        recovery_limit);
  }

  [[nodiscard]] std::vector<long long> third_of(std::size_t master) {
    std::vector<long long> slots = voting_slots_of(nodes[master]);
    slots.resize(slots.size() / 3);
    return slots;
  }

  const short_ttls limit{workload_ttl};
  without_guard<cluster> nodes;
  workload load;
  team clients;
};

TEST_F(resharding, among_all_masters_keeps_locks_exclusive) {
  ASSERT_NO_FATAL_FAILURE(start_clients(3));
  const std::vector all{voting_slots_of(nodes[0]), voting_slots_of(nodes[1]),
                        voting_slots_of(nodes[2])};
  for (std::size_t i = 0; i < 3; ++i) migration(nodes, nodes[i], nodes[(i + 1) % 3], all[i]).run();
  ASSERT_TRUE(settles_on(3, nodes[0]));
  EXPECT_EQ(voting_slots_of(nodes[0]), all[2]);
  EXPECT_TRUE(load.gets_every_kind(clients));
}

TEST_F(resharding, to_a_new_shard_and_back_keeps_locks_exclusive) {
  ASSERT_NO_FATAL_FAILURE(start_clients(3));
  member& added = nodes.add_node();
  const std::vector moved{third_of(0), third_of(1), third_of(2)};
  for (std::size_t i = 0; i < 3; ++i) migration(nodes, nodes[i], added, moved[i]).run();
  ASSERT_TRUE(settles_on(4, added));
  added->require({"CONFIG", "RESETSTAT"});
  ASSERT_TRUE(load.is_busy(clients));
  EXPECT_GT(added->calls("pexpire") + added->calls("del"), 0U) << "the new shard holds locks";

  for (std::size_t i = 0; i < 3; ++i) migration(nodes, added, nodes[i], moved[i]).run();
  const std::string id = cluster_id(added);
  for (std::size_t i = 0; i < 3; ++i) nodes[i]->require({"CLUSTER", "FORGET", id});
  added->kill();
  ASSERT_TRUE(settles_on(3, nodes[0]));
  EXPECT_TRUE(load.gets_every_kind(clients));
}

TEST_F(resharding, that_stalls_at_any_step_leaves_the_other_two_votes) {  // V8
  ASSERT_NO_FATAL_FAILURE(start_clients(3));
  member& added = nodes.add_node();
  migration moving(nodes, nodes[0], added, voting_slots_of(nodes[0]));
  for (const auto step : {&migration::open, &migration::move_locks, &migration::move_all_keys,
                          &migration::tell_target, &migration::tell_all}) {
    (moving.*step)();
    ASSERT_TRUE(load.is_busy(clients));
  }
  EXPECT_NE(nodes[0]->info("errorstats", "errorstat_ASK"), "") << "clients were redirected";
  ASSERT_TRUE(settles_on(3, added));
}

TEST_F(resharding, that_redis_cli_completes_keeps_locks_exclusive) {
  ASSERT_NO_FATAL_FAILURE(start_clients(1));
  member& added = nodes.add_node();
  const std::vector<long long> slots = third_of(0);
  migration moving(nodes, nodes[0], added, slots);
  moving.open();
  moving.move_locks();
  // A run fails if a client creates a key on the source during its last step.
  ASSERT_TRUE(eventually(
      [&] {
        process({"redis-cli", "--cluster", "fix", nodes[0].address(), "--cluster-yes"}).wait();
        return voting_slots_of(added) == slots;
      },
      recovery_limit));
  ASSERT_TRUE(settles_on(4, added));
  EXPECT_TRUE(load.gets_every_kind(clients));
}

// Redis has it since 8.4, and Valkey since 9.0. Set REDLOCK_TEST_SERVER to one of these.
TEST_F(resharding, by_atomic_migration_keeps_locks_exclusive) {
  member& added = nodes.add_node();
  const std::vector<long long> slots = voting_slots_of(nodes[0]);
  const std::string last = std::to_string(slots.back());
  ASSERT_NO_FATAL_FAILURE(start_clients(1));
  const auto is_unknown = [](const reply& r) {
    return r.failed() && r.text.find("unknown subcommand") != r.text.npos;
  };
  reply started = added->command({"CLUSTER", "MIGRATION", "IMPORT", "0", last});
  if (is_unknown(started)) {
    started = nodes[0]->command(
        {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", last, "NODE", cluster_id(added)});
  }
  if (is_unknown(started)) GTEST_SKIP() << "this server has no atomic slot migration";
  ASSERT_FALSE(started.failed()) << started.text;
  ASSERT_TRUE(settles_on(3, added));
  EXPECT_EQ(voting_slots_of(added), slots);
  EXPECT_TRUE(load.is_busy(clients));
}

// With one vote, no other master makes up for the lost keys. The markers then arrive intact.
TEST_F(resharding, keeps_locks_exclusive_when_the_target_loses_the_moved_locks) {  // V5
  ASSERT_NO_FATAL_FAILURE(start_clients(1));
  const team rivals = load.add_team({nodes.uri(1)});
  member& added = nodes.add_node();
  const std::string kept = "redlock:*}" + resource_name(kept_resource);
  std::size_t shard = 0;
  ASSERT_TRUE(eventually([&] { return !keys_on(*nodes[shard = (shard + 1) % 3], kept).empty(); }));
  migration moving(nodes, nodes[shard], added, voting_slots_of(nodes[shard]));
  moving.open();
  moving.move_locks();
  added->require({"FLUSHALL"});
  moving.move_all_keys();
  moving.tell_target();
  moving.tell_all();
  ASSERT_TRUE(settles_on(3, added));
  EXPECT_TRUE(load.gets_every_kind(clients));
  EXPECT_TRUE(load.gets_every_kind(rivals));
}

TEST_F(resharding, takes_a_lease_and_its_waiter_to_the_new_master) {
  lock_manager holding(options_for({nodes.uri()}));
  lock_manager waiting(options_for({nodes.uri()}));
  member& added = nodes.add_node();
  lease held = must(holding.acquire("r", {.ttl = workload_ttl, .wait = patience}));
  lock_options how = asks_when_told;
  how.ttl = workload_ttl;
  pending<lease> waiter(waiting.acquire_async("r", how));
  const auto is_listening_on = [](member& master) {
    return !keys_on(*master, "redlock-queue:redlock:*}r").empty() &&
           !master->require({"PUBSUB", "SHARDCHANNELS"}).items.empty();
  };
  std::size_t lead = 0;
  ASSERT_TRUE(eventually([&] { return is_listening_on(nodes[lead = (lead + 1) % 3]); }));

  migration(nodes, nodes[lead], added, voting_slots_of(nodes[lead])).run();
  ASSERT_TRUE(settles_on(3, added));
  EXPECT_TRUE(eventually([&] { return is_listening_on(added); }));
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
  EXPECT_FALSE(waiter.ended());
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(succeeded(waiter.take()));
}

}  // namespace
}  // namespace redlock::fault
