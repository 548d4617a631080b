#include "core/waiting/lead.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

#include "core/waiting/waiter_fsm.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

// Clients of all versions choose the same lead: these numbers never change.
TEST(Lead, IsChosenByTheSameWeightForEver) {
  const auto weight = [](std::string_view identity, std::string_view key) {
    return lead_weight(hash_of(identity), hash_of(key));
  };
  EXPECT_EQ(weight("", ""), 0x8dfda0d242ae1209U);
  EXPECT_EQ(weight("0123456789abcdef0123456789abcdef01234567", "redlock:a"), 0xe4ff6b1c011a23b6U);
  EXPECT_EQ(weight("redis://10.0.0.1:6379", "redlock:a"), 0x5b8c2e32ce0e4682U);
}

TEST(Lead, IsSharedOutEvenly) {
  std::array<int, 5> led{};
  for (int i = 0; i < 10'000; ++i) {
    const std::string key = "redlock:" + std::to_string(i);
    std::size_t best = 0;
    for (std::size_t n = 1; n < led.size(); ++n) {
      const auto weight = [&](std::size_t of) {
        return lead_weight(hash_of("node" + std::to_string(of)), hash_of(key));
      };
      if (weight(n) > weight(best)) best = n;
    }
    ++led[best];
  }
  for (const int times : led) EXPECT_NEAR(times, 2000, 200);
}

TEST(QueueToJoin, IsThatOfThoseWhoMayNotBeAbleToComeToOurs) {  // W10
  const node_set all = node_set::first(3);
  node_set at_two;
  at_two.insert(2);
  EXPECT_EQ(queue_to_join(1, {}, all), 1);
  EXPECT_EQ(queue_to_join(1, at_two, all), 2);
  EXPECT_EQ(queue_to_join(2, at_two, all), 2);
  EXPECT_EQ(queue_to_join(1, at_two, node_set::first(2)), 1) << "which is gone, or silent";
  EXPECT_EQ(queue_to_join({}, at_two, all), std::nullopt);
}

TEST(LookAfter, IsBoundedHoweverManyAreBefore) {
  for (std::uint64_t random = 0; random < 1000; ++random) {
    const std::uint64_t r = random * 0x9e3779b97f4a7c15U;
    EXPECT_GE(poll_after(0, true, 0ns, r), 100ms);
    EXPECT_LE(poll_after(0, true, 0ns, r), 120ms);
    EXPECT_LE(poll_after(1'000'000, true, 0ns, r), 260ms);
    EXPECT_LE(poll_after(1'000'000, false, 0ns, r), 20ms) << "it cannot be called";
  }
}

TEST(LookAfter, IsNotLongAfterTheKeyExpires) {
  for (std::uint64_t random = 0; random < 1000; ++random) {
    const std::uint64_t r = random * 0x9e3779b97f4a7c15U;
    EXPECT_GE(poll_after(50, true, 20ms, r), 21ms);
    EXPECT_LE(poll_after(50, true, 20ms, r), 24ms);
  }
}

TEST(a_queue_view, drops_a_lead_that_is_down_and_takes_a_new_one_only_when_told) {
  queue_view view({{.up = {0, 1}}, {}, {}, 1});
  view.set_nodes({{.up = {0, 1}}, {}, {}, 0});
  EXPECT_EQ(view.lead(), 1);
  EXPECT_FALSE(view.take_lead_change());
  view.set_nodes({{.up = {0}}, {}, {}, 0});
  EXPECT_EQ(view.lead(), std::nullopt);
  EXPECT_TRUE(view.take_lead_change());
  view.change_lead(0);
  EXPECT_TRUE(view.take_lead_change());
  view.change_lead(0);
  EXPECT_FALSE(view.take_lead_change());
}

class far_tracking : public ::testing::Test {
 protected:
  // Two nodes are 2 ms away, so the third is far beyond 12 ms.
  bool is_far_with(nanoseconds smoothed, nanoseconds recent, node_set responsive = {0, 1, 2}) {
    const std::array<far_nodes::distance, 3> all{{{2ms, 2ms}, {2ms, 2ms}, {smoothed, recent}}};
    far_.update(all, responsive, now_);
    return far_.nodes() == node_set{2};
  }

  far_nodes far_;
  time_point now_{1h};
};

TEST_F(far_tracking, ignores_one_late_or_one_quick_reply) {  // W18
  EXPECT_FALSE(is_far_with(12ms, 12ms));
  EXPECT_FALSE(is_far_with(40ms, 2ms));
  EXPECT_TRUE(is_far_with(13ms, 13ms));
  EXPECT_TRUE(is_far_with(9ms, 2ms));
  EXPECT_FALSE(is_far_with(8ms, 8ms));
}

TEST_F(far_tracking, finds_no_node_far_that_the_majority_needs) {  // W18
  EXPECT_FALSE(is_far_with(60ms, 60ms, {1, 2}));
  EXPECT_FALSE(is_far_with(60ms, 60ms, {1}));
}

TEST_F(far_tracking, holds_a_trial_at_first_and_then_in_step_with_other_clients) {  // W18
  ASSERT_TRUE(is_far_with(60ms, 60ms));
  EXPECT_TRUE(far_.is_trial(now_ + 1999ms, 5s));
  now_ += 2s;
  ASSERT_TRUE(is_far_with(60ms, 60ms));
  EXPECT_FALSE(far_.is_trial(now_, 9999ms));
  EXPECT_TRUE(far_.is_trial(now_, 10s));
  EXPECT_FALSE(far_.is_trial(now_, 12s));
}

}  // namespace
}  // namespace redlock::core
