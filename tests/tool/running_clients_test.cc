// How long the gate waits for clients that ran through a restart, in virtual time.

#include "diagnostics/running_clients.h"

#include <gtest/gtest.h>

#include "fake_survey.h"

namespace redlock::tool {
namespace {

using namespace std::chrono_literals;

constexpr clock::time_point gate_start{1h};

// Looks at one node.
class gate_on {
 public:
  gate_on(const endpoint& node, bool is_after_restart, clock::duration max_ttl = 1min,
          double drift_factor = options().drift_factor)
      : clients_({.nodes = {node}, .drift_factor = drift_factor, .max_ttl = max_ttl},
                 is_after_restart) {}

  void sees(clock::duration at, node_state state, no_vote_reason guard = no_vote_reason::none,
            bool is_durable = false) {
    node_votes n;
    n.node = "a";
    n.state = state;
    n.no_vote = guard;
    n.is_durable = is_durable;
    n.by_lane = {state == node_state::up && guard == no_vote_reason::none};
    clients_.note({n}, gate_start + at);
  }

  [[nodiscard]] bool opens_at(clock::duration at) const {
    return !clients_.lag(gate_start + at - 1ms).empty() && clients_.lag(gate_start + at).empty();
  }

 private:
  running_clients clients_;
};

TEST(a_gate, counts_a_guard_that_it_has_seen_from_the_end_of_the_load) {
  gate_on gate("redis://a?ttl_limit=10s", false);
  gate.sees(0s, node_state::down);
  gate.sees(7s, node_state::up, no_vote_reason::restarted);
  gate.sees(12s, node_state::up);
  EXPECT_TRUE(gate.opens_at(7s + reconnect_time + 12100ms));
}

TEST(a_gate, counts_again_after_another_outage) {
  gate_on gate("redis://a", false);
  gate.sees(0s, node_state::up, no_vote_reason::restarted);
  gate.sees(20s, node_state::down);
  gate.sees(100s, node_state::up);
  EXPECT_TRUE(gate.opens_at(100s + reconnect_time + 72600ms));
}

TEST(a_gate, waits_for_no_node_that_votes_unless_it_follows_a_restart) {
  running_clients clients({.nodes = {"redis://a"}}, false);
  node_votes n;
  n.state = node_state::up;
  n.by_lane = {1};
  clients.note({n}, gate_start);
  EXPECT_EQ(clients.lag(gate_start), "");
}

TEST(a_gate_after_a_restart, assumes_a_guard_that_a_long_load_has_hidden) {
  gate_on gate("redis://a", true, 100s);
  gate.sees(0s, node_state::up);
  EXPECT_TRUE(gate.opens_at(reconnect_time + 121000ms));
}

TEST(a_gate_after_a_restart, waits_longer_with_a_larger_drift_factor) {
  gate_on gate("redis://a", true, 1min, 0.2);
  gate.sees(0s, node_state::up);
  EXPECT_TRUE(gate.opens_at(reconnect_time + 86400ms));
}

TEST(a_gate_after_a_restart, waits_only_for_the_reconnect_where_all_clients_agree_on_the_guard) {
  for (const endpoint& node : {endpoint("redis://a?durable=1"), fake_group(), fake_cluster(1),
                               endpoint("redis://a?restart_guard=0")}) {
    gate_on gate(node, true);
    gate.sees(0s, node_state::up, no_vote_reason::promoted);
    gate.sees(60s, node_state::up, no_vote_reason::none, node.durable);
    EXPECT_TRUE(gate.opens_at(60s + reconnect_time)) << node.name();
  }
}

TEST(a_gate_after_a_restart, guards_a_node_that_is_not_as_durable_as_declared) {
  gate_on gate("redis://a?durable=1", true);
  gate.sees(0s, node_state::up);
  EXPECT_TRUE(gate.opens_at(reconnect_time + 72600ms));
}

}  // namespace
}  // namespace redlock::tool
