// Tests that a waiter polls less often while the holder stays the same (W6). The longer pauses must
// not delay the waiter's grant once the lock is free.

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

// The most scripts that may run in ten seconds. The waiter polls six times. Each time it may send
// three joins, an attempt to three nodes, and one rollback. The holder renews four times.
constexpr std::size_t waiter_calls_max = std::size_t{6} * (3 + 3 + 1);
constexpr std::size_t holder_calls_max = std::size_t{4} * 3;

class an_idle_waiter : public on_each_topology {
 protected:
  const std::shared_ptr<real> granted_at_ = std::make_shared<real>(no_time);

  // The callback may run while the world ends, which is after this class's members have gone.
  auto noting_the_grant() {
    return [at = granted_at_, &run = world_.run](const result<lease>& r) {
      if (r) *at = run.now();
    };
  }
  void start(const lock_options& o = {}) {
    held_ = holder_.acquire(lock_keys[0], o);
    ASSERT_EQ(outcome_of(held_), "ok");
    lock_options waits = o;
    waits.wait = wait_forever;
    standby_.acquire_async(lock_keys[0], waits).then(noting_the_grant());
    // The waiter's pause between polls reaches its maximum after 16 s.
    world_.pass(20'000 * ms + world_.run.random.upto(2'000 * ms));
  }
  // Returns the time from `from` until the waiter, `standby_`, gets the lock.
  ns takeover_after(real from) {
    world_.pass(from + 5'000 * ms - world_.run.now());
    return *granted_at_ - from;
  }
  std::size_t calls_in_ten_seconds() {
    const std::size_t before = world_.script_calls;
    world_.pass(10'000 * ms);
    return world_.script_calls - before;
  }
  // Imitates a crash of the holder. Returns the time from the expiry of its last key until the
  // waiter gets the lock.
  ns takeover_after_a_crash() {
    static_cast<void>(held_->detach());
    world_.pass(10 * ms);
    real expiry = 0;
    for (const server& s : world_.nodes.servers()) {
      for (const stored_holder& h : s.holders(0)) expiry = std::max(expiry, s.clock.when(h.until));
    }
    return takeover_after(expiry);
  }

  lock_manager& holder_ = world_.add_client();
  lock_manager& standby_ = world_.add_client();
  result<lease> held_ = errc::not_held;
};

TEST_P(an_idle_waiter, costs_little_and_is_woken_at_once) {
  start();
  EXPECT_LE(calls_in_ten_seconds(), waiter_calls_max + holder_calls_max);
  ASSERT_EQ(outcome_of(held_->release()), "ok");
  EXPECT_LT(takeover_after(world_.run.now()), 30 * ms);
}

TEST_P(an_idle_waiter, of_a_semaphore_costs_little) {
  const result<lease> second = holder_.acquire(lock_keys[0], {.permits = 2});
  start({.permits = 2});
  EXPECT_LE(calls_in_ten_seconds(), waiter_calls_max + 2 * holder_calls_max);
}

TEST_P(an_idle_waiter, takes_over_when_the_keys_of_a_dead_holder_expire) {
  start();
  EXPECT_LT(takeover_after_a_crash(), 40 * ms);
}

TEST_P(an_idle_waiter, takes_over_as_fast_with_a_ttl_below_its_pause) {
  start({.ttl = 700ms});
  EXPECT_LT(takeover_after_a_crash(), 40 * ms);
}

TEST_P(an_idle_waiter, takes_over_within_two_seconds_of_a_lost_wakeup) {
  start();
  for (path& p : world_.machines[1].paths) p.deaf = world_.run.now() + 100 * ms;
  ASSERT_EQ(outcome_of(held_->release()), "ok");
  EXPECT_LT(takeover_after(world_.run.now()), 2'030 * ms);
}

TEST_P(an_idle_waiter, polls_fast_again_when_it_loses_its_subscription) {
  start();
  for (const path& p : world_.machines[1].paths) {
    p.to.refuses = no_time;
    for (const auto& one : p.links) {
      if (one->is_subscribed()) one->sever();
    }
  }
  ASSERT_EQ(outcome_of(held_->release()), "ok");
  EXPECT_LT(takeover_after(world_.run.now()), 150 * ms);
}

// The stall makes the holder suspect the lead. The holder's release must still send the wake-up
// through the lead, where the waiter is queued.
TEST_P(an_idle_waiter, is_woken_at_once_soon_after_a_stall) {
  start({.ttl = 60s});
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 900 * ms;
  world_.pass(2'000 * ms);
  ASSERT_EQ(outcome_of(held_->release()), "ok");
  EXPECT_LT(takeover_after(world_.run.now()), 30 * ms);
}

INSTANTIATE_TEST_SUITE_P(on, an_idle_waiter, ::testing::ValuesIn(all_deployments));

class a_writer_behind_a_reader : public an_idle_waiter {
 protected:
  void SetUp() override {
    held_ = holder_.acquire_shared(lock_keys[0]);
    ASSERT_EQ(outcome_of(held_), "ok");
    standby_.acquire_async(lock_keys[0], {.wait = wait_forever}).then(noting_the_grant());
    world_.pass(1'000 * ms + world_.run.random.upto(2'000 * ms));
  }
};

TEST_P(a_writer_behind_a_reader, only_renews_its_flag_and_is_woken_at_once) {
  // An attempt and one rollback go out every 225 to 250 ms, and two joins every 2 s.
  EXPECT_LE(calls_in_ten_seconds(), 45 * (3 + 1) + 5 * 2 + holder_calls_max);
  ASSERT_EQ(outcome_of(held_->release()), "ok");
  EXPECT_LT(takeover_after(world_.run.now()), 30 * ms);
}

TEST_P(a_writer_behind_a_reader, keeps_new_readers_out_all_the_time) {  // E3
  lock_manager& other = world_.add_client();
  for (int i = 0; i < 200; ++i) {
    ASSERT_FALSE(was_granted(other.acquire_shared(lock_keys[0])));
    world_.pass(20 * ms);
  }
}

TEST_P(a_writer_behind_a_reader, takes_over_at_its_next_attempt_after_a_lost_wakeup) {
  for (path& p : world_.machines[1].paths) p.deaf = world_.run.now() + 100 * ms;
  ASSERT_EQ(outcome_of(held_->release()), "ok");
  EXPECT_LT(takeover_after(world_.run.now()), 280 * ms);
}

TEST_P(a_writer_behind_a_reader, takes_over_when_the_entries_of_a_dead_reader_expire) {
  for (path& p : world_.machines[0].paths) p.blocked_out = world_.run.now() + 20'000 * ms;
  EXPECT_LT(takeover_after_a_crash(), 40 * ms);
}

INSTANTIATE_TEST_SUITE_P(on, a_writer_behind_a_reader, ::testing::ValuesIn(all_deployments));

}  // namespace
}  // namespace redlock::sim
