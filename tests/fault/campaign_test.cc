// The limit on a campaign's wait for a password from a URI (rule D8). It takes a minute.

#include "support/live.h"

namespace redlock::fault {
namespace {

using namespace live;

TEST(a_campaign, fails_after_a_minute_of_refused_logins_and_not_sooner) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lock_manager rival(nodes.options());
  const lease term = election(rival, "e").campaign().value();
  auto waiting = election(locks, "e").campaign_async().future();
  const clock::time_point refused_at = clock::now();
  for (redis_server& node : nodes) {
    node.set_password("new");
    node.command({"CLIENT", "KILL", "TYPE", "normal"});
  }
  ASSERT_EQ(waiting.wait_for(60s + patience), std::future_status::ready);
  EXPECT_GE(clock::now() - refused_at, 60s);
  EXPECT_TRUE(failed_with(errc::bad_configuration, waiting.get()));
}

}  // namespace
}  // namespace redlock::fault
