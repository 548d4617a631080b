// `redlock run --once-per` with an outage at the job's end.

#include <csignal>
#include <filesystem>
#include <fstream>

#include "support/cluster.h"
#include "support/live.h"
#include "support/paths.h"
#include "support/sentinel_group.h"
#include "support/signals.h"
#include "support/temp_dir.h"
#include "tool/run_tool.h"

namespace redlock::live {
namespace {

class once_per : public testing::Test {
 protected:
  // Returns once the job runs. It ignores SIGUSR1, and exits with 3 at end_job().
  void start(const strings& nodes, const std::string& flags) {
    nodes_ = nodes;
    std::string list;
    for (const std::string& node : nodes) list += node + " ";
    const std::string job = R"(trap "" USR1; : >started; until [ -e end ]; do sleep 0.01; done)";
    const std::string line = R"(cd "$1" && exec "$0" run --once-per 1h --wait-for-quorum 20s )" +
                             flags + " job -- sh -c '" + job + "; exit 3'";
    run_.emplace(
        strings{"sh", "-c", line, tool_program, dir_.path()},
        process_options{.environment = {"REDLOCK_NODES=" + list}, .captures_output = true});
    ASSERT_TRUE(eventually([&] { return std::filesystem::exists(dir_.path() / "started"); }))
        << run_->output();
  }

  void end_job() const { std::ofstream(dir_.path() / "end").flush(); }

  // The outage lasts longer than a node timeout.
  void end_job_and_expect_a_wait() {
    end_job();
    EXPECT_TRUE(throughout(1s, [&] { return !run_->ended(); })) << run_->output();
  }

  [[nodiscard]] outcome finish() {
    if (!eventually([&] { return run_->ended(); })) run_->kill();
    return {run_->wait(), run_->output()};
  }

  void expect_the_period_to_be_kept() {
    const outcome ended = finish();
    EXPECT_TRUE(ended.is(3));
    lock_manager locks(options{.nodes = {nodes_.begin(), nodes_.end()}});
    EXPECT_TRUE(eventually([&] {
      const lock_status seen = must(locks.inspect("job"));
      const auto is_kept = [](const node_lock_status& n) { return n.ttl > 50min; };
      return std::cmp_greater_equal(std::ranges::count_if(seen.nodes, is_kept), seen.quorum);
    })) << ended.text;
  }

  const temp_dir dir_;
  strings nodes_;
  std::optional<process> run_;
};

class once_per_on_masters : public once_per {
 protected:
  void start(const std::string& flags) {
    once_per::start({paths_[0].uri(), paths_[1].uri(), paths_[2].uri()},
                    "--no-restart-guard " + flags);
  }

  void refuse() {
    for (proxy& path : paths_) path.refuse();
  }
  void accept() {
    for (proxy& path : paths_) path.accept();
  }

  masters masters_{3};
  paths paths_{masters_};
};

TEST_F(once_per_on_masters, outlasts_refused_connections) {
  start("--ttl 30s");
  refuse();
  end_job_and_expect_a_wait();
  accept();
  expect_the_period_to_be_kept();
}

TEST_F(once_per_on_masters, outlasts_silent_nodes) {
  start("--ttl 30s --max-hold 1m");
  for (proxy& path : paths_) path.swallow(direction::requests);
  end_job_and_expect_a_wait();
  for (proxy& path : paths_) path.pass(direction::requests);
  expect_the_period_to_be_kept();
}

TEST_F(once_per_on_masters, outlasts_an_outage_that_reaches_into_the_stop_margin) {
  start("--ttl 15s --stop-margin 7500ms");
  ASSERT_TRUE(masters_.reach_count(key_of("job"), 3));
  refuse();
  end_job();
  EXPECT_TRUE(eventually([&] { return masters_.pttl(0, key_of("job")) < 7200ms; }));
  accept();
  expect_the_period_to_be_kept();
}

TEST_F(once_per_on_masters, stops_waiting_at_a_signal) {
  start("--ttl 1m");
  refuse();
  end_job_and_expect_a_wait();
  EXPECT_TRUE(eventually([&] { return run_->ended() || send_signal(run_->pid(), SIGUSR1) != 0; }));
  EXPECT_TRUE(finish().is(3, {"may run again early"}));
}

TEST_F(once_per, outlasts_an_outage_of_a_sentinel_groups_master) {
  sentinel_group group({.is_proxied = true});
  group.skip_guard();
  start({group.uri()}, "--ttl 30s");
  proxy& path = group.master().path();
  path.refuse();
  end_job_and_expect_a_wait();
  path.accept();
  expect_the_period_to_be_kept();
}

TEST_F(once_per, outlasts_an_outage_of_a_cluster) {
  cluster shards({.is_proxied = true});
  shards.skip_guard();
  start({shards.uri()}, "--ttl 30s");
  for (member& node : shards) node.path().refuse();
  end_job_and_expect_a_wait();
  for (member& node : shards) node.path().accept();
  expect_the_period_to_be_kept();
}

}  // namespace
}  // namespace redlock::live
