// lock_manager::metrics(): what is counted of real nodes and leases.

#include "support/live.h"

namespace redlock::live {
namespace {

TEST(metrics, count_what_became_of_acquires_and_leases) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lock_manager other(nodes.options());
  const metrics before = locks.metrics();
  EXPECT_EQ(before.quorum, 2U);
  EXPECT_EQ(before.grants + before.attempts + before.leases, 0U);

  lease held = must(locks.acquire("r"));
  EXPECT_EQ(locks.metrics().leases, 1U);
  EXPECT_EQ(locks.metrics().acquiring, 0U);
  EXPECT_EQ(locks.metrics().grants, 1U);
  EXPECT_TRUE(failed_with(errc::held_by_other, other.acquire("r")));
  EXPECT_EQ(other.metrics().failures[errc::held_by_other], 1U);
  EXPECT_EQ(other.metrics().attempts, 1U);
  const std::chrono::nanoseconds left = held.remaining();
  EXPECT_TRUE(succeeded(held.renew()));
  EXPECT_TRUE(succeeded(held.release()));

  const metrics after = locks.metrics();
  EXPECT_EQ(after.attempts, 1U);
  EXPECT_EQ(after.leases, 0U);
  EXPECT_EQ(after.renewals, 1U);
  EXPECT_EQ(after.renewal_slack.total(), 1U);
  EXPECT_GT(after.renewal_slack.sum(), 5s);
  EXPECT_LT(after.renewal_slack.sum(), left) << "that of the lease as it was before";
  EXPECT_EQ(after.time_to_lock.total(), 1U);
  EXPECT_EQ(after.hold_time.total(), 1U);
  EXPECT_EQ(after.failures.size() + after.ran_out + after.disowned + after.rollbacks, 0U);
  EXPECT_EQ(after.nodes[0].status.state, node_state::up);

  // A quorum has answered each of the three calls. Replies are counted a moment after their effect.
  EXPECT_TRUE(eventually([&] {
    std::uint64_t replies = 0;
    for (const node_metrics& n : locks.metrics().nodes) replies += n.reply_time.total();
    return replies >= 6;
  }));
}

TEST(metrics, count_acquires_that_no_node_is_asked_for) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  std::stop_source stop;
  stop.request_stop();
  EXPECT_TRUE(failed_with(errc::cancelled, locks.acquire("r", {.stop = stop.get_token()})));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.acquire("")));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.adopt("r", "no token")));
  EXPECT_TRUE(succeeded(locks.close().get()));
  EXPECT_TRUE(failed_with(errc::shut_down, locks.acquire("r")));
  const metrics after = locks.metrics();
  const std::map<errc, std::uint64_t> failures{
      {errc::cancelled, 1}, {errc::invalid_argument, 2}, {errc::shut_down, 1}};
  EXPECT_EQ(after.failures, failures);
  EXPECT_EQ(after.acquiring + after.attempts, 0U);
}

TEST(metrics, show_who_waits) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  pending<lease> one(locks.acquire_async("r", {.wait = 60s}));
  std::stop_source stop;
  pending<lease> other(locks.acquire_async("r", {.wait = 60s, .stop = stop.get_token()}));
  EXPECT_TRUE(eventually([&] { return locks.metrics().acquiring == 2; }));
  stop.request_stop();
  EXPECT_TRUE(failed_with(errc::cancelled, other.take()));
  EXPECT_EQ(locks.metrics().acquiring, 1U);
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(succeeded(one.take()));
  EXPECT_EQ(locks.metrics().acquiring, 0U);
}

TEST(metrics, count_attempts_that_are_taken_back) {
  masters nodes(3);
  for (const std::size_t i : {1, 2}) nodes.set(i, key_of("r"), "another", 60s);
  connected_manager locks(nodes.options());
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r")));
  EXPECT_TRUE(nodes.reach_count(key_of("r"), 2));
  EXPECT_EQ(locks.metrics().rollbacks, 1U);
}

TEST(metrics, count_releases_that_no_quorum_has_confirmed) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  for (redis_server& node : nodes) node.kill();
  EXPECT_TRUE(failed_with(errc::no_quorum, held.release()));
  EXPECT_EQ(locks.metrics().unconfirmed_releases, 1U);
}

TEST(metrics, tell_a_lease_that_its_nodes_disown_from_one_that_ran_out) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.renewal = renewal::every(50ms)}));
  EXPECT_TRUE(eventually([&] {
    for (redis_server& node : nodes) node.command({"FLUSHALL"});
    return !held.held();
  }));
  EXPECT_TRUE(eventually([&] { return locks.metrics().disowned == 1; }));
  EXPECT_EQ(locks.metrics().ran_out, 0U);

  lease short_one = must(locks.acquire("s", expiring()));
  EXPECT_TRUE(eventually([&] { return locks.metrics().ran_out == 1; }));

  // An end counts once, however often it is noticed.
  EXPECT_TRUE(failed_with(errc::lost, held.release()));
  EXPECT_TRUE(failed_with(errc::lost, short_one.release()));
  const metrics after = locks.metrics();
  EXPECT_EQ(after.leases, 0U);
  EXPECT_EQ(after.hold_time.total(), 2U);
}

TEST(metrics, count_what_a_node_answers_late_or_refuses) {
  masters nodes(3);
  options o = nodes.options({.hung_timeout = 1200ms});
  o.node_timeout = 1s;  // which the healthy nodes meet on a busy machine too
  connected_manager locks(std::move(o));
  nodes[1].stop();
  const result<lease> held = locks.acquire("r");
  EXPECT_TRUE(succeeded(held));
  EXPECT_TRUE(eventually([&] { return locks.metrics().nodes[1].timeouts > 0; }));
  nodes[1].cont();
  EXPECT_EQ(locks.metrics().nodes[0].timeouts, 0U);

  nodes[2].command({"CONFIG", "SET", "maxmemory", "1"});
  EXPECT_TRUE(eventually([&] {
    (void)locks.acquire("s");
    return locks.metrics().nodes[2].errors["OOM"] > 0;
  }));
}

}  // namespace
}  // namespace redlock::live
