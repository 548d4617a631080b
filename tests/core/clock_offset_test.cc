// clock_offset and servers_offset(): the servers' time, from samples that may be slow (F1).

#include "core/safety/clock_offset.h"

#include <gtest/gtest.h>

#include <vector>

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

struct a_clock_offset : testing::Test {
  // The request takes `there`, and the reply takes `back`.
  void sample(nanoseconds offset, nanoseconds there, nanoseconds back) {
    const time_point sent = now;
    now += there + back;
    clock.on_sample({sent.time_since_epoch() + there + offset, sent, now});
  }
  [[nodiscard]] offset_bounds known() const { return clock.at(now).value_or(offset_bounds{}); }

  time_point now{100s};
  clock_offset clock{0.01};
};

TEST_F(a_clock_offset, is_bounded_by_the_delays_of_its_first_sample) {
  EXPECT_FALSE(clock.at(now));
  sample(1h, 20s, 3s);
  EXPECT_EQ(known().least, 1h - 3s);
  EXPECT_EQ(known().most, 1h + 20s);
}

TEST_F(a_clock_offset, keeps_a_precise_sample_over_a_slow_one) {
  sample(1h, 1ms, 1ms);
  sample(1h, 20s, 0s);
  sample(1h, 0s, 20s);
  EXPECT_GT(known().least, 1h - 400ms);
  EXPECT_LT(known().most, 1h + 400ms);
}

TEST_F(a_clock_offset, loosens_with_the_drift_until_a_slow_sample_is_better) {
  sample(1h, 0s, 0s);
  now += 1000s + sample_every;
  EXPECT_EQ(known().least, 1h - 10s);
  EXPECT_EQ(known().most, 1h + 10s);
  sample(1h + 7s, 1s, 1s);
  EXPECT_EQ(known().least, 1h + 6s);
}

TEST_F(a_clock_offset, follows_a_step_that_a_slow_sample_shows) {
  for (const nanoseconds step : {nanoseconds{1min}, nanoseconds{-1min}}) {
    sample(1h, 0s, 0s);
    sample(1h + step, 1s, 1s);
    EXPECT_EQ(known().least, 1h + step - 1s);
  }
}

nanoseconds common_offset(std::vector<offset_bounds> servers, nanoseconds wall) {
  return servers_offset(servers, wall);
}

TEST(the_servers_offset, is_right_whatever_the_delays_and_the_clients_clock) {
  const offset_bounds precise{0s, 1ms};
  const std::vector<offset_bounds> others{precise, {0s, 20s}, {-20s, 0s}, {-20s, 20s}};
  for (const nanoseconds wall : {-1h, 0h, 1h}) {
    EXPECT_EQ(common_offset({precise}, wall), 0s);
    for (const offset_bounds& second : others) {
      EXPECT_EQ(common_offset({second, precise}, wall), 0s);
      for (const offset_bounds& third : others) {
        EXPECT_EQ(common_offset({second, precise, third}, wall), 0s);
      }
    }
  }
}

TEST(the_servers_offset, is_never_ahead_with_only_slow_samples) {
  EXPECT_EQ(common_offset({{-1s, 20s}, {-2s, 20s}, {-20s, 30s}}, 1h), -1s);
}

TEST(the_servers_offset, ignores_one_wrong_server) {
  for (const nanoseconds wrong : {-1h, 1h}) {
    EXPECT_EQ(common_offset({{wrong, wrong}, {0s, 0s}, {0s, 0s}}, wrong), 0s);
    EXPECT_EQ(common_offset({{wrong, wrong}, {0s, 0s}}, 1s), 0s) << "the client breaks the tie";
  }
}

}  // namespace
}  // namespace redlock::core
