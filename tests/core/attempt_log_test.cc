#include "core/waiting/attempt_log.h"

#include <gtest/gtest.h>

#include "core/conversation.h"

namespace redlock::core {
namespace {

TEST(attempt_log, keeps_the_shortest_known_ttl_of_the_latest_attempt) {
  attempt_log log(3, 2);
  for (const auto left : {300ms, 100ms, 0ms, 200ms}) log.on_refusal({.to = {}, .key_left = left});
  EXPECT_EQ(log.key_left(), 100ms);
  log.on_attempt();
  EXPECT_EQ(log.key_left(), 0ms);
}

TEST(attempt_log, ignores_an_attempt_that_was_cut_short) {  // G4
  conversation refused(one_attempt(plain_config()));
  refused.acquire();
  refused.answer_all(answer::refused);
  const conversation unanswered(plain_config());
  attempt_log log(3, 2);
  log.on_failed(errc::held_by_other, refused.op().lock().round(), true);
  log.on_failed(errc::no_quorum, unanswered.op().lock().round(), false);
  EXPECT_EQ(log.end_wait(), errc::held_by_other);
  EXPECT_GE(log.votes(unanswered.op().lock().round()).no().size(), 2U);

  log.on_refusal({.to = {}, .would_deadlock = true});
  log.on_failed(errc::held_by_other, refused.op().lock().round(), true);
  EXPECT_EQ(log.error(), errc::would_deadlock);
}

TEST(attempt_log, keeps_the_votes_that_justify_its_reason_when_a_clock_steps) {
  lock_config config = plain_config();
  config.wait = 10s;
  conversation split(config);
  split.acquire();
  split.answer(0, answer::yes);
  split.answer(1, answer::unreachable);
  split.answer(2, answer::refused);
  const quorum_round& round = split.op().lock().round();
  attempt_log log(3, 2);
  log.on_failed(errc::held_by_other, round, true);
  split.step(0);
  ASSERT_FALSE(round.votes().has_quorum_of_replies());
  EXPECT_TRUE(log.votes(round).has_quorum_of_replies());
}

TEST(attempt_log, reports_a_presumed_holder_only_with_evidence) {  // W15
  attempt_log log(3, 2);
  log.presume_holder();
  EXPECT_EQ(log.end_wait(), errc::held_by_other);
  log.set_blocker(blocker::unknown);
  EXPECT_EQ(log.end_wait(), std::nullopt);
  log.set_blocker(blocker::outage);
  EXPECT_EQ(log.end_wait(), errc::no_quorum);
  EXPECT_EQ(log.basis(), attempt_log::evidence::outage);
}

}  // namespace
}  // namespace redlock::core
