// The user code that a shutdown wakes: where it runs, and whether the destructor waits for it.

#include <atomic>
#include <deque>
#include <future>
#include <memory>
#include <set>
#include <string>
#include <thread>

#include "support/live.h"
#include "task.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

constexpr int documented_steps = 100;

// Records the pieces of user code that have run. The ID of a thread can be reused, so it counts
// threads by a variable of their own.
class step_log {
 public:
  void note() {
    static std::atomic<int> threads_so_far = 0;
    thread_local const int thread = ++threads_so_far;
    if (++inside_ > 1) has_overlap_ = true;
    std::this_thread::sleep_for(100us);  // Gives another thread the time to overlap.
    const std::lock_guard lock(mutex_);
    --inside_;
    threads_.insert(thread);
    ++steps_;
  }
  [[nodiscard]] int steps() const {
    const std::lock_guard lock(mutex_);
    return steps_;
  }
  [[nodiscard]] std::size_t threads() const {
    const std::lock_guard lock(mutex_);
    return threads_.size();
  }
  [[nodiscard]] bool has_overlap() const { return has_overlap_; }

 private:
  std::atomic<int> inside_ = 0;
  std::atomic<bool> has_overlap_ = false;
  mutable std::mutex mutex_;
  int steps_ = 0;
  std::set<int> threads_;
};

// Takes one step at the stop signal, and one for each further call.
task wind_down(lease held, int calls, std::shared_ptr<step_log> log) {
  static_cast<void>(co_await held.stopped_async());
  log->note();
  for (int i = 0; i < calls; ++i) {
    static_cast<void>(co_await held.release_async());
    log->note();
  }
}

// Releases again from each callback, until `may_end`.
void retry(std::shared_ptr<lease> held, std::shared_ptr<std::atomic<bool>> may_end,
           std::shared_ptr<step_log> log) {
  operation<void> release = held->release_async();
  std::move(release).then([=](const result<void>& /*unused*/) {
    log->note();
    if (!*may_end) retry(held, may_end, log);
  });
}

class a_shutdown : public with_masters<1> {
 protected:
  void start(options o) { locks_ = std::make_unique<lock_manager>(std::move(o)); }
  lease take(int number) {
    return must(locks_->acquire(std::to_string(number), {.ttl = 60s, .wait = patience}));
  }
  void expect_steps_on_one_thread(int steps) const {
    EXPECT_EQ(log_->steps(), steps);
    EXPECT_EQ(log_->threads(), 1U);
  }

  const std::shared_ptr<step_log> log_ = std::make_shared<step_log>();
  std::unique_ptr<lock_manager> locks_;
};

TEST_F(a_shutdown, finishes_the_coroutines_that_it_wakes) {
  start(nodes.options());
  for (int i = 0; i < 200; ++i) wind_down(take(i), 3, log_).start();
  locks_.reset();
  expect_steps_on_one_thread(200 * 4);
}

TEST_F(a_shutdown, follows_a_chain_for_the_documented_number_of_steps) {
  start(nodes.options());
  wind_down(take(0), documented_steps, log_).start();
  locks_.reset();
  expect_steps_on_one_thread(1 + documented_steps);
}

TEST_F(a_shutdown, ends_beside_callbacks_that_always_retry_and_drops_none) {
  start(nodes.options());
  const auto may_end = std::make_shared<std::atomic<bool>>(false);
  for (int i = 0; i < 5; ++i) retry(std::make_shared<lease>(take(i)), may_end, log_);
  locks_.reset();
  const int before = log_->steps();
  EXPECT_TRUE(eventually([&] { return log_->steps() > before + 5 * documented_steps; }));
  EXPECT_EQ(log_->threads(), 1U);
  *may_end = true;
  EXPECT_TRUE(eventually([&] { return log_.use_count() == 1; }));
}

TEST_F(a_shutdown, finishes_the_calls_of_its_last_event) {
  lease held;
  options o = nodes.options();
  o.on_event = [&](const event& e) {
    if (e.kind != event_kind::released) return;
    std::this_thread::sleep_for(50ms);  // An executor that stops first has ended by now.
    held.release_async().then([log = log_](const result<void>& /*unused*/) {
      std::this_thread::sleep_for(50ms);
      log->note();
    });
  };
  start(std::move(o));
  held = take(0);
  locks_.reset();
  EXPECT_EQ(log_->steps(), 1);
}

TEST_F(a_shutdown, keeps_a_coroutine_that_awaits_an_empty_lease_on_the_executor) {
  start(nodes.options());
  const lease held = take(0);
  held.stopped_async().then([log = log_](const result<void>& /*unused*/) {
    log->note();
    wind_down(lease(), 2, log).start();
  });
  locks_.reset();
  expect_steps_on_one_thread(4);
}

