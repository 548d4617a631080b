// A node that is known to refuse writes is reported as down, on every topology, until it works
// again.

#include <filesystem>
#include <future>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "support/deployments.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

struct write_fault {
  std::string setting;
  std::string code;
};

struct a_refusing_master : testing::TestWithParam<std::tuple<topology, write_fault>> {
  a_refusing_master() {
    const topology kind = std::get<0>(GetParam());
    if (kind == topology::standalone) {
      for (redis_server& node : standalone.emplace(3)) servers.push_back(&node);
      settings = standalone->options();
    } else if (kind == topology::sentinel) {
      group.emplace(sentinel_group_options{.replicas = 0}).skip_guard();
      servers.push_back(&*group->master());
      settings = options_for({group->uri()});
    } else {
      for (member& node : shared_cluster()) servers.push_back(&*node);
      settings = options_for({shared_cluster().uri()});
    }
  }
  ~a_refusing_master() override { refuse(false); }

  void refuse(bool is_on) const {
    for (const redis_server* s : servers)
      s->command({"CONFIG", "SET", fault.setting, is_on ? "1" : "0"});
  }
  [[nodiscard]] bool shows_outage(const lock_manager& locks) const {
    const auto refuses = [&](const node_status& n) {
      return n.state == node_state::down && n.no_vote == no_vote_reason::none &&
             n.last_error.starts_with("grants no lock: " + fault.code);
    };
    return std::ranges::all_of(locks.nodes(), refuses) && locks.metrics().voters == 0;
  }
  static bool shows_health(const lock_manager& locks) {
    return all_vote(locks.nodes()) && locks.metrics().voters >= locks.metrics().quorum;
  }

  const write_fault fault = std::get<1>(GetParam());
  std::optional<masters> standalone;
  std::optional<sentinel_group> group;
  std::vector<const redis_server*> servers;
  options settings;
};

TEST_P(a_refusing_master, is_down_for_old_new_and_reading_clients_until_it_works) {
  lock_manager running(settings);
  EXPECT_TRUE(succeeded(running.acquire("r", {.wait = patience})));
  refuse(true);
  const failure why = must_fail(errc::no_quorum, running.acquire("s"));
  EXPECT_LT(running.metrics().voters, running.metrics().quorum);
  EXPECT_FALSE(has_text(why.message(), "user_script"));

  const lock_manager fresh(settings);
  settings.read_only_setup = true;
  const lock_manager reader(settings);
  for (const lock_manager* locks : {&std::as_const(running), &fresh, &reader}) {
    EXPECT_TRUE(eventually([&] { return shows_outage(*locks); })) << locks->nodes()[0].last_error;
  }
  refuse(false);
  for (const lock_manager* locks : {&std::as_const(running), &fresh, &reader}) {
    EXPECT_TRUE(eventually([&] { return shows_health(*locks); })) << locks->nodes()[0].last_error;
    EXPECT_EQ(locks->nodes()[0].connects, 1U);
  }
}

TEST_P(a_refusing_master, is_still_asked_and_is_up_with_its_first_grant) {
  lock_manager locks(settings);
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  refuse(true);
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("s")));
  refuse(false);
  EXPECT_TRUE(succeeded(locks.acquire("t", {.max_attempts = 1})));
  if (std::get<0>(GetParam()) != topology::cluster) {  // its other lanes may have other masters
    EXPECT_GE(locks.metrics().voters, locks.metrics().quorum);
  }
}

INSTANTIATE_TEST_SUITE_P(
    on, a_refusing_master,
    testing::Combine(testing::Values(topology::standalone, topology::sentinel, topology::cluster),
                     testing::Values(write_fault{"maxmemory", "OOM"},
                                     write_fault{"min-replicas-to-write", "NOREPLICAS"})));

