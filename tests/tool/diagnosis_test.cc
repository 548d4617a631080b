// What speaks against nodes that differ from sound ones in one point.

#include "diagnostics/diagnosis.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "api/messages/remedies.h"
#include "fake_survey.h"

namespace redlock::tool {
namespace {

using namespace std::chrono_literals;
using strings = std::vector<std::string>;

// Each on a machine of its own.
std::vector<node_report> sound(std::size_t count) {
  std::vector<node_report> all(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::string n = std::to_string(i);
    all[i].node = "n" + n;
    all[i].client = "redis-cli -h n" + n;
    all[i].host = "10.0.0." + n;
    all[i].info = {{"run_id", n},
                   {"role", "master"},
                   {"master_replid", n},
                   {"redis_mode", "standalone"},
                   {"maxmemory_policy", "noeviction"},
                   {"aof_enabled", "1"}};
    all[i].config = {{"appendfsync", "always"}, {"no-appendfsync-on-rewrite", "no"}};
    all[i].clock_ahead = 5s;  // this machine is wrong
    all[i].is_declared_durable = true;
  }
  return all;
}

client_view all_voting(std::size_t count) {
  client_view seen{.nodes = std::vector<node_votes>(count), .refusal = {}};
  for (node_votes& n : seen.nodes) {
    n.state = node_state::up;
    n.by_lane = {1};
  }
  return seen;
}

vote_map standalone(std::size_t count) {
  return map_votes(std::vector<endpoint>(count, "n"), std::vector<topology_poll>(count));
}

strings names(const std::vector<node_report>& all, const client_view& seen = all_voting(5),
              const std::optional<vote_map>& map = {}, const options& o = {}) {
  strings found;
  for (const finding& f : diagnose(all, map.value_or(standalone(all.size())), seen, o)) {
    found.push_back((f.severity == severity::unsafe ? "unsafe " : "weak ") + f.name +
                    (f.node.empty() ? "" : " " + f.node));
  }
  return found;
}

TEST(a_diagnosis, finds_nothing_where_nothing_is) {
  EXPECT_EQ(names(sound(3)), strings{});
  EXPECT_EQ(names(sound(5)), strings{});
}

TEST(a_diagnosis, finds_what_is_wrong_with_one_node) {
  const auto with = [](auto change) {
    std::vector<node_report> all = sound(3);
    change(all[1]);
    return names(all);
  };
  EXPECT_EQ(with([](node_report& n) { n.error = "gone"; }), strings{"unsafe unreachable n1"});
  EXPECT_EQ(with([](node_report& n) { n.info["role"] = "slave"; }), strings{"unsafe replica n1"});
  EXPECT_EQ(with([](node_report& n) { n.info["redis_mode"] = "cluster"; }),
            strings{"unsafe cluster n1"});
  EXPECT_EQ(with([](node_report& n) { n.info["run_id"] = "0"; }), strings{"unsafe duplicate n1"});
  EXPECT_EQ(with([](node_report& n) { n.info["maxmemory_policy"] = "volatile-ttl"; }),
            strings{"weak eviction n1"});
  EXPECT_EQ(with([](node_report& n) { n.info["aof_enabled"] = "0"; }),
            strings{"unsafe restart n1"});
  EXPECT_EQ(with([](node_report& n) { n.config["appendfsync"] = "everysec"; }),
            strings{"unsafe restart n1"});
  EXPECT_EQ(with([](node_report& n) { n.info["role"] = "standby"; }), strings{"unsafe replica n1"});
  EXPECT_EQ(with([](node_report& n) { n.info.erase("maxmemory_policy"); }),
            strings{"weak eviction n1"});
  EXPECT_EQ(with([](node_report& n) { n.round_trip = 600ms; }), strings{"unsafe latency n1"});
  EXPECT_EQ(with([](node_report& n) { n.config.clear(); }), strings{"unsafe restart n1"});
  EXPECT_EQ(with([](node_report& n) {
              n.info["aof_enabled"] = "0";
              n.is_declared_durable = false;
            }),
            strings{});
  EXPECT_EQ(with([](node_report& n) { n.is_declared_durable = false; }), strings{});
  EXPECT_EQ(with([](node_report& n) { n.clock_ahead = 3s; }), strings{"unsafe clock n1"});
  EXPECT_EQ(with([](node_report& n) { n.clock_ahead = 4500ms; }), strings{});
  EXPECT_EQ(with([](node_report& n) { n.clock_ahead.reset(); }), strings{});
  EXPECT_EQ(with([](node_report& n) { n.failures = {"OOM"}; }), strings{"unsafe failure n1"});
  EXPECT_EQ(with([](node_report& n) {
              n.denials = {{"+set", ""}, {"+llen", "wait in turn"}};
            }),
            (strings{"unsafe rights n1", "weak rights n1"}));
}

TEST(a_diagnosis, only_advises_to_remove_a_contradicted_durable_flag) {
  std::vector<node_report> all = sound(5);
  all[0].config["io-threads"] = "4";
  all[1].info["io_threads_active"] = "1";
  all[2].info["unexpected_error_replies"] = "3";
  all[3].config["appendonly"] = "no";
  all[4].info["connected_slaves"] = "1";
  const std::vector<finding> found = diagnose(all, standalone(5), all_voting(5), {});
  EXPECT_EQ(found.size(), 5U);
  for (const finding& f : found) {
    EXPECT_EQ(f.severity, severity::unsafe);
    EXPECT_TRUE(f.fix.starts_with("remove durable=1 from every client before")) << f.fix;
  }
  for (node_report& n : all) n.is_declared_durable = false;
  EXPECT_EQ(names(all), strings{});
}

TEST(a_diagnosis, gives_no_command_that_would_admit_a_wrong_key_prefix) {
  std::vector<node_report> all = sound(3);
  all[0].denials = {{"~redlock:*", ""}, {"+get", ""}};
  const std::vector<finding> found = diagnose(all, standalone(3), all_voting(3), {});
  ASSERT_EQ(found.size(), 2U);
  EXPECT_TRUE(found[0].fix.starts_with("likely causes: a --key-prefix")) << found[0].fix;
  for (const finding& f : found) EXPECT_EQ(f.fix.find('~'), f.fix.npos) << f.fix;
}

TEST(a_diagnosis, gives_no_order_for_a_server_of_the_wrong_kind) {
  std::vector<node_report> all = sound(3);
  all[0].info["role"] = "slave";
  all[1].info["redis_mode"] = "cluster";
  all[2].info["redis_mode"] = "sentinel";
  const std::vector<finding> found = diagnose(all, standalone(3), all_voting(3), {});
  EXPECT_EQ(found.size(), 3U);
  for (const finding& f : found) EXPECT_TRUE(f.fix.starts_with("likely causes: ")) << f.fix;
}

TEST(a_diagnosis, leaves_each_change_of_the_list_to_its_procedure) {
  std::vector<node_report> all = sound(4);
  all[1].info["run_id"] = "0";
  all[1].host = all[0].host;
  all[2].sharding = "evidence";
  all[3].deviations = {"it works"};
  const std::vector<finding> found = diagnose(all, standalone(4), all_voting(4), {});
  EXPECT_EQ(found.size(), 5U);
  for (const finding& f : found)
    EXPECT_TRUE(f.fix.ends_with("follow docs/procedures.md#change-the-node-list")) << f.fix;
}

TEST(a_diagnosis, begins_with_the_reason_why_a_node_has_no_vote) {
  std::vector<node_report> all = sound(3);
  all[1].info["maxmemory_policy"] = "volatile-ttl";
  all[1].failures = {"BUSY script", "BUSY script"};
  client_view seen = all_voting(3);
  seen.nodes[1].no_vote = no_vote_reason::restarted;
  EXPECT_EQ(names(all, seen), (strings{"unsafe failure n1", "weak fresh n1", "weak eviction n1"}));
}

TEST(a_diagnosis, names_an_old_version_before_its_symptoms) {
  std::vector<node_report> all = sound(3);
  all[0].info["redis_version"] = "6.2.0";
  all[1].info["redis_version"] = "6.0.20";
  all[2].info["redis_version"] = "10.0.1";
  EXPECT_EQ(names(all), strings{"weak version n1"});
  all[1].failures = {"ERR unknown command"};
  EXPECT_EQ(names(all), (strings{"unsafe version n1", "unsafe failure n1"}));
}

TEST(a_diagnosis, says_when_no_quorum_can_vote) {
  std::vector<node_report> all = sound(3);
  all[0].error = "gone";
  client_view seen = all_voting(3);
  EXPECT_EQ(names(all, seen), strings{"unsafe unreachable n0"});
  seen.refusal = errc::no_quorum;
  for (const auto& [why, name] : {std::pair{no_vote_reason::restarted, "weak fresh n1"},
                                  {no_vote_reason::promoted, "weak promoted n1"},
                                  {no_vote_reason::unverified, "weak unverified n1"},
                                  {no_vote_reason::clock_stepped, "unsafe clock n1"}}) {
    seen.nodes[1].no_vote = why;
    EXPECT_EQ(names(all, seen), (strings{"unsafe unreachable n0", name, "unsafe quorum"}));
  }
}

TEST(a_diagnosis, compares_few_clocks_with_that_of_this_machine) {
  std::vector<node_report> two = sound(2);
  two[1].clock_ahead = 0s;
  EXPECT_EQ(names(two), (strings{"unsafe clock n0", "weak count"}));
}

TEST(a_diagnosis, lets_this_machine_decide_between_two_equal_groups_of_clocks) {
  for (const auto wrong : {-5s, 5s}) {
    std::vector<node_report> four = sound(4);
    four[0].clock_ahead = four[1].clock_ahead = 0s;
    four[2].clock_ahead = four[3].clock_ahead = wrong;
    EXPECT_EQ(names(four), (strings{"unsafe clock n2", "unsafe clock n3", "weak count"}));
  }
}

// A client that samples the slow clock first guards the others.
TEST(a_diagnosis, blames_only_the_clock_that_is_behind) {
  std::vector<node_report> all = sound(3);
  all[2].clock_ahead = 0s;
  client_view seen = all_voting(3);
  seen.nodes[0].no_vote = seen.nodes[1].no_vote = no_vote_reason::clock_stepped;
  seen.refusal = errc::no_quorum;
  EXPECT_EQ(names(all, seen), (strings{"unsafe clock n2", "unsafe quorum"}));
}

TEST(a_diagnosis, counts_nodes_and_machines) {
  EXPECT_EQ(names(sound(4)), strings{"weak count"});
  std::vector<node_report> five = sound(5);
  five[1].host = five[0].host;
  EXPECT_EQ(names(five), strings{});
  five[2].host = five[0].host;
  EXPECT_EQ(names(five), strings{"weak host"});
}

std::vector<node_report> masters(std::size_t count, topology of) {
  std::vector<node_report> all = sound(count);
  for (node_report& n : all) {
    n.topology = of;
    n.is_declared_durable = false;
    n.info["aof_enabled"] = "0";
    if (of == topology::cluster) n.info["redis_mode"] = "cluster";
  }
  return all;
}

strings cluster_names(const std::vector<node_report>& all, const client_view& seen = all_voting(5),
                      const topology_poll& s = cluster_survey(3)) {
  options o;
  o.nodes = {fake_cluster(3)};
  return names(all, seen, map_votes(o.nodes, {s}), o);
}

TEST(a_diagnosis, gives_no_advice_for_standalone_nodes_to_other_deployments) {
  EXPECT_EQ(cluster_names(masters(3, topology::cluster)), strings{});
  EXPECT_EQ(cluster_names(masters(4, topology::cluster), all_voting(4), cluster_survey(4)),
            strings{});
  std::vector<node_report> group = masters(1, topology::sentinel);
  group[0].clock_ahead = 0s;
  EXPECT_EQ(names(group, all_voting(1)), strings{});
  group[0].info["role"] = "slave";
  EXPECT_EQ(diagnose(group, standalone(1), all_voting(1), {})[0].fix,
            "likely causes: a failover in progress, no replica that can take over");
}

TEST(a_diagnosis, finds_what_is_wrong_with_one_master_of_a_cluster) {
  std::vector<node_report> all = masters(3, topology::cluster);
  client_view seen = all_voting(3);
  seen.nodes[1].no_vote = no_vote_reason::promoted;
  for (const auto& [why, name] : {std::pair{owner_guard::unconfirmed, "unsafe unconfirmed n1"},
                                  {owner_guard::unmarked, "unsafe unmarked n1"},
                                  {owner_guard::new_owner, "weak new_owner n1"}}) {
    seen.nodes[1].ownership = why;
    EXPECT_EQ(cluster_names(all, seen), strings{name});
  }
  all[0].info["redis_version"] = "6.2.6";
  EXPECT_EQ(cluster_names(all), strings{"unsafe version n0"});
  all[0].info["redis_version"] = "7.0.0";
  all[1].config[full_coverage_setting] = "yes";
  all[2].failures = {"OOM"};
  EXPECT_EQ(cluster_names(all), (strings{"weak full_coverage n1", "unsafe failure n2"}));
}

TEST(a_diagnosis, finds_a_lane_without_a_quorum_that_the_scratch_lock_has_missed) {
  std::vector<node_report> all = masters(3, topology::cluster);
  all[0].error = "gone";
  client_view seen = all_voting(3);
  for (node_votes& n : seen.nodes) n.by_lane = {1, 1};
  EXPECT_EQ(cluster_names(all, seen), strings{"unsafe unreachable n0"});
  seen.nodes[0].by_lane = {1, 2};
  seen.nodes[1].by_lane = {1, 0};
  EXPECT_EQ(cluster_names(all, seen), (strings{"unsafe unreachable n0", "unsafe quorum"}));
}

TEST(a_diagnosis, counts_the_votes_that_a_guarded_master_has_kept) {
  client_view seen = all_voting(3);
  seen.nodes[0].by_lane = {1, 0};
  seen.nodes[1].by_lane = {0, 1};
  seen.nodes[2].by_lane = {1, 1};
  seen.nodes[0].ownership = seen.nodes[1].ownership = owner_guard::new_owner;
  seen.nodes[0].no_vote = seen.nodes[1].no_vote = no_vote_reason::promoted;
  EXPECT_EQ(cluster_names(masters(3, topology::cluster), seen),
            (strings{"weak new_owner n0", "weak new_owner n1"}));
}

TEST(a_diagnosis, minds_masters_of_a_cluster_on_one_machine_unless_they_announce_loopback) {
  std::vector<node_report> all = masters(3, topology::cluster);
  all[1].host = all[0].host;
  EXPECT_EQ(cluster_names(all), strings{"weak host"});
  all[1].host = all[0].host = "127.0.0.1";
  EXPECT_EQ(cluster_names(all), strings{});
}

// Whatever a name has in it, the line can be given to a shell.
TEST(a_diagnosis, does_not_place_an_unreachable_node_on_another_host) {
  std::vector<node_report> all = sound(3);
  all[0].host = all[1].host;
  EXPECT_TRUE(diagnose(all, standalone(3), all_voting(3), {}).back().what.starts_with("2 of 3"));
  all[2].host.clear();
  EXPECT_TRUE(
      diagnose(all, standalone(3), all_voting(3), {}).back().what.starts_with("at least 2 of 3"));
}

TEST(a_diagnosis, quotes_what_a_shell_would_read_otherwise) {
  std::vector<node_report> all = sound(3);
  all[0].user = "it's; me";
  all[0].denials = {{"~redlock-queue:*", ""}, {"+get", ""}};
  EXPECT_EQ(diagnose(all, standalone(3), all_voting(3), {})[0].fix,
            R"(redis-cli -h n0 ACL SETUSER 'it'\''s; me' '~redlock-queue:*' +get)"
            "  # save it too: ACL SAVE or CONFIG REWRITE");
}

}  // namespace
}  // namespace redlock::tool
