// key_tracker and release_tracker by themselves. In the operation as a whole:
// operation_release_test.cc and operation_refill_test.cc.

#include <gtest/gtest.h>

#include "core/safety/held_lease.h"
#include "core/safety/release_tracker.h"
#include "core/setting.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

command of(verb what, node_id n) { return {.node = n, .what = what, .attempt = 1}; }

TEST(AKeyTracker, CountsNodesWhoseKeyLastsLongEnough) {  // N2
  key_tracker keys(3);
  keys.confirm(0, at(2s));
  keys.confirm(0, at(1s));  // an older one
  keys.confirm(1, at(1s));
  EXPECT_EQ(keys.confirmed_until(at(1s)), (node_set{0, 1}));
  EXPECT_EQ(keys.confirmed_until(at(2s)), node_set{0});
  keys.void_confirmations(0);
  EXPECT_EQ(keys.confirmed_until(at(1s)), node_set{1});
}

TEST(AReleaseTracker, SaysWhereAKeyMayHaveBeenSet) {  // R1
  release_tracker releases(4);
  releases.on_written(of(verb::acquire, 0), at(1s));
  releases.on_written(of(verb::refill, 1), at(1s));
  releases.on_written(of(verb::renew, 2), at(1s));  // sets nothing
  releases.on_written(of(verb::acquire, 3), at(1s));
  releases.remove_possible_key(3);
  EXPECT_EQ(releases.take_possible_keys(), (node_set{0, 1}));
  EXPECT_TRUE(releases.take_possible_keys().empty());
}

TEST(AReleaseTracker, HoldsBackOnlyAcquiresForAnUnansweredRelease) {  // R4
  release_tracker releases(2);
  releases.on_sent(0);
  releases.request(1, 1, up);
  EXPECT_EQ(releases.unanswered(), node_set{0});
  EXPECT_TRUE(releases.is_busy(0, verb::renew));
  EXPECT_TRUE(releases.is_busy(1, verb::acquire));
  EXPECT_FALSE(releases.is_busy(1, verb::renew));
}

TEST(AReleaseTracker, KeepsTheReleasesThatNodesOwe) {  // R2
  release_tracker releases(2);
  releases.extend_key_expiry(0, at(10s));
  releases.extend_key_expiry(1, at(10s));
  releases.request(0, 1, up);
  releases.request(1, 1, down);
  EXPECT_EQ(releases.unconfirmed(), node_set::first(2));
  releases.on_released({.to = of(verb::release, 0), .answer = answer::yes}, up, 50ms, at(1ms));
  EXPECT_EQ(releases.unconfirmed(), node_set{1});
  releases.on_up({1});
  EXPECT_LE(releases.next_timer(), at(1ms));
  EXPECT_EQ(releases.take_due({1}, at(1ms)), node_set{1});
  releases.forget({1});
  EXPECT_TRUE(releases.unconfirmed().empty());
  EXPECT_EQ(releases.next_timer(), never);
}

}  // namespace
}  // namespace redlock::core
