// Thousands of locks at once, on one manager.

#include <algorithm>
#include <string>
#include <vector>

#include "support/live.h"

namespace redlock::live {
namespace {

TEST(ten_thousand_locks, are_held_renewed_and_released_at_once) {
  constexpr std::size_t many = 10'000;
  masters nodes(3);
  connected_manager locks(nodes.options({.node_timeout = 30s, .hung_timeout = 60s}));
  std::vector<pending<lease>> acquiring;
  for (std::size_t i = 0; i < many; ++i) {
    acquiring.emplace_back(
        locks.acquire_async(std::to_string(i), {.ttl = 60s, .renewal = renewal::manual()}));
  }
  std::vector<lease> leases;
  std::vector<clock::time_point> first_ends;
  for (pending<lease>& one : acquiring) {
    lease r = must(one.take());
    first_ends.push_back(r.expires_at());
    leases.push_back(std::move(r));
  }
  EXPECT_TRUE(eventually([&] { return nodes.keys() == 3 * many; }));
  std::vector<pending<void>> renewing;
  for (lease& l : leases) renewing.emplace_back(l.renew_async());
  for (std::size_t i = 0; i < many; ++i) {
    ASSERT_TRUE(succeeded(renewing[i].take()));
    EXPECT_GT(leases[i].expires_at(), first_ends[i]);
  }
  EXPECT_TRUE(std::all_of(leases.begin(), leases.end(), [](const lease& l) { return l.held(); }));
  std::vector<pending<void>> releasing;
  for (lease& l : leases) releasing.emplace_back(l.release_async());
  for (pending<void>& one : releasing) ASSERT_TRUE(succeeded(one.take()));
  EXPECT_TRUE(nodes.become_empty());
}

constexpr std::chrono::milliseconds short_node_timeout{200};

options with_short_timeout(const masters& nodes) {
  options o = nodes.options();
  o.node_timeout = short_node_timeout;
  o.hung_timeout = 60s;  // the connections stay, so each command that is sent is also executed
  return o;
}

// The outage lasts for many node timeouts and renewal periods. It must cost no lease, and leave the
// nodes little to do.
void expect_leases_to_outlive_an_outage(std::size_t many) {
  masters nodes(3);
  lock_manager locks(with_short_timeout(nodes));
  ASSERT_TRUE(all_up(locks));
  std::vector<pending<lease>> acquiring;
  for (std::size_t i = 0; i < many; ++i) {
    acquiring.emplace_back(locks.acquire_async(
        std::to_string(i), {.ttl = 60s, .wait = patience, .renewal = renewal::every(1s)}));
  }
  std::vector<lease> leases;
  for (pending<lease>& one : acquiring) {
    result<lease> r = one.take();
    ASSERT_TRUE(succeeded(r));
    leases.push_back(std::move(*r));
  }
  // Each renewal of a lock is one PEXPIRE, whether it is batched or not.
  std::vector<std::size_t> before;
  for (redis_server& n : nodes) before.push_back(n.calls("pexpire"));
  const std::uint64_t failed_before = locks.metrics().failed_renewals;
  const clock::time_point from = clock::now();
  for (redis_server& n : nodes) n.stop();
  EXPECT_TRUE(eventually([&] { return locks.metrics().failed_renewals >= failed_before + many; }));
  EXPECT_TRUE(throughout(15 * short_node_timeout, [&] { return locks.metrics().leases == many; }));
  const clock::time_point until = clock::now();
  for (redis_server& n : nodes) n.cont();
  EXPECT_TRUE(eventually([&] {
    return std::ranges::all_of(
        leases, [&](const lease& l) { return l.held() && l.expires_at() > from + 60s; });
  }));
  // A node that resumes last is spared the renewals that a quorum has confirmed (R3).
  std::size_t executed = 0;
  for (std::size_t n = 0; n < before.size(); ++n) {
    executed = std::max(executed, nodes[n].calls("pexpire") - before[n]);
  }
  const auto recovery = std::chrono::duration<double>(clock::now() - until).count();
  // A lease sends one request during the outage, and not one for each node timeout (N3). It may add
  // one just before, a retry, and the regular ones afterwards.
  EXPECT_GE(executed, many / 2) << "the count misses the renewals";
  EXPECT_LT(static_cast<double>(executed), static_cast<double>(many) * (4 + recovery / 0.9));
}

TEST(a_thousand_leases, outlive_an_outage_of_all_nodes) {
  expect_leases_to_outlive_an_outage(1'000);
}

// These never fill a connection's window, which would hold back repeated requests and hide them.
TEST(ten_leases, do_not_repeat_their_renewals_during_an_outage) {
  expect_leases_to_outlive_an_outage(10);
}

TEST(a_thousand_waiting_acquires, get_their_locks_when_the_nodes_are_back) {
  constexpr std::size_t many = 1'000;
  masters nodes(3);
  connected_manager locks(with_short_timeout(nodes));
  std::vector<pending<lease>> acquiring;
  for (redis_server& n : nodes) n.stop();
  for (std::size_t i = 0; i < many; ++i) {
    acquiring.emplace_back(locks.acquire_async(std::to_string(i), {.wait = wait_forever}));
  }
  EXPECT_TRUE(eventually([&] {
    const metrics m = locks.metrics();
    return m.acquiring == many && m.attempts + m.admission_queue >= many;
  }));
  EXPECT_TRUE(
      throughout(5 * short_node_timeout, [&] { return locks.metrics().acquiring == many; }));
  for (redis_server& n : nodes) n.cont();
  for (pending<lease>& one : acquiring) ASSERT_TRUE(succeeded(one.take()));
}

}  // namespace
}  // namespace redlock::live
