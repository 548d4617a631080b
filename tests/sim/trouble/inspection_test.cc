// Tests how long an inspection takes on slow servers.

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

// A shared lock needs a second read on each node. Each node's first reply arrives just before the
// second read of the previous node would time out.
TEST(an_inspection, takes_two_node_timeouts_at_most) {
  default_world world(deployment_kind::standalone);
  lock_manager& locks = world.add_client(false, {.node_timeout = 500ms});
  const result<lease> held = locks.acquire_shared(lock_keys[0]);
  ASSERT_EQ(outcome_of(held), "ok");
  world.pass(10 * ms);
  for (server& s : world.nodes.servers()) s.lag = 450 * ms * (s.id + 1);

  EXPECT_LE(world.time_of([&] { EXPECT_TRUE(locks.inspect(lock_keys[0])); }), 1'001 * ms);
  world.heal();
}

}  // namespace
}  // namespace redlock::sim
