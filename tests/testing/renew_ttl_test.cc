// lease::renew() with a TTL of its own, in virtual time.

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct a_renewal_with_a_ttl : on_cluster {
  [[nodiscard]] lease manual(lock_options o = {.ttl = 2s}) {
    o.renewal = renewal::manual();
    return locks.acquire("r", o).value();
  }
  [[nodiscard]] nanoseconds key_ttl(std::size_t node) {
    return rival.inspect("r").value().nodes.at(node).ttl;
  }
};

TEST_F(a_renewal_with_a_ttl, lengthens_the_lease_once_and_never_shortens_it) {
  for (const bool fenced : {false, true}) {
    lease held = manual({.ttl = 2s, .fenced = fenced});
    const std::uint64_t fence = fenced ? held.fence() : 0;
    EXPECT_TRUE(held.renew(50s));
    EXPECT_EQ(held.remaining(), 50s - 5002ms);
    EXPECT_TRUE(held.renew(1ms));
    EXPECT_TRUE(held.renew());
    EXPECT_EQ(held.remaining(), 50s - 5002ms);
    EXPECT_EQ(held.nodes_held(), 3U);
    nodes.advance(44s);
    EXPECT_EQ(error_of(rival.acquire("r")), errc::held_by_other);
    EXPECT_TRUE(held.renew());
    EXPECT_EQ(held.remaining(), 2s - 202ms);
    EXPECT_EQ(held.has_fence() ? held.fence() : 0, fence);
    EXPECT_TRUE(held.release());
  }
}

TEST_F(a_renewal_with_a_ttl, stays_within_max_hold_and_says_so) {
  lease held = manual({.ttl = 2s, .max_hold = 10s});
  EXPECT_TRUE(held.renew(60s));
  EXPECT_GT(held.remaining(), 8900ms);
  EXPECT_LE(key_ttl(0), 10s);
  nodes.advance(10s);
  EXPECT_NE(held.why().value().message().find("max_hold"), std::string::npos);
}

TEST_F(a_renewal_with_a_ttl, joins_no_round_with_another_ttl) {
  lease held = manual();
  for (std::size_t node = 0; node < 3; ++node) nodes.delay(node, 10ms);
  const started first(held.renew_async(5s));
  const started longer(held.renew_async(30s));
  const started plain(held.renew_async());
  const started same(held.renew_async(5s));
  nodes.advance(15ms);
  EXPECT_TRUE(first.outcome() && same.outcome());
  EXPECT_FALSE(longer.has_ended() || plain.has_ended());
  EXPECT_LT(held.remaining(), 5s);
  nodes.advance(10ms);
  EXPECT_TRUE(longer.outcome());
  EXPECT_GT(held.remaining(), 26900ms);
  nodes.advance(10ms);
  EXPECT_TRUE(plain.outcome());
}

TEST_F(a_renewal_with_a_ttl, is_not_confirmed_by_the_late_replies_to_a_shorter_one) {
  lease held = manual();
  for (std::size_t node = 0; node < 3; ++node) nodes.delay(node, 70ms);
  EXPECT_EQ(error_of(held.renew(3s)), errc::no_quorum);
  for (std::size_t node = 0; node < 3; ++node) nodes.delay(node, 1ms);
  EXPECT_TRUE(held.renew(30s));
  EXPECT_GT(held.remaining(), 26900ms);
  EXPECT_GT(key_ttl(0), 29s);
}

TEST_F(a_renewal_with_a_ttl, refills_a_node_for_the_longest_validity) {
  nodes.stop(2);
  lease held = manual();
  EXPECT_TRUE(held.renew(50s));
  EXPECT_TRUE(held.renew(1s));
  nodes.start(2);
  nodes.advance(10s);
  EXPECT_GE(key_ttl(2), held.remaining());
  EXPECT_EQ(held.nodes_held(), 3U);
}

TEST_F(a_renewal_with_a_ttl, is_released_on_a_node_that_returns_after_the_first_ttl) {
  lease held = manual();
  EXPECT_TRUE(held.renew(50s));
  nodes.cut_off(locks);
  EXPECT_EQ(error_of(held.release()), errc::no_quorum);
  nodes.advance(20s);
  nodes.reconnect(locks);
  nodes.advance(10s);
  EXPECT_EQ(rival.inspect("r").value().votes, 0U);
}

TEST_F(a_renewal_with_a_ttl, is_refused_out_of_range_and_for_other_kinds_of_lease) {
  const auto is_refused = [](lease held, nanoseconds ttl) {
    return error_of(held.renew(ttl)) == errc::invalid_argument && held.held();
  };
  const renewal by_hand = renewal::manual();
  for (const nanoseconds ttl : {0ns, -1ns, 60s + 1ns, wait_forever}) {
    EXPECT_TRUE(is_refused(manual({.wait = 1s}), ttl));
  }
  EXPECT_TRUE(is_refused(locks.acquire("automatic").value(), 1s));
  EXPECT_TRUE(is_refused(locks.acquire({"a", "b"}, {.renewal = by_hand}).value(), 1s));
  EXPECT_TRUE(is_refused(locks.acquire_shared("shared", {.renewal = by_hand}).value(), 1s));
  EXPECT_TRUE(is_refused(locks.acquire("owned", {.renewal = by_hand, .owner = "me"}).value(), 1s));
  EXPECT_EQ(error_of(lease().renew(1s)), errc::not_held);
}

TEST_F(a_renewal_with_a_ttl, may_be_as_long_as_the_longest_max_ttl) {
  options o = nodes.options();
  o.max_ttl = std::chrono::days{365};
  o.restart_guard = false;
  lock_manager lasting(o);
  lease held = lasting.acquire("r", {.renewal = renewal::manual()}).value();
  EXPECT_TRUE(held.renew(o.max_ttl));
  EXPECT_GT(held.remaining(), std::chrono::days{328});
}

}  // namespace
}  // namespace redlock::testing