TEST_F(a_shutdown, leaves_later_calls_to_one_thread_at_a_time) {
  start(nodes.options());
  std::deque<lease> leases;
  for (int i = 0; i < 200; ++i) leases.push_back(take(i));
  locks_.reset();
  for (lease& held : leases) wind_down(std::move(held), 1, log_).start();
  EXPECT_TRUE(eventually([&] { return log_->steps() == 400; }));
  EXPECT_FALSE(log_->has_overlap());
}

TEST_F(a_shutdown, keeps_a_late_coroutine_that_awaits_an_empty_lease_on_its_thread) {
  start(nodes.options());
  const lease held = take(0);
  locks_.reset();
  held.stopped_async().then([log = log_](const result<void>& /*unused*/) {
    log->note();
    wind_down(lease(), 2, log).start();
  });
  EXPECT_TRUE(eventually([&] { return log_->steps() == 4; }));
  expect_steps_on_one_thread(4);
}

TEST(calls_on_empty_leases, share_one_thread_at_a_time) {
  const auto log = std::make_shared<step_log>();
  for (int i = 0; i < 200; ++i) wind_down(lease(), 1, log).start();
  EXPECT_TRUE(eventually([&] { return log->steps() == 400; }));
  EXPECT_FALSE(log->has_overlap());
}

class a_shutdown_on_the_users_loop : public a_shutdown {
 protected:
  options on_the_loop() {
    options o = nodes.options();
    o.loop = loop_.get();
    return o;
  }
  lease take_on_loop(int number) {
    auto granted =
        locks_->acquire_async(std::to_string(number), {.ttl = 60s, .wait = patience}).future();
    EXPECT_TRUE(loop_.run_until([&] { return granted.wait_for(0s) == std::future_status::ready; }));
    return must(granted.get());
  }

  user_loop loop_;
};

TEST_F(a_shutdown_on_the_users_loop, finishes_the_coroutines_there) {
  start(on_the_loop());
  for (int i = 0; i < 50; ++i) wind_down(take_on_loop(i), 20, log_).start();
  locks_.reset();
  ASSERT_TRUE(loop_.run_out());
  log_->note();
  expect_steps_on_one_thread(50 * 21 + 1);
}

TEST_F(a_shutdown_on_the_users_loop, leaves_callbacks_that_always_retry_to_one_other_thread) {
  start(on_the_loop());
  const auto may_end = std::make_shared<std::atomic<bool>>(false);
  for (int i = 0; i < 5; ++i) retry(std::make_shared<lease>(take_on_loop(i)), may_end, log_);
  locks_.reset();
  ASSERT_TRUE(loop_.run_out());
  const int before = log_->steps();
  EXPECT_TRUE(eventually([&] { return log_->steps() > before + 5 * documented_steps; }));
  *may_end = true;
  EXPECT_TRUE(eventually([&] { return log_.use_count() == 1; }));
  EXPECT_EQ(log_->threads(), 2U);
  EXPECT_FALSE(log_->has_overlap());
}

TEST_F(a_shutdown_on_the_users_loop, runs_no_late_call_beside_the_callbacks_of_close) {
  start(on_the_loop());
  const auto held = std::make_shared<lease>(take_on_loop(0));
  for (int i = 0; i < 50; ++i) {
    locks_->close().then([held, log = log_](const result<void>& /*unused*/) {
      log->note();
      held->release_async().then([log](const result<void>& /*unused*/) { log->note(); });
    });
  }
  ASSERT_TRUE(loop_.run_out());
  EXPECT_TRUE(eventually([&] { return log_->steps() == 100; }));
  EXPECT_FALSE(log_->has_overlap());
}

TEST_F(a_shutdown_on_the_users_loop, from_another_thread_signals_all_leases_on_one_thread) {
  options o = on_the_loop();
  o.executor = [](const std::function<void()>& /*unused*/) { ADD_FAILURE(); };
  start(std::move(o));
  std::deque<lease> leases;
  std::deque<signal_log> signals;
  for (int i = 0; i < 100; ++i)
    signals.emplace_back(leases.emplace_back(take_on_loop(i)), [this] { log_->note(); });
  std::jthread([this] { locks_.reset(); }).join();
  ASSERT_TRUE(loop_.run_out());
  EXPECT_TRUE(eventually([&] { return log_->steps() == 100; }));
  expect_steps_on_one_thread(100);
}

}  // namespace
}  // namespace redlock::live
