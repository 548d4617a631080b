// Renewal, expiry and waiting: behaviour of the library that only needs time to pass.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using a_lease = on_cluster;
using a_set = on_cluster;
using a_wait = on_cluster;
using an_owner_whose_lease_runs_out = on_cluster;
using the_stop_margin = on_cluster;

TEST_F(a_lease, is_held_over_many_ttls) {
  const lease held = locks.acquire("r", {.ttl = 300ms}).value();
  const std::stop_token stop = held.stop_token();
  nodes.advance(10s);
  EXPECT_FALSE(stop.stop_requested());
  EXPECT_FALSE(held.why());
  EXPECT_EQ(held.nodes_held(), 3U);
  EXPECT_EQ(rival.inspect("r").value().token, held.token());
  nodes.cut_off(locks);
  nodes.advance(301ms);
  EXPECT_TRUE(rival.acquire("r")) << "renewals do not add up";
}

TEST_F(a_lease, signals_exactly_at_the_end_of_its_validity_without_a_majority) {  // C4, N5
  for (const bool is_dead : {false, true}) {
    cluster five(5);
    lock_manager holder(five.options());
    const lease held = holder.acquire("r", {.ttl = 2s}).value();
    const std::stop_token stop = held.stop_token();
    for (std::size_t node = 0; node < 3; ++node) is_dead ? five.stop(node) : five.delay(node, 1h);
    five.advance(held.remaining() - 1us);
    EXPECT_FALSE(stop.stop_requested());
    five.advance(1us);
    EXPECT_TRUE(stop.stop_requested());
  }
}

TEST(silent_nodes, delay_a_release_an_inspection_or_a_shutdown_by_one_node_timeout) {
  const auto time_of = [](auto call) {
    cluster nodes(3);
    std::optional<lock_manager> locks(std::in_place, nodes.options());
    lease held = locks->acquire("r", {.ttl = 60s, .wait = wait_forever}).value();
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 1h);
    const clock::time_point start = nodes.now();
    call(locks, held);
    return std::chrono::round<std::chrono::milliseconds>(nodes.now() - start);
  };
  EXPECT_EQ(time_of([](auto& /*locks*/, lease& held) { EXPECT_FALSE(held.release()); }), 50ms);
  EXPECT_EQ(time_of([](auto& locks, lease& /*held*/) { EXPECT_TRUE(locks->inspect("r")); }), 50ms);
  EXPECT_EQ(time_of([](auto& locks, lease& /*held*/) { locks.reset(); }), 50ms);
}

TEST_F(a_lease, lasts_as_long_as_it_is_renewed_manually) {
  lease held = locks.acquire("r", {.ttl = 500ms, .renewal = renewal::manual()}).value();
  for (int i = 0; i < 10; ++i) {
    nodes.advance(400ms);
    ASSERT_TRUE(held.renew());
  }
  nodes.advance(500ms);
  EXPECT_FALSE(held.held());
}

TEST_F(a_lease, ends_at_max_hold) {  // N7
  const lease held = locks.acquire("r", {.ttl = 300ms, .max_hold = 900ms}).value();
  const std::stop_token stop = held.stop_token();
  EXPECT_TRUE(rival.acquire("r", {.wait = 15s}));
  EXPECT_TRUE(stop.stop_requested());
  EXPECT_EQ(held.why().value().code(), errc::lost);
  EXPECT_GE(elapsed(), 600ms);
  EXPECT_LE(elapsed(), 1200ms);
}

TEST_F(a_lease, ignores_a_stop_request_after_the_grant) {
  std::stop_source stop;
  const lease held = locks.acquire("r", {.wait = 1s, .stop = stop.get_token()}).value();
  stop.request_stop();
  nodes.advance(20s);
  EXPECT_TRUE(held.held());
}

TEST_F(a_lease, that_is_dropped_ends_a_renewal_in_flight_with_not_held) {
  lease held = locks.acquire("r").value();
  for (const std::size_t node : {0U, 1U, 2U}) nodes.delay(node, 1h);
  const started renewing(held.renew_async());
  nodes.advance(1ms);
  held = {};
  nodes.advance(0s);
  EXPECT_EQ(error_of(renewing.outcome()), errc::not_held);
}

TEST_F(a_lease, is_reported_as_unrenewed_then_expiring_then_lost) {
  using enum event_kind;
  std::vector<event_kind> kinds;
  std::map<event_kind, event> last;
  options o = nodes.options();
  o.on_event = [&](const event& e) {
    kinds.push_back(e.kind);
    last[e.kind] = e;
  };
  lock_manager observed(o);
  const lease held = observed.acquire("r", {.ttl = 2s, .stop_margin = 500ms}).value();
  const nanoseconds validity = held.remaining();
  stop_all();
  nodes.advance(2s);
  EXPECT_EQ(kinds, (std::vector{node_up, node_up, node_up, granted, node_down, node_down, node_down,
                                renewal_failed, expiring, lost}));
  EXPECT_EQ(last[renewal_failed].resources, std::vector<std::string>{"r"});
  EXPECT_GT(last[renewal_failed].left, 500ms);
  EXPECT_TRUE(last[renewal_failed].why && last[expiring].why);
  EXPECT_EQ(last[expiring].left, 500ms);
  EXPECT_EQ(last[lost].lasted, validity);
  EXPECT_EQ(last[lost].why.value().code(), errc::lost);
  EXPECT_EQ(observed.metrics().ran_out, 1U);
  EXPECT_EQ(observed.metrics().leases, 0U);
}

