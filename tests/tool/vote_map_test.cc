// Which server gives each vote, for lists with Sentinel groups and clusters.

#include "diagnostics/vote_map.h"

#include <gtest/gtest.h>

#include "fake_survey.h"

namespace redlock::tool {
namespace {

node_status status_of(std::size_t entry, std::string name, node_state state = node_state::up) {
  node_status n;
  n.entry = entry;
  n.node = std::move(name);
  n.state = state;
  return n;
}

TEST(a_vote_map, gives_each_entry_of_a_mixed_list_one_vote_in_every_lane) {
  const vote_map map = map_votes({"a", fake_cluster(1), fake_group()},
                                 {{}, cluster_survey(3, 1), group_survey(fake_group())});
  ASSERT_EQ(map.servers.size(), 5U);
  ASSERT_EQ(map.lanes.size(), 32U);
  for (const lane& l : map.lanes) {
    ASSERT_EQ(l.size(), 3U);
    for (std::size_t entry = 0; entry < 3; ++entry) {
      EXPECT_EQ(map.servers[l[entry].server].entry, entry);
      EXPECT_EQ(l[entry].tag.empty(), entry != 1);
    }
  }
}

TEST(a_vote_map, counts_a_key_only_under_a_tag_of_its_lane_on_the_owner) {
  const vote_map map = map_votes({fake_cluster(3)}, {cluster_survey(3)});
  const lane& own = map.lane_of("r");
  const lane& other = map.lanes[(core::lane_of("r") + 1) % 32];
  EXPECT_EQ(map.resource_of(own[0].server, own[0].tag + "r"), "r");
  EXPECT_FALSE(map.resource_of(own[1].server, own[0].tag + "r"));
  EXPECT_FALSE(map.resource_of(other[0].server, other[0].tag + "r"));
  EXPECT_FALSE(map.resource_of(own[0].server, "r"));
  EXPECT_EQ(map_votes({"a"}, {{}}).resource_of(0, own[0].tag + "r"), own[0].tag + "r");
}

TEST(a_vote_map, finds_the_lanes_that_lose_their_quorum_with_one_master) {
  topology_poll s = cluster_survey(3);
  s.table.owners[3 * 7 + 1] = fake_master(0);
  const vote_map map = map_votes({fake_cluster(3)}, {s});
  EXPECT_EQ(lanes_text(lanes_below(map.count([](std::size_t i) { return i != 0; }), 2)), "lane 7");
  EXPECT_TRUE(lanes_below(map.count([](std::size_t i) { return i != 1; }), 2).empty());
}

TEST(a_vote_map, takes_a_master_that_the_client_does_not_list_as_down) {
  const vote_map map = map_votes({fake_cluster(3)}, {cluster_survey(3)});
  const auto all = map.align({{status_of(0, "m2:6379")}, {status_of(0, "m0:6379")}});
  ASSERT_EQ(all.size(), 3U);
  EXPECT_EQ(all[0].state, node_state::up);
  EXPECT_EQ(all[1].state, node_state::down);
  EXPECT_EQ(all[2].node, "m2:6379");
}

TEST(a_vote_map, says_why_votes_have_no_owner) {
  topology_poll s{.witnesses = {{fake_master(0), "refused"}},
                  .table = detail::read_polls(fake_cluster(3), {})};
  const vote_map map = map_votes({fake_cluster(3)}, {s});
  ASSERT_EQ(map.servers.size(), 1U);
  EXPECT_EQ(map.servers[0].error, "no seed names a master (m0:6379: refused)");
}

TEST(the_votes_within_reach, do_not_grow_with_the_shards) {
  options o;
  o.nodes = {fake_cluster(3)};
  std::vector<node_status> all(6, status_of(0, "m"));
  EXPECT_EQ(votes_within_reach(o, all), 3U);
  all[0].state = node_state::down;
  EXPECT_EQ(votes_within_reach(o, all), 2U);
  EXPECT_EQ(votes_within_reach(o, {status_of(0, "m")}), 3U);
}

TEST(the_polls_of_sentinels, name_the_master_of_the_majority) {
  const auto poll = [](const char* id, const char* master, const char* epoch) {
    detail::witness_poll p{{id, 26379}, id, {}};
    for (const char* word :
         {"ip", master, "port", "6379", "runid", master, "config-epoch", epoch}) {
      p.said.items.emplace_back().text = word;
    }
    return p;
  };
  const detail::owner_table table = detail::read_polls(
      fake_group(), {poll("s0", "m0", "2"), poll("s1", "m1", "1"), {}, poll("s2", "m1", "1")});
  EXPECT_EQ(table.owners, std::vector{fake_master(1)});
  EXPECT_EQ(table.malformed, std::vector<std::size_t>{2});
}

// Only m0 is listed. Its own line shows an old address, and another cluster answers at m2's.
TEST(the_polls_of_a_cluster, give_neither_an_outdated_address_nor_another_cluster) {  // V3
  const auto poll = [](std::size_t asked, const std::string& lines) {
    detail::witness_poll p{fake_master(asked), "", {}};
    p.said.text = lines;
    return p;
  };
  const std::string third = "c m2:6379@1 master - 0 0 3 connected 10923-16383\n";
  const detail::owner_table table = detail::read_polls(
      fake_cluster(3), {poll(0,
                             "a old:6379@1 myself,master - 0 0 1 connected 0-5460\n"
                             "b m1:6379@1 master - 0 0 2 connected 5461-10922\n" +
                                 third),
                        poll(1,
                             "a m0:6379@1 master - 0 0 1 connected 0-5460\n"
                             "b m1:6379@1 myself,master - 0 0 2 connected 5461-10922\n" +
                                 third),
                        poll(2, "x other:6379@1 myself,master - 0 0 9 connected 0-16383\n")});
  const detail::owner_table expected = cluster_survey(3).table;
  EXPECT_EQ(table.masters, expected.masters);
  EXPECT_EQ(table.owners, expected.owners);
}

}  // namespace
}  // namespace redlock::tool
