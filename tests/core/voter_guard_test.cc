// voter_guard: when the vote of a Sentinel group or a hash slot counts. Rules V4 to V7.

#include "core/safety/voter_guard.h"

#include <gtest/gtest.h>

#include "core/safety/node_table.h"
#include "core/setting.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

class a_voter_guard : public ::testing::Test {
 protected:
  using task = voter_guard::marker_action;
  static constexpr milliseconds server_time = 1'000'000s;
  static constexpr marker old_marker{{20, 30, 5}, server_time - 1h};

  a_voter_guard() { confirm(5); }

  void confirm(std::uint64_t epoch) { guard_.on_owner({{10, epoch}, now_ + 3s, now_}); }
  // The server's clock shows server_time at the start.
  [[nodiscard]] clock_sample sample() const { return {server_time + (now_ - start), now_, now_}; }
  bool read(std::optional<marker> m) { return guard_.on_marker(server_, m, sample()).counts; }
  [[nodiscard]] guard::status vote() const { return guard_.current(server_, {}, now_); }
  task next_task() { return guard_.next_action(server_, watch_, now_); }

  guard_config config_{.max_ttl = 60s, .max_clock_offset = 1s};
  time_point now_ = start;
  server_identity server_{10, 20, 30};
  const marker_watch* watch_ = nullptr;
  voter_guard guard_{config_};
};

TEST_F(a_voter_guard, CountsVotesOnlyUnderAMarkerThatWasKnownBeforeThem) {
  EXPECT_EQ(vote().ownership, owner_guard::unmarked);
  EXPECT_FALSE(read(old_marker));
  EXPECT_LT(vote().until, now_);
  EXPECT_TRUE(read(old_marker));
  EXPECT_FALSE(read(marker{old_marker.of, old_marker.written + 1ms})) << "flushed and rewritten";
}

TEST_F(a_voter_guard, VoidsVotesUnderAMarkerThatIsMissingForeignOrFromTheFuture) {
  const milliseconds written = old_marker.written;
  for (const std::optional<marker> wrong : {std::optional<marker>(),
                                            {marker{{21, 30, 5}, written}},
                                            {marker{{20, 31, 5}, written}},
                                            {marker{{20, 30, 4}, written}},
                                            {marker{{20, 30, 6}, written}},
                                            {marker{old_marker.of, server_time + 1ms}},
                                            {marker{old_marker.of, milliseconds::max()}}}) {
    read(old_marker);
    EXPECT_FALSE(read(wrong));
    EXPECT_FALSE(read(wrong));
    EXPECT_EQ(vote().ownership, owner_guard::unmarked);
    EXPECT_EQ(vote().renewals.until_if_kept, never);
  }
}

TEST_F(a_voter_guard, VoidsVotesThatAreProcessedAfterTheConfirmationHasEnded) {
  read(old_marker);
  now_ += 3s - 1ns;
  EXPECT_TRUE(read(old_marker));
  now_ += 1ns;
  EXPECT_FALSE(read(old_marker));
  EXPECT_EQ(vote().ownership, owner_guard::unconfirmed);
  EXPECT_EQ(vote().adoptions_until, never);
}

TEST_F(a_voter_guard, GivesNoVoteAndNoMarkerToAnotherServerAtTheAddress) {
  server_.id = 11;
  read(old_marker);
  EXPECT_FALSE(read(old_marker));
  EXPECT_EQ(vote().ownership, owner_guard::unconfirmed);
  read({});
  EXPECT_EQ(next_task(), task::none);
}

TEST_F(a_voter_guard, WaitsOutThePreviousOwnerAndItsLeases) {
  read(marker{old_marker.of, server_time - 2001ms});
  const time_point written = now_ - 2s;
  EXPECT_EQ(vote().ownership, owner_guard::new_owner);
  EXPECT_EQ(vote().until, written + 63s + 632ms);
  EXPECT_EQ(vote().adoptions_until, vote().until);
  EXPECT_EQ(vote().renewals.until, written + 8s + 82ms);
  EXPECT_EQ(vote().renewals.until_if_kept, vote().renewals.until);
}

