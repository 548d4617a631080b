// What speaks against witnesses and slot layouts that differ from sound ones in one point.

#include "diagnostics/deployment_diagnosis.h"

#include <gtest/gtest.h>

#include "fake_survey.h"

namespace redlock::tool {
namespace {

std::string summary(const endpoint& e, const topology_poll& s) {
  std::string text;
  for (const finding& f : diagnose_deployment(e, s)) {
    text += (f.severity == severity::unsafe ? "unsafe " : "weak ") + f.name + " " + f.node + ";";
  }
  return text;
}

TEST(a_deployment_diagnosis, finds_nothing_in_sound_deployments) {
  EXPECT_EQ(summary("a", {}), "");
  EXPECT_EQ(summary(fake_group(), group_survey(fake_group())), "");
  EXPECT_EQ(summary(fake_cluster(3), cluster_survey(3)), "");
  EXPECT_EQ(summary(fake_cluster(1), cluster_survey(3, 1)), "");
}

TEST(a_deployment_diagnosis, calls_only_a_cluster_without_any_witness_unsafe) {
  EXPECT_EQ(summary(fake_cluster(1), cluster_survey(1, 1)), "unsafe witnesses cluster:m0:6379;");
  EXPECT_EQ(summary(fake_cluster(1), cluster_survey(2, 1)), "weak witnesses cluster:m0:6379;");
  const endpoint one("redis+sentinel://s0?master=g");
  EXPECT_EQ(summary(one, group_survey(one)), "weak witnesses sentinel:s0:26379/g;");
}

TEST(a_deployment_diagnosis, finds_what_is_wrong_with_one_sentinel) {
  const auto with = [](auto change) {
    topology_poll s = group_survey(fake_group());
    change(s.witnesses[1]);
    return summary(fake_group(), s);
  };
  EXPECT_EQ(with([](witness_report& w) { w = {w.at, "refused"}; }), "weak witness s1:26379;");
  EXPECT_EQ(with([](witness_report& w) { w.denied = {"+sentinel|myid"}; }),
            "unsafe rights s1:26379;");
  EXPECT_EQ(with([](witness_report& w) { w.sentinels_known = 5; }),
            "weak unlisted_witnesses sentinel:s0:26379/g;");
  EXPECT_EQ(with([](witness_report& w) { w.sentinel_id = "s0"; }),
            "weak duplicate_witness s1:26379;weak unlisted_witnesses sentinel:s0:26379/g;"
            "weak witnesses sentinel:s0:26379/g;");
}

TEST(a_deployment_diagnosis, reports_down_and_silent_sentinels_behind_one_name) {
  const endpoint one("redis+sentinel://s0:1?master=g");
  topology_poll s = group_survey(one);
  s.table.group_size = 5;
  s.table.sentinels_down = 1;
  s.discovered = {{{"s1", 1}}, {{"s2", 1}, "refused"}};
  EXPECT_EQ(
      summary(one, s),
      "weak unlisted_witnesses sentinel:s0:1/g;weak witness s2:1;weak witnesses sentinel:s0:1/g;");
}

// A Sentinel that is cut off looks like one that is retired.
TEST(a_deployment_diagnosis, mentions_sentinel_reset_only_to_warn_of_a_partition) {
  const endpoint one("redis+sentinel://s0:1?master=g");
  topology_poll s = group_survey(one);
  s.witnesses[0].sentinels_known = 3;
  const std::vector<finding> unlisted = diagnose_deployment(one, s);
  ASSERT_EQ(unlisted.at(0).name, "unlisted_witnesses");
  for (const finding& f : unlisted) EXPECT_EQ(f.fix.find("RESET"), f.fix.npos) << f.fix;

  s.table.group_size = 3;
  s.table.sentinels_down = 2;
  EXPECT_EQ(diagnose_deployment(one, s).back().fix,
            "restore them; SENTINEL RESET is only for Sentinels that are retired, not cut off, "
            "since in a partition it can give a lock two holders");
}

TEST(a_deployment_diagnosis, calls_names_unsafe_only_if_they_hide_half_of_the_group) {
  const endpoint two("redis+sentinel://s0?addr=s1:1&master=g");
  topology_poll s = group_survey(two);
  s.witnesses[0].denies_peers = true;
  s.witnesses[0].sentinels_known = 3;
  EXPECT_TRUE(summary(two, s).starts_with("weak unlisted_witnesses"));
  s.witnesses[0].sentinels_known = 4;
  EXPECT_TRUE(summary(two, s).starts_with("unsafe unlisted_witnesses"));
}

TEST(a_deployment_diagnosis, reports_a_dead_seed_but_leaves_a_dead_master_to_the_node_diagnosis) {
  topology_poll s = cluster_survey(3);
  s.witnesses[0].error = "refused";
  s.witnesses.push_back({{"seed", 1}, "refused"});
  EXPECT_EQ(summary(fake_cluster(3), s), "weak witness seed:1;");
}

TEST(a_deployment_diagnosis, names_shared_lanes_and_the_moves_that_mend_them) {
  constexpr std::size_t votes = 3;
  topology_poll s = cluster_survey(3);
  s.table.owners[1] = fake_master(0);
  s.table.owners[2 * votes + 1] = s.table.owners[2 * votes + 2] = fake_master(0);
  const std::vector<finding> found = diagnose_deployment(fake_cluster(votes), s);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].node, "m0:6379");
  EXPECT_NE(found[0].what.find("in lanes 0, 2:"), std::string::npos) << found[0].what;
  EXPECT_TRUE(found[0].fix.starts_with(
      "move slot 973 to m1:6379, slot 3924 to m1:6379, slot 7979 to m2:6379;"))
      << found[0].fix;
}

TEST(a_deployment_diagnosis, suggests_no_move_between_two_masters) {
  for (const finding& f : diagnose_deployment(fake_cluster(3), cluster_survey(2))) {
    EXPECT_EQ(f.fix, "spread the slots over three masters or more");
  }
}

TEST(a_late_pong, is_heeded_by_every_redis_and_before_valkey_9_1) {
  for (const char* redis : {"7.0.15", "7.2.8", "7.4.0", "8.8.0", "10.0.0"}) {
    EXPECT_TRUE(heeds_late_pong({{"redis_version", redis}})) << redis;
  }
  const auto on_valkey = [](const char* version) {
    return heeds_late_pong({{"redis_version", "7.2.4"}, {"valkey_version", version}});
  };
  for (const char* old : {"7.2.11", "8.0.3", "8.1.1", "9.0.3"}) EXPECT_TRUE(on_valkey(old)) << old;
  for (const char* fixed : {"9.1.0", "9.10.0", "10.0.0"}) EXPECT_FALSE(on_valkey(fixed)) << fixed;
  EXPECT_FALSE(heeds_late_pong({}));
}

}  // namespace
}  // namespace redlock::tool
