// The warnings `clock_rate` and `lost_keys` appear with their cause. The
// random worlds check that they never appear without it.

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class a_warning : public on_each_topology {
 protected:
  static std::vector<std::string> texts(const lock_manager& locks, std::string_view code) {
    std::vector<std::string> found;
    for (const node_status& n : locks.nodes()) {
      for (const node_warning& w : n.warnings) {
        if (w.code == code) found.push_back(w.text);
      }
    }
    return found;
  }

  server& first_master() { return world_.nodes.servers()[world_.nodes.master_of(0, 0)]; }

  void set_rate(server& s, std::int64_t ppm) {
    const ns shown = s.local_time();
    s.clock.ppm = ppm;
    s.clock.offset += shown - s.local_time();
  }

  template <class Fault>
  void hold_during(result<lease> held, bool is_lost, Fault fault) {
    ASSERT_EQ(outcome_of(held), "ok");
    world_.pass(20 * ms);
    fault();
    const std::string end = outcome_of(held->release());
    EXPECT_TRUE(is_lost ? end.find("the lease was lost") != end.npos : end == "ok") << end;
    world_.pass(20 * ms);
  }

  void lose_all_keys_of(result<lease> held) {
    hold_during(std::move(held), /*is_lost=*/true, [this] {
      for (server& s : world_.nodes.servers()) s.lose_locks();
    });
  }

  std::size_t votes() const { return world_.nodes.votes(); }
};

TEST_P(a_warning, names_a_fast_clock_once_and_ends_five_minutes_later) {
  const auto events = std::make_shared<int>(0);
  options counting{.drift_factor = 0.01};
  counting.on_event = [events](const event& e) { *events += e.is_warning() ? 1 : 0; };
  lock_manager& locks = world_.add_client(false, counting);
  const lock_manager& tolerant = world_.add_client();
  const result<lease> held = locks.acquire(lock_keys[0]);
  *events = 0;
  set_rate(first_master(), 83'333);
  world_.pass(8'000 * ms);
  EXPECT_EQ(texts(locks, "clock_rate").size(), 1U);
  EXPECT_EQ(texts(tolerant, "clock_rate").size(), 0U);
  EXPECT_EQ(locks.metrics().voters, votes());
  set_rate(first_master(), 0);
  world_.pass(297'000 * ms);
  EXPECT_EQ(texts(locks, "clock_rate").size(), 1U);
  world_.pass(6'000 * ms);
  EXPECT_EQ(texts(locks, "clock_rate").size(), 0U);
  EXPECT_EQ(*events, 1);
  EXPECT_TRUE(held.value().held());
}

TEST_P(a_warning, tells_a_rate_just_above_the_factor_from_changing_delays_below_it) {
  const lock_manager& locks = world_.add_client(false, {.drift_factor = 0.01});
  set_rate(first_master(), 9'900);
  for (int i = 0; i < 10; ++i) {
    first_master().lag = i % 2 == 0 ? 150 * ms : 0;
    world_.pass(2'000 * ms);
  }
  EXPECT_EQ(texts(locks, "clock_rate").size(), 0U);
  set_rate(first_master(), 15'000);
  world_.pass(15'000 * ms);
  EXPECT_EQ(texts(locks, "clock_rate").size(), 1U);
}

TEST_P(a_warning, leaves_a_step_to_the_guard) {
  const lock_manager& locks = world_.add_client();
  first_master().clock.offset += 5'000 * ms;
  world_.pass(3'000 * ms);
  EXPECT_LT(locks.metrics().voters, votes());
  EXPECT_EQ(texts(locks, "clock_rate").size(), 0U);
}

TEST_P(a_warning, follows_the_release_of_every_lock_type_whose_keys_were_lost) {
  for (const lock_options& type :
       {lock_options{}, {.fenced = true}, {.owner = "a"}, {.permits = 2}}) {
    lock_manager& locks = world_.add_client();
    lose_all_keys_of(locks.acquire(lock_keys[0], type));
    EXPECT_EQ(texts(locks, "lost_keys").size(), votes());
    EXPECT_EQ(locks.metrics().voters, votes());
  }
  lock_manager& reader = world_.add_client();
  lose_all_keys_of(reader.acquire_shared(lock_keys[0]));
  EXPECT_EQ(texts(reader, "lost_keys").size(), votes());
  lock_manager& of_set = world_.add_client();
  lose_all_keys_of(of_set.acquire({lock_keys[0], lock_keys[1]}));
  EXPECT_EQ(texts(of_set, "lost_keys").size(), votes());
}

TEST_P(a_warning, names_the_first_lost_key_and_ends_five_minutes_after_the_last) {
  lock_manager& locks = world_.add_client();
  lose_all_keys_of(locks.acquire(lock_keys[0]));
  const std::vector<std::string> first = texts(locks, "lost_keys");
  EXPECT_NE(first.at(0).find('"' + std::string(lock_keys[0]) + '"'), std::string::npos);
  world_.pass(10'000 * ms);
  lose_all_keys_of(locks.acquire(lock_keys[1]));
  world_.cut();
  world_.pass(299'000 * ms);
  EXPECT_EQ(texts(locks, "lost_keys"), first);
  world_.pass(2'000 * ms);
  EXPECT_EQ(texts(locks, "lost_keys").size(), 0U);
}

TEST_P(a_warning, follows_lost_keys_although_the_release_wakes_a_waiter) {
  lock_manager& locks = world_.add_client();
  lock_manager& other = world_.add_client();
  result<lease> held = locks.acquire(lock_keys[0]);
  auto waiter = other.acquire_async(lock_keys[0], {.wait = 5s}).future();
  world_.pass(200 * ms);
  lose_all_keys_of(std::move(held));
  EXPECT_EQ(texts(locks, "lost_keys").size(), votes());
  ASSERT_EQ(waiter.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(outcome_of(waiter.get()), "ok");
}

TEST_P(a_warning, needs_the_loss_of_the_quorum) {
  lock_manager& locks = world_.add_client();
  hold_during(locks.acquire(lock_keys[0]), /*is_lost=*/votes() == 1,
              [this] { first_master().lose_locks(); });
  EXPECT_EQ(texts(locks, "lost_keys").size(), votes() == 1 ? 1U : 0U);
}

INSTANTIATE_TEST_SUITE_P(on, a_warning,
                         ::testing::Values(deployment_kind::standalone, deployment_kind::one_group,
                                           deployment_kind::whole_cluster));

// Without INFO, the client cannot tell that the servers have restarted, so its release reports a
// loss. But the new connections are guarded, and the operator needs no further warning (D3).
TEST(an_unverified_node, gets_no_warning_for_keys_that_it_lost_before_its_guard) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  result<lease> held = locks.acquire(lock_keys[0], {.renewal = renewal::manual()});
  ASSERT_EQ(outcome_of(held), "ok");
  world.pass(20 * ms);
  for (path& p : world.machines[0].paths) p.user.may_use_info = false;
  for (server& s : world.nodes.servers()) s.lose_locks();
  world.cut();
  world.pass(1'000 * ms);
  ASSERT_EQ(locks.metrics().voters, 0U);
  EXPECT_EQ(held->release().error().code(), errc::lost);
  world.pass(20 * ms);
  for (const node_status& n : locks.nodes()) {
    for (const node_warning& w : n.warnings) EXPECT_NE(w.code, "lost_keys");
  }
}

}  // namespace
}  // namespace redlock::sim