TEST_F(a_voter_guard, AddsTheWindowToTheGuardAfterAClockStep) {
  read(old_marker);
  const guard::status clock{
      no_vote_reason::clock_stepped, now_ + 61s, now_ + 61s, {now_ + 5s, now_ + 5s}};
  const guard::status longer = guard_.current(server_, clock, now_);
  EXPECT_EQ(longer.reason, no_vote_reason::clock_stepped);
  EXPECT_GT(longer.adoptions_until, now_ + 64s);
  EXPECT_GT(longer.renewals.until_if_kept, now_ + 8s);
}

TEST_F(a_voter_guard, StillNeedsWitnessesAndAMarkerWithoutTheRestartGuard) {
  config_.restarts = false;
  EXPECT_EQ(vote().until, never);
  read(marker{old_marker.of, server_time});
  EXPECT_LE(vote().until, now_);
  now_ += 3s;
  EXPECT_EQ(vote().until, never);
}

TEST_F(a_voter_guard, ReadsFirstThenWritesAndRepeatsNeitherAtOnce) {
  EXPECT_EQ(next_task(), task::read_marker);
  EXPECT_EQ(next_task(), task::none);
  read({});
  EXPECT_EQ(next_task(), task::write_marker);
  read({});
  EXPECT_EQ(next_task(), task::none);
  now_ += 800ms;
  EXPECT_EQ(next_task(), task::write_marker);
  read(old_marker);
  now_ += 800ms;
  EXPECT_EQ(next_task(), task::none);
}

TEST_F(a_voter_guard, WritesNoMarkerWithoutTheWitnessesOrThePermission) {
  guard_.on_owner({{10, 5}, now_ + 3s});
  read({});
  EXPECT_EQ(next_task(), task::read_marker);
  confirm(5);
  config_.writes_markers = false;
  now_ += 800ms;
  EXPECT_EQ(next_task(), task::read_marker);
}

TEST_F(a_voter_guard, DoesNotReplaceANewerMarkerOnTheStrengthOfOlderPolls) {
  read(old_marker);
  now_ += 100ms;
  read(marker{{20, 30, 6}, server_time});
  EXPECT_NE(next_task(), task::write_marker);
  confirm(6);
  EXPECT_EQ(next_task(), task::none);
  EXPECT_EQ(vote().ownership, owner_guard::new_owner);
}

// The guard has found old_marker valid. V11.
class a_watched_marker : public a_voter_guard {
 protected:
  a_watched_marker() {
    read(old_marker);
    next_task();
  }
  task task_for_epoch(std::uint64_t epoch) {
    now_ += 800ms;
    confirm(epoch);
    return task_after_read();
  }
  task task_after_read() {
    EXPECT_EQ(next_task(), task::read_marker);
    EXPECT_FALSE(read(old_marker));
    return next_task();
  }
};

TEST_F(a_watched_marker, is_carried_over_to_a_new_replication_id) {
  const marker_watch none;
  watch_ = &none;
  server_.replication = 31;
  EXPECT_EQ(task_after_read(), task::carry_over);
  EXPECT_EQ(guard_.carry_deadline(), server_time + 800ms);
  EXPECT_FALSE(read(marker{{20, 31, 5}, old_marker.written}));
  EXPECT_LT(vote().until, now_);
}

TEST_F(a_watched_marker, is_carried_over_to_a_new_epoch_of_the_sentinels) {
  EXPECT_EQ(task_for_epoch(0), task::carry_over);
}

TEST_F(a_watched_marker, is_replaced_after_a_promotion_or_a_missed_sample) {
  server_.replication = 31;
  server_.master_since = now_;
  EXPECT_EQ(task_after_read(), task::write_marker);
}

