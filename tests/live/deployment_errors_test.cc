// Mistakes in the setup of a Sentinel group or a cluster give errors that name their cause.

#include <string>
#include <vector>

#include "deployment_acl.h"
#include "support/deployments.h"
#include "support/fake_server.h"
#include "support/proxy.h"

namespace redlock::live {
namespace {

// Succeeds if acquires come to fail with `code`, and with `cause` in their message. None may
// succeed.
testing::AssertionResult fails_naming(errc code, const std::string& cause, lock_manager& locks) {
  result<lease> last = errc::shut_down;
  const bool named = eventually([&] {
    last = locks.acquire("orders");
    return last ||
           (last.error().code() == code && last.error().message().find(cause) != std::string::npos);
  });
  if (last) return testing::AssertionFailure() << "the lock was granted";
  if (named) return testing::AssertionSuccess();
  return testing::AssertionFailure()
         << to_string(last.error().code()) << ": " << last.error().message();
}

testing::AssertionResult fails_naming(errc code, const std::string& cause,
                                      std::vector<endpoint> nodes) {
  lock_manager locks(options_for(std::move(nodes)));
  return fails_naming(code, cause, locks);
}

TEST(a_sentinel_uri, with_a_wrong_group_name_says_so) {
  endpoint node(shared_group().uri());
  node.master_name = "typo";
  EXPECT_TRUE(fails_naming(errc::bad_configuration, "monitors no group named 'typo'", {node}));
}

TEST(a_sentinel_uri, needs_the_passwords_of_both_the_sentinels_and_the_master) {
  sentinel_group group(
      {.replicas = 0, .each = {.password = "for-data"}, .sentinel_password = "for-sentinels"});
  group.skip_guard();
  const endpoint right(group.uri());
  EXPECT_TRUE(succeeded(lock_manager(options_for({right})).acquire("r")));
  for (const char* password : {"", "for-data"}) {
    endpoint wrong = right;
    wrong.sentinel_password = password;
    EXPECT_TRUE(fails_naming(errc::bad_configuration, "sentinel_password", {wrong}));
  }
  endpoint wrong = right;
  wrong.password = "for-sentinels";
  EXPECT_TRUE(fails_naming(errc::bad_configuration, "WRONGPASS", {wrong}));
}

TEST(a_sentinel_uri, counts_a_sentinel_with_two_addresses_once) {  // V3
  sentinel_group& group = shared_group();
  const member& first = group.sentinels()[0];
  const proxy alias(first.port());
  proxy second(group.sentinels()[1].port());
  second.refuse();
  lock_manager locks(options_for({group.uri({first.address(), alias.name(), second.name()})}));
  EXPECT_TRUE(fails_naming(errc::no_quorum, "have the same ID", locks));
  EXPECT_GT(alias.passed(direction::replies), 0U);
  second.accept();
  EXPECT_TRUE(succeeded(locks.acquire("orders", {.wait = patience})));
}

TEST(a_sentinel_uri, names_an_unreachable_master) {
  sentinel_group group({.replicas = 0, .sentinels = 1, .is_proxied = true});
  group.master().block({1});  // the client's host, but not the Sentinel's
  EXPECT_TRUE(fails_naming(errc::no_quorum, group.master().address(), {group.uri()}));
}

TEST(a_sentinel_uri, names_a_missing_permission) {
  sentinel_group& group = shared_group();
  for (const std::string command : {"master", "myid"}) {
    const endpoint node = with_documented_acl(group);
    for (const member& sentinel : group.sentinels()) {
      sentinel->require({"ACL", "SETUSER", "observer", "-sentinel|" + command});
    }
    EXPECT_TRUE(fails_naming(errc::bad_configuration, "sentinel|" + command, {node}));
  }
  const endpoint node = with_documented_acl(group);
  add_locker(*group.master(), {"-info"});
  EXPECT_TRUE(fails_naming(errc::bad_configuration, "INFO", {node}));
}

TEST(a_sentinel_uri, names_a_sentinel_that_is_too_old) {
  // The replies to PING, the name, the ID and the poll.
  const fake_server old([](std::string_view) {
    return "+PONG\r\n+OK\r\n-ERR Unknown sentinel subcommand 'MYID'\r\n*0\r\n";
  });
  const std::string uri = "redis+sentinel://" + endpoint(old.uri()).name() + "?master=locks";
  EXPECT_TRUE(fails_naming(errc::bad_configuration, "Redis 6.2", {endpoint(uri)}));
}

TEST(a_sentinel_uri, that_names_a_master_shows_the_right_uri) {
  const std::string master = shared_group().master().address();
  EXPECT_TRUE(
      fails_naming(errc::bad_configuration, "redis://" + master, {shared_group().uri({master})}));
}

TEST(a_standalone_uri, that_names_a_sentinel_or_a_cluster_node_shows_the_right_uri) {
  EXPECT_TRUE(fails_naming(errc::bad_configuration, "redis+sentinel://",
                           {shared_group().sentinels()[0]->uri()}));
  EXPECT_TRUE(
      fails_naming(errc::bad_configuration, "redis+cluster://", {shared_cluster()[0]->uri()}));
}

TEST(a_standalone_uri, that_names_a_sentinel_without_the_right_to_info_shows_the_right_uri) {
  const endpoint group = with_documented_acl(shared_group());
  endpoint node(shared_group().sentinels()[0]->uri());
  node.username = group.sentinel_username;
  node.password = group.sentinel_password;
  EXPECT_TRUE(fails_naming(errc::bad_configuration, "redis+sentinel://", {node}));
}

TEST(a_node_list, counts_a_group_with_two_entries_once) {  // D1
  sentinel_group& group = shared_group();
  EXPECT_TRUE(fails_naming(
      errc::bad_configuration, "same server",
      {group.uri({group.sentinels()[0].address()}), group.uri({group.sentinels()[1].address()})}));
}

TEST(a_node_list, counts_a_cluster_with_two_entries_once) {  // D1
  cluster& nodes = shared_cluster();
  EXPECT_TRUE(
      fails_naming(errc::bad_configuration, "same server",
                   {nodes.uri(1, {nodes[0].address()}), nodes.uri(1, {nodes[1].address()})}));
}

TEST(a_cluster_uri, finds_all_masters_from_one_reachable_seed) {
  cluster& nodes = shared_cluster();
  const reserved_port nobody;
  const std::string dead = "127.0.0.1:" + std::to_string(nobody.number());
  lock_manager locks(options_for({nodes.uri(3, {dead, nodes[2].address()})}));
  EXPECT_TRUE(succeeded(locks.acquire("orders")));
  EXPECT_TRUE(eventually([&] { return all_vote(locks.nodes()); }));
  EXPECT_EQ(locks.nodes().size(), 3U);
}

TEST(a_cluster_uri, names_a_missing_permission) {
  cluster& nodes = shared_cluster();
  for (const auto& [right, cause] : {std::pair{"-cluster|nodes", "cluster|nodes"},
                                     {"-cluster|myid", "cluster|myid"},
                                     {"-info", "INFO"}}) {
    const endpoint listed = with_documented_acl(nodes, 3);
    for (const member& node : nodes) node->require({"ACL", "SETUSER", "locker", right});
    EXPECT_TRUE(fails_naming(errc::bad_configuration, cause, {listed}));
  }
}

TEST(a_cluster_uri, names_an_unreachable_announced_address) {
  cluster nodes({.shards = 1, .is_proxied = true});
  nodes[0].path().refuse();
  EXPECT_TRUE(
      fails_naming(errc::no_quorum, nodes[0].address(), {nodes.uri(3, {nodes[0]->name()})}));
}

TEST(a_sentinel_that_cannot_log_in, is_not_taken_for_a_failover) {
  sentinel_group group({.replicas = 0, .sentinels = 1, .each = {.password = "p"}});
  member& sentinel = group.sentinels()[0];
  sentinel->require({"SENTINEL", "REMOVE", sentinel_group::name});
  sentinel->require({"SENTINEL", "MONITOR", sentinel_group::name, "127.0.0.1",
                     std::to_string(group.servers()[0].port()), "1"});
  lock_manager locks(options_for({group.uri()}));
  EXPECT_TRUE(fails_naming(errc::no_quorum, "cannot log in (auth-pass)", locks));
  EXPECT_FALSE(has_text(locks.acquire("r").error().message(), "failover"));
}

TEST(a_cluster_uri, with_seeds_of_two_clusters_grants_nothing) {
  cluster other({.shards = 1});
  other.skip_guard();
  cluster& nodes = shared_cluster();
  lock_manager locks(options_for({nodes.uri(3, {nodes[0].address(), other[0].address()})}));
  // The faster cluster may be confirmed before the other one has answered.
  EXPECT_TRUE(eventually([&] {
    return std::ranges::all_of(locks.nodes(), [](const node_status& n) {
      return n.last_error.find("two clusters") != std::string::npos;
    });
  }));
  EXPECT_TRUE(fails_naming(errc::no_quorum, "two clusters", locks));
}

// The third master announces the other cluster's address, as if that had taken over its own.
TEST(a_cluster_uri, never_leads_to_another_cluster_at_a_reused_address) {  // V3
  cluster other({.shards = 1});
  without_guard<cluster> nodes;
  lock_manager locks(options_for({nodes.uri(3, {nodes[0].address()})}));
  const lease held = must(locks.acquire("orders", {.wait = patience}));
  other[0]->require({"CONFIG", "RESETSTAT"});
  nodes[2]->configure("cluster-announce-port", std::to_string(other[0].port()));
  ASSERT_TRUE(eventually([&] { return other[0]->calls("cluster|nodes") >= 2; }, 2 * patience));
  EXPECT_TRUE(succeeded(locks.acquire("invoices", {.wait = patience})));
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(keys_on(*other[0], "*owner").empty());
}

// After a restart at a new IP address, a node still shows its old one in its own line.
TEST(a_cluster_uri, prefers_the_address_by_which_other_nodes_know_a_master) {
  cluster nodes({.is_proxied = true});
  nodes.skip_guard();
  nodes[0].bus_path().block({nodes[1].host(), nodes[2].host()});
  for (const std::size_t i : {1U, 2U}) nodes[i].bus_path().block({nodes[0].host()});
  const reserved_port nobody;
  nodes[0]->configure("cluster-announce-port", std::to_string(nobody.number()));
  const lock_manager locks(options_for({nodes.uri(3, {nodes[0].address()})}));
  EXPECT_TRUE(eventually([&] { return locks.nodes().size() == 3 && all_vote(locks.nodes()); }));
}

}  // namespace
}  // namespace redlock::live
