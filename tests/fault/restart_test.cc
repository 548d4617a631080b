// Stories of nodes that restart, with the restart guard (rule D3) and without it.

#include <chrono>
#include <string>

#include "crowd.h"
#include "holders.h"
#include "support/live.h"
#include "support/short_ttls.h"

namespace redlock::fault {
namespace {

using namespace live;

client_plan restart_holders(masters& nodes, bool guard, std::int64_t ttl_ms) {
  client_plan plan = holder(nodes, ttl_ms);
  plan.restart_guard = guard;
  return plan;
}

using nodes_that_restart_empty = with_masters<3>;

// Two of the three nodes that have the first one's key restart empty, while it believes in it.
TEST_F(nodes_that_restart_empty, let_a_second_owner_in_without_the_guard) {
  crowd clients;
  ASSERT_TRUE(is_granted_everywhere(clients.add(restart_holders(nodes, false, 60'000))));
  for (std::size_t i = 0; i < 2; ++i) nodes[i].restart();
  EXPECT_TRUE(is_granted(clients.add(restart_holders(nodes, false, 60'000))));
  EXPECT_TRUE(eventually([&] { return !overlaps(clients.written()).empty(); }));
}

TEST_F(nodes_that_restart_empty, let_nobody_in_with_the_guard_until_all_they_forgot_has_ended) {
  crowd clients;
  client& first = clients.add(restart_holders(nodes, true, 3000));
  ASSERT_TRUE(is_granted_everywhere(first));
  for (std::size_t i = 0; i < 2; ++i) nodes[i].restart();
  client& second = clients.add(restart_holders(nodes, true, 3000));
  EXPECT_TRUE(is_granted(second));
  EXPECT_GT(first.written().losses, 0U);
  EXPECT_TRUE(overlaps(clients.written()).empty());
}

TEST_F(nodes_that_restart_empty, say_that_they_are_guarded_and_vote_again_later) {
  options o = nodes.options();
  o.restart_guard = true;
  const short_ttls limit(3s);
  lock_manager locks(std::move(o));
  lease held = must(locks.acquire("r", {.ttl = 3s, .wait = patience}));
  for (std::size_t i = 0; i < 2; ++i) nodes[i].restart();
  ASSERT_TRUE(all_up(locks));
  const failure refused = must_fail(errc::no_quorum, locks.acquire("s", {.ttl = 3s}));
  EXPECT_GE(count(refused, answer::guarded), 2U) << refused.message();
  EXPECT_TRUE(succeeded(locks.acquire("s", {.ttl = 3s, .wait = patience})));
}

TEST(nodes_that_restart_with_all_they_had, vote_at_once_where_the_operator_said_so) {
  masters nodes(3, {.keeps_data = true});
  options o = nodes.options();
  o.restart_guard = true;
  for (endpoint& node : o.nodes) node.durable = true;
  connected_manager locks(std::move(o));
  const lease held = must(locks.acquire("r", {.ttl = 60s, .renewal = renewal::manual()}));
  for (redis_server& node : nodes) node.restart();
  ASSERT_TRUE(all_up(locks));
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r", {.ttl = 60s})));
  EXPECT_TRUE(succeeded(locks.acquire("s", {.ttl = 60s})));
  EXPECT_TRUE(held.held());
}

}  // namespace
}  // namespace redlock::fault
