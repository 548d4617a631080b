// The URIs of Sentinel groups and clusters, and the node lists that may have them.

#include <gtest/gtest.h>

#include "redlock/lock_manager.h"

namespace redlock {
namespace {

template <class Make>
std::string refusal_of(Make make) {
  try {
    make();
  } catch (const lock_error& e) {
    EXPECT_EQ(e.why().code(), errc::invalid_argument);
    return e.why().message();
  }
  return "accepted";
}

TEST(a_sentinel_uri, names_the_sentinels_the_group_and_both_logins) {
  const endpoint e(
      "rediss+sentinel://app:p%40@s1/2?addr=s2:1&addr=[::1]&master=locks&sentinel_username=watch&"
      "sentinel_password=a%26b");
  EXPECT_EQ(e.topology, topology::sentinel);
  EXPECT_TRUE(e.tls);
  EXPECT_EQ(e.name(), "sentinel:s1:26379/locks");
  EXPECT_EQ(e.more_addresses, (std::vector<server_address>{{"s2", 1}, {"::1", 26379}}));
  EXPECT_EQ(e.username + " " + e.password, "app p@");
  EXPECT_EQ(e.sentinel_username + " " + e.sentinel_password, "watch a&b");
  EXPECT_EQ(e.database, 2);
}

TEST(a_sentinel_uri, may_be_written_as_other_clients_do) {
  for (const std::string uri :
       {"redis-sentinel://:p@a,b:2,[::1]/3#g",
        "redis-sentinel://p@a,b:2,[::1]/3?sentinelMasterId=g",
        "redis+sentinel://:p@a, b:2, [::1]/g/3", "redis+sentinel://:p@a,b:2,[::1]/3/g",
        "redis-sentinel://:p@a/3?sentinelServiceName=g&node=b:2&node=[::1]",
        "redis+sentinel://:p@a,b:2/g?db=3&addr=[::1]#ignored"}) {
    const std::vector<endpoint> list = parse_nodes(uri + ",redis://next");
    ASSERT_EQ(list.size(), 2U) << uri;
    for (const endpoint& e : {list[0], endpoint(uri)}) {
      EXPECT_EQ(e.name(), "sentinel:a:26379/g") << uri;
      EXPECT_EQ(e.more_addresses, (std::vector<server_address>{{"b", 2}, {"::1", 26379}})) << uri;
      EXPECT_EQ(e.username + ":" + e.password + "/" + std::to_string(e.database), ":p/3") << uri;
    }
  }
}

TEST(a_comma, after_the_query_of_a_deployment_still_starts_the_next_node) {
  EXPECT_EQ(parse_nodes("redis+sentinel://a?master=g&addr=b:1,redis://c:2").size(), 2U);
  EXPECT_EQ(parse_nodes("redis+cluster://a,b?votes=1,redis://c:2,redis://d").size(), 3U);
}

TEST(a_cluster_uri, names_the_seeds_and_the_votes) {
  const endpoint e("valkey+cluster://:pw@seed?addr=other&votes=3");
  EXPECT_EQ(e.topology, topology::cluster);
  EXPECT_EQ(e.name(), "cluster:seed:6379");
  EXPECT_EQ(e.more_addresses, (std::vector<server_address>{{"other", 6379}}));
  EXPECT_EQ(e.votes, 3U);
}

TEST(a_node_list, may_mix_all_three_kinds) {
  const auto nodes = parse_nodes(
      "redis+sentinel://s?master=m&sentinel_password=p, redis://:q@a,redis+cluster://c?votes=1");
  ASSERT_EQ(nodes.size(), 3U);
  EXPECT_EQ(nodes[0].sentinel_password, "p");
  EXPECT_EQ(nodes[1].topology, topology::standalone);
  EXPECT_EQ(nodes[2].votes, 1U);
}

TEST(a_wrong_deployment, is_refused_with_its_cause_and_without_its_password) {
  const std::pair<const char*, const char*> cases[] = {
      {"redis+sentinel://s", "master=GROUP"},
      {"redis+sentinel://Zq@a:1,b:2", "redis+sentinel://:PASSWORD@a:1?addr=b:2&master=GROUP"},
      {"redis+sentinel://a,,b/main", "host is missing"},
      {"redis+sentinel://s/main/other", "/GROUP/DB"},
      {"redis+sentinel://s/main?master=other", "two different"},
      {"redis+sentinel://s/m?map=a", "two addresses"},
      {"redis+sentinel://s/m?map=a=b&map=a=c", "two addresses for a"},
      {"redis+sentinel://s/m?map=a:0=b", "port"},
      {"redis+cluster://s?votes=3&sentinel_tls=1", "redis+sentinel:// only"},
      {"redis://s?map=a=b", "redis+cluster://"},
      {"redis+sentinel://s?master=a%20b", "white space"},
      {"redis+sentinel://s?master=a&master=b", "two different"},
      {"redis+sentinel://s?master=m&addr=S:26379", "twice"},
      {"redis+sentinel://s?master=m&addr=", "host is missing"},
      {"redis+sentinel://s?master=m&addr=t:Zq", "port"},
      {"redis+sentinel://s?master=m&votes=1", "redis+cluster:// only"},
      {"redis+sentinel://s?master=m&durable=1", "standalone"},
      {"redis+sentinel://s?master=m&sentinel_username=u", "needs a sentinel_password"},
      {"redis+sentinel://s?master=m&sentinel_password=Zq&Zq", "unknown parameter"},
      {"redis+sentinel://s?master=m&sentinel_password=Zq,Zq", "%2C"},
      {"redis+sentinel:///run/s.sock?master=m", "unix socket"},
      {"redis+cluster://:Zq@c", "votes=3 if"},
      {"redis+cluster://c,d", "redis+cluster://c:6379?addr=d:6379&votes=3"},
      {"redis+cluster://c?votes=2", "votes=3 if"},
      {"redis+cluster://c?votes=1&votes=3", "two different"},
      {"redis+cluster://c/1?votes=3", "database 0"},
      {"redis+cluster://c?votes=3&master=m", "redis+sentinel:// only"},
      {"redis+cluster://c?votes=3,d", "addr="},
      {"redis+cluster://c?votes=1,redis+cluster://c?votes=1", "twice"},
      {"redis://c?votes=3", "redis+cluster://"},
      {"redis://s?sentinel_password=Zq", "redis+sentinel://"}};
  for (const auto& [list, cause] : cases) {
    const std::string said =
        refusal_of([list = list] { lock_manager({.nodes = parse_nodes(list)}); });
    EXPECT_NE(said.find(cause), said.npos) << list << ": " << said;
    EXPECT_EQ(said.find("Zq"), said.npos) << said;
  }
}

TEST(the_options_of_a_cluster, allow_no_brace_in_the_prefix_and_no_quorum_beyond_its_votes) {
  const endpoint cluster("redis+cluster://127.0.0.1:1?votes=3");
  const auto refusal = [](const options& o) { return refusal_of([&] { lock_manager{o}; }); };
  EXPECT_NE(refusal({.nodes = {cluster}, .key_prefix = "{app}:"}).find("brace"), std::string::npos);
  EXPECT_NE(refusal({.nodes = {cluster}, .quorum = 1}).find("between 2 and 3, but is 1"),
            std::string::npos);
  endpoint without_votes = cluster;
  without_votes.votes = 0;
  EXPECT_NE(refusal({.nodes = {without_votes}}).find("votes=3"), std::string::npos);
}

TEST(a_ttl_limit, needs_a_unit_and_lies_between_10_and_60_seconds) {
  using namespace std::chrono_literals;
  EXPECT_EQ(endpoint("redis://a?ttl_limit=10s").ttl_limit, 10s);
  EXPECT_EQ(endpoint("unix:/a.sock?ttl_limit=1m").ttl_limit, 60s);
  EXPECT_EQ(endpoint("redis+sentinel://s?master=g&ttl_limit=12500ms").ttl_limit, 12500ms);
  for (const std::string value : {"", "10", "0s", "9999ms", "61s", "-10s", "1.5m", "1h", "s",
                                  "99999999999999999999s", "10s&ttl_limit=20s"}) {
    EXPECT_NE(refusal_of([&] { endpoint{"redis://a?ttl_limit=" + value}; }).find("limit"),
              std::string::npos)
        << value;
  }
  endpoint by_hand("redis://127.0.0.1:1");
  by_hand.ttl_limit = 1s;
  EXPECT_NE(refusal_of([&] { lock_manager({.nodes = {by_hand}}); }).find("but is 1 s"),
            std::string::npos);
}

TEST(a_fence_retention, is_whole_hours_or_days_up_to_a_week) {
  using namespace std::chrono_literals;
  EXPECT_EQ(endpoint("redis://a?fence_retention=1h").fence_retention, 1h);
  EXPECT_EQ(endpoint("redis+cluster://a?votes=3&fence_retention=7D").fence_retention, 168h);
  for (const std::string value : {"", "1", "h", "0h", "59m", "169h", "8d", "65535d", "-1h", "1.5h",
                                  "99999999999999999999h", "1h&fence_retention=2h"}) {
    const auto parse = [&] { endpoint{"redis://a?fence_retention=" + value}; };
    EXPECT_NE(refusal_of(parse).find("fence_retention"), std::string::npos) << value;
  }
  endpoint by_hand("redis://127.0.0.1:1");
  by_hand.fence_retention = 1s;
  EXPECT_NE(refusal_of([&] { lock_manager({.nodes = {by_hand}}); }).find("but is 1 s"),
            std::string::npos);
}

TEST(a_failure_on_an_unconfirmed_master, promises_no_time_and_names_the_master_once) {
  const node_answer said{.node = "m:1",
                         .answer = answer::guarded,
                         .text = "unconfirmed; why",
                         .cause = {.ownership = owner_guard::unconfirmed, .has_remark = true}};
  const failure why(errc::no_quorum, votes{.nodes = 3, .quorum = 2, .faults = 3},
                    {said, said, said}, "");
  EXPECT_EQ(why.message(),
            "no quorum (3 of 3 nodes gave no vote): m:1 (3 votes): no vote: unconfirmed; why; run "
            "`redlock doctor`");
}

}  // namespace
}  // namespace redlock
