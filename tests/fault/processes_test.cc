// Client processes that compete for one lock on nodes that nothing happens to.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "crowd.h"
#include "support/eventually.h"
#include "support/masters.h"

namespace redlock::fault {
namespace {

TEST(processes, however_many_never_hold_one_lock_at_once_and_all_have_their_turns) {
  constexpr std::uint64_t enough = 5;
  live::masters nodes(5);
  crowd clients;
  clients.enter(phase::calm);
  client_plan plan{.resources = 1, .restart_guard = false};
  for (live::redis_server& node : nodes) plan.uris.push_back(node.uri());
  for (plan.seed = 1; plan.seed <= 8; ++plan.seed) clients.add(plan);
  EXPECT_TRUE(live::eventually([&] {
    return std::ranges::all_of(clients,
                               [](const client& one) { return one.written().grants >= enough; });
  }));
  clients.enter(phase::end);
  for (client& one : clients) EXPECT_EQ(one.wait(), 0);
  EXPECT_TRUE(overlaps(clients.written()).empty());
  EXPECT_TRUE(live::eventually([&] { return nodes.keys() == 0; }));
}

}  // namespace
}  // namespace redlock::fault
