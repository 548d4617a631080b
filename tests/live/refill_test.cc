// A lease spreads to the nodes that lack its key, without waiting for a renewal (N8).

#include "support/live.h"

namespace redlock::live {
namespace {

TEST(a_lease_won_three_to_two, spreads_once_the_rival_has_gone_and_survives_a_minority) {
  for (lock_options o : {lock_options{}, lock_options{.fenced = true}, lock_options{.owner = "me"},
                         lock_options{.permits = 2}}) {
    o.ttl = 60s;
    o.renewal = renewal::manual();
    masters nodes(5);
    for (const std::size_t n : {3U, 4U}) nodes.set(n, key_of("r"), "rival", 60s);
    lock_manager locks(nodes.options());
    ASSERT_TRUE(all_up(locks));
    for (const redis_server& node : nodes) node.command({"CONFIG", "RESETSTAT"});
    result<lease> held = locks.acquire("r", o);
    ASSERT_TRUE(succeeded(held));
    for (const std::size_t n : {3U, 4U}) {
      const auto script_calls = [&] { return nodes[n].calls("evalsha") + nodes[n].calls("eval"); };
      ASSERT_TRUE(eventually([&] { return script_calls() >= 2; }));  // the first refill
      nodes.del(n, key_of("r"));
    }
    ASSERT_TRUE(eventually([&] { return held->nodes_held() == 5; }));
    nodes[0].kill();
    nodes[1].kill();
    EXPECT_TRUE(succeeded(held->renew()));
  }
}

TEST(a_node_that_comes_back_empty, gets_the_keys_of_all_leases_before_their_renewal) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  std::vector<lease> held;
  while (held.size() < 1500) {  // more than the driver tells in one turn
    const lock_options o{.ttl = 60s, .renewal = renewal::manual()};
    held.push_back(locks.acquire(std::to_string(held.size()), o).value());
  }
  const auto is_everywhere = [&] { return nodes.keys() == 3 * held.size(); };
  ASSERT_TRUE(eventually(is_everywhere));
  nodes[2].restart();
  EXPECT_TRUE(eventually(is_everywhere));
}

}  // namespace
}  // namespace redlock::live