TEST_F(a_watched_marker, is_replaced_after_a_gap_in_the_confirmations) {
  now_ += 2200ms;
  EXPECT_EQ(task_for_epoch(6), task::write_marker);
}

TEST_F(a_watched_marker, is_replaced_during_a_failover) {
  guard_.on_owner({.of = {10, 6},
                   .confirmed_until = now_ + 3s,
                   .named_by_others_since = now_,
                   .is_failing_over = true});
  EXPECT_EQ(task_after_read(), task::write_marker);
}

TEST_F(a_watched_marker, is_not_brought_back_over_a_fresh_one) {
  server_.replication = 31;
  read(marker{old_marker.of, server_time});
  EXPECT_EQ(next_task(), task::write_marker);
}

TEST_F(a_watched_marker, of_a_slot_gets_a_new_epoch_once_its_watch_is_verified) {
  marker_watch watch{.since = now_};
  watch_ = &watch;
  EXPECT_EQ(task_for_epoch(6), task::verify_watch);
  watch.until = now_;
  EXPECT_EQ(next_task(), task::carry_over);
  EXPECT_EQ(task_for_epoch(7), task::write_marker) << "verified before that epoch was seen";
}

TEST_F(a_watched_marker, of_a_slot_is_replaced_if_its_watch_began_after_the_last_poll) {
  const marker_watch watch{.since = now_ + 1ns};
  watch_ = &watch;
  EXPECT_EQ(task_for_epoch(6), task::write_marker);
}

TEST(a_server_table, restarts_the_watch_of_a_master_at_a_promotion_or_a_missed_sample) {  // V11
  server_table servers({guard_config{}});
  servers.on_introduced(0, 20);
  servers.on_set_up(0, {.replication = 30, .uptime = 0s, .id = 10}, {1s, start, start}, {}, start);
  EXPECT_TRUE(servers.on_role(0, 31, false, start + 800ms, start + 900ms).has_changed);
  EXPECT_EQ(servers.identity(0).master_since, start);
  servers.on_role(0, 31, false, start + 1600ms, start + 2400ms);
  EXPECT_EQ(servers.identity(0).master_since, start + 2400ms);
  servers.on_role(0, 32, true, start + 2500ms, start + 2500ms);
  EXPECT_EQ(servers.identity(0).master_since, start + 2500ms);
}

TEST_F(a_voter_guard, TakesThePlaceOfTheRestartGuardInANodeTable) {
  server_table servers({config_});
  node_table table(servers, 1);
  const nanoseconds wall = sample().shown - now_.time_since_epoch();
  const auto set_up = [&](server_id s) {
    servers.on_introduced(s, 20);
    return servers.on_set_up(s, {.replication = 30, .promoted = true, .uptime = 0s, .id = 10},
                             sample(), wall, now_);
  };
  table.set_route(0, {0, &guard_, true});
  table.update(set_up(0), now_);
  EXPECT_EQ(table.known(), node_availability{.connecting = {0}}) << "it has had no command";

  read(old_marker);
  table.set_route(0, {0, &guard_, false});
  table.update({}, now_);
  EXPECT_EQ(table.known(), node_availability{.up = {0}});

  const server_id other = servers.add(0);
  set_up(other);
  table.set_route(0, {other, &guard_, false});
  EXPECT_EQ(table.update({}, now_).connected, node_set{0}) << "V8";

  EXPECT_EQ(table.next_timer(), now_ + 3s);
  EXPECT_TRUE(table.update({}, now_ + 3s).has_changed);
  EXPECT_EQ(table.known(), (node_availability{.up = {0}, .guarded = {0}}));

  table.set_route(0, {other, &guard_, true});
  table.update({}, now_ + 3s);
  EXPECT_EQ(table.known(), (node_availability{.connecting = {0}, .guarded = {0}}))
      << "earlier commands may still be answered";
}

}  // namespace
}  // namespace redlock::core
