// What doctor says about replicas, and about addresses that were announced.

#include "support/authority.h"
#include "support/deployments.h"
#include "tool/run_tool.h"

namespace redlock::live {
namespace {

TEST(doctor, checks_the_replicas_of_a_sentinel_group) {
  const authority ca;
  const std::string good = ca.issue("good", "IP:127.0.0.1");
  sentinel_group group(
      {.sentinels = 1, .each = {.password = "p", .certificate = good, .authority = ca.file()}});
  group.skip_guard();
  group.await_discovery();
  member& replica = group.servers()[1];
  const auto doctor = [&] { return tool(group.uri(), "doctor --json --tls-ca " + ca.file()); };
  const auto use = [&](const std::string& file) {
    replica->require({"CONFIG", "SET", "tls-cert-file", file, "tls-key-file", file});
  };
  const outcome healthy = doctor();
  EXPECT_FALSE(healthy.says("replica")) << healthy.text;

  replica->configure("maxmemory-policy", "allkeys-lru");
  EXPECT_TRUE(doctor().is(0, {"replica_eviction", replica.address()}));
  group.sentinels()[0]->require({"ACL", "SETUSER", "default", "-sentinel|replicas"});
  EXPECT_TRUE(doctor().is(0, {"replica_eviction", replica.address()})) << "the master names it";
  group.sentinels()[0]->require({"ACL", "SETUSER", "default", "+@all"});
  replica->set_password("other");
  EXPECT_TRUE(doctor().is(1, {"replica_unreachable", "password"}));
  use(ca.issue("bad", "DNS:elsewhere"));
  EXPECT_TRUE(doctor().is(1, {"replica_unreachable", "expected 127.0.0.1"}));
  replica->kill();
  EXPECT_TRUE(doctor().is(
      0, {"announced as " + replica.address() + " by " + group.sentinels()[0].address()}));
}

TEST(doctor, says_if_no_replica_can_be_promoted) {
  const auto lacks_successor = [](const sentinel_group& group) {
    const outcome said = tool(group.uri(), "doctor --json --connect-timeout 20s");
    return said.says(R"("severity":"weak","finding":"no_replica")");
  };
  EXPECT_TRUE(lacks_successor(sentinel_group({.replicas = 0, .sentinels = 1})));

  sentinel_group group({.replicas = 2, .sentinels = 1});
  group.await_discovery();
  group.servers()[1]->kill();
  EXPECT_TRUE(eventually([&] { return !lacks_successor(group); }));
  group.servers()[2]->configure("replica-priority", "0");
  // The Sentinel asks for INFO on its new connection.
  group.servers()[2]->require({"CLIENT", "KILL", "TYPE", "normal"});
  EXPECT_TRUE(eventually([&] {
    const reply rows =
        group.sentinels()[0]->require({"SENTINEL", "REPLICAS", sentinel_group::name});
    return std::ranges::any_of(rows.items, [](const reply& row) {
      return std::ranges::find(row.items, "slave-priority", &reply::text)[1].text == "0";
    });
  }));
  EXPECT_TRUE(lacks_successor(group));
}

TEST(doctor, follows_the_addresses_that_a_client_uses_in_a_cluster) {
  cluster nodes({.replicas = 1, .is_proxied = true});
  nodes.skip_guard();
  const std::string flags = " --connect-timeout 10s --node-timeout 4s";
  nodes[4]->configure("maxmemory-policy", "allkeys-lru");
  EXPECT_TRUE(tool(nodes.uri(), "doctor" + flags).is(0, {nodes[4].address() + "  is a replica"}));
  nodes[4]->configure("maxmemory-policy", "noeviction");

  nodes[1].path().refuse();
  const std::string uri = nodes.uri(3, {nodes[0].address()});
  EXPECT_TRUE(tool(uri, "doctor" + flags)
                  .is(1, {"announced as " + nodes[1].address() + " by " + nodes[0].address(),
                          "map=" + nodes[1].address() + "=HOST:PORT"}));
  for (const std::string& way : {"&map=" + nodes[1].address() + "=", std::string("&addr=")}) {
    const std::string around = uri + way + nodes[1]->name();
    EXPECT_TRUE(tool(around, "nodes --require all --wait 20s" + flags).is(0)) << way;
    EXPECT_TRUE(tool(around, "doctor" + flags).is(0)) << way;
  }
}

}  // namespace
}  // namespace redlock::live
