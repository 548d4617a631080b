// Sentinels that stay in a failover because a replica cannot finish its sync (V15).

#include <algorithm>
#include <array>

#include "support/deployments.h"
#include "support/short_ttls.h"
#include "workload.h"

namespace redlock::fault {
namespace {

using namespace live;

// Two Sentinels promote the same replica under one epoch, and the third is down. Both leaders then
// show the old master with that epoch, and nobody demotes it.
class two_failover_leaders : public testing::Test {
 public:
  void SetUp() override {
    slow_replica->configure("replica-priority", "0");
    slow_replica->configure("masterauth", "wrong");  // only its next sync fails
    group.skip_guard();
    group.await_discovery();
    group.sentinels()[2]->kill();
    // Without hellos, the second leader does not hear of the first one's epoch.
    set_publish_right("-publish");
    for (std::size_t i = 0; i < 2; ++i) {
      group.sentinels()[i]->require(
          {"SENTINEL", "SET", sentinel_group::name, "failover-timeout", "600000"});
      ASSERT_TRUE(eventually([&] { return knows_priority(group.sentinels()[i]); }, recovery_limit));
    }
    for (std::size_t i = 0; i < 2; ++i) ASSERT_TRUE(group.begin_failover(i));
    set_publish_right("+publish");
    for (std::size_t i = 0; i < 2; ++i) ASSERT_EQ(group.shown(i, "config-epoch"), "1");
  }

  void set_publish_right(const std::string& rule) {
    for (member& one : group.servers()) one->require({"ACL", "SETUSER", "default", rule});
    for (std::size_t i = 0; i < 2; ++i) {
      group.sentinels()[i]->require({"ACL", "SETUSER", "default", rule});
    }
  }

  static bool knows_priority(const member& sentinel) {
    const reply replicas = sentinel->require({"SENTINEL", "REPLICAS", sentinel_group::name});
    return std::ranges::any_of(replicas.items, [](const reply& row) {
      return std::next(std::ranges::find(row.items, "slave-priority", &reply::text))->text == "0";
    });
  }

  const short_ttls limit{workload_ttl};
  sentinel_group group{{.replicas = 2}};
  member& slow_replica = group.servers()[2];
};

TEST_F(two_failover_leaders, grant_no_lock_until_the_failover_is_over) {
  const lock_options once{.ttl = workload_ttl};
  lock_manager long_lived(options_for({group.uri()}));
  result<lease> kept = long_lived.acquire("r", once);
  std::ptrdiff_t most_holders = 0;
  // Long enough for a marker on each master, and for its guard.
  static_cast<void>(throughout(3 * (witness_window + workload_ttl), [&] {
    if (!kept || !kept->held()) kept = long_lived.acquire("r", once);
    lock_manager short_lived(options_for({group.uri()}));
    const result<lease> other = short_lived.acquire("r", once);
    const std::array holds{kept && kept->held(), other && other->held()};
    most_holders = std::max(most_holders, std::ranges::count(holds, true));
    return most_holders < 2;
  }));
  ASSERT_LT(most_holders, 2) << "two holders";
  EXPECT_EQ(most_holders, 0);
  EXPECT_TRUE(group.servers()[0].is_master() && group.servers()[1].is_master());

  const std::string message = must_fail(errc::no_quorum, kept).message();
  EXPECT_NE(message.find(group.sentinels()[0].address() + " leads a failover"), message.npos)
      << message;

  slow_replica->configure("masterauth", "");
  const lease held = must(long_lived.acquire("r", {.ttl = workload_ttl, .wait = recovery_limit}));
  EXPECT_EQ(long_lived.nodes()[0].address, group.servers()[1].address());
  EXPECT_TRUE(failed_with(errc::held_by_other,
                          lock_manager(options_for({group.uri()})).acquire("r", once)));
}

}  // namespace
}  // namespace redlock::fault
