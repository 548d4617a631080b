// The default node timeout, and any longer one, tolerates a slow quorum, but does not wait for a
// silent minority (A6).

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct default_timeout : on_cluster {
  [[nodiscard]] options with_timeout(nanoseconds timeout) const {
    options o = nodes.options();
    o.node_timeout = timeout;
    return o;
  }
  // Node 0 grants "job", node 1 refuses it, and node 2 decides after `delay`.
  void split_the_vote(nanoseconds delay) {
    options o = nodes.options();
    o.nodes = {o.nodes[1]};
    lock_manager stray(o);
    ASSERT_TRUE(stray.acquire("job").value().detach());
    nodes.delay(2, delay);
  }

  lock_manager usual{with_timeout(options{}.node_timeout)};
};

TEST_F(default_timeout, is_not_that_of_a_test_cluster) {
  EXPECT_EQ(options{}.node_timeout, 500ms);
  EXPECT_EQ(nodes.options().node_timeout, 50ms);
}

TEST_F(default_timeout, waits_for_a_quorum_that_becomes_slow) {
  ASSERT_TRUE(usual.acquire("warm"));
  nodes.delay(0, 150ms);
  nodes.delay(1, 150ms);
  lease held = usual.acquire("job").value();
  EXPECT_TRUE(held.renew());
  EXPECT_TRUE(held.release());
}

TEST_F(default_timeout, ends_a_split_vote_without_the_silent_node) {
  split_the_vote(1h);
  EXPECT_EQ(error_of(usual.acquire("job")), errc::held_by_other);
  EXPECT_LE(elapsed(), 200ms);
}

TEST_F(default_timeout, does_not_suspect_a_node_that_is_always_distant) {
  split_the_vote(120ms);
  lock_manager far(with_timeout(options{}.node_timeout));
  nodes.advance(5s);
  EXPECT_TRUE(far.acquire("job"));
}

TEST_F(default_timeout, hands_over_without_a_silent_lead) {
  lock_manager other(with_timeout(options{}.node_timeout));
  for (std::size_t node = 0; node < nodes.size(); ++node) {  // one of them is the lead
    lease held = usual.acquire("job").value();
    const started waiter(other.acquire_async("job", {.wait = 1min}));
    nodes.advance(1s);
    nodes.delay(node, 900ms);
    const started release(held.release_async());
    nodes.advance(200ms);
    ASSERT_TRUE(release.has_ended() && waiter.has_ended()) << node;
    nodes.delay(node, 0ms);
    nodes.advance(2s);
    EXPECT_TRUE(waiter.outcome().value().release());
    nodes.advance(1min);
  }
}

TEST_F(default_timeout, ends_a_split_renewal_without_the_silent_node) {
  split_the_vote(0ms);
  lease held = usual.acquire("job").value();
  nodes.delay(2, 1h);
  const result<void> renewed = held.renew();
  ASSERT_EQ(error_of(renewed), errc::no_quorum);
  EXPECT_NE(renewed.error().message().find("no reply in time"), std::string::npos);
  EXPECT_LE(elapsed(), 100ms);
  EXPECT_TRUE(held.held());
}

TEST_F(default_timeout, inspects_and_closes_without_the_silent_node) {
  lease held = usual.acquire("job").value();
  nodes.delay(2, 1h);
  EXPECT_EQ(usual.inspect("job").value().token, held.token());
  EXPECT_TRUE(held.release_after(1s));
  EXPECT_TRUE(usual.acquire("other"));
  EXPECT_LE(elapsed(), 100ms);
  const started closing(usual.close());
  nodes.advance(50ms);
  EXPECT_TRUE(closing.has_ended());
}

TEST_F(default_timeout, is_the_least_that_suspects_a_silent_node_early) {
  for (const nanoseconds timeout : {501ms, 600ms, 4000ms}) {
    split_the_vote(0ms);
    lock_manager patient(with_timeout(timeout));
    nodes.advance(1s);
    nodes.delay(2, 5s);
    const nanoseconds before = elapsed();
    EXPECT_EQ(error_of(patient.acquire("job")), errc::held_by_other);
    EXPECT_LE(elapsed() - before, 200ms);
    nodes.delay(2, 0ms);
    nodes.advance(1min);
  }
}

TEST_F(default_timeout, when_raised_for_a_distant_node_awaits_it_from_the_first_acquire) {
  for (const nanoseconds distance : {60ms, 300ms, 700ms}) {
    split_the_vote(distance);
    options o = with_timeout(2s);
    o.connect_timeout = 5s;
    lock_manager far(o);
    EXPECT_TRUE(far.acquire("job")) << distance.count();
    nodes.delay(2, 0ms);
    nodes.advance(1min);
  }
}

TEST_F(default_timeout, leaves_a_shorter_one_to_every_node_in_full) {
  lock_manager strict(with_timeout(499ms));
  split_the_vote(400ms);
  EXPECT_TRUE(strict.acquire("job"));
}

}  // namespace
}  // namespace redlock::testing
