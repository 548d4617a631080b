// window: how much is written to a node at once.

#include <gtest/gtest.h>

#include <deque>

#include "client/transport/send_window.h"

namespace redlock::client {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t least = 256;

TEST(Window, IsFullForAllButReleases) {
  send_window w(least, 40ms);
  for (std::size_t i = 0; i < least; ++i) {
    ASSERT_FALSE(w.is_full_for(send_priority::acquires));
    w.add(send_priority::acquires);
  }
  EXPECT_TRUE(w.is_full_for(send_priority::acquires));
  EXPECT_TRUE(w.is_full_for(send_priority::renewals));
  EXPECT_FALSE(w.is_full_for(send_priority::urgent));
  for (std::size_t i = 0; i < send_window::background_min; ++i) {
    ASSERT_FALSE(w.is_full_for(send_priority::background)) << "some, however full it is";
    w.add(send_priority::background);
  }
  EXPECT_TRUE(w.is_full_for(send_priority::background));
  for (std::size_t i = 0; i < send_window::background_min; ++i) w.remove(send_priority::background);
  w.remove(send_priority::acquires);
  EXPECT_FALSE(w.is_full_for(send_priority::acquires));
}

// Keeps the window full, on a node that is `round_trip` away and takes `each` for a command.
// Returns the time that the last command took.
core::nanoseconds saturate(send_window& w, core::nanoseconds round_trip, core::nanoseconds each) {
  struct command {
    core::nanoseconds written, answered;
    std::uint32_t position;
  };
  std::deque<command> under_way;
  core::nanoseconds now{0};
  core::nanoseconds busy_until{0};
  core::nanoseconds took{0};
  for (int left = 200'000; left > 0 || !under_way.empty();) {
    for (; left > 0 && !w.is_full_for(send_priority::acquires); --left) {
      busy_until = std::max(busy_until, now) + each;
      under_way.push_back({now, busy_until + round_trip, w.add(send_priority::acquires)});
    }
    now = under_way.front().answered;
    took = now - under_way.front().written;
    w.on_answered(send_priority::acquires, under_way.front().position, took);
    under_way.pop_front();
  }
  return took;
}

TEST(Window, KeepsADistantNodeBusyWithoutALongQueue) {
  send_window w(least, 1s);
  EXPECT_LE(saturate(w, 20ms, 10us), 41ms);
  EXPECT_GE(w.size(), 20ms / 10us);
}

TEST(Window, KeepsTheQueueOfANearNodeShortWhateverTheTimeout) {
  send_window w(least, 10s);
  EXPECT_LE(saturate(w, 100us, 10us), 5ms);
}

TEST(Window, LeavesCommandsTimeWhereTheRoundTripTakesHalfTheTimeout) {
  send_window w(least, 50ms);
  EXPECT_LE(saturate(w, 25ms, 10us), 38ms);
  EXPECT_GE(w.size(), 25ms / 10us);
}

TEST(Window, NarrowsForCommandsThatAreSlow) {
  send_window w(least, 50ms);
  EXPECT_LE(saturate(w, 100us, 200us), 26ms);
}

TEST(Window, LetsRenewalsPassWhenReleasesFillIt) {
  send_window w(least, 50ms);
  for (std::size_t i = 0; i < 4 * least; ++i) w.add(send_priority::urgent);
  EXPECT_TRUE(w.is_full_for(send_priority::urgent));
  EXPECT_TRUE(w.is_full_for(send_priority::acquires));
  EXPECT_FALSE(w.is_full_for(send_priority::renewals));
}

TEST(Window, GrowsAgainAfterThePathHasBecomeLonger) {
  send_window w(least, 1s);
  saturate(w, 100us, 10us);
  saturate(w, 30ms, 10us);
  EXPECT_GE(w.size(), 30ms / 10us);
}

TEST(Window, DoesNotGrowWhileItIsNotUsed) {
  send_window w(least, 40ms);
  for (int i = 0; i < 10'000; ++i) {
    w.on_answered(send_priority::renewals, w.add(send_priority::renewals), 1ms);
  }
  EXPECT_EQ(w.size(), least);
}

TEST(Window, ShrinksOnceForAllThatWasUnderWay) {
  send_window w(least, 1s);
  saturate(w, 20ms, 10us);
  const std::size_t before = w.size();
  for (std::size_t i = 0; i < 1000; ++i) w.add(send_priority::renewals);
  for (std::uint32_t i = 1; i <= 1000; ++i) w.on_answered(send_priority::renewals, i, 500ms);
  EXPECT_EQ(w.size(), before / 2);
}

TEST(Window, LetsMoreRetriesThroughToADistantNode) {
  send_window near(least, 1s);
  send_window far(least, 1s);
  saturate(near, 100us, 10us);
  saturate(far, 40ms, 10us);
  EXPECT_EQ(near.size_for_retries(), least / 8);
  EXPECT_EQ(far.size_for_retries(), 4 * least);
}

TEST(Window, LetsFewOfTheLastRankThrough) {
  send_window w(least, 1s);
  saturate(w, 20ms, 10us);
  for (std::size_t i = 0; i < send_window::background_max; ++i) w.add(send_priority::background);
  EXPECT_TRUE(w.is_full_for(send_priority::background));
  EXPECT_FALSE(w.is_full_for(send_priority::acquires));
  w.on_answered(send_priority::background, 1, 20ms);
  EXPECT_FALSE(w.is_full_for(send_priority::background));
}

}  // namespace
}  // namespace redlock::client
