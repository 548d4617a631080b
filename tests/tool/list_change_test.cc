// Changes of the node list (rule D9), against a search through all quorums.

#include "diagnostics/list_change.h"

#include <gtest/gtest.h>

#include <bit>

#include "diagnostics/list_change_diagnosis.h"

namespace redlock::tool {
namespace {

// Each bit is a server.
listed_nodes list_of(std::uint64_t servers) {
  listed_nodes list;
  for (; servers != 0; servers &= servers - 1) {
    const std::string id = std::to_string(std::countr_zero(servers));
    list.push_back({endpoint("host" + id), id});
  }
  return list;
}

std::uint64_t servers_of(const listed_nodes& list) {
  std::uint64_t servers = 0;
  for (const listed_node& n : list) servers |= std::uint64_t{1} << std::stoi(n.run_id);
  return servers;
}

bool have_disjoint_majorities(unsigned a, unsigned b) {
  for (unsigned part = 0; part <= a; ++part) {
    if (std::popcount(part & a) > std::popcount(a) / 2 &&
        std::popcount(~part & b) > std::popcount(b) / 2)
      return true;
  }
  return false;
}

void expect_single_steps(std::uint64_t from, std::uint64_t to) {
  std::uint64_t now = from;
  for (const listed_nodes& step : steps_between(list_of(from), list_of(to))) {
    ASSERT_TRUE(!step.empty() && step.size() <= nodes_max);
    EXPECT_EQ(std::popcount(now ^ servers_of(step)), 1) << from << " to " << to;
    now = servers_of(step);
  }
  EXPECT_EQ(now, to);
}

TEST(a_list_change, is_judged_and_split_up_rightly_for_all_lists_of_six_servers) {
  for (unsigned a = 1; a < 64; ++a) {
    for (unsigned b = 1; b < 64; ++b) {
      EXPECT_NE(quorums_intersect(list_of(a), list_of(b), 0), have_disjoint_majorities(a, b))
          << a << " and " << b;
      expect_single_steps(a, b);
    }
  }
  expect_single_steps(0x7fffffff, std::uint64_t{0x7fffffff} << 31);
}

TEST(a_list_change, may_be_safe_under_a_larger_quorum) {
  EXPECT_TRUE(quorums_intersect(list_of(0b0111), list_of(0b1011), 3));
}

TEST(a_list_change, compares_by_identity_and_database_or_else_by_address) {
  EXPECT_TRUE(quorums_intersect({{"a", "1"}}, {{"alias", "1"}}, 0));
  EXPECT_TRUE(quorums_intersect({{"a", "1"}}, {{"a", ""}}, 0));
  EXPECT_FALSE(quorums_intersect({{"a", "1"}}, {{"a", "2"}}, 0));
  EXPECT_FALSE(quorums_intersect({{"a", ""}}, {{"b", ""}}, 0));
  EXPECT_FALSE(quorums_intersect({{"redis://a/0", "1"}}, {{"redis://a/1", "1"}}, 0));
}

TEST(a_list_change, never_has_two_databases_of_one_server_in_a_list) {
  const auto steps = steps_between({{"a", "1"}, {"b", "2"}}, {{"a", "1"}, {"b/1", "2"}});
  ASSERT_EQ(steps.size(), 2U);
  EXPECT_EQ(as_uris(steps[0]), "redis://a:6379");
  EXPECT_TRUE(steps_between({{"a", "1"}}, {{"a/1", "1"}}).empty());
}

TEST(a_list_change, takes_a_group_for_the_same_node_only_with_the_same_sentinels) {
  const listed_node group{"redis+sentinel://a?addr=b:1&master=g", "1", "", {"x", "y"}};
  const auto is_safe = [&](const listed_node& to) { return quorums_intersect({group}, {to}, 0); };
  EXPECT_TRUE(is_safe({"redis+sentinel://c?addr=d:1&master=g", "1", "", {"x", "y"}}));
  EXPECT_TRUE(is_safe({"redis+sentinel://b:1?addr=a:26379&master=g", "1"}));
  EXPECT_FALSE(is_safe({"redis+sentinel://a?addr=b:1&master=g", "1", "", {"x", "z"}}));
  EXPECT_FALSE(is_safe({"redis+sentinel://a?master=g", "1", "", {"x"}}));
  EXPECT_FALSE(is_safe({"redis://master", "1"}));
}

TEST(a_list_change, puts_a_master_behind_sentinels_by_removing_it_first) {
  const auto steps =
      steps_between({{"a", "1"}, {"b", "2"}}, {{"a", "1"}, {"redis+sentinel://s?master=g", "2"}});
  ASSERT_EQ(steps.size(), 2U);
  EXPECT_EQ(as_uris(steps[0]), "redis://a:6379");
}

TEST(a_list_change, has_no_steps_to_or_from_a_cluster_with_three_votes) {
  const listed_nodes whole{{"redis+cluster://a?votes=3", "1"}};
  const listed_nodes mixed{{"redis+cluster://a?votes=1", "1"}, {"b", "2"}};
  EXPECT_TRUE(quorums_intersect(whole, {{"redis+cluster://seed?votes=3", "1"}}, 0));
  EXPECT_FALSE(quorums_intersect(whole, {mixed[0]}, 0));
  EXPECT_TRUE(steps_between(whole, mixed).empty());
  EXPECT_TRUE(steps_between({{"b", "2"}}, whole).empty());
}

TEST(a_list_change, prints_deployments_as_they_are_parsed) {
  const std::string uris =
      "rediss+sentinel://s:1/2?addr=[::1]:7&master=a%26b,redis+cluster://c:3?addr=d:4&votes=1";
  const std::vector<endpoint> both = parse_nodes(uris);
  EXPECT_EQ(as_uris({{both[0], ""}, {both[1], ""}}), uris);
  EXPECT_EQ(as_uris({{"redis+sentinel://u:p@s:1?master=g&sentinel_password=q", ""}}),
            "redis+sentinel://s:1?master=g");
}

TEST(a_list_change, prints_uris_without_credentials) {
  EXPECT_EQ(
      as_uris({{"rediss://u:secret@[::1]:7/2?durable=1", ""}, {"unix:/a%2Cb?db=3&durable=1", ""}}),
      "rediss://[::1]:7/2?durable=1,unix:/a%2Cb?db=3&durable=1");
}

TEST(a_change_of_ttl_limit, is_safe_only_in_the_documented_order) {  // D11
  using namespace std::chrono_literals;
  const auto verdict = [](const char* from, const char* to, nanoseconds max_ttl = 60s) {
    const auto found = diagnose_limits({{endpoint(from), "id"}}, {{endpoint(to), "id"}}, max_ttl);
    return found.empty() ? "fine" : found[0].severity == severity::unsafe ? "unsafe" : "weak";
  };
  EXPECT_STREQ(verdict("a", "a?ttl_limit=10s"), "unsafe");
  EXPECT_STREQ(verdict("a?ttl_limit=30s", "a?ttl_limit=10s", 11s), "unsafe");
  EXPECT_STREQ(verdict("a", "a?ttl_limit=10s", 10s), "fine");
  EXPECT_STREQ(verdict("a", "a?ttl_limit=60s"), "fine");
  EXPECT_STREQ(verdict("a?ttl_limit=10s", "a"), "weak");
  EXPECT_STREQ(verdict("a?ttl_limit=10s", "a?ttl_limit=30s", 10s), "fine");
  EXPECT_STREQ(verdict("a", "a?restart_guard=0"), "unsafe");
  const std::string uri = "unix:/a.sock?db=1&durable=1&ttl_limit=10500ms&restart_guard=0";
  EXPECT_EQ(as_uris({{endpoint(uri), "id"}}), uri);
}

}  // namespace
}  // namespace redlock::tool
