// `nodes --require all` as the gate between two failovers, and what the tool says during one.

#include "core/safety/lanes.h"
#include "support/deployments.h"
#include "tool/run_tool.h"

namespace redlock::live {
namespace {

constexpr const char* patient = " --connect-timeout 10s --node-timeout 4s";

outcome run_patiently(const std::string& uri, const std::string& arguments) {
  return tool(uri, arguments + patient);
}

// The guard is off, so that the gate waits for nothing but the witnesses.
outcome gate(const std::string& uri, const std::string& wait = "0s") {
  return run_patiently(uri + "&restart_guard=0", "nodes --require all --wait " + wait);
}

// Until a new master is confirmed and marked, the gate fails for that reason.
testing::AssertionResult gate_waits_because(const std::string& uri, const std::string& reason) {
  outcome last{};
  static_cast<void>(eventually(
      [&] {
        last = gate(uri);
        return last.code == 0 || last.says(reason);
      },
      2min));
  return last.is(69, {"all nodes vote, but", reason});
}

TEST(the_gate, waits_for_a_sentinel_and_an_old_master_that_have_missed_a_failover) {
  sentinel_group group({.is_proxied = true});
  group.await_discovery();
  member& old_master = group.servers()[0];
  member& lagging = group.sentinels()[2];
  const std::set others{group.sentinels()[0].host(), group.sentinels()[1].host()};
  ASSERT_TRUE(gate(group.uri(), "1m").is(0));

  lagging.block(others);
  old_master.block(others);
  group.servers()[1].block({lagging.host()});
  // The blocked paths must not deliver hellos, and the replica must not relay them.
  old_master->require({"ACL", "SETUSER", "default", "-publish"});
  ASSERT_TRUE(eventually([&] {
    return !group.sentinels()[0]->command({"SENTINEL", "FAILOVER", sentinel_group::name}).failed();
  }));
  EXPECT_TRUE(gate_waits_because(group.uri(), lagging.address() + " does not show the latest"));

  lagging->kill();
  EXPECT_TRUE(gate_waits_because(group.uri(), "the old master " + old_master.address()));
  const outcome verdict = run_patiently(group.uri(), "doctor");
  EXPECT_TRUE(verdict.says("still acts as a master"));
  EXPECT_FALSE(verdict.says("shut it down")) << "a failover may be promoting it";

  old_master->kill();
  EXPECT_TRUE(
      gate(group.uri(), "1m")
          .is(0, {"warning: Sentinel " + lagging.address() + " does not answer", "bring it back",
                  "warning: replica or old master " + old_master.address() + " does not answer",
                  "is stopped"}));
}

TEST(the_gate, waits_for_a_replaced_cluster_master_that_is_not_listed) {
  cluster nodes({.replicas = 1, .is_proxied = true});
  member& old_master = nodes[0];
  const std::string uri = nodes.uri(3, {nodes[1].address()});
  const outcome healthy = gate(uri, "1m");
  ASSERT_TRUE(healthy.is(0));
  EXPECT_FALSE(healthy.says("does not answer")) << healthy.text;

  std::set<loopback_host> others;
  for (member& one : nodes) {
    if (&one == &old_master) continue;
    one.block({old_master.host()});
    others.insert(one.host());
  }
  old_master.block(others);
  nodes[3]->require({"CLUSTER", "FAILOVER", "TAKEOVER"});
  EXPECT_TRUE(gate_waits_because(uri, old_master.address() + " does not show the latest"));

  old_master->kill();
  EXPECT_TRUE(
      gate(uri, "1m").is(0, {"warning: cluster node " + old_master.address(), "is stopped"}));
}

TEST(the_gate, waits_while_either_side_of_a_slot_migration_is_open) {
  cluster nodes;
  for (const auto& [side, state] : {std::pair{0U, "MIGRATING"}, std::pair{1U, "IMPORTING"}}) {
    ASSERT_TRUE(gate(nodes.uri(), "1m").is(0));
    nodes[side]->require({"CLUSTER", "SETSLOT", "0", state, cluster_id(nodes[1 - side])});
    EXPECT_TRUE(gate_waits_because(nodes.uri(), nodes[side].address() + " has an unfinished slot"));
    nodes[side]->require({"CLUSTER", "SETSLOT", "0", "STABLE"});
  }
}

// No node has an open migration here, so only the source's old view can hold the gate.
TEST(the_gate, waits_until_the_source_of_a_migration_has_seen_its_result) {
  cluster nodes({.shards = 5, .node_timeout = 10min, .is_proxied = true});
  member& source = nodes[0];
  const std::string uri = nodes.uri(3, {nodes[1].address()});
  ASSERT_TRUE(gate(uri, "1m").is(0));
  const std::string slot = std::to_string(core::voting_slots(3).front().number);

  std::set<loopback_host> others;
  for (std::size_t other = 1; other < nodes.size(); ++other) {
    nodes[other].block({source.host()});
    others.insert(nodes[other].host());
  }
  source.block(others);
  nodes[1]->require({"CLUSTER", "SETSLOT", slot, "IMPORTING", cluster_id(source)});
  nodes[1]->require({"CLUSTER", "SETSLOT", slot, "NODE", cluster_id(nodes[1])});
  EXPECT_TRUE(gate_waits_because(uri, source.address() + " does not show the latest"));

  for (member& one : nodes) {
    one.block({});
    one.bus_path().cut();  // A new connection begins with a message.
  }
  EXPECT_TRUE(gate(uri, "1m").is(0));
}

TEST(a_replica_that_cannot_sync, is_named_before_it_holds_up_a_failover) {
  sentinel_group group;
  group.await_discovery();
  member& replica = group.servers()[1];
  replica->configure("masterauth", "wrong");
  replica->require({"CLIENT", "KILL", "TYPE", "master"});
  EXPECT_TRUE(gate(group.uri(), "1m").is(0, {replica.address() + " is not in sync"}));
  EXPECT_TRUE(run_patiently(group.uri(), "doctor --json").says("replica_sync"));
  EXPECT_TRUE(run_patiently(group.uri(), "doctor").says("likely causes: an unreachable master"));
}

TEST(a_failover_leader, is_named_by_nodes_and_doctor) {
  sentinel_group group({.replicas = 2});
  group.await_discovery();
  // Whichever replica is not promoted cannot sync.
  for (member& one : group.servers()) one->configure("masterauth", "wrong");
  group.sentinels()[0]->require(
      {"SENTINEL", "SET", sentinel_group::name, "failover-timeout", "600000"});
  ASSERT_TRUE(group.begin_failover(0));
  for (std::size_t other = 1; other < 3; ++other) {
    ASSERT_TRUE(eventually(
        [&] {
          return group.shown(other, "config-epoch") != "0" && !group.shown(other, "runid").empty();
        },
        2min));
  }
  const std::string leader = group.sentinels()[0].address();
  const std::string uri = group.uri() + "&restart_guard=0";

  EXPECT_TRUE(gate_waits_because(group.uri(), "led by Sentinel " + leader));
  EXPECT_TRUE(run_patiently(uri, "nodes").is(0, {leader + " leads a failover"}));
  EXPECT_TRUE(run_patiently(uri, "nodes --json").says("\"failover_leaders\":[\"" + leader));
  EXPECT_TRUE(run_patiently(uri, "doctor --json").says("\"failover_leader\",\"node\":\"" + leader));

  for (std::size_t down = 1; down < 3; ++down) {
    group.sentinels()[down]->kill();
    EXPECT_TRUE(run_patiently(uri, "nodes").is(69, {leader + " leads a failover"}));
    EXPECT_TRUE(run_patiently(uri, "doctor").says(leader + " leads a failover"));
  }
}

TEST(doctor, notes_that_three_votes_need_no_automatic_failover) {
  cluster nodes({.replicas = 1});
  nodes.skip_guard();
  const std::string advice = "cluster-replica-no-failover yes";
  EXPECT_FALSE(run_patiently(nodes.uri(1), "doctor").says(advice));
  for (std::size_t left = nodes.size(); left > 0; --left) {  // the replicas first
    EXPECT_TRUE(run_patiently(nodes.uri(3), "doctor").is(0, {advice, "Other data"}));
    nodes[left - 1]->configure("cluster-replica-no-failover", "yes");
  }
  EXPECT_FALSE(run_patiently(nodes.uri(3), "doctor").says(advice));
}

}  // namespace
}  // namespace redlock::live
