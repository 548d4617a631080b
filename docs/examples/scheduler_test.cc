// Tests scheduler.h without servers. Asio's timers are real, and the locks' time is virtual.

#include "scheduler.h"

#include <gtest/gtest.h>
#include <redlock/testing.h>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <stdexcept>

using namespace std::chrono_literals;

namespace {

struct instance {
  instance(redlock::testing::cluster& nodes, asio::io_context& io) : locks(nodes.options()) {
    schedule plan{.period = 1ms,
                  .task = [this](std::uint64_t term) { run_task(term); },
                  .on_deposed = [this](const redlock::failure& why) { reason = why.code(); }};
    asio::co_spawn(io, run_scheduler(election, std::move(plan)),
                   [this](const std::exception_ptr& error, const auto&) { thrown = error; });
  }

  void run_task(std::uint64_t term) {
    if (is_broken) throw std::runtime_error("the database is down");
    terms.push_back(term);
  }

  redlock::lock_manager locks;
  redlock::election election{locks, "scheduler", {.ttl = 5s}};
  std::vector<std::uint64_t> terms;  // one for each task
  std::optional<redlock::errc> reason;
  bool is_broken = false;
  std::exception_ptr thrown;
};

struct scheduler : testing::Test {
  scheduler() { nodes.manual_time(); }

  void pass(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 100ms) {
      io.poll();
      nodes.advance(100ms);
    }
    io.poll();
  }

  redlock::testing::cluster nodes{3};
  asio::io_context io;
};

TEST_F(scheduler, a_leader_whose_task_throws_gives_up_its_term_and_reports_the_exception) {
  instance leader(nodes, io);
  leader.is_broken = true;
  pass(1s);
  io.restart();  // it has run out of work
  instance standby(nodes, io);
  pass(1s);  // less than the TTL
  EXPECT_FALSE(standby.terms.empty());
  ASSERT_TRUE(leader.thrown);
  EXPECT_THROW(std::rethrow_exception(leader.thrown), std::runtime_error);
}

TEST_F(scheduler, a_standby_takes_over_from_a_leader_that_is_cut_off) {
  instance leader(nodes, io);
  pass(1s);
  instance standby(nodes, io);
  pass(1min);
  ASSERT_FALSE(leader.terms.empty());
  EXPECT_TRUE(standby.terms.empty());

  nodes.cut_off(leader.locks);
  pass(4500ms);
  EXPECT_EQ(leader.reason, redlock::errc::no_quorum);  // at the stop margin, before the expiry
  const std::size_t tasks_of_leader = leader.terms.size();
  pass(1s);
  ASSERT_FALSE(standby.terms.empty());
  EXPECT_GT(standby.terms.front(), leader.terms.back());
  EXPECT_EQ(leader.terms.size(), tasks_of_leader);
}

}  // namespace
