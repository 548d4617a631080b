// An election among processes whose leaders are terminated, killed, stopped and cut off.

#include <csignal>
#include <map>

#include "support/candidates.h"
#include "support/live.h"
#include "support/paths.h"
#include "support/signals.h"

namespace redlock::live {
namespace {

// The parameter is the delay of the most distant node, in milliseconds each way.
class three_candidates : public testing::TestWithParam<int> {
 public:
  void SetUp() override {
    for (int i = 0; i < 3; ++i) start_one();
  }
  void TearDown() override { EXPECT_EQ(first_violation(all.log()), ""); }

  void start_one() {
    auto links = std::make_unique<paths>(nodes);
    connect(*links, links_of.size());
    const pid_t pid = all.start(links->options().nodes);
    links_of[pid] = std::move(links);
  }

  static void connect(paths& links, std::size_t zone) {
    for (proxy& link : links) {
      for (const direction d : {direction::requests, direction::replies}) {
        link.pass(d);
        link.delay(d, 1ms * (GetParam() * static_cast<int>(zone % 3) / 2));
      }
      ++zone;
    }
  }

  // Terminates the other leaders until `former` leads again.
  void expect_to_lead_again(pid_t former) {
    for (pid_t leader = all.await_leader(former).leader; leader != former;) {
      ASSERT_EQ(send_signal(leader, SIGTERM), 0);
      EXPECT_EQ(all[leader].wait(), 0);
      leader = all.await_leader(leader).leader;
    }
  }

  masters nodes{3};
  std::map<pid_t, std::unique_ptr<paths>> links_of;
  candidates all{1s};
};

TEST_P(three_candidates, replace_a_leader_that_is_terminated_or_killed) {
  pid_t leader = all.await_leader().leader;
  for (const int signal : {SIGTERM, SIGKILL, SIGTERM, SIGTERM, SIGKILL, SIGTERM}) {
    ASSERT_EQ(send_signal(leader, signal), 0);
    EXPECT_EQ(all[leader].wait(), signal == SIGTERM ? 0 : 128 + SIGKILL);
    leader = all.await_leader(leader).leader;
    start_one();
  }
}

TEST_P(three_candidates, replace_a_stopped_leader_which_campaigns_again_when_resumed) {
  const pid_t stopped = all.await_leader().leader;
  all[stopped].stop();
  static_cast<void>(all.await_leader(stopped));
  all[stopped].cont();
  expect_to_lead_again(stopped);
}

TEST_P(three_candidates, replace_a_partitioned_leader_which_campaigns_again_when_reconnected) {
  const pid_t cut_off = all.await_leader().leader;
  paths& links = *links_of.at(cut_off);
  links[0].hold(direction::requests);
  links[1].hold(direction::requests);
  static_cast<void>(all.await_leader(cut_off));
  connect(links, 0);
  expect_to_lead_again(cut_off);
}

INSTANTIATE_TEST_SUITE_P(delay_ms, three_candidates, testing::Values(0, 10));

TEST(thirty_candidates, lead_one_after_the_other_with_two_of_five_nodes_dead) {
  masters nodes(5);
  candidates all(5s);
  for (int i = 0; i < 30; ++i) all.start(nodes.endpoints());
  pid_t leader = 0;
  for (std::size_t i = 0; i < 30; ++i) {
    leader = all.await_leader(leader).leader;
    if (i == 10 || i == 20) nodes[i / 10].kill();
    ASSERT_EQ(send_signal(leader, SIGTERM), 0);
  }
  EXPECT_EQ(first_violation(all.log()), "");
}

TEST(the_term_checker, reports_an_overlap_and_a_repeated_fence) {
  const shared_memory<term_log> log;
  log->count = 2;
  log->terms[0].leader = log->terms[1].leader = 1;
  log->terms[0].until = clock::time_point(2s);
  EXPECT_EQ(first_violation(*log), "1: two leaders");
  log->terms[1].from = clock::time_point(2s);
  EXPECT_EQ(first_violation(*log), "1: the fence did not grow");
}

}  // namespace
}  // namespace redlock::live
