// Measures the effect of four waiting rules under contention: passing a turn (W8), queues on
// different leads (W10), leaving the lock free once a second (W11), and spacing attempts (W14).
// Each test prints the figure that docs/internals/waiting.md quotes, and fails if its rule is
// removed from the library. The worlds have three standalone masters, with round trips of 2 to
// 3 ms.

#include <iostream>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

template <class T>
T figure(std::string_view name, T value) {
  std::cout << name << ": " << value << '\n';
  return value;
}

// Returns the server on which a waiter queues.
server& find_lead(default_world& world) {
  lock_manager& holder = world.add_client();
  lock_manager& waiter = world.add_client();
  const result<lease> held = holder.acquire(lock_keys[0]);
  waiter.acquire_async(lock_keys[0], {.wait = 50ms}).then([](const result<lease>&) {});
  world.pass(25 * ms);
  server_list& all = world.nodes.servers();
  const auto lead =
      std::ranges::find_if(all, [](const server& s) { return s.has_waiter(0, s.id, ""); });
  if (lead == all.end()) world.run.abandon("the waiter has joined no queue");
  world.pass(100 * ms);
  return *lead;
}

class a_busy_lock : public ::testing::Test {
 protected:
  // A thread that takes the lock again and again, on a client of its own.
  struct contender {
    lock_manager& locks;
    ns hold = 0;
    ns rest = 0;                 // The pause between a release and the next acquire.
    bool awaits_release = true;  // If false, the next acquire starts right after the release.
    lock_options how = {.wait = wait_forever};
    result<lease> held = errc::not_held;
    real waits_since = no_time;
    int grants = 0;
  };

  contender& add_contender(ns hold, const options& o = {}) {
    return contenders_.emplace_back(contender{world_.add_client(false, o), hold});
  }

