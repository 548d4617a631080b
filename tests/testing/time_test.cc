// How virtual time moves, with one thread and with several.

#include <csignal>
#include <functional>
#include <latch>
#include <thread>
#include <vector>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using cluster_time = on_cluster;

TEST_F(cluster_time, a_signal_comes_at_its_exact_time) {
  const lease held = locks.acquire("r", {.renewal = renewal::manual()}).value();
  const std::stop_token stop = held.stop_token();
  nodes.advance(held.remaining() - 1us);
  EXPECT_FALSE(stop.stop_requested());
  nodes.advance(1us);
  EXPECT_TRUE(stop.stop_requested());
}

TEST_F(cluster_time, tiny_steps_do_not_trip_the_clock_guard) {
  for (int i = 0; i < 20; ++i) {
    nodes.advance(700ns);
    ASSERT_TRUE(locks.acquire("r"));
  }
}

TEST_F(cluster_time, a_blocking_call_takes_the_time_that_it_needs) {
  block("r", 30s);
  EXPECT_EQ(error_of(locks.acquire("r", {.wait = 20s})), errc::held_by_other);
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 20s);
  EXPECT_TRUE(locks.acquire("r", {.wait = wait_forever}));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 30s);
}

TEST_F(cluster_time, a_deadline_may_come_from_the_virtual_clock) {
  const lease held = rival.acquire("r", {.renewal = renewal::manual()}).value();
  shared_mutex both(locks, "r");
  ASSERT_FALSE(mutex(locks, "r").try_lock_until(nodes.now() + 1s));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 1s);
  EXPECT_FALSE(both.try_lock_until(nodes.now() + 1s));
  EXPECT_FALSE(both.try_lock_until(start - 1h));
  EXPECT_FALSE(both.try_lock_until(clock::time_point::min()));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 2s);
  EXPECT_FALSE(both.try_lock_shared_until(held.expires_at() - 1s));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(held.remaining()), 1s);
  EXPECT_TRUE(both.try_lock_until(std::chrono::time_point<clock, std::chrono::hours>::max()));
}

TEST_F(cluster_time, a_deadline_from_a_real_clock_gives_the_time_that_is_left) {
  block("r", 30s);
  mutex waiter(locks, "r");
  EXPECT_FALSE(waiter.try_lock_until(clock::now() + 1s));
  EXPECT_FALSE(waiter.try_lock_until(std::chrono::system_clock::now() + 1s));
  EXPECT_TRUE(waiter.try_lock_until(clock::now() + 1h));
}

TEST(endless_waits, fail_after_an_hour_each) {
  cluster node(1);
  const clock::time_point start = node.now();
  lock_manager locks(node.options());
  mutex locked(locks, "r", {.ttl = 60s});
  locked.lock();
  EXPECT_EQ(error_of(locks.acquire("r", {.wait = wait_forever})), errc::held_by_other);
  EXPECT_THROW(locked.lock(), lock_error);
  locked.unlock();
  const election observer(locks, "r", {.poll_interval = 1min});
  EXPECT_EQ(error_of(observer.observe([](const auto&) {})), errc::would_deadlock);
  EXPECT_EQ(std::chrono::round<std::chrono::minutes>(node.now() - start), 3h);
}

TEST(long_waits, name_the_limit_only_if_it_ended_them) {
  const auto names_limit = [](const failure& why) {
    return why.message().find("one virtual hour") != std::string::npos;
  };
  cluster node(1);
  lock_manager locks(node.options());
  mutex locked(locks, "r", {.ttl = 60s});
  locked.lock();
  EXPECT_TRUE(names_limit(locks.acquire("r", {.wait = 2h}).error()));
  EXPECT_FALSE(names_limit(locks.acquire("r", {.wait = 2h, .max_attempts = 1}).error()));
  EXPECT_FALSE(locked.try_lock_for(2h));
  EXPECT_TRUE(names_limit(locked.last_failure().value()));
  EXPECT_FALSE(locked.try_lock_for(1s));
  EXPECT_FALSE(names_limit(locked.last_failure().value()));

  node.stop(0);
  election candidate(locks, "e", {.poll_interval = 1h});
  EXPECT_TRUE(names_limit(candidate.run([](const std::stop_token&) {}).error()));
  EXPECT_EQ(candidate.observe([](const auto&) {}).error().message(),
            "it would wait for ever: nothing has stopped observe(); a single-threaded test cluster "
            "ends a wait after one virtual hour");
}

