// Tests that calls wait for the first reconnect after a healthy connection breaks, and for no later
// one (A7).

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class a_reconnect : public on_each_topology {
 protected:
  // Runs `calls` in worlds that differ in their latency, and in whether the client has noticed the
  // cut by the time of the call. `calls` gets the manager, and a function that cuts its
  // connections.
  template <class Calls>
  void for_each_timing(Calls calls) {
    for (const ns latency : {ms, 120 * ms}) {
      for (const ns pause : {ns{0}, 300 * us, 2 * ms, 20 * ms}) {
        SCOPED_TRACE("latency " + std::to_string(latency) + ", pause " + std::to_string(pause));
        default_world world(GetParam(), static_cast<std::uint64_t>(pause), latency);
        calls(world.add_client(), [&] {
          world.pass(1'500 * ms);
          world.cut();
          world.pass(pause);
        });
      }
    }
  }
};

TEST_P(a_reconnect, fails_no_call) {
  for_each_timing([](lock_manager& locks, const auto& cut) {
    cut();
    result<lease> held = locks.acquire(lock_keys[0], {.renewal = renewal::manual()});
    ASSERT_EQ(outcome_of(held), "ok");
    cut();
    EXPECT_EQ(outcome_of(held->renew()), "ok");
    cut();
    const result<lock_status> seen = locks.inspect(lock_keys[0]);
    EXPECT_TRUE(seen && seen->known && seen->token == held->token());
    const std::string token = *held->detach();
    cut();
    held = locks.adopt(lock_keys[0], token);
    ASSERT_EQ(outcome_of(held), "ok");
    cut();
    EXPECT_EQ(outcome_of(held->release()), "ok");
    EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok");
  });
}

TEST_P(a_reconnect, fails_no_kind_of_acquire) {
  for_each_timing([](lock_manager& locks, const auto& cut) {
    for (const lock_options& o : {lock_options{.fenced = true}, lock_options{.max_attempts = 1},
                                  lock_options{.owner = "me"}, lock_options{.permits = 3}}) {
      cut();
      EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0], o)), "ok");
    }
    cut();
    EXPECT_EQ(outcome_of(locks.acquire_shared(lock_keys[0])), "ok");
    cut();
    EXPECT_EQ(outcome_of(locks.acquire({lock_keys[0], lock_keys[1]})), "ok");
  });
}

TEST_P(a_reconnect, fails_no_acquire_with_a_short_wait) {
  lock_manager& locks = world_.add_client();
  world_.cut();
  EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0], {.wait = 2ms})), "ok");
}

