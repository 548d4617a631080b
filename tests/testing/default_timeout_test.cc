// The default node timeout tolerates a slow quorum, but does not wait for a silent minority (A6).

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

TEST_F(default_timeout, leaves_an_explicit_one_to_every_node_in_full) {
  lock_manager patient(with_timeout(900ms));
  split_the_vote(800ms);
  EXPECT_TRUE(patient.acquire("job"));
}

}  // namespace
}  // namespace redlock::testing
