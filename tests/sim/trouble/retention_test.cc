// Tests that fences keep growing while their counters expire, among clients with different values
// of fence_retention (F4). The clients are paused for the hours in between.

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class expiring_counters : public on_each_topology {
 protected:
  static constexpr std::array<std::string_view, 4> kinds{"plain", "shared", "owner", "set"};
  static constexpr std::array<std::chrono::hours, 3> retentions{1h, 2h, 168h};

  // Only the last node of a list states the shortest value, and the default is not stated at all.
  expiring_counters() {
    options o;
    o.max_ttl = 6h;
    idle_for(7h);
    for (const auto retention : retentions) {
      world_.edit_nodes = [retention](std::vector<endpoint>& nodes) {
        if (retention == retentions.back()) return;
        nodes.front().fence_retention = 24h;
        nodes.back().fence_retention = retention;
      };
      clients_.push_back(&world_.add_client(/*uses_tls=*/false, o));
    }
  }

  void idle_for(nanoseconds time) {
    world_.pass(100 * ms);
    for (machine& m : world_.machines) m.pause_until(world_.run.now() + time.count());
    world_.pass(time.count() + 100 * ms);
  }

  lease take(std::size_t client, std::string_view kind, nanoseconds ttl = 10s) {
    lock_options how{.ttl = ttl, .wait = 5s, .renewal = renewal::manual()};
    how.fenced = true;
    if (kind == "owner") how.owner = "worker";
    lock_manager& locks = *clients_[client];
    if (kind == "shared") return locks.acquire_shared(lock_keys[0], how).value();
    if (kind == "set") return locks.acquire({lock_keys[0], lock_keys[1]}, how).value();
    return locks.acquire(lock_keys[0], how).value();
  }

  lease take_higher(std::size_t client, std::string_view kind, nanoseconds ttl = 10s) {
    lease held = take(client, kind, ttl);
    EXPECT_GT(held.fence(), highest_);
    highest_ = held.fence();
    return held;
  }

  bool has_counter() {
    return std::ranges::any_of(world_.nodes.servers(), [](server& s) { return s.has_counter(0); });
  }

  std::vector<lock_manager*> clients_;
  decltype(lease().fence()) highest_ = {};
};

TEST_P(expiring_counters, last_for_the_retention_of_their_last_writer_between_leases) {
  for (const std::string_view kind : kinds) {
    for (std::size_t client = 0; client < clients_.size(); ++client) {
      SCOPED_TRACE(std::string(kind) + ", client " + std::to_string(client));
      EXPECT_TRUE(take_higher((client + 2) % 3, kind).release());
      world_.pass(100 * ms);
      EXPECT_TRUE(take_higher(client, kind).release());
      idle_for(retentions.at(client));
      EXPECT_TRUE(has_counter());
      idle_for(12s);
      EXPECT_FALSE(has_counter());
    }
  }
}

TEST_P(expiring_counters, outlast_a_long_lease_that_a_short_one_has_joined) {
  for (const std::string_view kind : {"shared", "owner"}) {
    lease outer = take_higher(2, kind, 6h);
    for (int i = 0; i < 3; ++i) {
      idle_for(90min);
      lease inner = take(0, kind);
      EXPECT_EQ(inner.fence(), outer.fence()) << kind;
      EXPECT_TRUE(inner.renew() && inner.release());
    }
    EXPECT_TRUE(outer.release());
  }
}

// An adopter does not know the fence, so its renewals leave the counter to expire.
TEST_P(expiring_counters, may_vanish_during_an_adopted_lease) {
  const std::string token = take_higher(0, "plain").detach().value();
  lease held =
      clients_[1]->adopt(lock_keys[0], token, {.ttl = 6h, .renewal = renewal::manual()}).value();
  idle_for(61min);
  EXPECT_FALSE(has_counter());
  EXPECT_TRUE(held.release());
  EXPECT_TRUE(take_higher(2, "plain").release());
}

// The proof lets any counter expire an hour after its last change, however long its lock lasts.
TEST_P(expiring_counters, may_vanish_from_any_nodes_during_a_lease_of_any_type) {
  chance& random = world_.run.random;
  for (std::size_t round = 0; round < 24; ++round) {
    lease held = take_higher(round % 3, kinds.at(round % 4), 6h);
    idle_for(1h);
    for (server& s : world_.nodes.servers()) {
      if (round < 4 || random.of_1000(600)) s.lose_counters();
    }
    EXPECT_TRUE(round < 12 || (held.renew() && has_counter())) << round;
    EXPECT_TRUE(held.release()) << round;
  }
}

INSTANTIATE_TEST_SUITE_P(on, expiring_counters,
                         ::testing::Values(deployment_kind::standalone, deployment_kind::one_group,
                                           deployment_kind::whole_cluster));

}  // namespace
}  // namespace redlock::sim