// With Sentinel or Cluster, some of these cuts lose the first read of a marker.
TEST_P(a_reconnect, during_the_first_contact_delays_no_later_acquire) {
  world_.add_client();
  for (ns age = 0; age < 20 * ms; age += ms) {
    lock_manager& locks = world_.start_client();
    world_.pass(age);
    world_.cut(world_.machines.size() - 1);
    world_.pass(200 * ms);
    const auto call = [&] { EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok") << age; };
    EXPECT_LT(world_.time_of(call), 20 * ms) << age;
    world_.pass(20 * ms);
  }
}

// On new servers, some of these cuts lose the first write of a marker.
TEST_P(a_reconnect, during_the_first_contact_with_new_servers_fails_no_later_acquire) {
  for (ns age = 0; age < 20 * ms; age += ms) {
    default_world world(GetParam());
    for (server& s : world.nodes.servers()) s.keys().clear();
    lock_manager& locks = world.start_client(false, {.restart_guard = false});
    world.pass(age);
    world.cut();
    world.pass(200 * ms);
    EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok") << age;
  }
}

TEST_P(a_reconnect, after_a_thaw_fails_no_acquire) {
  lock_manager& locks = world_.add_client();
  for (const ns frozen : {1'000 * ms, 2'500 * ms, 4'000 * ms, 600'000 * ms}) {
    for (const ns before_call : {ns{0}, 3 * ms}) {
      world_.machines[0].pause_until(world_.run.now() + frozen);
      world_.pass(frozen - 1);
      world_.cut();
      world_.pass(before_call);
      EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok") << frozen << ' ' << before_call;
      world_.pass(100 * ms);
    }
  }
}

TEST_P(a_reconnect, that_fails_ends_each_call_at_once) {
  lock_manager& locks = world_.add_client();
  result<lease> held = locks.acquire(lock_keys[0]);
  for (server& s : world_.nodes.servers()) s.refuses = no_time;
  world_.cut();
  const auto calls = [&] {
    EXPECT_EQ(locks.acquire(lock_keys[1]).error().code(), errc::no_quorum);
    EXPECT_FALSE(held->renew());
    EXPECT_FALSE(locks.inspect(lock_keys[0])->known);
    EXPECT_FALSE(held->release());
  };
  EXPECT_LT(world_.time_of(calls), 100 * ms);
}

TEST_P(a_reconnect, that_hangs_delays_a_call_by_connect_timeout_at_most) {
  lock_manager& locks = world_.add_client();
  for (server& s : world_.nodes.servers()) s.stopped = world_.run.now() + 20'000 * ms;
  world_.cut();
  const auto call = [&] { EXPECT_NE(outcome_of(locks.acquire(lock_keys[0])), "ok"); };
  EXPECT_LT(world_.time_of(call), 1'050 * ms);
  world_.pass(50 * ms);
  EXPECT_LT(world_.time_of(call), 25 * ms);
}

TEST_P(a_reconnect, of_an_idle_client_starts_its_back_off_afresh) {
  lock_manager& locks = world_.add_client();
  for (int i = 0; i < 12; ++i) {
    world_.cut();
    world_.pass(2'000 * ms);
  }
  world_.cut();
  EXPECT_LT(world_.time_of([&] { EXPECT_EQ(outcome_of(locks.acquire(lock_keys[0])), "ok"); }),
            100 * ms);
}

result<lease> wait_briefly(lock_manager& locks, std::string_view kind) {
  const lock_options o{.wait = 200ms, .permits = kind == "permit" ? 2U : 0U};
  if (kind == "shared") return locks.acquire_shared(lock_keys[0], o);
  if (kind == "set") return locks.acquire({lock_keys[0], lock_keys[1]}, o);
  return locks.acquire(lock_keys[0], o);
}

// A wait that is shorter than connect_timeout can end before any attempt has been made (G4).
TEST_P(a_reconnect, or_first_connection_that_outlasts_a_wait_is_named_in_the_failure) {
  for (const bool was_connected : {true, false}) {
    for (const std::string_view kind : {"plain", "shared", "permit", "set"}) {
      SCOPED_TRACE(std::string(kind) + (was_connected ? ", reconnect" : ", first connection"));
      default_world world(GetParam());
      lock_manager& locks = was_connected ? world.add_client() : world.start_client();
      if (was_connected) world.cut();
      for (server& s : world.nodes.servers()) s.stopped = world.run.now() + 5'000 * ms;
      world.pass(20 * ms);
      const result<lease> got = wait_briefly(locks, kind);
      ASSERT_FALSE(got);
      const failure& why = got.error();
      EXPECT_EQ(why.code(), errc::no_quorum);
      EXPECT_EQ(why.votes().faults, why.votes().nodes);
      EXPECT_EQ(why.message().find("queued"), std::string::npos) << why.message();
      ASSERT_FALSE(why.nodes().empty()) << why.message();
      for (const node_answer& n : why.nodes()) {
        EXPECT_NE(n.text, "");
        EXPECT_NE(why.message().find(n.node), std::string::npos) << why.message();
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(on, a_reconnect, ::testing::ValuesIn(all_deployments));

// The keys have expired by the end of the reconnect, so the release is never resent. The call must
// end anyway.
TEST(a_release_during_a_reconnect, ends_although_it_is_not_resent) {
  default_world world(deployment_kind::standalone);
  result<lease> held = world.add_client().acquire(lock_keys[0], {.ttl = 100ms});
  for (server& s : world.nodes.servers()) s.stopped = world.run.now() + 500 * ms;
  world.cut();
  bool has_ended = false;
  held->release_async().then([&](const result<void>&) { has_ended = true; });
  world.pass(1'100 * ms);
  EXPECT_TRUE(has_ended);
}

TEST(a_server_that_closes_each_connection, delays_no_call_and_gets_few_connections) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client();
  // Cut the connections every 4 ms, so that each lasts for about as long as its handshake.
  for (real at = world.run.now(); at < world.run.now() + 20'000 * ms; at += 4 * ms) {
    world.run.at(at, [&] { world.cut(); });
  }
  world.pass(5'000 * ms);
  const std::size_t before = world.connections();
  for (int i = 0; i < 100; ++i) {
    EXPECT_LT(world.time_of([&] { EXPECT_NE(outcome_of(locks.acquire(lock_keys[0])), "ok"); }),
              25 * ms);
    world.pass(100 * ms);
  }
  EXPECT_LT(world.connections() - before, 3 * 25U);
}

}  // namespace
}  // namespace redlock::sim
