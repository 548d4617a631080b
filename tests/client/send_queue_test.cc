// send_queue: what is written to a node first.

#include "client/transport/send_queue.h"

#include <gtest/gtest.h>

namespace redlock::client {
namespace {

TEST(Backlog, GivesOutTheFirstRankThatHasAnyInTheOrderOfItsCommands) {
  send_queue<int> b;
  EXPECT_TRUE(b.empty());
  b.push(send_priority::background, 6);
  b.push(send_priority::acquires, 4);
  b.push(send_priority::acquires, 5);
  b.push(send_priority::renewals, 3);
  b.push(send_priority::urgent, 1);
  b.push(send_priority::urgent, 2);
  EXPECT_EQ(b.size(), 6U);
  for (int i = 1; i <= 6; ++i) {
    EXPECT_EQ(b.front(b.next(false)), i);
    EXPECT_EQ(b.pop(b.next(false)), i);
  }
  EXPECT_TRUE(b.empty());
}

TEST(Backlog, LetsSomeOfTheLastRankThroughRightBehindTheFirst) {
  send_queue<int> b;
  b.push(send_priority::background, 2);
  b.push(send_priority::renewals, 3);
  b.push(send_priority::urgent, 1);
  for (int i = 1; i <= 3; ++i) EXPECT_EQ(b.pop(b.next(true)), i);
}

TEST(Backlog, GivesOutRenewalsByTheirDeadlinesAndEqualOnesInOrder) {
  send_queue<int> b;
  const core::time_point soon{core::milliseconds{1}};
  for (int i = 2; i <= 9; ++i) b.push(send_priority::renewals, i, core::never);
  b.push(send_priority::renewals, 1, soon);
  for (int i = 1; i <= 9; ++i) {
    EXPECT_EQ(b.front(send_priority::renewals), i);
    EXPECT_EQ(b.pop(b.next(false)), i);
  }
}

}  // namespace
}  // namespace redlock::client
