#include <gtest/gtest.h>

#include "core/waiting/acquire_scheduler.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

wait_limits limits_for(nanoseconds wait, nanoseconds timeout = 500ms) {
  return {time_point{}, wait, wait == 0ns ? never : time_point{wait}, timeout};
}

TEST(wait_limits, leave_the_last_attempt_time_for_its_replies) {
  EXPECT_EQ(limits_for(1s).last_start(), time_point{990ms});
  EXPECT_EQ(limits_for(1s, 4ms).last_start(), time_point{996ms});
  EXPECT_EQ(limits_for(20ms).last_start(), time_point{18ms});
  EXPECT_EQ(limits_for(0ns).last_start(), never);
}

TEST(wait_limits, end_pauses_for_three_attempts_near_the_end) {
  time_point now{};
  for (const auto next : {990ms, 997ms, 999ms, 1000ms, 1000ms}) {
    now = limits_for(1s).pause_until(now);
    EXPECT_EQ(now, time_point{next});
  }
}

TEST(wait_limits, give_only_the_first_connections_a_whole_timeout) {
  EXPECT_EQ(limits_for(20ms).contact_until(true), time_point{500ms});
  EXPECT_EQ(limits_for(20ms).contact_until(false), time_point{20ms});
  EXPECT_EQ(limits_for(1s).contact_until(true), time_point{1s});
}

}  // namespace
}  // namespace redlock::core
