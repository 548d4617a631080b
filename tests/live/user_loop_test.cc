// A lock_manager on a loop of the application's own.

#include "user_loop.h"

#include <poll.h>
#include <uv.h>

#include <atomic>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "support/fair_queue.h"
#include "support/live.h"

namespace redlock::live {
namespace {

std::size_t threads() {
  return static_cast<std::size_t>(
      std::distance(std::filesystem::directory_iterator("/proc/self/task"),
                    std::filesystem::directory_iterator()));
}

options on(user_loop& loop, const masters& nodes, const timeouts& limits = {}) {
  options o = nodes.options(limits);
  o.loop = loop.get();
  return o;
}

using on_a_loop_of_the_users = with_masters<3>;

TEST_F(on_a_loop_of_the_users, a_lock_has_its_whole_life_without_a_thread_of_ours) {
  const std::size_t before = threads();
  user_loop loop;
  {
    lock_manager locks(on(loop, nodes));
    lease held = must(loop.end_of(locks.acquire_async("r", {.ttl = 20s, .wait = 10s})));
    EXPECT_TRUE(held.held());
    EXPECT_TRUE(succeeded(loop.end_of(held.renew_async())));
    const lock_status seen = must(loop.end_of(locks.inspect_async("r")));
    EXPECT_EQ(seen.token, held.token());
    EXPECT_TRUE(succeeded(loop.end_of(held.release_async())));
    EXPECT_EQ(threads(), before);
    EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
  }
  EXPECT_EQ(uv_loop_alive(loop.get()), 0);
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(on_a_loop_of_the_users, close_ends_when_nothing_of_ours_is_left_there) {
  user_loop loop;
  auto locks = std::make_unique<lock_manager>(on(loop, nodes));
  const lease held = must(loop.end_of(locks->acquire_async("r", {.wait = 10s})));
  int handles = -1;
  locks->close().then([&](result<void> r) noexcept {
    EXPECT_TRUE(succeeded(r));
    handles = 0;
    uv_walk(
        loop.get(),
        [](uv_handle_t* h, void* count) {
          if (uv_is_closing(h) == 0 && h->type != UV_TIMER) ++*static_cast<int*>(count);
        },
        &handles);
  });
  EXPECT_EQ(uv_run(loop.get(), UV_RUN_DEFAULT), 0);
  EXPECT_EQ(handles, 0);
  EXPECT_FALSE(held.held());
  locks.reset();
}

// libuv runs a prepare handle that was started before ours after it, just before the loop sleeps.
TEST_F(on_a_loop_of_the_users, what_is_asked_for_just_before_the_loop_sleeps_keeps_it_awake) {
  user_loop loop;
  struct latecomer {
    lock_manager* locks = nullptr;
    std::optional<pending<lease>> asked;
    bool sleeps = true;
  } late;
  uv_prepare_t last;
  last.data = &late;
  uv_prepare_init(loop.get(), &last);
  uv_prepare_start(&last, [](uv_prepare_t* self) {
    auto& l = *static_cast<latecomer*>(self->data);
    if (l.locks == nullptr || l.asked) return;
    l.asked.emplace(l.locks->acquire_async("r", {.wait = 10s}));
    pollfd events{.fd = uv_backend_fd(self->loop), .events = POLLIN, .revents = 0};
    l.sleeps = ::poll(&events, 1, 0) == 0;
  });
  lock_manager locks(on(loop, nodes));
  ASSERT_TRUE(succeeded(loop.end_of(locks.acquire_async("up", {.wait = 10s}))));
  late.locks = &locks;
  EXPECT_TRUE(loop.run_until([&] { return late.asked && late.asked->ended(); }));
  EXPECT_FALSE(late.sleeps);
  uv_close(reinterpret_cast<uv_handle_t*>(&last), nullptr);
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

TEST_F(on_a_loop_of_the_users, code_of_the_user_runs_on_its_thread) {  // H1
  user_loop loop;
  lock_manager locks(on(loop, nodes));
  lease held = must(loop.end_of(locks.acquire_async("r", expiring())));
  std::thread::id signalled_on;
  std::thread::id completed_on;
  std::thread::id failed_on;
  const std::stop_callback signal(held.stop_token(),
                                  [&] { signalled_on = std::this_thread::get_id(); });
  locks.inspect_async("r").then([&](const auto&) { completed_on = std::this_thread::get_id(); });
  locks.acquire_async("").then([&](const auto&) { failed_on = std::this_thread::get_id(); });
  EXPECT_EQ(failed_on, std::thread::id());
  EXPECT_TRUE(loop.run_until([&] {
    return !held.held() && signalled_on != std::thread::id() && completed_on != std::thread::id();
  }));
  EXPECT_EQ(signalled_on, std::this_thread::get_id());
  EXPECT_EQ(completed_on, std::this_thread::get_id());
  EXPECT_EQ(failed_on, std::this_thread::get_id());
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

TEST_F(on_a_loop_of_the_users, a_blocking_call_on_its_thread_would_deadlock_and_changes_nothing) {
  user_loop loop;
  lock_manager locks(on(loop, nodes));
  EXPECT_TRUE(failed_with(errc::would_deadlock, locks.acquire("r")));
  EXPECT_TRUE(failed_with(errc::would_deadlock, locks.inspect("r")));
  EXPECT_TRUE(failed_with(errc::would_deadlock, locks.close().get()));
  lease held = must(loop.end_of(locks.acquire_async("r", {.wait = 10s})));
  EXPECT_TRUE(failed_with(errc::would_deadlock, held.renew()));
  EXPECT_TRUE(failed_with(errc::would_deadlock, held.release()));
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(succeeded(loop.end_of(held.release_async())));
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

// Not even for its turn: whoever has it may need this thread.
TEST_F(on_a_loop_of_the_users, a_mutex_that_another_thread_has_would_deadlock_at_once) {
  user_loop loop;
  lock_manager locks(on(loop, nodes));
  redlock::mutex m(locks, "r");
  std::atomic<bool> locked = false;
  std::jthread other([&] {
    m.lock();
    locked = true;
  });
  ASSERT_TRUE(loop.run_until([&] { return locked.load(); }));
  EXPECT_FALSE(m.try_lock_for(1s));
  EXPECT_EQ(m.last_failure()->code(), errc::would_deadlock);
  m.unlock();
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

TEST_F(on_a_loop_of_the_users, other_threads_may_block_and_release_and_destroy_leases) {
  user_loop loop;
  lock_manager locks(on(loop, nodes));
  std::atomic<int> done = 0;
  std::vector<std::jthread> workers;
  for (int i = 0; i < 4; ++i) {
    workers.emplace_back([&, i] {
      for (int round = 0; round < 5; ++round) {
        result<lease> held = locks.acquire(std::to_string(i), {.wait = 20s});
        EXPECT_TRUE(succeeded(held));
        EXPECT_TRUE(round % 2 == 0 || !held || succeeded(held->release()));
      }
      ++done;
    });
  }
  EXPECT_TRUE(loop.run_until([&] { return done == 4; }));
  EXPECT_TRUE(loop.run_until([&] { return nodes.keys() == 0; }));
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

TEST_F(on_a_loop_of_the_users, a_lease_is_renewed_and_its_loss_is_signalled) {
  user_loop loop;
  lock_manager locks(on(loop, nodes));
  const lease held = must(loop.end_of(
      locks.acquire_async("r", {.ttl = 20s, .wait = 10s, .renewal = renewal::every(20ms)})));
  signal_log signal(held);
  const auto end = held.expires_at();
  EXPECT_TRUE(loop.run_until([&] { return held.expires_at() > end; }));
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "another", 60s);
  EXPECT_TRUE(loop.run_until([&] { return signal.count() == 1; }));
  EXPECT_FALSE(held.held());
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

TEST_F(on_a_loop_of_the_users, that_is_not_run_leases_end_by_the_clock) {  // C4
  user_loop loop;
  auto locks = std::make_unique<lock_manager>(on(loop, nodes));
  lease held = must(loop.end_of(locks->acquire_async("r", {.ttl = 300ms, .wait = 10s})));
  EXPECT_TRUE(eventually([&] { return !held.held(); }));
  EXPECT_TRUE(failed_with(errc::lost, held.detach()));
  // Run again, it finds what has run out, and goes on.
  EXPECT_TRUE(succeeded(loop.end_of(locks->acquire_async("r", {.wait = 10s}))));
  held = {};
  locks.reset();
  EXPECT_TRUE(loop.run_out());
}

TEST_F(on_a_loop_of_the_users, the_destructor_never_waits_and_its_releases_have_left_by_then) {
  user_loop loop;
  options o = on(loop, nodes);
  auto locks = std::make_unique<lock_manager>(std::move(o));
  lease held = must(loop.end_of(locks->acquire_async("r", {.ttl = 60s, .wait = 10s})));
  ASSERT_TRUE(loop.run_until([&] { return held.nodes_held() == 3; }));
  locks.reset();
  EXPECT_FALSE(held.held());
  EXPECT_TRUE(nodes.become_empty()) << "without the loop being run";
  EXPECT_TRUE(loop.run_out());
}

TEST_F(on_a_loop_of_the_users, the_destructor_writes_the_releases_of_leases_that_went_before_it) {
  user_loop loop;
  auto locks = std::make_unique<lock_manager>(on(loop, nodes));
  lease held = must(loop.end_of(locks->acquire_async("r", {.ttl = 60s, .wait = 10s})));
  lease watched = must(loop.end_of(locks->acquire_async("s", {.ttl = 60s, .wait = 10s})));
  const std::stop_token token = watched.stop_token();
  ASSERT_TRUE(loop.run_until([&] { return held.nodes_held() == 3 && watched.nodes_held() == 3; }));
  held = {};
  watched = {};
  locks.reset();
  EXPECT_TRUE(nodes.become_empty()) << "without the loop being run";
  EXPECT_TRUE(loop.run_out());
}

TEST_F(on_a_loop_of_the_users, the_destructor_returns_while_its_releases_await_a_reply) {
  user_loop loop;
  auto locks =
      std::make_unique<lock_manager>(on(loop, nodes, {.node_timeout = 30s, .hung_timeout = 60s}));
  const lease held = must(loop.end_of(locks->acquire_async("r", {.ttl = 60s, .wait = 10s})));
  for (redis_server& node : nodes) node.stop();
  const auto start = clock::now();
  locks.reset();
  EXPECT_LT(clock::now() - start, at_once);
  EXPECT_NE(uv_run(loop.get(), UV_RUN_NOWAIT), 0) << "the releases have already timed out";
  for (redis_server& node : nodes) node.cont();
  EXPECT_TRUE(loop.run_out());
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(on_a_loop_of_the_users, a_manager_leaves_within_a_node_timeout_though_nobody_answers) {
  user_loop loop;
  const options o = on(loop, nodes);
  auto locks = std::make_unique<lock_manager>(o);
  const lease held = must(loop.end_of(locks->acquire_async("r", {.ttl = 60s, .wait = 10s})));
  for (redis_server& node : nodes) node.stop();
  const auto start = clock::now();
  locks.reset();
  EXPECT_TRUE(loop.run_out());
  EXPECT_LT(clock::now() - start, 2 * o.node_timeout);
}

TEST_F(on_a_loop_of_the_users, a_manager_that_waits_for_its_turn_leaves_nothing_behind) {
  lock_manager holder(nodes.options());
  lease held = must(holder.acquire("r", {.wait = patience}));
  user_loop loop;
  auto locks = std::make_unique<lock_manager>(on(loop, nodes));
  std::optional<result<lease>> waited;
  locks->acquire_async("r", {.wait = wait_forever}).then([&](result<lease> r) noexcept {
    waited.emplace(std::move(r));
  });
  ASSERT_TRUE(
      loop.run_until([&] { return places(nodes).size() == 1 && wakeup_connections(nodes) == 3; }));
  locks.reset();
  EXPECT_TRUE(loop.run_out());
  ASSERT_TRUE(waited.has_value());
  EXPECT_TRUE(failed_with(errc::shut_down, *waited));
  EXPECT_TRUE(eventually([&] { return wakeup_connections(nodes) == 0; }));
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(nodes.become_empty()) << "a place, too";
}

TEST_F(on_a_loop_of_the_users, a_manager_may_be_destroyed_by_a_completion_of_its_own) {
  user_loop loop;
  auto locks = std::make_unique<lock_manager>(on(loop, nodes));
  std::optional<result<lease>> other;
  bool done = false;
  locks->acquire_async("s", {.wait = wait_forever}).then([&](result<lease> r) noexcept {
    locks.reset();
    EXPECT_FALSE(r && r->held());
    done = true;
  });
  locks->acquire_async("t", {.wait = wait_forever}).then([&](result<lease> r) noexcept {
    other.emplace(std::move(r));
  });
  EXPECT_TRUE(loop.run_until([&] { return done && other.has_value(); }));
  other.reset();
  EXPECT_TRUE(loop.run_out());
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(on_a_loop_of_the_users, a_manager_may_be_destroyed_at_any_moment_of_its_life) {
  user_loop loop;
  int ended = 0;
  for (int turns = 0; turns < 30; ++turns) {
    lock_manager locks(on(loop, nodes));
    locks.acquire_async("r", {.wait = 60s}).then([&](const result<lease>&) noexcept { ++ended; });
    for (int i = 0; i < turns; ++i) uv_run(loop.get(), UV_RUN_NOWAIT);
  }
  EXPECT_TRUE(loop.run_out());
  EXPECT_EQ(ended, 30);
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(on_a_loop_of_the_users, a_closed_manager_answers_shut_down_on_a_thread_of_its_own) {
  user_loop loop;
  lock_manager locks(on(loop, nodes));
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
  pending<lease> late(locks.acquire_async("r"));
  EXPECT_TRUE(failed_with(errc::shut_down, late.take()));
  pending<void> again(locks.close());
  EXPECT_TRUE(succeeded(again.take()));
}

TEST_F(on_a_loop_of_the_users, several_managers_live_side_by_side) {
  user_loop loop;
  lock_manager one(on(loop, nodes));
  lock_manager two(on(loop, nodes));
  const lease held = must(loop.end_of(one.acquire_async("r", {.wait = 10s})));
  EXPECT_FALSE(was_granted(loop.end_of(two.acquire_async("r"))));
  EXPECT_TRUE(succeeded(loop.end_of(two.close())));
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(succeeded(loop.end_of(one.close())));
}

}  // namespace
}  // namespace redlock::live
