// What the library reports and survives while nodes restart, die or answer late.

#include <string>
#include <vector>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using node_loss = on_cluster;

TEST_F(node_loss, a_default_lease_survives_empty_restarts_of_all_nodes_10_s_apart) {  // N9
  for (nanoseconds phase = 0ms; phase < 4s; phase += 250ms) {
    const lease held = locks.acquire("r", {.wait = 2min}).value();
    nodes.advance(phase);
    for (std::size_t node = 0; node < nodes.size(); ++node) {
      nodes.restart(node);
      nodes.advance(10s);
    }
    EXPECT_TRUE(held.held()) << phase.count();
  }
}

TEST_F(node_loss, a_node_that_returns_does_not_prolong_a_release) {  // R4
  options o = nodes.options();
  o.node_timeout = 2s;
  o.hung_timeout = 20s;
  lock_manager patient(o);
  lease held = patient.acquire("r").value();
  nodes.advance(100ms);
  nodes.stop(0);
  nodes.advance(1ms);
  nodes.delay(1, 10s);
  started release(held.release_async());
  nodes.advance(600ms);
  nodes.start(0);
  nodes.advance(1401ms);
  EXPECT_TRUE(release.has_ended());
}

TEST_F(node_loss, a_renewal_names_the_restarted_node_that_it_cannot_count_yet) {  // N9
  lease held = locks.acquire("r", {.ttl = 60s}).value();
  nodes.restart(1);
  nodes.advance(1s);
  ASSERT_TRUE(held.renew());
  nodes.stop(2);
  nodes.advance(1s);
  const result<void> early = held.renew();
  ASSERT_EQ(error_of(early), errc::no_quorum);
  for (const char* part : {"no vote on renewals", "for up to 3.", "restarted"}) {
    EXPECT_NE(early.error().message().find(part), std::string::npos) << early.error().message();
  }
  nodes.advance(4s);
  EXPECT_TRUE(held.renew());
}

TEST_F(node_loss, a_lease_that_expires_meanwhile_names_the_guard) {  // N9
  const lease held = locks.acquire("r", {.ttl = 3s}).value();
  nodes.restart(1);
  nodes.advance(1500ms);
  nodes.stop(2);
  nodes.advance(3s);
  ASSERT_FALSE(held.held());
  const std::string message = held.why().value().message();
  EXPECT_NE(message.find("no vote: restarted"), std::string::npos) << message;
}

TEST_F(node_loss, an_acquire_is_not_granted_on_votes_that_took_six_seconds) {  // G8
  options o = nodes.options();
  o.node_timeout = o.hung_timeout = 20s;
  lock_manager patient(o);
  ASSERT_TRUE(patient.acquire("warm-up"));
  for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 6s);
  const result<lease> slow = patient.acquire("r", {.ttl = 60s});
  ASSERT_EQ(error_of(slow), errc::too_slow);
  EXPECT_NE(slow.error().message().find("5000 ms"), std::string::npos) << slow.error().message();

  const started<lease> recovering(patient.acquire_async("s", {.ttl = 60s, .max_attempts = 1}));
  nodes.advance(4s);
  for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 0s);
  nodes.advance(16s);
  ASSERT_TRUE(recovering.outcome());
  EXPECT_NE(recovering.outcome()->token().find(".2@"), std::string::npos);
}

TEST_F(node_loss, a_connection_is_not_taken_for_hung_within_the_node_timeout) {  // D5
  options o = nodes.options();
  o.node_timeout = 4s;
  for (nanoseconds idle = 500ms; idle < 5s; idle += 500ms) {
    lock_manager patient(o);
    nodes.advance(idle);
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 3s);
    EXPECT_TRUE(patient.acquire(std::to_string(idle.count()), {.ttl = 60s})) << idle.count();
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, 0s);
  }
}

TEST_F(node_loss, renew_and_adopt_report_a_loss_with_one_node_down) {  // N3
  nodes.stop(2);
  nodes.delay(1, 10ms);
  lease mine = locks.acquire("r", {.renewal = renewal::manual()}).value();
  const std::string token(mine.token());
  ASSERT_TRUE(rival.release("r", token));
  const lease theirs = rival.acquire("r", {.wait = 1s}).value();
  EXPECT_EQ(error_of(mine.renew()), errc::lost);
  EXPECT_FALSE(mine.held());
  const result<lease> adopted = locks.adopt("r", token);
  ASSERT_EQ(error_of(adopted), errc::lost);
  EXPECT_EQ(adopted.error().message().find("ran out"), std::string::npos);
}

TEST_F(node_loss, more_waiters_than_are_told_in_one_turn_survive_the_end_of_their_lead) {
  constexpr int count = 2500;
  std::vector<lease> held;
  std::vector<started<lease>> waiters;
  held.reserve(count);
  waiters.reserve(count);
  nodes.delay(0, 20ms);  // so that many of them have a command pending there
  for (int i = 0; i < count; ++i) {
    held.push_back(rival.acquire(std::to_string(i), {.ttl = 60s}).value());
  }
  for (int i = 0; i < count; ++i) {
    waiters.emplace_back(locks.acquire_async(std::to_string(i), {.wait = 60s}));
  }
  nodes.advance(1ms);
  nodes.cut_off(locks);
  nodes.reconnect(locks);
  held.clear();
  nodes.advance(3s);
  for (const started<lease>& one : waiters) ASSERT_TRUE(one.has_ended() && one.outcome());
}

}  // namespace
}  // namespace redlock::testing
