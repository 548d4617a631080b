// A lost lease keeps its remaining keys until its validity has ended, or its holder lets go (R5).

#include <functional>
#include <string>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct kind_of_lease {
  const char* name;
  std::function<lease(lock_manager&)> take;
};

// Each conflicts with a plain lock on "r".
const std::array<kind_of_lease, 7> kinds_of_lease{{
    {"plain", [](lock_manager& m) { return m.acquire("r").value(); }},
    {"fenced", [](lock_manager& m) { return m.acquire("r", {.fenced = true}).value(); }},
    {"reader", [](lock_manager& m) { return m.acquire_shared("r").value(); }},
    {"owner", [](lock_manager& m) { return m.acquire("r", {.owner = "me"}).value(); }},
    {"permit", [](lock_manager& m) { return m.acquire("r", {.permits = 2}).value(); }},
    {"set",
     [](lock_manager& m) {
       return m.acquire({"a", "r", "z"}).value();
     }},
    {"election", [](lock_manager& m) { return election(m, "r").campaign().value(); }},
}};

// A quorum needs all three nodes, and none is guarded. So one restart loses a lease, and only its
// other two keys keep a rival out.
struct lossy_world {
  [[nodiscard]] options strict() const {
    options o = nodes.options();
    o.quorum = 3;
    o.restart_guard = false;
    return o;
  }
  // Returns the last validity that the holder saw.
  clock::time_point disown(lease& held) {
    const clock::time_point seen = held.expires_at();
    nodes.restart(0);
    nodes.advance(500ms);
    EXPECT_EQ(error_of(held.renew()), errc::lost);
    return seen;
  }
  [[nodiscard]] bool is_free(std::string_view resource = "r") {
    nodes.advance(1ms);
    const bool is_granted = was_granted(rival.acquire(resource, {.max_attempts = 1}));
    nodes.advance(1ms);
    return is_granted;
  }

  cluster nodes{3};
  lock_manager locks{strict()};
  lock_manager rival{strict()};
};

TEST(a_lost_lease, keeps_a_rival_out_until_the_end_of_its_validity) {
  for (const kind_of_lease& kind : kinds_of_lease) {
    for (const bool listens : {false, true}) {
      lossy_world w;
      lease held = kind.take(w.locks);
      const std::stop_token stop = listens ? held.stop_token() : std::stop_token();
      const clock::time_point seen = w.disown(held);
      w.nodes.advance(seen - w.nodes.now() - 10ms);
      EXPECT_EQ(stop.stop_requested(), listens) << kind.name;
      EXPECT_FALSE(w.is_free()) << kind.name;
      w.nodes.advance(10ms);
      EXPECT_TRUE(w.is_free()) << kind.name;
    }
  }
}

TEST(a_lost_lease, deletes_its_keys_at_once_when_its_holder_lets_go) {
  const std::array<std::function<void(lossy_world&, lease&)>, 3> ways{
      [](lossy_world&, lease& l) { EXPECT_EQ(error_of(l.release()), errc::lost); },
      [](lossy_world&, lease& l) { l = lease(); },
      [](lossy_world& w, lease&) { EXPECT_TRUE(w.locks.close().get()); }};
  for (const kind_of_lease& kind : kinds_of_lease) {
    for (std::size_t way = 0; way < ways.size(); ++way) {
      lossy_world w;
      lease held = kind.take(w.locks);
      const std::stop_token stop = held.stop_token();
      w.disown(held);
      ASSERT_FALSE(w.is_free()) << kind.name;
      ways[way](w, held);
      EXPECT_TRUE(w.is_free()) << kind.name << ' ' << way;
      EXPECT_TRUE(w.is_free("z")) << kind.name << ' ' << way;
    }
  }
}

TEST(a_lost_lease, may_be_released_by_its_own_stop_callback) {
  lossy_world w;
  lease held = w.locks.acquire("r").value();
  std::optional<errc> released;
  const std::stop_callback release(held.stop_token(), [&] { released = error_of(held.release()); });
  w.disown(held);
  EXPECT_TRUE(w.is_free());
  EXPECT_EQ(released, errc::lost);
}

