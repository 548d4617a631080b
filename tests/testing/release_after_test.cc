// lease::release_after(), in virtual time.

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct a_delayed_release : on_cluster {
  [[nodiscard]] bool is_free() { return was_granted(rival.acquire("r")); }
};

TEST_F(a_delayed_release, ends_the_lease_and_keeps_others_out_beyond_max_ttl_and_the_manager) {
  for (const bool fenced : {false, true}) {
    {
      lock_manager first(nodes.options());
      lease held = first.acquire("r", {.ttl = 2s, .max_hold = 3s, .fenced = fenced}).value();
      const std::stop_token stop = held.stop_token();
      EXPECT_TRUE(held.release_after(10min));
      EXPECT_FALSE(held.held());
      EXPECT_TRUE(stop.stop_requested());
      EXPECT_EQ(error_of(held.release()), errc::not_held);
      EXPECT_EQ(error_of(held.renew()), errc::not_held);
      EXPECT_EQ(error_of(held.detach()), errc::not_held);
      EXPECT_EQ(error_of(held.release_after(1h)), errc::not_held);
      EXPECT_EQ(first.metrics().leases, 0U);
    }
    nodes.advance(10min - 10ms);
    EXPECT_FALSE(is_free());
    nodes.advance(20ms);
    EXPECT_TRUE(is_free());
    nodes.advance(1s);
  }
}

TEST_F(a_delayed_release, never_shortens_a_key) {
  EXPECT_TRUE(locks.acquire("r", {.ttl = 10s}).value().release_after(1ns));
  nodes.advance(9s);
  EXPECT_FALSE(is_free());
  nodes.advance(2s);
  EXPECT_TRUE(is_free());
}

TEST_F(a_delayed_release, of_no_time_is_a_release) {
  EXPECT_TRUE(locks.acquire("r").value().release_after(0s));
  EXPECT_TRUE(is_free());
}

TEST_F(a_delayed_release, reaches_a_node_whose_acquire_is_still_unanswered) {
  ASSERT_TRUE(locks.acquire("warm-up"));
  nodes.delay(2, 10ms);
  EXPECT_TRUE(locks.acquire("r", {.ttl = 1s}).value().release_after(1min));
  nodes.advance(30s);
  EXPECT_EQ(rival.inspect("r").value().votes, 3U);
}

TEST_F(a_delayed_release, succeeds_without_a_minority_and_refills_nothing) {
  lease held = locks.acquire("r", {.ttl = 30s}).value();
  nodes.stop(2);
  EXPECT_TRUE(held.release_after(1min));
  nodes.start(2);
  nodes.advance(10s);
  const lock_status seen = rival.inspect("r").value();
  EXPECT_EQ(seen.votes, 2U);
  EXPECT_EQ(seen.nodes[2].answer, answer::absent);
}

TEST_F(a_delayed_release, that_too_few_confirm_in_time_releases_nothing) {
  lease held = locks.acquire("r", {.ttl = 2s}).value();
  nodes.delay(0, 200ms);
  nodes.delay(1, 200ms);
  EXPECT_EQ(error_of(held.release_after(1min)), errc::no_quorum);
  nodes.delay(0, 0ms);
  nodes.delay(1, 0ms);
  nodes.advance(30s);
  EXPECT_EQ(rival.inspect("r").value().votes, 3U);
}

TEST_F(a_delayed_release, reports_a_loss_and_leaves_the_next_holder_alone) {
  lease held = locks.acquire("r", {.ttl = 30s}).value();
  ASSERT_TRUE(rival.release("r", held.token()));
  const lease next = rival.acquire("r", {.ttl = 1s}).value();
  EXPECT_EQ(error_of(held.release_after(1min)), errc::lost);
  EXPECT_LE(rival.inspect("r").value().holders.at(0).ttl, 1s);

  lease expired = locks.acquire("s", {.ttl = 1s, .renewal = renewal::manual()}).value();
  nodes.advance(995ms);
  EXPECT_EQ(error_of(expired.release_after(1min)), errc::lost);
  nodes.advance(10ms);
  EXPECT_TRUE(rival.acquire("s"));
}

TEST_F(a_delayed_release, is_followed_by_a_waiter_of_the_same_manager) {
  lease held = locks.acquire("r", {.ttl = 1s}).value();
  const started waiting(locks.acquire_async("r", {.wait = 1min}));
  nodes.advance(100ms);
  EXPECT_TRUE(held.release_after(5s));
  nodes.advance(4900ms);
  EXPECT_FALSE(waiting.has_ended());
  nodes.advance(1s);
  EXPECT_TRUE(waiting.outcome());
}

TEST_F(a_delayed_release, leaves_the_lease_held_if_it_is_refused) {
  const auto is_refused = [](lease held, nanoseconds delay) {
    return error_of(held.release_after(delay)) == errc::invalid_argument && held.held();
  };
  EXPECT_TRUE(is_refused(locks.acquire("negative").value(), -1ns));
  EXPECT_TRUE(is_refused(locks.acquire("long").value(), 366 * 24h));
  EXPECT_TRUE(is_refused(locks.acquire({"a", "b"}).value(), 1s));
  EXPECT_TRUE(is_refused(locks.acquire_shared("shared").value(), 1s));
  EXPECT_TRUE(is_refused(locks.acquire("owned", {.owner = "me"}).value(), 1s));
  EXPECT_TRUE(is_refused(locks.acquire("permit", {.permits = 2}).value(), 1s));
  EXPECT_EQ(error_of(lease().release_after(1s)), errc::not_held);
}

}  // namespace
}  // namespace redlock::testing
