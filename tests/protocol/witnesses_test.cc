// What the replies of Sentinels and cluster nodes mean, and the text of a marker.

#include "protocol/witnesses.h"

#include <gtest/gtest.h>

#include <random>

#include "core/safety/types.h"
#include "protocol/errors.h"
#include "protocol/parsed.h"
#include "protocol/sentinel_memory.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"

namespace redlock::protocol {
namespace {

using core::hash_of;

constexpr core::hash_slot three_slots[] = {{100, "{a}"}, {6000, "{b}"}, {12000, "{c}"}};

std::optional<topology_report> nodes_in(std::string_view text) {
  return read_cluster_nodes(text, three_slots, {"seed", 1});
}

TEST(ClusterNodes, NameTheOwnersTheirEpochsAndTheirAddresses) {
  const auto report = nodes_in(
      "aa 10.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-99 100 101-5460 [100->-bb]\n"
      "bb 10.0.0.2:7002@17002,b.example,shard-id=9 master,fail - 1 2 7 disconnected 5461-10922\r\n"
      "cc ::1:7003@17003,,tls-port=0 master - 0 0 3 connected 10923-11999\n"
      "dd 10.0.0.4:7004@17004 slave aa 0 0 1 connected\n"
      "ee 10.0.0.5:7005@17005 master - 0 0 0 connected [12000-<-cc]\n");
  ASSERT_TRUE(report);
  EXPECT_EQ(report->reply.from, hash_of("aa"));
  EXPECT_TRUE(report->reply.is_witness);
  EXPECT_EQ(report->reply.witnesses, 3U);
  EXPECT_EQ(report->reply.terms,
            (std::vector<core::term>{{hash_of("aa"), 1}, {hash_of("bb"), 7}, {}}));
  ASSERT_EQ(report->masters.size(), 3U);
  EXPECT_EQ(report->masters[0].address.name(), "10.0.0.1:7001");
  EXPECT_EQ(report->masters[1].address.name(), "b.example:7002");
  EXPECT_EQ(report->masters[2].address.name(), "[::1]:7003");
  EXPECT_EQ(report->masters[1].alternative.name(), "10.0.0.2:7002");
  ASSERT_EQ(report->replicas.size(), 1U);
  EXPECT_EQ(report->replicas[0].address.name(), "10.0.0.4:7004");
}

TEST(ClusterNodes, GiveTheSameListOfMastersInAnyOrder) {
  const std::string a = "aa h:1@2 master - 0 0 1 connected 0-9\n";
  const std::string b = "bb h:2@2 master - 0 0 2 connected 10-19\n";
  const std::string self = "zz h:3@2 myself,slave aa 0 0 1 connected\n";
  EXPECT_EQ(nodes_in(a + b + self)->reply.masters, nodes_in(self + b + a)->reply.masters);
  EXPECT_NE(nodes_in(a + b + self)->reply.masters, nodes_in(a + self)->reply.masters);
  EXPECT_FALSE(nodes_in(a + self)->reply.is_witness);
}

TEST(ClusterNodes, UseOnlyPlainAddresses) {
  const auto address_in = [](const std::string& where, const std::string& flags) {
    const std::string self = flags == "master" ? "zz h:3@2 myself,master - 0 0 1 connected\n" : "";
    return nodes_in("aa " + where + " " + flags + " - 0 0 1 connected 0-9\n" + self)
        ->masters[0]
        .address;
  };
  EXPECT_EQ(address_in(":7001@17001", "myself,master").name(), "seed:7001");
  for (const std::string where :
       {":0@0", ":7001@1", "h:70000@1", "h\x1b[2J:1@2", "h", "a/b:1@2,a/b"}) {
    EXPECT_EQ(address_in(where, "master"), server_address()) << where;
  }
}

TEST(ClusterNodes, AreRejectedIfMalformedContradictoryOrTooMany) {
  const std::string self = "aa h:1@2 myself,master - 0 0 1 connected 0-200\n";
  ASSERT_TRUE(nodes_in(self));
  std::string many = self;
  for (std::size_t i = 0; i < cluster_masters_max; ++i) {
    many += std::to_string(i) + " h:1@2 master - 0 0 1 connected 300\n";
  }
  for (const std::string& text :
       {std::string(), std::string("aa h:1@2 master - 0 0 1 connected 0-9\n"), self + self, many,
        self + "bb h:2@2 master - 0 0 x connected 300\n", self + "bb h:2@2 master\n",
        self + "bb h:2@2 master - 0 0 2 connected 300-\n",
        self + "aa h:2@2 master - 0 0 2 connected 300\n",
        self + "bb h:2@2 master - 0 0 2 connected 100\n"}) {
    EXPECT_FALSE(nodes_in(text)) << text.substr(0, 120);
  }
}

TEST(an_address_map, prefers_the_entry_with_the_port) {
  const endpoint e("redis+cluster://s?votes=3&map=Pod=gate&map=pod:2=[::1]:7&map=other=gate:9");
  EXPECT_EQ(reachable_address({"pod", 1}, e).name(), "gate:1");
  EXPECT_EQ(reachable_address({"POD", 2}, e).name(), "[::1]:7");
  EXPECT_EQ(reachable_address({"other", 2}, e).name(), "gate:9");
  EXPECT_EQ(reachable_address({"gate", 2}, e).name(), "gate:2");
}

TEST(SentinelMaster, NamesATermOnlyWithARunId) {
  const auto reply_with = [](const std::string& run_id, const std::string& epoch) {
    return read_sentinel_master(*parsed(bulks({"name", "runid", "ip", "m.example", "port", "7",
                                               "runid", run_id, "config-epoch", epoch})));
  };
  EXPECT_EQ(reply_with("abc", "4")->reply.terms[0], (core::term{hash_of("abc"), 4}));
  EXPECT_EQ(reply_with("abc", "4")->masters[0].address.name(), "m.example:7");
  EXPECT_EQ(reply_with("", "4")->reply.terms[0].server, 0U);
  EXPECT_FALSE(reply_with("abc", "-1"));
  EXPECT_FALSE(read_sentinel_master(*parsed(":1\r\n")));
}

// A Sentinel with INFOs, resets, switches and failovers at random, and clients that poll it at
// their own times. All of them then get the same reply.
TEST(SentinelMaster, NamesOneServerToAllClientsOrNobody) {  // V13, V15
  using core::milliseconds;
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  int repeated = 0;
  for (int history = 0; history < 300; ++history) {
    std::vector<sentinel_memory> clients(4, sentinel_memory(std::chrono::seconds{3}));
    std::string run_id = "0";
    int epoch = 0;
    bool is_blank = false;
    bool leads = false;
    int info_age = 0;
    for (core::time_point now{}; now < core::time_point{} + std::chrono::seconds{40};) {
      now += milliseconds{200};
      info_age += 200;
      if (info_age > 10'000) run_id = std::to_string(random()), info_age = 0, is_blank = false;
      if (random() % 20 == 0) is_blank = true;
      if (random() % 30 == 0) leads = !leads;
      if (random() % 60 == 0) ++epoch;
      const auto reply =
          parsed(bulks({"ip", "m", "port", "7", "runid", is_blank ? "" : run_id, "config-epoch",
                        std::to_string(epoch), "info-refresh", std::to_string(info_age), "flags",
                        leads ? "master,failover_in_progress" : "master"}));
      for (sentinel_memory& client : clients) {
        if (random() % 4 != 0) continue;
        topology_report report = read_sentinel_master(*reply).value();
        client.complete(report, now, now);
        const std::uint64_t named = report.reply.terms[0].server;
        ASSERT_TRUE(named == 0 || (!leads && named == hash_of(run_id))) << history;
        repeated += is_blank && named != 0 ? 1 : 0;
      }
    }
  }
  EXPECT_GT(repeated, 1000);
}

TEST(KeysOfAVote, AreAFrozenFormat) {
  EXPECT_EQ(marker_key(""), "redlock-queue:redlock-queue:owner");
  EXPECT_EQ(marker_key("{q56}"), "redlock-queue:redlock-queue:{q56}owner");
  std::string key;
  assign_tagged(key, "redlock:a{b}", 8, "{q56}");
  EXPECT_EQ(key, "redlock:{q56}a{b}");
  EXPECT_EQ(read_marker("run repl 7 1700"),
            (core::marker{{hash_of("run"), hash_of("repl"), 7}, core::milliseconds{1700}}));
  for (const char* const text :
       {"", "run repl 1700", "run repl 7 -1", "run repl 7 1 1", "run repl x 1"}) {
    EXPECT_FALSE(read_marker(text)) << text;
  }
}

TEST(ARedirection, IsKnownAlsoFromInsideAScript) {
  for (const std::string text :
       {"MOVED 1 h:1", "ASK 1 h:1", "TRYAGAIN Multiple keys request during rehashing of slot",
        "CLUSTERDOWN The cluster is down",
        "ERR Script attempted to access a non local key in a cluster node script: 0a"}) {
    EXPECT_TRUE(is_redirection(*parsed("-" + text + "\r\n"))) << text;
  }
  EXPECT_FALSE(is_redirection(*parsed("-CROSSSLOT Keys in request\r\n")));
  EXPECT_FALSE(is_redirection(*parsed(bulk("MOVED 1 h:1"))));
}

TEST(AMasterWithMarkers, MustIdentifyItselfAndBeRecentEnough) {
  const auto objection = [](const char* uri, const std::string& info) {
    identity who;
    who.read("role:master\nrun_id:a\n" + info);
    return who.objection(endpoint(uri)).value_or(connect_error{}).message;
  };
  const char* const cluster = "redis+cluster://h?votes=3";
  const char* const group = "redis+sentinel://h?master=m";
  const std::string node = "master_replid:b\nredis_mode:cluster\nredis_version:";
  EXPECT_EQ(objection(cluster, node + "7.0.0"), "");
  EXPECT_EQ(objection(cluster, node + "10.1.0"), "");
  EXPECT_EQ(objection(cluster, node + "6.2.14"),
            "it is too old: a cluster needs Redis 7.0 or later");
  EXPECT_EQ(objection(cluster, "master_replid:b"), "it does not run in cluster mode");
  EXPECT_EQ(objection(group, "master_replid:b"), "");
  EXPECT_EQ(objection(group, node + "7.0.0"), "it runs in cluster mode");
  EXPECT_TRUE(objection(group, "").ends_with("master_replid in INFO"));
  EXPECT_TRUE(objection("rediss://h:1", node + "7.0.0")
                  .starts_with("it runs in cluster mode: write rediss+cluster://h:1?votes=3"));
  EXPECT_TRUE(objection("h:1", "redis_mode:sentinel")
                  .starts_with("it is a Sentinel: write redis+sentinel://h:1?addr="));
}

}  // namespace
}  // namespace redlock::protocol