// The errors of a burst arrive inside batches.
TEST(distant_masters_that_refuse_a_burst, have_no_votes_until_they_work) {
  masters nodes(3);
  paths route(nodes);
  for (proxy& path : route) path.delay(direction::replies, 50ms);
  connected_manager locks(route.options());
  using words = std::vector<std::string>;
  for (const auto& [cause, cure] : {std::pair{words{"CONFIG", "SET", "maxmemory", "1"},
                                              words{"CONFIG", "SET", "maxmemory", "0"}},
                                    std::pair{words{"ACL", "SETUSER", "default", "-set"},
                                              words{"ACL", "SETUSER", "default", "+set"}}}) {
    for (redis_server& node : nodes) node.require(cause);
    std::vector<std::future<result<lease>>> burst;
    burst.reserve(2'000);
    for (int i = 0; i < 2'000; ++i)
      burst.push_back(locks.acquire_async(std::to_string(i)).future());
    for (auto& one : burst) ASSERT_FALSE(was_granted(one.get()));
    EXPECT_TRUE(eventually([&] { return locks.metrics().voters == 0; })) << cause[3];
    for (redis_server& node : nodes) node.require(cure);
    EXPECT_TRUE(eventually([&] { return locks.metrics().voters == 3; })) << cause[3];
  }
}

TEST(a_master_that_cannot_save, is_down_for_a_client_that_only_reads_and_sends_no_write) {
  masters nodes(1, {.password = "secret"});
  redis_server& node = nodes[0];
  std::filesystem::create_directory(
      std::filesystem::path(node.socket_path()).replace_filename("dump.rdb"));
  node.require({"CONFIG", "SET", "save", "3600 1"});
  node.require({"BGSAVE"});
  ASSERT_TRUE(
      eventually([&] { return node.info("persistence", "rdb_last_bgsave_status") == "err"; }));
  options o = nodes.options();
  o.read_only_setup = true;
  const lock_manager reader(o);
  ASSERT_TRUE(eventually([&] { return reader.nodes()[0].connects == 1; }));
  EXPECT_TRUE(eventually([&] { return reader.metrics().nodes[0].errors["MISCONF"] >= 2; }));
  EXPECT_EQ(reader.nodes()[0].state, node_state::down);
  node.require({"CONFIG", "SET", "save", ""});
  EXPECT_TRUE(eventually([&] { return reader.nodes()[0].state == node_state::up; }));
  EXPECT_FALSE(has_text(node.require({"INFO", "commandstats"}).text, "cmdstat_set:"));
}

TEST(a_master_that_evicts, is_not_down_for_being_at_its_limit_until_it_refuses) {
  masters nodes(1, {.arguments = {"--maxmemory", "1", "--maxmemory-policy", "volatile-lru"}});
  connected_manager locks(nodes.options());
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("r")));
  EXPECT_TRUE(eventually([&] { return locks.metrics().nodes[0].errors["OOM"] >= 3; }));
  EXPECT_EQ(locks.nodes()[0].state, node_state::down);
  nodes[0].require({"CONFIG", "SET", "maxmemory", "0"});
  EXPECT_TRUE(all_up(locks));
  EXPECT_EQ(nodes.keys(), 0U) << "the probe has left a key";
}

TEST(a_cluster_that_is_down, has_no_voters_for_an_idle_client) {
  cluster nodes({.each = {.arguments = {"--cluster-require-full-coverage", "yes"}}});
  nodes.skip_guard();
  const lock_manager locks(options_for({nodes.uri()}));
  ASSERT_TRUE(eventually([&] { return locks.metrics().voters == 3; }));
  for (member& node : nodes) node->require({"CLUSTER", "DELSLOTS", "0"});
  EXPECT_TRUE(eventually([&] { return locks.metrics().voters == 0; }));
  EXPECT_TRUE(has_text(locks.nodes()[0].last_error, "CLUSTERDOWN"));
  nodes[0]->require({"CLUSTER", "ADDSLOTS", "0"});
  EXPECT_TRUE(eventually([&] { return locks.metrics().voters == 3; }));
}

}  // namespace
}  // namespace redlock::live