TEST_F(an_owner_whose_lease_runs_out, has_lost_all_leases_on_the_lock) {
  const lease outer =
      locks.acquire("r", {.ttl = 300ms, .renewal = renewal::manual(), .owner = "me"}).value();
  const lease inner = locks.acquire("r", {.ttl = 30s, .owner = "me"}).value();
  int outer_signals = 0;
  int inner_signals = 0;
  const std::stop_callback on_outer(outer.stop_token(), [&] { ++outer_signals; });
  const std::stop_callback on_inner(inner.stop_token(), [&] { ++inner_signals; });
  nodes.advance(300ms);
  EXPECT_EQ(outer_signals, 1);
  EXPECT_EQ(inner_signals, 1);
  EXPECT_FALSE(outer.held() || inner.held());
}

TEST_F(an_owner_whose_lease_runs_out, does_not_get_the_lock_anew_while_it_waits_for_more) {  // E6
  const lock_options briefly{.ttl = 400ms, .renewal = renewal::manual(), .owner = "me"};
  const lease reading = locks.acquire_shared("r", briefly).value();
  lease others = rival.acquire_shared("r").value();
  const started upgrade(locks.acquire_async("r", {.wait = 20s, .owner = "me"}));
  nodes.advance(400ms);
  EXPECT_FALSE(reading.held());
  ASSERT_TRUE(others.release());
  nodes.advance(1s);
  EXPECT_EQ(error_of(upgrade.outcome()), errc::lost);
  const lock_status seen = rival.inspect("r").value();
  for (const node_lock_status& n : seen.nodes) EXPECT_FALSE(n.taken);
  EXPECT_EQ(seen.waiting, 0U);
}

TEST_F(the_stop_margin, gives_no_signal_while_renewals_succeed) {
  const lock_options o{.ttl = 1s, .renewal = renewal::every(50ms), .stop_margin = 300ms};
  const lease held = locks.acquire("r", o).value();
  nodes.advance(3s);
  EXPECT_FALSE(held.stop_token().stop_requested());
}

TEST_F(the_stop_margin, comes_with_the_reason_why_renewals_fail) {
  const lock_options o{.ttl = 20s, .renewal = renewal::every(20ms), .stop_margin = 15s};
  const lease held = locks.acquire("r", o).value();
  stop_all();
  EXPECT_FALSE(held.why());
  nodes.advance(5s);
  EXPECT_TRUE(held.stop_token().stop_requested());
  EXPECT_TRUE(held.held());
  EXPECT_EQ(held.why().value().code(), errc::no_quorum);
  EXPECT_NE(held.why().value().message().find("node-0.invalid"), std::string::npos);
}

TEST_F(the_stop_margin, ends_a_term_and_the_leader_campaigns_again) {
  int terms = 0;
  election limited(locks, "e", {.ttl = 2s, .max_hold = 2s, .stop_margin = 1100ms});
  EXPECT_TRUE(limited.run([&](const lease& term, const std::stop_token& stop) {
    if (++terms > 1) return limited.resign();
    nodes.advance(1s);
    EXPECT_TRUE(stop.stop_requested());
    EXPECT_TRUE(term.held());
  }));
  EXPECT_EQ(terms, 2);
}

TEST_F(a_wait, may_be_longer_than_the_ttl_and_costs_no_validity) {
  for (lock_manager* holder : {&locks, &rival}) {
    lease held = holder->acquire("r", {.ttl = 300ms}).value();
    const started waiting(locks.acquire_async("r", {.ttl = 1s, .wait = 15s}));
    nodes.advance(3s);
    EXPECT_FALSE(waiting.has_ended());
    EXPECT_TRUE(held.release());
    nodes.advance(0s);
    EXPECT_EQ(waiting.outcome().value().remaining(), 1s - 102ms);
    EXPECT_TRUE(waiting.outcome()->release());
  }
}

TEST_F(a_wait, ends_when_the_previous_lease_expires_even_if_it_was_detached) {
  const lock_options o{.ttl = 3s, .wait = wait_forever, .renewal = renewal::manual()};
  const started first(locks.acquire_async("r", o));
  const started second(locks.acquire_async("r", o));
  const started third(locks.acquire_async("r", o));
  nodes.advance(2s);
  EXPECT_TRUE(first.outcome());
  EXPECT_FALSE(second.has_ended());
  nodes.advance(2s);
  EXPECT_TRUE(second.outcome().value().detach());
  nodes.advance(1s);
  EXPECT_FALSE(third.has_ended());
  nodes.advance(2s);
  EXPECT_TRUE(third.outcome());
}

TEST_F(a_set, that_waits_longer_than_its_ttl_keeps_what_it_has) {
  lease blocker = locks.acquire("b").value();
  const started waiting(locks.acquire_async(
      {"a", "b"}, {.ttl = 2s, .wait = 60s, .renewal = renewal::manual(), .max_hold = 3s}));
  nodes.advance(1s);
  const std::string token = rival.inspect("a").value().token;
  EXPECT_NE(token, "");
  nodes.advance(10s);
  EXPECT_EQ(rival.inspect("a").value().token, token);
  EXPECT_TRUE(blocker.release());
  nodes.advance(100ms);
  EXPECT_TRUE(waiting.outcome().value().held());
  nodes.advance(2s);
  EXPECT_FALSE(waiting.outcome()->held()) << "after the grant, renewal is manual";
  EXPECT_TRUE(waiting.outcome()->stop_token().stop_requested());
}

TEST_F(a_lease, a_shared_lock_is_inspected_where_two_round_trips_exceed_the_node_timeout) {
  const lease reader = locks.acquire_shared("r").value();
  for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 30ms);
  EXPECT_EQ(locks.inspect("r").value().token, reader.token());
}

}  // namespace
}  // namespace redlock::testing
