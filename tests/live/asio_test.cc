// redlock::async on real servers. Built twice: for standalone Asio, and for Boost.Asio.
// tests/asio compares it with a timer, for every kind of handler and executor.

#include <thread>
#include <utility>

#include "asio/either_asio.h"
#include "support/live.h"

namespace redlock::live {
namespace {

class with_asio : public testing::Test {
 public:
  operation<lease> long_acquire() {
    return locks.acquire_async("r", {.ttl = 60s, .wait = wait_forever});
  }
  auto keep() {
    return [this](result<lease> r) { outcome.emplace(std::move(r)); };
  }
  [[nodiscard]] bool has_waiter(bool expected) const {
    return eventually([&] { return (nodes.count("redlock-queue:redlock:r") > 0) == expected; });
  }
  [[nodiscard]] bool is_granted() const {
    return eventually([&] { return locks.metrics().leases == 1; });
  }
  [[nodiscard]] bool is_free() const { return nodes.reach_count(key_of("r"), 0); }
  void run(asio::awaitable<void> coroutine) {
    bool has_ended = false;
    asio::co_spawn(io, std::move(coroutine), [&](const std::exception_ptr& e) { has_ended = !e; });
    io.run_for(patience);
    EXPECT_TRUE(has_ended);
    EXPECT_TRUE(io.stopped()) << "work was left behind";
  }

  masters nodes{3};
  lock_manager locks{nodes.options()};
  lock_manager rival{nodes.options()};
  asio::io_context io;
  std::optional<result<lease>> outcome;
};

TEST_F(with_asio, a_coroutine_awaits_every_kind_of_operation_on_its_own_executor) {
  run([&]() -> asio::awaitable<void> {
    auto held = co_await async(locks.acquire_async("r", {.wait = 5s}), asio::use_awaitable);
    EXPECT_TRUE(io.get_executor().running_in_this_thread());
    const auto status = co_await async(locks.inspect_async("r"), asio::use_awaitable);
    EXPECT_EQ(status.value().token, held.value().token());
    (co_await async(held->renew_async(), asio::use_awaitable)).value();
    (co_await async(held->release_async(), asio::use_awaitable)).value();
    (co_await async(locks.close(), asio::use_awaitable)).value();
    EXPECT_TRUE(io.get_executor().running_in_this_thread());
  }());
}

TEST_F(with_asio, a_future_gets_the_result_without_a_running_context) {
  auto held = async(long_acquire(), asio::use_future).get();
  EXPECT_TRUE(
      failed_with(errc::held_by_other, async(rival.acquire_async("r"), asio::use_future).get()));
  EXPECT_TRUE(succeeded(async(io, held.value().release_async(), asio::use_future).get()));
}

TEST_F(with_asio, futures_neither_stop_nor_fill_a_context_that_is_not_running) {
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 3; ++i) {
      EXPECT_TRUE(succeeded(async(io, locks.inspect_async("r"), asio::use_future).get()));
      EXPECT_FALSE(io.stopped());
    }
    EXPECT_EQ(io.run_for(patience), 1U);
    EXPECT_TRUE(io.stopped());
    io.restart();
  }
}

TEST_F(with_asio, a_handler_on_another_context_does_not_stop_the_io_context) {
  for (const bool is_called : {true, false}) {
    {
      asio::io_context own;
      // The first lease is still held, so the second acquire is pending when `own` is destroyed.
      async(io, long_acquire(), asio::bind_executor(own, keep()));
      if (is_called) own.run_for(patience);
    }
    EXPECT_FALSE(io.stopped()) << is_called;
    io.run_for(patience);
    EXPECT_TRUE(io.stopped());
    io.restart();
  }
}

TEST_F(with_asio, the_context_has_work_until_the_handler_has_run) {
  lease held = rival.acquire("r").value();
  async(io, long_acquire(), keep());
  io.poll();
  EXPECT_FALSE(io.stopped());
  EXPECT_TRUE(succeeded(held.release()));
  io.run_for(patience);
  EXPECT_TRUE(io.stopped());
  EXPECT_TRUE(succeeded(outcome.value()));
}

TEST_F(with_asio, an_immediate_failure_is_not_delivered_inside_the_call) {
  asio::post(io, [&] {
    async(io.get_executor(), locks.acquire_async(""), keep());
    EXPECT_FALSE(outcome);
  });
  io.run();
  EXPECT_TRUE(failed_with(errc::invalid_argument, outcome.value()));
}

TEST_F(with_asio, move_only_handlers_run_on_their_strand_and_not_on_the_fallback) {
  asio::thread_pool pool(4);
  const auto strand = asio::make_strand(pool);
  int granted = 0;
  for (int i = 0; i < 1000; ++i) {
    async(io, locks.acquire_async(std::to_string(i % 100), {.wait = 60s}),
          asio::bind_executor(strand, [&, one = std::make_unique<int>(1)](const result<lease>& r) {
            EXPECT_TRUE(strand.running_in_this_thread());
            if (r) granted += *one;
          }));
  }
  pool.join();
  EXPECT_EQ(granted, 1000);
}

TEST_F(with_asio, a_handler_runs_after_its_manager_is_destroyed) {
  const lease held = rival.acquire("r").value();
  const asio::io_context::strand legacy(io);
  async(legacy, lock_manager(nodes.options()).acquire_async("r", {.wait = 60s}), keep());
  io.run();
  EXPECT_TRUE(failed_with(errc::shut_down, outcome.value()));
}