TEST_F(cluster_time, a_busy_loop_of_blocking_calls_sees_a_key_expire) {
  block("r", 100ms);
  int tries = 0;
  while (!was_granted(locks.acquire("r"))) ASSERT_LT(++tries, 2000);
  EXPECT_GE(elapsed(), 100ms);
}

TEST_F(cluster_time, a_busy_loop_of_callbacks_does_not_hang_advance) {
  block("r", 100ms);
  bool is_granted = false;
  std::function<void(result<lease>)> retry = [&](result<lease> r) {
    is_granted = r.has_value();
    if (!r) locks.acquire_async("r").then(retry);
  };
  retry(errc::held_by_other);
  nodes.advance(50ms);
  EXPECT_FALSE(is_granted);
  nodes.advance(1s);
  EXPECT_TRUE(is_granted);
}

TEST_F(cluster_time, a_retry_loop_with_real_sleeps_sees_a_key_expire) {
  block("r", 300ms);
  mutex waiter(locks, "r");
  for (int tries = 0; !waiter.try_lock(); std::this_thread::sleep_for(100ms)) {
    ASSERT_LT(++tries, 50);
  }
}

TEST_F(cluster_time, calls_between_polls_of_a_future_do_not_stall_it) {
  block("r", 300ms);
  auto pending = locks.acquire_async("r", {.wait = 1min}).future();
  for (int polls = 0; pending.wait_for(100ms) != std::future_status::ready;) {
    ASSERT_LT(++polls, 50);
    EXPECT_TRUE(rival.inspect("r"));
  }
  EXPECT_TRUE(pending.get());
}

TEST_F(cluster_time, a_slow_test_that_does_not_poll_takes_no_time) {
  block("r", 1s);
  EXPECT_EQ(error_of(locks.acquire("r")), errc::held_by_other);
  for (int i = 0; i < 10; ++i) {
    std::this_thread::sleep_for(250ms);
    EXPECT_TRUE(locks.acquire("free"));
  }
  EXPECT_EQ(error_of(locks.acquire("r")), errc::held_by_other);
  EXPECT_EQ(elapsed(), 0s);
}

TEST_F(cluster_time, a_future_that_needs_time_does_not_hang) {
  block("r", 30s);
  EXPECT_TRUE(locks.acquire_async("r", {.wait = 1min}).future().get());
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 30s);
}

TEST_F(cluster_time, the_background_thread_blocks_signals_as_a_real_manager_does) {
  block("r", 30s);
  sigset_t blocked;
  sigemptyset(&blocked);
  locks.acquire_async("r", {.wait = 1s}).then([&](const result<lease>&) {
    pthread_sigmask(SIG_SETMASK, nullptr, &blocked);
  });
  // Only the background thread moves the time, and runs callbacks, during this wait.
  EXPECT_TRUE(rival.acquire_async("r", {.wait = 1min}).future().get());
  EXPECT_EQ(sigismember(&blocked, SIGTERM), 1);
  EXPECT_EQ(sigismember(&blocked, SIGSEGV), 0);
}

TEST_F(cluster_time, a_wait_does_not_jump_ahead_of_an_expected_thread) {
  nodes.expect_threads();
  lease held = rival.acquire("r").value();
  const std::jthread holder([&] {
    std::this_thread::sleep_for(500ms);
    held = {};
  });
  EXPECT_TRUE(locks.acquire("r", {.wait = 30s}));
}

TEST_F(cluster_time, waits_jump_again_once_threads_are_no_longer_expected) {
  std::jthread([&] { nodes.advance(0s); }).join();
  nodes.expect_threads(false);
  const election observer(locks, "r", {.poll_interval = 1h});
  EXPECT_EQ(error_of(observer.observe([](const auto&) {})), errc::would_deadlock);
}

TEST_F(cluster_time, threads_exclude_each_other) {
  nodes.delay(0, 1ms);
  nodes.delay(1, 1ms);
  int count = 0;
  std::vector<std::jthread> threads;
  for (lock_manager* manager : {&locks, &locks, &rival, &rival}) {
    threads.emplace_back([&count, manager] {
      for (int i = 0; i < 20; ++i) {
        const lease held = manager->acquire("r", {.wait = wait_forever}).value();
        const int before = count;
        std::this_thread::yield();
        count = before + 1;
      }
    });
  }
  threads.clear();
  EXPECT_EQ(count, 80);
}

