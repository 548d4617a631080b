// Fencing numbers: each grant has a greater one than all before, whoever it is and whatever became
// of the counters on a few nodes (rules F1 to F4).

#include <string>
#include <vector>

#include "support/live.h"

namespace redlock::live {
namespace {

constexpr const char* counter = "redlock-fence:redlock:r";

std::uint64_t shown_by(const masters& nodes, std::size_t n) {
  const std::string text = nodes.get(n, counter);
  return text.empty() ? 0 : std::stoull(text);
}

std::uint64_t a_month_from_now() {
  const auto then = std::chrono::system_clock::now().time_since_epoch() + 30 * 24h;
  return static_cast<std::uint64_t>(then / 1us);
}

TEST(a_fence, grows_with_every_grant_whoever_gets_it) {
  masters nodes(3);
  lock_manager one(nodes.options());
  lock_manager two(nodes.options());
  std::uint64_t last = 0;
  for (int i = 0; i < 100; ++i) {
    lease held = must((i % 3 == 0 ? one : two).acquire("r", {.wait = 10s, .fenced = true}));
    ASSERT_GT(held.fence(), last);
    last = held.fence();
    ASSERT_TRUE(succeeded(held.release()));
    EXPECT_EQ(held.fence(), last) << "also after the release";
  }
}

TEST(a_fence, stays_the_same_while_the_lease_is_renewed) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.renewal = renewal::every(20ms), .fenced = true}));
  const std::uint64_t fence = held.fence();
  nodes.del(0, counter);
  EXPECT_TRUE(eventually([&] { return shown_by(nodes, 0) == fence; })) << "with a renewal (F3)";
  EXPECT_EQ(held.fence(), fence);
}

TEST(a_fence, is_above_a_counter_that_is_ahead_on_one_node_of_the_quorum) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const std::uint64_t ahead = a_month_from_now();
  for (std::size_t n : {0, 1}) nodes.set(n, counter, std::to_string(ahead), 1h);
  const lease held = must(locks.acquire("r", {.fenced = true}));
  EXPECT_EQ(held.fence(), ahead + 1);
  EXPECT_TRUE(eventually([&] { return shown_by(nodes, 2) == held.fence(); })) << "F2";
  EXPECT_GT(nodes.pttl(2, counter), std::chrono::hours(24 * 30)) << "F4: longer than it is ahead";
}

// The counters are ahead of the clocks, so that only they can make the fences grow.
TEST(a_fence, grows_though_counters_are_lost_on_a_minority) {
  masters nodes(5);
  lock_manager locks(nodes.options());
  std::uint64_t last = a_month_from_now();
  for (std::size_t n = 0; n < 5; ++n) nodes.set(n, counter, std::to_string(last), 1h);
  for (std::size_t i = 0; i < 30; ++i) {
    const lease held = must(locks.acquire("r", {.wait = 10s, .fenced = true}));
    ASSERT_GT(held.fence(), last);
    last = held.fence();
    // At the grant only three nodes need to have it, and the next quorum could miss the third.
    ASSERT_TRUE(eventually([&] { return nodes.count(counter, std::to_string(last)) == 5; }));
    for (std::size_t n : {i % 5, (i + 2) % 5}) nodes.del(n, counter);
  }
}

TEST(a_counter, is_kept_for_a_week) {  // F4
  masters nodes(1);
  lock_manager locks(nodes.options());
  ASSERT_TRUE(succeeded(locks.acquire("r", {.fenced = true})));
  EXPECT_GT(nodes.pttl(0, counter), std::chrono::hours(24 * 7 - 1));
  EXPECT_LE(nodes.pttl(0, counter), std::chrono::hours(24 * 8));
}

TEST(a_counter, that_is_none_stops_fenced_grants_and_no_others) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  nodes.set(0, counter, "many", 1h);
  nodes[1].command({"RPUSH", counter, "1"});
  nodes[2].command({"HSET", counter, "1", "1"});
  for (const char* owner : {"", "me"}) {
    const failure refused =
        must_fail(errc::no_quorum, locks.acquire("r", {.fenced = true, .owner = owner}));
    EXPECT_EQ(count(refused, answer::foreign), 0U);
    EXPECT_NE(refused.message().find(std::string(counter) + " is no counter"), std::string::npos)
        << refused.message();
  }
  EXPECT_EQ(nodes.count("redlock:r"), 0U) << "nothing was written";
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(a_plain_lease, has_no_fence_and_writes_no_counter) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire("r"));
  EXPECT_FALSE(held.has_fence());
  EXPECT_EQ(nodes.count(counter), 0U);
}

TEST(an_adopted_lease, can_have_no_fence) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.fenced = true}));
  const result<std::string> token = held.detach();
  ASSERT_TRUE(succeeded(token));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.adopt("r", *token, {.fenced = true})));
  EXPECT_TRUE(succeeded(locks.adopt("r", *token)));
}

}  // namespace
}  // namespace redlock::live
