// Tests server.h without servers, in virtual time.

#include "server.h"

#include <gtest/gtest.h>
#include <redlock/testing.h>

using namespace std::chrono_literals;

namespace {

struct server : ::testing::Test {
  // The deadline is real, and long enough for any machine. The waits take no real time.
  static constexpr std::chrono::seconds budget = 10min;

  server() { nodes.manual_time(); }

  int serve(std::chrono::seconds time = budget) { return serve_with(locks, time); }

  int serve_with(redlock::lock_manager& manager, std::chrono::seconds time = budget) {
    const auto start = nodes.now();
    const int status = serve_invoice(manager, std::chrono::steady_clock::now() + time,
                                     [this](const redlock::lease& lease) {
                                       ++renders;
                                       nodes.advance(render_time);
                                       return lease.held();
                                     });
    took = nodes.now() - start;
    return status;
  }

  redlock::testing::cluster nodes{3};
  redlock::lock_manager locks{nodes.options()};
  std::chrono::seconds render_time{0};
  std::chrono::nanoseconds took{0};
  int renders = 0;
};

TEST_F(server, renders_under_a_free_lock) {
  EXPECT_EQ(serve(), 200);
  EXPECT_EQ(renders, 1);
}

TEST_F(server, waits_for_a_holder_that_ends_before_the_deadline) {
  redlock::lock_manager other(nodes.options());
  const auto holder = other.acquire("invoice/42", {.max_hold = 30s}).value();
  EXPECT_EQ(serve(), 200);
  EXPECT_GT(took, 29s);
}

TEST_F(server, is_busy_behind_a_holder) {
  const auto holder = locks.acquire("invoice/42").value();
  EXPECT_EQ(serve(), 409);
  EXPECT_LT(took, budget);
  EXPECT_EQ(renders, 0);
}

TEST_F(server, is_unavailable_by_its_deadline_while_slow_nodes_count_as_voters) {
  ASSERT_EQ(serve(), 200);
  nodes.delay(0, 60ms);  // The node timeout is 50 ms.
  nodes.delay(1, 60ms);
  EXPECT_EQ(serve(), 503);
  EXPECT_LT(took, budget);
  EXPECT_EQ(locks.metrics().failures[redlock::errc::no_quorum], 1U);
  EXPECT_EQ(locks.metrics().voters, 3U);
}

TEST_F(server, keeps_its_deadline_during_an_attempt) {
  auto options = nodes.options();
  options.node_timeout = 1h;
  redlock::lock_manager patient(options);
  ASSERT_EQ(serve_with(patient), 200);
  nodes.delay(0, 2 * budget);
  nodes.delay(1, 2 * budget);
  EXPECT_EQ(serve_with(patient), 503);
  EXPECT_LT(took, budget);
}

TEST_F(server, sends_nothing_after_its_deadline) {
  EXPECT_EQ(serve(-1s), 503);
  EXPECT_EQ(locks.metrics().failures[redlock::errc::too_slow], 1U);
  EXPECT_EQ(locks.metrics().attempts, 0U);
}

TEST_F(server, loses_the_lock_if_its_work_hangs) {
  render_time = 21s;
  EXPECT_EQ(serve(), 503);
  EXPECT_EQ(locks.metrics().reached_max_hold, 1U);
}

}  // namespace