TEST(a_lost_lease, is_named_when_it_refuses_its_own_manager) {
  for (const kind_of_lease& kind : kinds_of_lease) {
    lossy_world w;
    lease held = kind.take(w.locks);
    w.disown(held);
    const auto names_it = [](lock_manager& m) {
      const result<lease> refused = m.acquire("r");
      EXPECT_EQ(error_of(refused), errc::held_by_other);
      return !refused && refused.error().message().find("lost lease") != std::string::npos;
    };
    EXPECT_TRUE(names_it(w.locks)) << kind.name;
    EXPECT_FALSE(names_it(w.rival)) << kind.name;
    held = lease();
    EXPECT_TRUE(w.locks.acquire("r")) << kind.name;
    const lease other = w.rival.acquire("r", {.wait = 1s}).value();
    EXPECT_FALSE(names_it(w.locks)) << kind.name;
  }
}

TEST(a_lost_lease, of_a_permit_is_named_when_it_refuses_the_next_one) {
  lossy_world w;
  lease held = w.locks.acquire("r", {.permits = 1}).value();
  w.disown(held);
  const result<lease> refused = w.locks.acquire("r", {.permits = 1});
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message().find("lost lease"), std::string::npos);
}

TEST(a_lost_lease, without_keys_is_not_blamed_for_a_rivals_lock) {
  lossy_world w;
  const lease held = w.locks.acquire("r").value();
  w.nodes.lose(held);
  const lease other = w.rival.acquire("r").value();
  const result<lease> refused = w.locks.acquire("r");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message().find("lost lease"), std::string::npos);
}

TEST(a_lost_lease, of_an_owner_keeps_its_keys_until_all_its_leases_are_released) {
  lossy_world w;
  lease outer = w.locks.acquire("r", {.owner = "me"}).value();
  lease inner = w.locks.acquire("r", {.owner = "me"}).value();
  w.disown(outer);
  EXPECT_EQ(error_of(inner.release()), errc::lost);
  EXPECT_FALSE(w.is_free());
  EXPECT_EQ(error_of(outer.release()), errc::lost);
  EXPECT_TRUE(w.is_free());
}

TEST(a_lost_lease, of_a_set_keeps_the_resources_that_were_not_lost) {
  lossy_world w;
  lease held = w.locks.acquire({"a", "r"}).value();
  const clock::time_point seen = held.expires_at();
  ASSERT_TRUE(w.rival.release("a", held.token()));
  EXPECT_EQ(error_of(held.renew()), errc::lost);
  w.nodes.advance(seen - w.nodes.now() - 10ms);
  EXPECT_FALSE(w.is_free());
  w.nodes.advance(10ms);
  EXPECT_TRUE(w.is_free());
}

TEST(a_lost_lease, keeps_nothing_for_a_set_that_is_still_waiting) {
  lossy_world w;
  lease blocker = w.rival.acquire("z", {.ttl = 60s}).value();
  const started set(w.locks.acquire_async({"a", "z"}, {.ttl = 30s, .wait = 60s}));
  w.nodes.advance(1s);
  w.nodes.restart(0);
  w.nodes.advance(11s);
  blocker = lease();
  w.nodes.advance(3s);
  ASSERT_TRUE(set.has_ended());
  EXPECT_TRUE(set.outcome());
}

TEST(a_lost_lease, has_no_keys_left_after_the_test_clusters_lose) {
  lossy_world w;
  const lease held = w.locks.acquire({"a", "r", "z"}).value();
  w.nodes.lose(held);
  for (const char* resource : {"a", "r", "z"}) EXPECT_TRUE(w.is_free(resource)) << resource;
}

using a_reentered_lease = on_cluster;

TEST_F(a_reentered_lease, ends_at_the_max_hold_of_the_first_lease) {
  const lease outer = locks.acquire("r", {.ttl = 1s, .max_hold = 3s, .owner = "me"}).value();
  nodes.advance(1s);
  const lease same = locks.acquire("r", {.ttl = 1s, .max_hold = 3s, .owner = "me"}).value();
  const lease unlimited = locks.acquire("r", {.owner = "me"}).value();
  nodes.advance(3s);
  EXPECT_EQ(locks.metrics().reached_max_hold, 3U);
  EXPECT_EQ(locks.metrics().ran_out, 0U);
}

TEST_F(a_reentered_lease, runs_out_although_it_has_a_max_hold_of_its_own) {
  const lease outer = locks.acquire("r", {.ttl = 1s, .owner = "me"}).value();
  const lease inner = locks.acquire("r", {.ttl = 1s, .max_hold = 1s, .owner = "me"}).value();
  nodes.advance(3s);
  stop_all();
  nodes.advance(3s);
  EXPECT_EQ(locks.metrics().reached_max_hold, 0U);
  EXPECT_EQ(locks.metrics().ran_out, 2U);
}

}  // namespace
}  // namespace redlock::testing
