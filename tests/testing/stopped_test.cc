// lease::stopped_async(), in virtual time.

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using the_stop_operation = on_cluster;

TEST_F(the_stop_operation, ends_at_the_stop_margin_with_the_reason) {
  const lease held = locks.acquire("r", {.ttl = 10s, .stop_margin = 3s}).value();
  const started stopped(held.stopped_async());
  const started second(held.stopped_async());
  nodes.advance(1min);
  stop_all();
  nodes.advance(2s);
  EXPECT_FALSE(stopped.has_ended());
  while (!held.stop_token().stop_requested()) nodes.advance(10ms);
  EXPECT_TRUE(held.held());
  EXPECT_EQ(error_of(stopped.outcome()), errc::no_quorum);
  EXPECT_EQ(stopped.outcome().error().message(), held.why().value().message());
  EXPECT_EQ(error_of(second.outcome()), errc::no_quorum);
}

TEST_F(the_stop_operation, ends_at_a_loss_a_release_or_the_end_of_the_lease_or_manager) {
  const lease lost = locks.acquire("lost").value();
  lease released = locks.acquire("released").value();
  const lease closed = rival.acquire("closed").value();
  const started at_loss(lost.stopped_async());
  const started at_release(released.stopped_async());
  const started at_close(closed.stopped_async());
  const started at_destruction(locks.acquire("dropped").value().stopped_async());
  nodes.lose(lost);
  EXPECT_TRUE(released.release());
  EXPECT_TRUE(rival.close().get());
  nodes.advance(0s);
  EXPECT_EQ(error_of(at_loss.outcome()), errc::lost);
  EXPECT_EQ(error_of(at_release.outcome()), errc::not_held);
  EXPECT_EQ(error_of(at_close.outcome()), errc::shut_down);
  EXPECT_EQ(error_of(at_destruction.outcome()), errc::not_held);
}

TEST_F(the_stop_operation, ends_at_once_after_the_signal_and_for_an_empty_lease) {
  const lease held = locks.acquire("r").value();
  nodes.lose(held);
  EXPECT_EQ(error_of(held.stopped_async().get()), errc::lost);
  EXPECT_EQ(error_of(lease().stopped_async().get()), errc::not_held);
}

TEST_F(the_stop_operation, does_not_block_a_test_for_ever) {
  const lease held = locks.acquire("r", {.ttl = 60s}).value();
  EXPECT_EQ(error_of(held.stopped_async().get()), errc::would_deadlock);
  EXPECT_TRUE(held.held());
}

}  // namespace
}  // namespace redlock::testing
