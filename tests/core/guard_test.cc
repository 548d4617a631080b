// guard: when a node has a vote on acquires. The rules D3, D4 and D6, sentence by sentence.

#include "core/safety/guard.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/setting.h"

namespace redlock::core {

inline void PrintTo(no_vote_reason g, std::ostream* out) { *out << static_cast<int>(g); }  // NOLINT

namespace {

using namespace std::chrono_literals;

constexpr milliseconds max_ttl = 60s;
constexpr nanoseconds longest = 60s + 600ms + 2ms;  // with the drift of 1 %
constexpr std::chrono::seconds age = 62s;           // ceil(longest) + 1 s

guard_config both() { return {.max_ttl = max_ttl, .max_clock_offset = 1s}; }

handshake_info ran_for(std::chrono::seconds uptime) {
  return {.is_identified = true, .uptime = uptime};
}

// A node that was set up at `start` and has run for ages.
guard trusted(const guard_config& t = both()) {
  guard g(t);
  g.on_set_up(ran_for(24h), start);
  return g;
}

// What a clock that is `ahead` of ours shows in a reply that took `trip`.
clock_sample sample(time_point received, nanoseconds ahead, nanoseconds trip = 0ns) {
  return {.shown = (received - trip / 2).time_since_epoch() + ahead,
          .sent = received - trip,
          .received = received};
}

TEST(Guard, LetsANodeVoteThatHasRunForLongEnough) {  // D3
  guard g(both());
  g.on_set_up(ran_for(age), start);
  EXPECT_LE(g.current().until, start);
}

TEST(Guard, LetsARestartedNodeVoteOnceItsUptimeCoversEveryLockThatItMayHaveForgotten) {  // D3
  guard g(both());
  g.on_set_up(ran_for(10s), start);
  EXPECT_EQ(g.current().until, start + age - 10s);
  EXPECT_EQ(g.current().reason, no_vote_reason::restarted);
}

TEST(Guard, BelievesTheYoungestAgeThatAProcessEverGave) {  // its wall clock may have stepped
  guard g(both());
  g.on_set_up(ran_for(10s), start);
  g.on_set_up(ran_for(3600s), start + 1s);
  EXPECT_EQ(g.current().until, start + age - 10s);
}

TEST(Guard, WaitsByOurOwnClockWhenAnotherProcessAnswersWhateverItsUptime) {  // D3
  guard g = trusted();
  handshake_info other = ran_for(24h);
  other.is_new_process = true;
  g.on_set_up(other, start + 5s);
  EXPECT_EQ(g.current().until, start + 5s + longest);
  EXPECT_EQ(g.current().reason, no_vote_reason::restarted);
}

TEST(Guard, WaitsForAPromotedReplicaFromWhenItWasFoundOut) {  // D3
  guard g(both());
  handshake_info promoted = ran_for(24h);
  promoted.promoted = true;
  g.on_set_up(promoted, start);
  EXPECT_EQ(g.current().until, start + longest);
  EXPECT_EQ(g.current().reason, no_vote_reason::promoted);
  g.on_set_up(promoted, start + 30s);  // the same promotion, on another connection
  EXPECT_EQ(g.current().until, start + longest);
  promoted.is_new_promotion = true;
  g.on_set_up(promoted, start + 40s);
  EXPECT_EQ(g.current().until, start + 40s + longest);
}

TEST(Guard, ExemptsADurableNodeFromEverythingButPromotion) {  // D3
  handshake_info durable = ran_for(0s);
  durable.durable = true;
  durable.is_new_process = true;
  guard g(both());
  g.on_set_up(durable, start);
  EXPECT_LE(g.current().until, start);
  durable.promoted = true;
  g.on_set_up(durable, start);
  EXPECT_EQ(g.current().until, start + longest);
}

// A server that does not tell may have restarted whenever its connection was lost.
TEST(Guard, WaitsForANodeThatDoesNotSayWhoItIsAfterEveryConnection) {  // D3
  guard g(both());
  g.on_set_up({}, start);
  EXPECT_EQ(g.current().until, start + longest);
  EXPECT_EQ(g.current().reason, no_vote_reason::unverified);
  g.on_set_up({}, start + 300s);
  EXPECT_EQ(g.current().until, start + 300s + longest);
}

// Its backlog has run out, or it was restarted.
TEST(Guard, RemembersAPromotionThatTheServerHasForgotten) {  // D3
  for (const bool restarted : {false, true}) {
    guard g(both());
    handshake_info i = ran_for(24h);
    i.durable = i.promoted = true;
    g.on_set_up(i, start);
    i.promoted = false;
    i.is_new_process = restarted;
    g.on_set_up(i, start + 10s);
    EXPECT_EQ(g.current().reason, no_vote_reason::promoted);
    EXPECT_EQ(g.current().until, start + longest);
  }
}

// It may be a promoted replica, and promotion is what durability does not help against.
TEST(Guard, WaitsForANodeThatDoesNotSayWhoItIsEvenIfItIsDurable) {  // D3
  guard g(both());
  g.on_set_up({.durable = true}, start);
  EXPECT_EQ(g.current().until, start + longest);
  EXPECT_EQ(g.current().reason, no_vote_reason::unverified);
}

TEST(Guard, TakesNoRestartOrPromotionAmissWhenItIsTurnedOff) {
  guard_config t = both();
  t.restarts = false;
  guard g(t);
  handshake_info i = ran_for(0s);
  i.is_new_process = i.promoted = true;
  g.on_set_up(i, start);
  EXPECT_LE(g.current().until, start);
  g.on_set_up({}, start);
  EXPECT_LE(g.current().until, start);
}

TEST(Guard, SeesAStepForward) {  // D4
  guard g = trusted();
  EXPECT_FALSE(g.on_sample(sample(start, 1h)));
  EXPECT_FALSE(g.on_sample(sample(start + 1s, 1h)));
  EXPECT_TRUE(g.on_sample(sample(start + 2s, 1h + 2s)));
  EXPECT_EQ(g.current().until, start + 2s + longest);
  EXPECT_EQ(g.current().reason, no_vote_reason::clock_stepped);
  EXPECT_FALSE(g.on_sample(sample(start + 3s, 1h + 2s))) << "once";
}

TEST(Guard, TakesNoSlowTripForAStep) {  // D4: only what no trip explains
  guard g = trusted();
  for (int i = 0; i < 2000; ++i) {
    const nanoseconds trip = (i * 7919 % 500) * 1ms;  // 0 to 499 ms, in no order
    const time_point now = start + i * 500ms;
    // The clock was read at the very start of the trip, or at its very end.
    const nanoseconds read = i % 2 == 0 ? 0ns : trip;
    const clock_sample s{
        .shown = (now - trip + read).time_since_epoch() + 5s, .sent = now - trip, .received = now};
    ASSERT_FALSE(g.on_sample(s)) << i;
  }
}

TEST(Guard, TakesNoTruncationToMicrosecondsForAStep) {  // D4
  guard g = trusted();
  for (time_point now = start; now < start + 20us; now += 700ns) {
    const auto shown = std::chrono::floor<std::chrono::microseconds>(now.time_since_epoch());
    ASSERT_FALSE(g.on_sample({.shown = shown, .sent = now, .received = now}));
  }
  EXPECT_TRUE(g.on_sample(sample(start + 20us, 2us)));
}

TEST(Guard, TakesNoFastClockForAStep) {  // D4: 10 % of the gap
  guard g = trusted();
  for (int i = 0; i < 1000; ++i) {
    ASSERT_FALSE(g.on_sample(sample(start + i * 1s, i * 99ms, 2ms))) << i;
  }
  guard h = trusted();
  EXPECT_FALSE(h.on_sample(sample(start, 0s)));
  EXPECT_TRUE(h.on_sample(sample(start + 1s, 101ms)));
}

TEST(Guard, ComparesWithEachEarlierSampleAndNotOnlyTheLast) {  // D4: a slow trip hides nothing
  guard g = trusted();
  EXPECT_FALSE(g.on_sample(sample(start, 0s)));
  EXPECT_FALSE(g.on_sample(sample(start + 1s, 2s, 4s))) << "it may have been so";
  EXPECT_TRUE(g.on_sample(sample(start + 2s, 2s)));
}

TEST(Guard, IgnoresAStepBack) {  // D4: keys live longer
  guard g = trusted();
  EXPECT_FALSE(g.on_sample(sample(start, 0s)));
  EXPECT_FALSE(g.on_sample(sample(start + 1s, -10s)));
  EXPECT_LE(g.current().until, start);
  EXPECT_TRUE(g.on_sample(sample(start + 2s, 0s))) << "and forward again";
}

TEST(Guard, TreatsAnUnwatchedClockAheadOfItsPeersAsJustStepped) {  // D4
  guard g = trusted();
  EXPECT_FALSE(g.on_sample(sample(start, 1001ms)));
  EXPECT_TRUE(g.was_unwatched());
  EXPECT_TRUE(g.compare(0s, start));
  EXPECT_EQ(g.current().until, start + longest);
  EXPECT_FALSE(g.compare(0s, start)) << "once";
  guard h = trusted();
  EXPECT_FALSE(h.on_sample(sample(start, 1s)));
  EXPECT_FALSE(h.compare(0s, start)) << "within max_clock_offset";
  EXPECT_FALSE(h.compare(2s, start)) << "behind";
}

// A peer that is sampled later may show that the first one is ahead.
TEST(Guard, TellsTheMostThatAClockMayBeAheadAndComparesTheLeast) {  // D4
  guard g = trusted();
  EXPECT_FALSE(g.ahead_at_most());
  EXPECT_FALSE(g.on_sample(sample(start, 2s, 4s)));
  EXPECT_EQ(g.ahead_at_most(), 4s);
  EXPECT_FALSE(g.compare(-1s, start)) << "it may be no further ahead than 0 s";
  EXPECT_TRUE(g.compare(-1001ms, start));
}

TEST(Guard, ComparesAgainForAsLongAsAStepBeforeTheWatchCouldMatter) {  // D4
  guard g = trusted();
  EXPECT_FALSE(g.on_sample(sample(start, 10s)));
  EXPECT_FALSE(g.compare(10s, start));
  EXPECT_FALSE(g.on_sample(sample(start + 1s, 10s)));
  EXPECT_FALSE(g.was_unwatched());
  EXPECT_TRUE(g.compare(0s, start + 1s));
  guard h = trusted();
  for (int i = 0; i <= 60; ++i) {
    EXPECT_FALSE(h.on_sample(sample(start + i * 1s, 10s)));
  }
  EXPECT_FALSE(h.compare(0s, start + 60s));
}

TEST(Guard, CountsAClockAsUnwatchedAfterASecondWithoutASample) {  // D4
  guard g = trusted();
  EXPECT_FALSE(g.on_sample(sample(start, 0s)));
  EXPECT_FALSE(g.on_sample(sample(start + 1s, 0s)));
  EXPECT_FALSE(g.was_unwatched());
  EXPECT_FALSE(g.on_sample(sample(start + 2001ms, 0s)));
  EXPECT_TRUE(g.was_unwatched());
}

TEST(Guard, LooksAtNoClockWhenItIsTurnedOff) {
  guard_config t = both();
  t.clocks = false;
  guard g = trusted(t);
  EXPECT_FALSE(g.on_sample(sample(start, 0s)));
  EXPECT_FALSE(g.on_sample(sample(start + 1s, 1h)));
  EXPECT_FALSE(g.compare(-1h, start + 1s));
  EXPECT_LE(g.current().until, start);
}

TEST(LowerMedian, IsTheLowerOfTwoInTheMiddle) {
  const auto of = [](std::vector<nanoseconds> all) { return lower_median(all); };
  EXPECT_EQ(of({5ns}), 5ns);
  EXPECT_EQ(of({9ns, 1ns}), 1ns);
  EXPECT_EQ(of({9ns, 1ns, 4ns}), 4ns);
  EXPECT_EQ(of({9ns, 1ns, 4ns, 6ns}), 4ns);
  EXPECT_EQ(of({-3ns, 1ns, -4ns, 6ns, 0ns}), 0ns);
}

TEST(Guard, CountsFromThePromotionRecordUnlessItSawTheChangeItself) {  // D7
  const handshake_info recorded{
      .is_identified = true, .promoted = true, .uptime = 24h, .record_age = 40s};
  guard newcomer(both());
  newcomer.on_set_up(recorded, start);
  EXPECT_EQ(newcomer.current().until, start + longest - 40s);
  guard saw_replica(both());
  saw_replica.on_seen_as_replica();
  for (guard g : {trusted(), saw_replica}) {
    g.on_set_up(recorded, at(1s));
    g.on_set_up(recorded, at(2s));
    EXPECT_EQ(g.current().until, at(1s) + longest);
  }
}

TEST(Guard, HonoursAYoungRecordOfAPromotionThatInfoNoLongerShows) {  // D7
  for (guard g : {guard(both()), trusted()}) {
    g.on_set_up({.is_identified = true, .is_new_promotion = true, .uptime = 24h, .record_age = 61s},
                start);
    EXPECT_LE(g.current().until, start);
    g.on_set_up({.is_identified = true, .is_new_promotion = true, .uptime = 24h, .record_age = 40s},
                start);
    EXPECT_EQ(g.current().reason, no_vote_reason::promoted);
    EXPECT_EQ(g.current().until, start + longest - 40s);
  }
}

constexpr nanoseconds renewal_pause = 5s + 50ms + 2ms;  // with the drift of 1 %

TEST(Guard, SuspendsRenewalVotesAfterEachEventEvenDuringAGuard) {  // N9
  guard g = trusted();
  EXPECT_LE(g.current().renewals.until, start);
  const auto expect_pause_from = [&g](time_point event) {
    EXPECT_EQ(g.current().renewals.until, event + renewal_pause);
    EXPECT_EQ(g.current().renewals.until_if_kept, event + renewal_pause);
  };
  for (const time_point restart : {at(1s), at(10s)}) {
    g.on_set_up({.is_identified = true, .is_new_process = true}, restart);
    expect_pause_from(restart);
  }
  g.on_set_up(ran_for(5s), at(15s));
  expect_pause_from(at(10s));  // a new connection to the same process is no event
  g.on_promoted(at(20s));
  expect_pause_from(at(20s));
  g.on_set_up({.is_identified = true, .promoted = true, .is_new_promotion = true, .uptime = 20s},
              at(30s));
  expect_pause_from(at(30s));
  EXPECT_FALSE(g.on_sample(sample(at(39s), 0s)));
  EXPECT_TRUE(g.on_sample(sample(at(40s), 1h)));
  expect_pause_from(at(40s));
}

TEST(Guard, SuspendsRenewalVotesAtFirstContactButNotBeyondTheGuard) {  // N9
  guard young(both());
  young.on_set_up(ran_for(30s), start);
  EXPECT_EQ(young.current().renewals.until, start + renewal_pause);
  guard older(both());
  older.on_set_up(ran_for(age - 1s), start);
  EXPECT_EQ(older.current().renewals.until, at(1s));
}

TEST(Guard, ExemptsKeptKeysAndAdoptionsOnlyFromBeingUnverified) {  // N9, T3
  guard g(both());
  g.on_set_up({}, start);
  EXPECT_EQ(g.current().renewals.until, start + renewal_pause);
  EXPECT_LE(g.current().renewals.until_if_kept, start);
  EXPECT_LE(g.current().adoptions_until, start);
  EXPECT_FALSE(g.on_sample(sample(start, 0s)));
  EXPECT_TRUE(g.on_sample(sample(at(1s), 1h)));
  g.on_set_up({}, at(2s));
  EXPECT_EQ(g.current().renewals.until, at(2s) + renewal_pause);
  EXPECT_EQ(g.current().renewals.until_if_kept, at(1s) + renewal_pause);
  EXPECT_EQ(g.current().adoptions_until, at(1s) + longest);
}

}  // namespace
}  // namespace redlock::core
