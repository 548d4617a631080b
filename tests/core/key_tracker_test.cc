// key_tracker: what an operation knows of its key on each node. In the operation as a whole:
// operation_release_test.cc and operation_refill_test.cc.

#include "core/safety/key_tracker.h"

#include <gtest/gtest.h>

#include "core/setting.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

command of(verb what, node_id n) { return {.node = n, .what = what, .attempt = 1}; }

TEST(ALedger, SaysWhereAKeyMayHaveBeenSet) {  // R1
  key_tracker keys(4);
  keys.on_written(of(verb::acquire, 0), at(1s));
  keys.on_written(of(verb::refill, 1), at(1s));
  keys.on_written(of(verb::renew, 2), at(1s));  // sets nothing
  keys.on_written(of(verb::acquire, 3), at(1s));
  keys.untouch(3);
  EXPECT_EQ(keys.let_go(), (node_set{0, 1}));
  EXPECT_TRUE(keys.let_go().empty());
}

TEST(ALedger, CountsNodesWhoseKeyStandsLongEnough) {  // N2
  key_tracker keys(3);
  keys.confirm(0, at(2s));
  keys.confirm(0, at(1s));  // an older one
  keys.confirm(1, at(1s));
  EXPECT_EQ(keys.confirmed_until(at(1s)), 2U);
  EXPECT_EQ(keys.confirmed_until(at(2s)), 1U);
  keys.doubt(0);
  EXPECT_EQ(keys.confirmed_until(at(1s)), 1U);
  keys.begin();
  EXPECT_EQ(keys.confirmed_until(at(1s)), 0U);
}

TEST(ALedger, RefillsEachNodeOnceWhenItIsUpAndOwesNoAnswer) {  // N2
  key_tracker keys(4);
  keys.owe_refills({0, 1, 2});
  keys.on_sent(1);
  EXPECT_EQ(keys.take_refills({0, 1, 3}), node_set{0});
  keys.on_answered(1);
  EXPECT_EQ(keys.take_refills({0, 1, 3}), node_set{1});
  EXPECT_EQ(keys.refill_due(), node_set{2});
}

TEST(ALedger, ForgetsThatANodeDisownedTheKeyOnceItIsRefilled) {  // N3
  key_tracker keys(3);
  keys.on_owner(0, vote::no);
  keys.on_owner(1, vote::no);
  keys.on_owner(1, vote::fault);  // says nothing
  EXPECT_EQ(keys.disowned_by().size(), 2U);
  EXPECT_EQ(keys.able_to_renew(node_set::first(3)), 1U);
  keys.owe_refills({0});
  EXPECT_EQ(keys.able_to_renew(node_set::first(3)), 2U) << "with the one that gets it back";
  EXPECT_EQ(keys.take_refills({0}), node_set{0});
  EXPECT_EQ(keys.disowned_by().size(), 1U);
}

TEST(ALedger, KeepsTheReleasesThatNodesOwe) {  // R2
  key_tracker keys(2);
  keys.key_may_stand(0, at(10s));
  keys.key_may_stand(1, at(10s));
  EXPECT_TRUE(keys.owe_release(0, 1, up));
  EXPECT_FALSE(keys.owe_release(1, 1, !up));
  EXPECT_EQ(keys.owing(), node_set::first(2));
  keys.on_released({.to = of(verb::release, 0), .answer = answer::yes}, up, 50ms, at(1ms));
  EXPECT_EQ(keys.owing(), node_set{1});
  keys.on_up({1});
  EXPECT_LE(keys.wake(), at(1ms));
  EXPECT_TRUE(keys.is_release_due(1, up, at(1ms)));
  keys.forget_release(1);
  EXPECT_TRUE(keys.owing().empty());
  EXPECT_EQ(keys.wake(), never);
}

}  // namespace
}  // namespace redlock::core