TEST(endless_waits, have_no_limit_on_a_second_thread) {
  cluster node(1);
  options o = node.options();
  std::atomic<bool> is_waiting = false;
  o.on_event = [&](const event& e) { is_waiting = is_waiting || e.kind == event_kind::waiting; };
  lock_manager locks(o);
  lease held = locks.acquire("r", {.ttl = 60s}).value();
  const std::jthread waiter([&] { EXPECT_TRUE(locks.acquire("r", {.wait = wait_forever})); });
  while (!is_waiting) node.advance(1s);
  node.advance(61min);
  EXPECT_TRUE(held.release());
}

TEST_F(cluster_time, advance_stops_a_leader_on_another_thread) {
  election candidate(locks, "e");
  std::latch is_leading(1);
  std::latch is_stopped(1);
  const std::jthread thread([&] {
    EXPECT_TRUE(candidate.run([&](const std::stop_token& stop) {
      const std::stop_callback wake(stop, [&] { is_stopped.count_down(); });
      is_leading.count_down();
      is_stopped.wait();
    }));
  });
  is_leading.wait();
  nodes.cut_off(locks);
  nodes.advance(11s);
  EXPECT_TRUE(is_stopped.try_wait());
  EXPECT_EQ(election(rival, "e").leader().value(), "");
  candidate.resign();
}

TEST_F(on_cluster, every_kind_of_wait_lasts_as_long_as_it_was_asked_to) {  // G4
  for (const bool fairness : {true, false}) {
    options o = nodes.options();
    o.fairness = fairness;
    lock_manager waiting(o);
    const auto expect_whole_wait = [&](const char* kind, auto wait_for_it) {
      block("r", 1s);
      const clock::time_point from = nodes.now();
      EXPECT_FALSE(wait_for_it(lock_options{.wait = 300ms})) << kind;
      EXPECT_GE(nodes.now() - from, 300ms) << kind;
      EXPECT_LE(nodes.now() - from, 301ms) << kind;
      nodes.advance(1s);
      block("r", 296ms);
      EXPECT_TRUE(wait_for_it(lock_options{.wait = 300ms})) << kind;
      nodes.advance(1s);
    };
    expect_whole_wait("plain", [&](auto w) { return was_granted(waiting.acquire("r", w)); });
    expect_whole_wait("set", [&](auto w) { return was_granted(waiting.acquire({"q", "r"}, w)); });
    expect_whole_wait("reader",
                      [&](auto w) { return was_granted(waiting.acquire_shared("r", w)); });
    expect_whole_wait("owner", [&](auto w) {
      w.owner = "me";
      return was_granted(waiting.acquire("r", w));
    });
    expect_whole_wait("permit", [&](auto w) {
      w.permits = 3;
      return was_granted(waiting.acquire("r", w));
    });
  }
}

TEST_F(cluster_time, manual_time_stands_still_while_a_future_is_pending) {
  nodes.manual_time();
  block("r", 30s);
  auto future = locks.acquire_async("r", {.wait = wait_forever}).future();
  // Longer than the background thread would wait before it moved the time.
  EXPECT_EQ(future.wait_for(1500ms), std::future_status::timeout);
  nodes.expect_threads();
  EXPECT_EQ(future.wait_for(200ms), std::future_status::timeout);
  EXPECT_EQ(elapsed(), 0s);
  nodes.advance(31s);
  EXPECT_TRUE(future.get());
}

TEST_F(cluster_time, manual_time_delivers_what_needs_no_time) {
  nodes.manual_time();
  std::optional<lease> held = rival.acquire("r").value();
  auto future = locks.acquire_async("r", {.wait = wait_forever}).future();
  held.reset();
  ASSERT_EQ(future.wait_for(20s), std::future_status::ready);
  EXPECT_TRUE(future.get());
  EXPECT_EQ(elapsed(), 0s);
}

TEST_F(cluster_time, manual_time_moves_in_blocking_calls_but_not_in_others) {
  nodes.manual_time();
  for (int i = 0; i < 1100; ++i) ASSERT_TRUE(locks.inspect_async("r").future().get());
  EXPECT_EQ(elapsed(), 0s);
  block("r", 30s);
  EXPECT_TRUE(locks.acquire("r", {.wait = 1min}));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(elapsed()), 30s);
}

TEST(manual_time, ends_with_the_cluster_so_that_no_future_is_stuck) {
  std::optional<cluster> nodes(std::in_place);
  nodes->manual_time();
  nodes->expect_threads();
  lock_manager locks(nodes->options());
  const lease held = locks.acquire("r").value();
  auto future = locks.acquire_async("r", {.wait = 10ms}).future();
  nodes.reset();
  ASSERT_EQ(future.wait_for(20s), std::future_status::ready);
  EXPECT_EQ(error_of(future.get()), errc::held_by_other);
}

}  // namespace
}  // namespace redlock::testing