TEST_F(with_asio, an_exception_from_a_handler_leaves_run_and_releases_the_lease) {
  async(io, long_acquire(), [](const result<lease>&) { throw std::runtime_error("failed"); });
  EXPECT_THROW(io.run(), std::runtime_error);
  EXPECT_TRUE(is_free());
}

TEST_F(with_asio, destroying_the_context_ends_a_wait_and_destroys_the_coroutine) {
  const lease held = rival.acquire("r").value();
  const auto local = std::make_shared<int>();
  {
    asio::io_context brief;
    asio::co_spawn(
        asio::make_strand(brief),
        [this, local]() -> asio::awaitable<void> {
          outcome.emplace(co_await async(long_acquire(), asio::use_awaitable));
        },
        asio::detached);
    brief.poll();
    ASSERT_TRUE(has_waiter(true));
  }
  EXPECT_EQ(local.use_count(), 1);
  EXPECT_TRUE(has_waiter(false));
  EXPECT_FALSE(outcome);
}

TEST_F(with_asio, destroying_the_context_during_a_grant_releases_the_lease) {
  ASSERT_TRUE(all_up(locks));
  for (int i = 0; i < 300; ++i) {
    asio::io_context brief;
    async(asio::make_strand(brief), long_acquire(), keep());
    const auto end = clock::now() + i * 2us;
    while (clock::now() < end) std::this_thread::yield();
  }
  EXPECT_TRUE(succeeded(rival.acquire("r", {.wait = patience})));
  EXPECT_FALSE(outcome);
}

TEST_F(with_asio, what_a_handler_owns_is_destroyed_on_the_thread_of_the_context) {
  std::atomic<int> destroyed_here = 0;
  for (int i = 0; i < 200; ++i) {
    {
      // A capture of a constant is copied when the handler is moved.
      const std::shared_ptr<void> session(nullptr, [&, here = std::this_thread::get_id()](void*) {
        if (std::this_thread::get_id() == here) ++destroyed_here;
      });
      async(io, long_acquire(), [session](const result<lease>&) {});
    }
    io.restart();
    io.run();
  }
  EXPECT_EQ(destroyed_here, 200);
}

TEST_F(with_asio, a_context_without_locks_is_woken_for_the_result) {
  asio::io_context unlocked(ASIO_CONCURRENCY_HINT_UNSAFE);
  const lease held = rival.acquire("r").value();
  async(unlocked, locks.acquire_async("r", {.wait = 50ms}), keep());
  const clock::time_point deadline = clock::now() + patience;
  unlocked.run_for(patience);
  EXPECT_LT(clock::now(), deadline) << "only the end of run_for() woke it";
  EXPECT_TRUE(unlocked.stopped());
  EXPECT_TRUE(failed_with(errc::held_by_other, outcome.value()));
}

#if ASIO_VERSION >= 102000

TEST_F(with_asio, every_type_of_cancellation_ends_a_wait) {
  const lease held = rival.acquire("r").value();
  using enum asio::cancellation_type;
  asio::cancellation_signal signal;
  for (const auto type : {terminal, partial, total}) {
    outcome.reset();
    async(io, long_acquire(), asio::bind_cancellation_slot(signal.slot(), keep()));
    ASSERT_TRUE(has_waiter(true));
    signal.emit(type);
    io.restart();
    io.run_for(patience);
    EXPECT_TRUE(failed_with(errc::cancelled, outcome.value()));
    ASSERT_TRUE(has_waiter(false));
  }
}

TEST_F(with_asio, cancellation_releases_a_lease_that_the_handler_has_not_received) {
  asio::cancellation_signal signal;
  async(io, long_acquire(), asio::bind_cancellation_slot(signal.slot(), keep()));
  ASSERT_TRUE(is_granted());
  signal.emit(asio::cancellation_type::terminal);
  io.run();
  EXPECT_TRUE(failed_with(errc::cancelled, outcome.value()));
  EXPECT_TRUE(is_free());
}

TEST_F(with_asio, cancellation_affects_neither_a_delivered_lease_nor_a_release) {
  asio::cancellation_signal signal;
  async(io, long_acquire(), asio::bind_cancellation_slot(signal.slot(), keep()));
  io.run();
  signal.emit(asio::cancellation_type::terminal);
  result<void> released = errc::not_held;
  async(io, outcome.value().value().release_async(),
        asio::bind_cancellation_slot(signal.slot(), [&](const result<void>& r) { released = r; }));
  signal.emit(asio::cancellation_type::terminal);
  io.restart();
  io.run();
  EXPECT_TRUE(succeeded(released));
}

TEST_F(with_asio, a_timer_that_wins_the_race_ends_the_wait) {
  const lease held = rival.acquire("r").value();
  run([&]() -> asio::awaitable<void> {
    using namespace asio::experimental::awaitable_operators;
    asio::steady_timer timer(io, 50ms);
    const auto first = co_await (async(long_acquire(), asio::use_awaitable) ||
                                 timer.async_wait(asio::use_awaitable));
    EXPECT_EQ(first.index(), 1U);
  }());
  EXPECT_TRUE(has_waiter(false));
}

#endif
#if ASIO_VERSION >= 102400

TEST_F(with_asio, a_deferred_operation_starts_when_it_is_awaited) {
  run([&]() -> asio::awaitable<void> {
    auto later = async(long_acquire(), asio::deferred);
    EXPECT_FALSE(locks.inspect("r").value().held());
    outcome.emplace(co_await std::move(later));
  }());
  EXPECT_TRUE(succeeded(outcome.value()));
}

#endif

}  // namespace
}  // namespace redlock::live
