// Which of the machine's clocks decides about a lease, and what becomes of it when others step.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "clocks.h"
#include "support/live.h"
#include "support/locations.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

lock_options for_a_minute() { return {.ttl = 60s, .renewal = renewal::manual()}; }

// The wall clock: set by people and by NTP, in either direction.
class a_step_of_the_wall_clock : public testing::TestWithParam<std::chrono::hours> {};

TEST_P(a_step_of_the_wall_clock, changes_nothing_for_a_lease_that_is_held) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 60s, .renewal = renewal::every(50ms)}));
  signal_log signal(held);
  const shifted_clock stepped(CLOCK_REALTIME, GetParam());
  EXPECT_TRUE(held.held());
  EXPECT_GT(held.remaining(), 0s);
  EXPECT_LT(held.remaining(), 60s);
  const auto before = held.expires_at();
  EXPECT_TRUE(eventually([&] { return held.expires_at() > before + 200ms; }));
  EXPECT_LT(held.remaining(), 60s);
  EXPECT_EQ(signal.count(), 0);
}

TEST_P(a_step_of_the_wall_clock, changes_no_expiry_on_the_nodes) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const shifted_clock stepped(CLOCK_REALTIME, GetParam());
  const auto expect_its_ttl_everywhere = [&] {
    for (std::size_t i = 0; i < 3; ++i) {
      ASSERT_TRUE(eventually([&] { return nodes.pttl(i, key_of("r")) > 0ms; }));
      EXPECT_LE(nodes.pttl(i, key_of("r")), 60s);
    }
  };
  lease held = must(locks.acquire("r", for_a_minute()));
  EXPECT_LT(held.remaining(), 60s);
  expect_its_ttl_everywhere();
  ASSERT_TRUE(succeeded(held.renew()));
  expect_its_ttl_everywhere();
  nodes.del(0, key_of("r"));
  ASSERT_TRUE(succeeded(held.renew()));  // which fills the node up again
  expect_its_ttl_everywhere();
}

INSTANTIATE_TEST_SUITE_P(hours, a_step_of_the_wall_clock,
                         testing::Values(std::chrono::hours{-1}, std::chrono::hours{1}));

// CLOCK_MONOTONIC stands still while the machine sleeps: whatever it says, it is not asked.
TEST(a_lease, is_not_judged_by_the_clock_that_stands_still_in_suspend) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", for_a_minute()));
  signal_log signal(held);
  const shifted_clock stepped(CLOCK_MONOTONIC, 1h);
  EXPECT_TRUE(held.held());
  EXPECT_GT(held.remaining(), 0s);
  EXPECT_TRUE(succeeded(held.renew()));  // the loop has looked at the time, too
  EXPECT_EQ(signal.count(), 0);
  EXPECT_TRUE(succeeded(held.release()));
}

// As after a suspend of an hour: CLOCK_BOOTTIME went on, the others did not.
TEST(a_lease, is_over_after_a_suspend_that_outlasted_it) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", for_a_minute()));
  signal_log signal(held);
  const shifted_clock resumed(CLOCK_BOOTTIME, 1h);
  EXPECT_FALSE(held.held());
  EXPECT_EQ(held.remaining(), 0s);
  EXPECT_TRUE(failed_with(errc::lost, held.renew()));
  EXPECT_TRUE(succeeded(locks.inspect("other")));  // whatever turns the loop
  EXPECT_TRUE(eventually([&] { return signal.count() == 1; }));
  // After a real one the keys have expired by themselves, so no release need reach the nodes.
}

TEST(a_lease, is_signalled_after_a_suspend_without_any_other_event) {
  if (!is_portable_build()) GTEST_SKIP() << "Only a real suspend would ring a timerfd.";
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", for_a_minute()));
  signal_log signal(held);
  ASSERT_TRUE(throughout(200ms, [&] { return signal.count() == 0; }));  // The loop falls asleep.
  const shifted_clock resumed(CLOCK_BOOTTIME, 1h);
  EXPECT_TRUE(eventually([&] { return signal.count() == 1; }));
}

// What runs out while the machine sleeps is seen before anything that the loop finds to do.
TEST(a_renewal, that_was_answered_during_a_suspend_does_not_bring_the_lease_back) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", for_a_minute()));
  signal_log signal(held);
  for (redis_server& node : nodes) node.stop();
  pending<void> renewing(held.renew_async());
  ASSERT_TRUE(eventually([&] { return locks.nodes()[2].pending > 0; }));
  const shifted_clock resumed(CLOCK_BOOTTIME, 1h);
  for (redis_server& node : nodes) node.cont();
  EXPECT_FALSE(renewing.take());
  EXPECT_FALSE(held.held());
  EXPECT_TRUE(eventually([&] { return signal.count() == 1; }));
}

class a_suspend_before_the_write_of_a_renewal : public testing::TestWithParam<std::string> {};

// The loop ends an overdue acquire after it has read the time, and before it writes. The executor
// of that acquire's completion suspends the machine, and looks at the lease as any thread could.
TEST_P(a_suspend_before_the_write_of_a_renewal, does_not_hide_why_the_one_before_has_failed) {
  masters nodes(3);
  user_loop loop;
  std::optional<shifted_clock> resumed;
  std::function<void()> at_a_completion = [] {};
  std::vector<std::function<void()>> completions;
  options o = nodes.options();
  o.loop = loop.get();
  o.executor = [&](std::function<void()> f) {
    std::exchange(at_a_completion, [] {})();
    completions.push_back(std::move(f));
  };
  const auto end_of = [&]<class T>(operation<T> op) {
    pending<T> asked(std::move(op));
    EXPECT_TRUE(loop.run_until([&] {
      for (const auto& f : std::exchange(completions, {})) f();
      return asked.ended();
    }));
    return asked.take();
  };
  lock_manager locks(std::move(o));
  lock_options how = expiring(60s);
  if (GetParam() == "owner") how.owner = "me";
  const std::vector<std::string> set = {"r", "s"};
  lease held = must(
      end_of(GetParam() == "set" ? locks.acquire_async(set, how) : locks.acquire_async("r", how)));
  for (redis_server& node : nodes) node.require({"ACL", "SETUSER", "default", "-@scripting"});
  const result<void> denied = end_of(held.renew_async());
  ASSERT_FALSE(denied);
  ASSERT_TRUE(has_text(denied.error().message(), "NOPERM"));

  locks.acquire_async("r", {.wait = patience, .give_up_after = 2s})
      .then([](const result<lease>& /*refused*/) {});
  uv_run(loop.get(), UV_RUN_NOWAIT);
  resumed.emplace(CLOCK_BOOTTIME, 2s);
  at_a_completion = [&] {
    resumed.emplace(CLOCK_BOOTTIME, 1h);
    EXPECT_FALSE(held.held());
  };
  EXPECT_FALSE(end_of(held.renew_async()));
  EXPECT_TRUE(has_text(held.why().value().message(), "NOPERM")) << "before the loss is reported";
  ASSERT_TRUE(loop.run_until([&] { return locks.metrics().ran_out == 1; }));
  EXPECT_TRUE(has_text(held.why().value().message(), "NOPERM"));
  static_cast<void>(end_of(locks.close()));
}

INSTANTIATE_TEST_SUITE_P(of_a, a_suspend_before_the_write_of_a_renewal,
                         testing::Values("plain", "owner", "set"),
                         [](const auto& kind) { return kind.param; });

}  // namespace
}  // namespace redlock::live
