// A client's own pause ends the witnesses' confirmations, but must fail no acquire (A4).

#include <thread>

#include "support/deployments.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

TEST(a_client_that_has_paused, waits_for_the_witnesses_instead_of_failing) {
  user_loop loop;
  for (const std::string& uri : {shared_group().uri(), shared_cluster().uri(3)}) {
    options o = options_for({uri});
    o.loop = loop.get();
    lock_manager locks(o);
    ASSERT_TRUE(loop.run_until([&] { return all_vote(locks.nodes()); }));
    std::this_thread::sleep_for(3100ms);  // the pause itself: nothing runs the loop
    EXPECT_TRUE(succeeded(loop.end_of(locks.acquire_async("after a pause")))) << uri;
    EXPECT_TRUE(loop.end_of(locks.close()));
  }
  EXPECT_TRUE(loop.run_out());
}

}  // namespace
}  // namespace redlock::live
