// Each way in which a wait on a condition ends.

#include "redlock/detail/condition.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

#include "support/eventually.h"

namespace redlock::detail {
namespace {

using live::eventually;

class a_condition : public ::testing::Test {
 protected:
  // Starts a thread that waits for a ticket, and returns once it sleeps.
  void add_waiter() {
    const int before = read(checks_);
    waiters_.emplace_back([this](const std::stop_token& stop) {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, stop, std::chrono::nanoseconds::max(), [this] {
        ++checks_;
        return tickets_ > 0;
      });
      if (tickets_ > 0) --tickets_;
      ++ended_;
    });
    ASSERT_TRUE(eventually([&] { return read(checks_) > before; }));
  }

  int read(const int& counter) {
    const std::lock_guard lock(mutex_);
    return counter;
  }

  std::mutex mutex_;
  condition changed_;
  int tickets_ = 0;
  int checks_ = 0;
  int ended_ = 0;
  std::vector<std::jthread> waiters_;
};

TEST_F(a_condition, wakes_another_waiter_for_each_notify_one) {
  for (int i = 0; i < 3; ++i) add_waiter();
  {
    const std::lock_guard lock(mutex_);
    tickets_ = 2;
    changed_.notify_one();
    changed_.notify_one();
  }
  EXPECT_TRUE(eventually([&] { return read(ended_) == 2; }));
  EXPECT_EQ(read(checks_), 5);
}

TEST_F(a_condition, wakes_all_waiters_for_notify_all) {
  for (int i = 0; i < 3; ++i) add_waiter();
  {
    const std::lock_guard lock(mutex_);
    tickets_ = 3;
    changed_.notify_all();
  }
  EXPECT_TRUE(eventually([&] { return read(ended_) == 3; }));
}

TEST_F(a_condition, ends_a_wait_at_a_stop_request) {
  add_waiter();
  waiters_.front().request_stop();
  EXPECT_TRUE(eventually([&] { return read(ended_) == 1; }));
}

TEST_F(a_condition, waits_for_the_whole_limit) {
  using std::chrono::nanoseconds;
  for (const nanoseconds limit : {nanoseconds::min(), nanoseconds{0}, nanoseconds{5'000'000}}) {
    std::unique_lock lock(mutex_);
    const auto start = std::chrono::steady_clock::now();
    changed_.wait(lock, {}, limit, [] { return false; });
    EXPECT_GE(std::chrono::steady_clock::now() - start, limit);
  }
}

}  // namespace
}  // namespace redlock::detail
