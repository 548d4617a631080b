// Two threads fire one stop signal, as a release and the signal thread do after a loss. The second
// thread starts at each atomic operation of the first in turn.

// clang-format off
#include "threads/pause_points.h"
// clang-format on

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <thread>

#include "api/lease/stop_signal.h"
#include "support/eventually.h"

namespace redlock {
namespace {

thread_local int points_left = 0;  // until `at_last_point` is called
std::function<void()> at_last_point;

TEST(two_threads_that_fire_one_stop_signal, each_continue_once_and_after_the_request) {
  int point = 1;
  for (bool is_reached = true; is_reached; ++point) {
    const std::stop_source source;
    std::atomic<int> first_calls = 0;
    std::atomic<int> second_calls = 0;
    std::atomic<bool> has_returned = false;
    std::jthread second;
    const auto second_continues = [&, first = std::this_thread::get_id()] {
      EXPECT_TRUE(source.stop_requested());
      ++second_calls;
      if (std::this_thread::get_id() == first) return;
      EXPECT_TRUE(live::eventually([&] { return has_returned.load(); }));
    };
    at_last_point = [&] {
      second = std::jthread([&] { detail::stop_signal::fire(source, second_continues); });
      // The second thread cannot get there if this one has the lock of the stop state.
      static_cast<void>(
          live::eventually([&] { return second_calls > 0; }, std::chrono::milliseconds{50}));
    };

    points_left = point;
    detail::stop_signal::fire(source, [&] {
      EXPECT_TRUE(source.stop_requested());
      ++first_calls;
    });
    is_reached = std::exchange(points_left, 0) == 0;
    EXPECT_EQ(first_calls, 1) << "at point " << point;
    has_returned = true;
    if (!is_reached) continue;
    second.join();
    EXPECT_EQ(second_calls, 1) << "at point " << point;
  }
  EXPECT_GT(point, 10) << "the standard library's atomics have no pause points";
}

}  // namespace

void threads::pause_point(const volatile void* /*object*/) noexcept {
  if (points_left <= 0) return;
  if (--points_left == 0) at_last_point();
}

}  // namespace redlock
