// Each way to call the library works on a cluster.

#include <asio/bind_executor.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/thread_pool.hpp>
#include <atomic>
#include <string>
#include <vector>

#include "redlock/asio.h"
#include "task.h"
#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using cluster_calls = on_cluster;

TEST_F(cluster_calls, a_callback_runs_later_and_may_block_and_advance) {
  block("b", 2s);
  bool has_run = false;
  locks.acquire_async("a").then([&](result<lease> held) {
    EXPECT_TRUE(locks.acquire("b", {.wait = 5s}));
    nodes.advance(20s);
    EXPECT_TRUE(held.value().release());
    has_run = true;
  });
  EXPECT_TRUE(locks.inspect("a"));
  EXPECT_FALSE(has_run);
  nodes.advance(0s);
  EXPECT_TRUE(has_run);
}

TEST_F(cluster_calls, completions_and_events_of_one_manager_do_not_nest) {
  const auto take_time = [&](int& depth) {
    EXPECT_EQ(++depth, 1);
    nodes.advance(1s);
    --depth;
  };
  int in_event = 0;
  int in_completion = 0;
  options o = nodes.options();
  o.on_event = [&](const event&) { take_time(in_event); };
  lock_manager slow(o);
  for (int i = 0; i < 3; ++i) {
    slow.inspect_async("r").then([&](const result<lock_status>&) { take_time(in_completion); });
  }
  nodes.advance(0s);
  EXPECT_GE(elapsed(), 3s);
}

TEST_F(cluster_calls, a_blocked_callback_returns_only_after_those_that_start_meanwhile) {
  block("a", 1s);
  block("b", 5s);
  std::string order;
  const auto inner = [&](const result<lease>&) {
    EXPECT_TRUE(rival.acquire("b", {.wait = 1min}));
    order += "inner, ";
  };
  locks.acquire_async("outer").then([&](const result<lease>&) {
    rival.acquire_async("inner").then(inner);
    EXPECT_TRUE(locks.acquire("a", {.wait = 1min}));
    order += "outer";
  });
  nodes.advance(0s);
  EXPECT_EQ(order, "inner, outer");
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 5s);
}

TEST_F(cluster_calls, completions_on_threads_of_their_own_can_wait_for_each_other) {
  nodes.expect_threads();
  nodes.delay(0, 1ms);
  nodes.delay(1, 1ms);
  asio::thread_pool pool(2);
  options o = nodes.options();
  o.executor = [&](std::function<void()> f) { asio::post(pool, std::move(f)); };
  lock_manager first(o);
  lock_manager second(o);
  std::atomic<int> granted = 0;
  for (lock_manager* manager : {&first, &second}) {
    manager->inspect_async("r").then([&granted, manager](const result<lock_status>&) {
      if (was_granted(manager->acquire("r", {.wait = wait_forever}))) ++granted;
    });
  }
  nodes.advance(1s);
  pool.join();
  EXPECT_EQ(granted, 2);
}

task acquire_and_release(lock_manager& locks, bool& is_released) {
  operation<lease> acquiring = locks.acquire_async("r", {.wait = 1min});
  result<lease> held = co_await std::move(acquiring);
  is_released = (co_await held.value().release_async()).has_value();
}

TEST_F(cluster_calls, a_coroutine_resumes_in_advance) {
  block("r", 5s);
  bool is_released = false;
  acquire_and_release(locks, is_released).start();
  nodes.advance(4s);
  EXPECT_FALSE(is_released);
  nodes.advance(2s);
  EXPECT_TRUE(is_released);
}

TEST_F(cluster_calls, a_future_that_needs_no_time_is_ready_at_once) {
  auto future = locks.acquire_async("r").future();
  ASSERT_EQ(future.wait_for(0s), std::future_status::ready);
  EXPECT_TRUE(future.get());
}

TEST_F(cluster_calls, asio_handlers_wait_for_an_expiry_and_take_turns) {
  block("r", 5s);
  asio::io_context io;
  int granted = 0;
  for (lock_manager* manager : {&locks, &rival, &locks}) {
    redlock::async(manager->acquire_async("r", {.wait = 1min}),
                   asio::bind_executor(io, [&](result<lease> r) { granted += r ? 1 : 0; }));
  }
  io.run();
  EXPECT_EQ(granted, 3);
}

TEST_F(cluster_calls, an_executor_receives_the_completions) {
  std::vector<std::function<void()>> queue;
  options o = nodes.options();
  o.executor = [&](std::function<void()> f) { queue.push_back(std::move(f)); };
  lock_manager queued(o);
  const started acquiring(queued.acquire_async("r"));
  nodes.advance(0s);
  EXPECT_FALSE(acquiring.has_ended());
  queue.at(0)();
  EXPECT_TRUE(acquiring.outcome());
}

TEST_F(cluster_calls, mutexes_wait_in_virtual_time) {
  block("r", 20s);
  mutex exclusive(locks, "r");
  shared_mutex shared(rival, "r");
  EXPECT_FALSE(exclusive.try_lock_for(10s));
  const std::lock_guard guard(exclusive);
  EXPECT_FALSE(shared.try_lock_shared_for(10s));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 30s);
}

TEST_F(cluster_calls, with_reports_a_loss_inside_its_function) {
  const auto outcome = locks.with("r", {}, [&](const lease& held, const std::stop_token& stop) {
    nodes.lose(held);
    EXPECT_TRUE(stop.stop_requested());
  });
  EXPECT_EQ(error_of(outcome), errc::lost);
}

TEST_F(cluster_calls, an_election_starts_a_higher_term_after_a_loss) {
  std::vector<std::uint64_t> terms;
  EXPECT_TRUE(election(locks, "e").run([&](const lease& term, const std::stop_token&) {
    EXPECT_EQ(election(rival, "e").leader().value(), "client-1");
    terms.push_back(term.fence());
    if (terms.size() == 1) nodes.lose(term);
  }));
  EXPECT_LT(terms.at(0), terms.at(1));
}

}  // namespace
}  // namespace redlock::testing
