#include <gtest/gtest.h>

#include "client/loop_context.h"

namespace redlock::client {
namespace {

using namespace std::chrono_literals;

constexpr core::time_point at(core::nanoseconds since_start) {
  return core::time_point{1h + since_start};
}

TEST(TimeoutClock, FollowsWhatHasBeenRead) {
  timeout_clock c;
  c.on_written(at(0ms), at(10ms), 50ms);
  c.on_read(at(20ms));
  c.on_read(at(15ms));
  EXPECT_EQ(c.now(), at(20ms));
  EXPECT_EQ(c.reaches(at(50ms)), at(50ms));
}

TEST(TimeoutClock, GivesTheNodesAWholeTimeoutAfterALateWrite) {
  timeout_clock c;
  c.on_written(at(0ms), at(80ms), 50ms);
  c.on_read(at(129ms));
  EXPECT_EQ(c.now(), at(0ms));
  EXPECT_EQ(c.reaches(at(50ms)), at(130ms));
  c.on_read(at(130ms));
  EXPECT_EQ(c.now(), at(130ms));
}

TEST(TimeoutClock, GoesOnThoughEveryWriteIsLate) {
  timeout_clock c;
  for (core::nanoseconds now = 20ms; now <= 1s; now += 20ms) {
    c.on_written(at(now - 20ms), at(now), 50ms);
    c.on_read(at(now));
    EXPECT_GE(c.now(), at(now - 100ms));
  }
}

}  // namespace
}  // namespace redlock::client
