// Ordinary code with default options either holds the lock, or learns that it does not.

#include "redlock/election.h"
#include "redlock/mutex.h"
#include "redlock/shared_mutex.h"
#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using by_default = on_cluster;

TEST_F(by_default, a_result_tests_false_once_its_lease_is_lost) {
  result<lease> granted = locks.acquire("r");
  ASSERT_TRUE(granted);
  nodes.cut_off(locks);
  const result<lease> next = rival.acquire("r", {.wait = 1min});
  ASSERT_TRUE(next);
  ASSERT_FALSE(granted);
  EXPECT_TRUE(granted.has_value());
  EXPECT_EQ(granted.error(), errc::lost);
  EXPECT_EQ(granted.error().message(), granted->why().value().message());
  EXPECT_EQ(&std::as_const(granted).error(), &granted.error());
  EXPECT_EQ(error_of(granted->release()), errc::lost);
  EXPECT_FALSE(granted);
}

TEST_F(by_default, a_result_tests_false_once_its_manager_has_closed) {
  const result<lease> granted = locks.acquire("r");
  ASSERT_TRUE(locks.close().get());
  EXPECT_EQ(error_of(granted), errc::shut_down);
}

TEST_F(by_default, a_result_stays_true_after_its_holder_has_ended_the_lease) {
  result<lease> released = locks.acquire("a");
  result<lease> detached = locks.acquire("b");
  result<lease> moved = locks.acquire("c");
  ASSERT_TRUE(released->release());
  ASSERT_TRUE(detached->detach());
  const lease taken = std::move(*moved);
  nodes.advance(1min);
  ASSERT_TRUE(locks.close().get());
  EXPECT_TRUE(released && detached && moved);
}

TEST_F(by_default, a_result_stays_true_in_its_stop_margin) {
  const result<lease> granted = locks.acquire("r", {.stop_margin = 2s});
  nodes.cut_off(locks);
  nodes.advance(8s);
  ASSERT_TRUE(granted->stop_token().stop_requested());
  EXPECT_TRUE(granted);
}

TEST_F(by_default, a_reference_to_a_temporary_lease_keeps_the_lock) {
  const auto& by_value = locks.acquire("a").value();
  auto&& by_star = *locks.acquire("b");
  nodes.advance(1s);
  EXPECT_TRUE(by_value.held() && by_star.held());
  EXPECT_EQ(error_of(rival.acquire("a")), errc::held_by_other);
  EXPECT_EQ(error_of(rival.acquire("b")), errc::held_by_other);
}

TEST_F(by_default, the_stop_token_fires_a_tenth_of_the_ttl_before_a_rival_is_granted) {
  const lease held = locks.acquire("r").value();
  clock::time_point told = clock::time_point::max();
  const std::stop_callback note(held.stop_token(), [&] { told = nodes.now(); });
  nodes.cut_off(locks);
  const lease next = rival.acquire("r", {.wait = 1min}).value();
  EXPECT_GE(nodes.now() - told, 1s);
}

TEST_F(by_default, a_lease_has_no_fence_to_give) {
  const lease plain = locks.acquire("a").value();
  EXPECT_FALSE(plain.has_fence());
  EXPECT_THROW(static_cast<void>(plain.fence()), lock_error);
  const lease fenced = locks.acquire("b", {.fenced = true}).value();
  EXPECT_TRUE(fenced.has_fence());
  EXPECT_GT(fenced.fence(), 0U);

  mutex guard(locks, "c");
  EXPECT_EQ(guard.fence(), 0U);
  const std::lock_guard lock(guard);
  EXPECT_THROW(static_cast<void>(guard.fence()), lock_error);
}

TEST_F(by_default, every_try_of_a_mutex_throws_for_an_invalid_argument) {
  shared_mutex guard(locks, "r", {.ttl = 1h});
  const auto soon = nodes.now() + 1s;
  EXPECT_THROW(static_cast<void>(guard.try_lock()), lock_error);
  EXPECT_THROW(static_cast<void>(guard.try_lock_for(1s)), lock_error);
  EXPECT_THROW(static_cast<void>(guard.try_lock_until(soon)), lock_error);
  EXPECT_THROW(static_cast<void>(guard.try_lock_shared()), lock_error);
  EXPECT_THROW(static_cast<void>(guard.try_lock_shared_for(1s)), lock_error);
  EXPECT_THROW(static_cast<void>(guard.try_lock_shared_until(soon)), lock_error);
}

TEST_F(by_default, a_try_of_a_mutex_is_false_in_an_outage) {
  shared_mutex guard(locks, "r");
  stop_all();
  EXPECT_FALSE(guard.try_lock());
  EXPECT_FALSE(guard.try_lock_shared());
  EXPECT_EQ(guard.last_failure().value(), errc::no_quorum);
}

TEST_F(by_default, options_keep_their_texts) {
  const std::string name(100, 'n');
  std::string given = name;
  lock_options o;
  o.owner = given;
  o.label = std::string_view(given).substr(50);
  const election_options candidate{.value = given + "!"};
  std::ranges::fill(given, 'x');
  const lock_options copy = std::exchange(o, {});
  EXPECT_EQ(copy.owner, name);
  EXPECT_EQ(copy.label, name.substr(50));
  EXPECT_EQ(candidate.value, name + "!");
  EXPECT_TRUE(o.owner.empty());

  const lease outer = locks.acquire("r", copy).value();
  EXPECT_TRUE(was_granted(rival.acquire("r", {.owner = name.c_str()})));
  EXPECT_EQ(rival.inspect("r").value().holder(), name.substr(50));
}

}  // namespace
}  // namespace redlock::testing
