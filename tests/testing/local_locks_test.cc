// lock_manager::locks(), and the ages in its metrics.

#include "on_cluster.h"

namespace redlock::testing {
namespace {

struct local_locks : on_cluster {
  [[nodiscard]] local_lock only_lock() const {
    const std::vector<local_lock> all = locks.locks();
    EXPECT_EQ(all.size(), 1U);
    return all.at(0);
  }
};

TEST_F(local_locks, show_a_hold_and_the_threads_behind_it) {
  const lease held = locks.acquire("account", {.fenced = true}).value();
  nodes.advance(10s);
  const started first(locks.acquire_async("account", {.wait = 1h}));
  nodes.advance(20s);
  const started second(locks.acquire_async("account", {.wait = 1h}));
  nodes.advance(30s);

  const local_lock seen = only_lock();
  EXPECT_EQ(seen.resource, "account");
  EXPECT_EQ(seen.type, lock_type::exclusive);
  EXPECT_EQ(seen.leases, 1U);
  EXPECT_EQ(seen.held_for, 60s);
  EXPECT_EQ(seen.fence, held.fence());
  EXPECT_NE(seen.fence, 0U);
  EXPECT_EQ(seen.waiters, 2U);
  EXPECT_EQ(seen.longest_wait, 50s);
  EXPECT_EQ(locks.metrics().oldest_hold, 60s);
  EXPECT_EQ(locks.metrics().longest_wait, 50s);
  EXPECT_TRUE(rival.locks().empty());
}

TEST_F(local_locks, count_a_hold_from_its_grant_and_not_from_its_call) {
  lease other = rival.acquire("r").value();
  const started waiter(locks.acquire_async("r", {.wait = 1h}));
  nodes.advance(40s);
  EXPECT_EQ(only_lock().leases, 0U);
  EXPECT_EQ(only_lock().held_for, std::nullopt);
  EXPECT_EQ(locks.metrics().oldest_hold, 0s);

  ASSERT_TRUE(other.release());
  nodes.advance(5s);
  EXPECT_EQ(only_lock().waiters, 0U);
  EXPECT_EQ(only_lock().longest_wait, std::nullopt);
  EXPECT_GT(only_lock().held_for, 4s);
  EXPECT_LT(only_lock().held_for, 6s);
  EXPECT_EQ(locks.metrics().longest_wait, 0s);
}

TEST_F(local_locks, name_every_type_in_the_order_of_the_resources) {
  election vote(locks, "f");
  std::vector<lease> held;
  held.push_back(vote.campaign().value());
  held.push_back(locks.acquire({"e", "a"}).value());
  for (int twice = 0; twice < 2; ++twice) {
    held.push_back(locks.acquire("d", {.permits = 3}).value());
    held.push_back(locks.acquire_shared("c").value());
    held.push_back(locks.acquire("b", {.owner = "me"}).value());
  }
  std::string seen;
  for (const local_lock& one : locks.locks()) {
    seen.append(one.resource).append(" ").append(to_string(one.type));
    seen.append(" ").append(std::to_string(one.leases)).append(", ");
  }
  EXPECT_EQ(seen,
            "a exclusive 1, b reentrant 2, c shared 2, d permit 2, e exclusive 1, f election 1, ");
}

TEST_F(local_locks, take_type_and_age_from_the_oldest_lease) {
  lease first = locks.acquire_shared("r").value();
  nodes.advance(10s);
  const lease second = locks.acquire_shared("r").value();
  const started writer(locks.acquire_async("r", {.wait = 1h}));
  nodes.advance(10s);
  EXPECT_EQ(only_lock().type, lock_type::shared);
  EXPECT_GE(only_lock().held_for, 20s);
  ASSERT_TRUE(first.release());
  EXPECT_LT(only_lock().held_for, 11s);
  EXPECT_EQ(locks.metrics().oldest_hold, only_lock().held_for);
}

TEST_F(local_locks, leave_out_whatever_has_ended) {
  lease released = locks.acquire("released").value();
  lease detached = locks.acquire("detached").value();
  const lease lost = locks.acquire("lost").value();
  std::optional<lease> dropped = locks.acquire("dropped").value();
  const lease closed = locks.acquire("closed").value();
  const started refused(locks.acquire_async("closed", {.wait = 1s}));
  ASSERT_TRUE(released.release());
  ASSERT_TRUE(detached.detach());
  nodes.lose(lost);
  dropped.reset();
  nodes.advance(20s);
  EXPECT_EQ(only_lock().resource, "closed");
  EXPECT_EQ(only_lock().waiters, 0U);

  ASSERT_TRUE(locks.close().get());
  EXPECT_TRUE(locks.locks().empty());
  EXPECT_EQ(locks.metrics().oldest_hold, 0s);
}

TEST_F(local_locks, of_a_leader_and_its_standby_are_listed_but_have_no_age_in_the_metrics) {
  election leader(locks, "e");
  election standby(rival, "e");
  const lease term = leader.campaign().value();
  const started campaign(standby.campaign_async());
  nodes.advance(1min);
  EXPECT_EQ(only_lock().held_for, 1min);
  EXPECT_EQ(rival.locks().at(0).longest_wait, 1min);
  EXPECT_EQ(locks.metrics().oldest_hold, 0s);
  EXPECT_EQ(rival.metrics().longest_wait, 0s);
  EXPECT_TRUE(rival.metrics().failures.empty());

  const lease work = locks.acquire("work").value();
  nodes.advance(5s);
  EXPECT_EQ(locks.metrics().oldest_hold, 5s);
}

}  // namespace
}  // namespace redlock::testing
