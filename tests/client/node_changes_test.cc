// node_changes: what is news of a node, and what is not.

#include <gtest/gtest.h>

#include "client/status_cache.h"
#include "client/stopped_clock.h"

namespace redlock::client {
namespace {

using kinds = std::vector<event_kind>;

node_status in(node_state s, no_vote_reason no_vote = no_vote_reason::none) {
  node_status n;
  n.node = "a:1";
  n.state = s;
  n.no_vote = no_vote;
  return n;
}

TEST(NodeChanges, TellOnceThatANodeIsUpOrDown) {
  node_changes node;
  EXPECT_EQ(node.on_status(in(node_state::connecting), 0), kinds{});
  EXPECT_EQ(node.on_status(in(node_state::up), 1), kinds{event_kind::node_up});
  EXPECT_EQ(node.on_status(in(node_state::up), 1), kinds{});
  EXPECT_EQ(node.on_status(in(node_state::down), 1), kinds{event_kind::node_down});
  EXPECT_EQ(node.on_status(in(node_state::connecting), 1), kinds{});
  EXPECT_EQ(node.on_status(in(node_state::down), 1), kinds{});
  EXPECT_EQ(node.on_status(in(node_state::denied), 1), kinds{event_kind::node_down});
  EXPECT_EQ(node.on_status(in(node_state::up), 1), kinds{event_kind::node_up});
}

TEST(NodeChanges, TellOfAnotherServerProcess) {
  node_changes node;
  EXPECT_EQ(node.on_status(in(node_state::up), 1), kinds{event_kind::node_up});
  EXPECT_EQ(node.on_status(in(node_state::down), 1), kinds{event_kind::node_down});
  const kinds replaced{event_kind::node_replaced, event_kind::node_up, event_kind::node_guarded};
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::restarted), 2), replaced);
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::restarted), 0), kinds{})
      << "it does not say any more";
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::restarted), 2), kinds{});
}

TEST(NodeChanges, TellOfEachReasonToBeGuarded) {
  node_changes node;
  EXPECT_EQ(node.on_status(in(node_state::up), 1), kinds{event_kind::node_up});
  const kinds guarded{event_kind::node_guarded};
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::promoted), 1), guarded);
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::promoted), 1), kinds{});
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::clock_stepped), 1), guarded);
  EXPECT_EQ(node.on_status(in(node_state::up), 1), kinds{event_kind::node_up});
  EXPECT_EQ(node.on_status(in(node_state::up, no_vote_reason::clock_stepped), 1), guarded);
}

TEST(StatusCache, CountsErrorsByTheirCode) {
  const stopped_clock time;
  status_cache b(time, 2, 2);
  b.count_error(1, "OOM command not allowed when used memory > 'maxmemory'.");
  b.count_error(1, "OOM again");
  b.count_error(1, "NOPERM");
  b.count_error(1, "no code at all");
  b.count_error(1, "");
  const std::map<std::string, std::uint64_t> expected{{"NOPERM", 1}, {"OOM", 2}, {"other", 2}};
  EXPECT_EQ(b.metrics().nodes[1].errors, expected);
  EXPECT_TRUE(b.metrics().nodes[0].errors.empty());
}

TEST(StatusCache, KeepsFewErrorsOfAServerThatInventsThem) {
  const stopped_clock time;
  status_cache b(time, 1, 1);
  for (char first = 'A'; first <= 'Z'; ++first) {
    for (char second = 'A'; second <= 'Z'; ++second) b.count_error(0, std::string{first, second});
  }
  EXPECT_LE(b.metrics().nodes[0].errors.size(), 33U);
  EXPECT_GT(b.metrics().nodes[0].errors.at("other"), 600U);
}

}  // namespace
}  // namespace redlock::client
