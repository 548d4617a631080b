// A lock_manager with an executor of the application's own.

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "support/live.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

// Runs what it is given on a thread that the test can tell from others.
class other_thread {
 public:
  other_thread()
      : thread_([this](const std::stop_token& stop) {
          while (!stop.stop_requested() || !jobs().empty()) {
            for (auto& job : take()) job(), ++ran_;
            std::this_thread::sleep_for(1ms);
          }
        }) {}
  void post(std::function<void()> job) {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  [[nodiscard]] std::thread::id id() const { return thread_.get_id(); }
  [[nodiscard]] int ran() const { return ran_; }

 private:
  std::vector<std::function<void()>> jobs() {
    const std::lock_guard lock(mutex_);
    return jobs_;
  }
  std::vector<std::function<void()>> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(jobs_, {});
  }

  std::mutex mutex_;
  std::vector<std::function<void()>> jobs_;
  std::atomic<int> ran_ = 0;
  std::jthread thread_;
};

using an_executor_of_the_users = with_masters<3>;

TEST_F(an_executor_of_the_users, runs_the_completions_and_not_the_stop_callbacks) {
  other_thread executor;
  options o = nodes.options();
  o.executor = [&](std::function<void()> f) { executor.post(std::move(f)); };
  lock_manager locks(std::move(o));
  std::atomic<std::thread::id> ran_on;
  pending<lease> acquiring(locks.acquire_async("r", expiring()));
  const lease held = must(acquiring.take());
  const std::stop_callback signal(held.stop_token(), [&] { ran_on = std::this_thread::get_id(); });
  EXPECT_TRUE(eventually([&] { return ran_on.load() != std::thread::id(); }));
  EXPECT_NE(ran_on.load(), executor.id());
  EXPECT_TRUE(eventually([&] { return executor.ran() == 1; }));
  pending<lease> refused(locks.acquire_async(""));
  EXPECT_TRUE(failed_with(errc::invalid_argument, refused.take()));
  EXPECT_TRUE(eventually([&] { return executor.ran() == 2; }));
}

TEST_F(an_executor_of_the_users, may_keep_completions_until_after_the_end) {
  std::mutex mutex;
  std::vector<std::function<void()>> kept;
  std::optional<result<lease>> outcome;
  {
    options o = nodes.options();
    o.executor = [&](std::function<void()> f) {
      const std::lock_guard lock(mutex);
      kept.push_back(std::move(f));
    };
    lock_manager locks(std::move(o));
    locks.acquire_async("r", {.wait = 10s}).then([&](result<lease> r) {
      outcome.emplace(std::move(r));
    });
    EXPECT_TRUE(eventually([&] {
      const std::lock_guard lock(mutex);
      return kept.size() == 1;
    }));
  }
  EXPECT_FALSE(outcome);
  kept.front()();
  ASSERT_TRUE(outcome);
  EXPECT_FALSE(*outcome && (*outcome)->held());
}

TEST_F(an_executor_of_the_users, serves_a_loop_of_the_users_too) {
  other_thread executor;
  user_loop loop;
  options o = nodes.options();
  o.loop = loop.get();
  o.executor = [&](std::function<void()> f) { executor.post(std::move(f)); };
  {
    lock_manager locks(std::move(o));
    std::atomic<bool> done = false;
    std::optional<result<lease>> held;
    std::thread::id completed_on;
    locks.acquire_async("r", {.wait = 10s}).then([&](result<lease> r) {
      completed_on = std::this_thread::get_id();
      held.emplace(std::move(r));
      EXPECT_TRUE(succeeded((*held)->release()));  // it may block: it is not the loop
      done = true;
    });
    EXPECT_TRUE(loop.run_until([&] { return done.load(); }));
    EXPECT_EQ(completed_on, executor.id());
  }
  EXPECT_TRUE(loop.run_out());
}

}  // namespace
}  // namespace redlock::live