  // Adds a contender that cannot reach `lead`, and waits until it has noticed that.
  contender& add_cut_off_contender(ns hold, const server& lead) {
    contender& c = add_contender(hold);
    path& to_lead = world_.machines.back().paths[lead.id];
    to_lead.blocked_out = world_.run.now() + 10'000 * ms;
    to_lead.sever_all();
    world_.pass(2'000 * ms);
    return c;
  }

  // Lets all contenders compete for `time`. A test may call this only once.
  void compete_for(ns time) {
    end_ = world_.run.now() + time;
    for (contender& c : contenders_) take_turn(c);
    world_.pass(time);
  }

  // `world_` runs its remaining events when it is destroyed, and those events use these members. So
  // these members are declared before `world_`, to outlive it.
  std::deque<contender> contenders_;
  real end_ = 0;
  int grants_ = 0;
  int grants_out_of_turn_ = 0;  // The grants made while another contender had waited longer.
  default_world world_{deployment_kind::standalone};

 private:
  [[nodiscard]] bool is_over() const { return world_.run.now() >= end_; }

  void take_turn(contender& c) {
    if (is_over()) return;
    c.waits_since = world_.run.now();
    c.locks.acquire_async(lock_keys[0], c.how).then([this, &c](result<lease> r) {
      if (is_over()) return;
      ASSERT_EQ(outcome_of(r), "ok");
      count_grant(c);
      c.held = std::move(r);
      world_.run.at(world_.run.now() + c.hold, [this, &c] { end_turn(c); });
    });
  }

  void count_grant(contender& c) {
    ++c.grants;
    ++grants_;
    const real since = std::exchange(c.waits_since, no_time);
    const auto is_ahead = [since](const contender& other) { return other.waits_since < since; };
    if (std::ranges::any_of(contenders_, is_ahead)) ++grants_out_of_turn_;
  }

  void end_turn(contender& c) {
    if (is_over()) return;
    if (!c.awaits_release) {
      c.held->release_async().then([](const result<void>&) {});
      return take_turn(c);
    }
    c.held->release_async().then([this, &c](const result<void>&) {
      if (is_over()) return;
      world_.run.at(world_.run.now() + c.rest, [this, &c] { take_turn(c); });
    });
  }
};

TEST_F(a_busy_lock, is_shared_evenly_with_a_client_that_cannot_reach_the_lead) {  // W10
  const server& lead = find_lead(world_);
  for (int i = 0; i < 4; ++i) add_contender(5 * ms);
  const contender& cut_off = add_cut_off_contender(5 * ms, lead);
  compete_for(5'000 * ms);
  figure("grants", grants_);
  figure("grants to the client that is cut off", cut_off.grants);
  for (const contender& c : contenders_) EXPECT_GT(c.grants, grants_ / 6);
}

// In the next two tests, a manager's next acquire starts before its release is answered.
TEST_F(a_busy_lock, is_shared_evenly_although_no_client_awaits_its_release) {  // W10
  const server& lead = find_lead(world_);
  for (int i = 0; i < 4; ++i) add_contender(20 * ms).awaits_release = false;
  add_cut_off_contender(20 * ms, lead);
  compete_for(5'000 * ms);
  for (const contender& c : contenders_) EXPECT_GT(c.grants, grants_ / 6);
}

TEST_F(a_busy_lock, is_shared_evenly_among_managers_with_several_threads) {  // W10
  const server& lead = find_lead(world_);
  for (int i = 0; i < 4; ++i) {
    lock_manager& locks = add_contender(20 * ms).locks;
    for (int thread = 1; thread < 3; ++thread) contenders_.push_back({locks, 20 * ms});
  }
  const contender& cut_off = add_cut_off_contender(20 * ms, lead);
  compete_for(5'000 * ms);
  EXPECT_GT(cut_off.grants, grants_ / 6);
}

TEST_F(a_busy_lock, is_granted_to_a_client_that_does_not_queue) {  // W11
  for (int i = 0; i < 4; ++i) add_contender(50 * ms);
  options unfair;
  unfair.fairness = false;
  contender& outsider = add_contender(5 * ms, unfair);
  outsider.how = {.wait = wait_forever, .policy = retry_policy::fixed, .retry_delay = 5ms};
  outsider.rest = 100 * ms;

  compete_for(30'000 * ms);
  EXPECT_GE(figure("grants to the client that does not queue", outsider.grants), 8);
}

// A streak of hand-overs ends after a second, and each hold here is longer than that. So every
// release by a woken waiter leaves the lock free, with no reservation.
TEST_F(a_busy_lock, with_long_holds_is_mostly_granted_in_turn) {  // W11
  for (int i = 0; i < 2; ++i) add_contender(1'500 * ms);
  compete_for(150'000 * ms);
  figure("grants", grants_);
  EXPECT_LT(figure("grants out of turn", grants_out_of_turn_), grants_ / 4);
}

struct early_wakeup_figures {
  int first_writer_wins = 0;   // The number of worlds in which the first writer is granted first.
  std::uint64_t attempts = 0;  // The writers' attempts while the readers release, in all worlds.
};

constexpr int early_wakeup_worlds = 5;

// Three writers queue behind readers. The lead then loses the readers' hash entries. So at each
// reader's release, the lead finds the lock free, and wakes a writer too early.
void wake_writers_early(std::uint64_t seed, int readers, ns interval, early_wakeup_figures& sum) {
  std::vector<const lock_manager*> granted;
  default_world world(deployment_kind::standalone, seed);
  server& lead = find_lead(world);
  lock_manager& reading = world.add_client();
  const std::array writers{&world.add_client(), &world.add_client(), &world.add_client()};
  std::vector<result<lease>> held;
  for (int i = 0; i < readers; ++i) {
    // With a shorter TTL, a renewal would restore the entries that the lead is about to lose.
    held.push_back(reading.acquire_shared(lock_keys[0], {.ttl = 60s}));
    ASSERT_EQ(outcome_of(held.back()), "ok");
  }
  for (lock_manager* w : writers) {
    w->acquire_async(lock_keys[0], {.wait = 3s}).then([&granted, w](const result<lease>& r) {
      if (r) granted.push_back(w);
    });
    world.pass(20 * ms);
  }
  const auto attempts = [&] {
    std::uint64_t count = 0;
    for (const lock_manager* w : writers) count += w->metrics().attempts;
    return count;
  };

  lead.lose_locks();
  const std::uint64_t before = attempts();
  for (result<lease>& r : held) {
    r->release_async().then([](const result<void>&) {});
    world.pass(interval);
  }
  sum.attempts += attempts() - before;
  world.pass(3'000 * ms);
  ASSERT_EQ(granted.size(), writers.size());
  if (granted.front() == writers.front()) ++sum.first_writer_wins;
}

// `interval` is the time between the releases of two readers.
early_wakeup_figures measure_early_wakeups(int readers, ns interval) {
  early_wakeup_figures sum;
  for (std::uint64_t seed = 1; seed <= early_wakeup_worlds; ++seed) {
    wake_writers_early(seed, readers, interval, sum);
  }
  return sum;
}

TEST(early_wakeups, do_not_cost_the_first_waiter_its_place) {  // W8
  const int wins = measure_early_wakeups(8, 10 * ms).first_writer_wins;
  EXPECT_EQ(figure("worlds in which the first writer is granted first", wins), early_wakeup_worlds);
}

TEST(early_wakeups, cause_few_attempts) {  // W14
  const std::uint64_t attempts = measure_early_wakeups(200, 2 * ms).attempts;
  EXPECT_LT(figure("attempts in a world", attempts / early_wakeup_worlds), 70U);
}

TEST(a_set, renews_its_resources_together) {  // N6
  default_world world(deployment_kind::standalone);
  const result<lease> held = world.add_client().acquire({"a", "b"});
  ASSERT_EQ(outcome_of(held), "ok");
  for (int i = 0; i < 10; ++i) {
    world.pass(7'000 * ms);
    const server& s = world.nodes.servers().front();
    EXPECT_EQ(s.holders(0).at(0).until, s.holders(1).at(0).until);
  }
}

}  // namespace
}  // namespace redlock::sim
