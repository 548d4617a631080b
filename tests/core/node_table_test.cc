// server_table and node_table: who takes commands, who has a vote, who leads, and who is the same
// server. Rules D1 to D4, W2.

#include "core/safety/node_table.h"

#include <gtest/gtest.h>

#include "core/setting.h"
#include "core/waiting/lead.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

constexpr guard_config both{.max_ttl = 60s, .max_clock_offset = 1s};
constexpr std::uint64_t key = hash_of("redlock:r");

// Three nodes, of which a test sets up those that it is about.
class NodeTable : public ::testing::Test {
 protected:
  node_table::effects review(const server_table::effects& e = {}) { return table_.update(e, now_); }
  node_table::effects set_up(node_id n, std::uint64_t process, std::chrono::seconds uptime = 24h,
                             nanoseconds ahead = 0ns) {
    servers_.on_introduced(n, process);
    return review(servers_.on_set_up(n, {.replication = process, .uptime = uptime}, sample(ahead),
                                     0ns, now_));
  }
  node_table::effects show(node_id n, nanoseconds ahead) {
    return review(servers_.on_clock(n, sample(ahead), 0ns, now_));
  }
  node_table::effects take_down(node_id n, answer why) { return review(servers_.on_down(n, why)); }
  [[nodiscard]] clock_sample sample(nanoseconds ahead) const {
    return {.shown = now_.time_since_epoch() + ahead, .sent = now_, .received = now_};
  }

  server_table servers_{std::vector(3, both)};
  node_table table_{servers_, 3};
  queue_nodes queues_{{1, 2, 3}};
  time_point now_ = start;
};

TEST_F(NodeTable, TakesANodeForFreshUntilItsFirstSetUpHasEnded) {
  EXPECT_EQ(table_.known().connecting, node_set::first(3));
  EXPECT_TRUE(set_up(0, 7).has_changed);
  EXPECT_TRUE(take_down(1, answer::unreachable).has_changed);
  EXPECT_EQ(table_.known().up, node_set{0});
  EXPECT_EQ(table_.known().connecting, node_set{2});
}

TEST_F(NodeTable, KnowsWhyANodeIsAway) {
  take_down(0, answer::denied);
  take_down(1, answer::duplicate);
  take_down(2, answer::replica);
  EXPECT_EQ(table_.known().denied, node_set{0});
  EXPECT_EQ(table_.known().duplicate, node_set{1});
  EXPECT_EQ(table_.known().replica, node_set{2});
  EXPECT_EQ(table_.down_reason(2), answer::replica);
  take_down(0, answer::unreachable);
  EXPECT_TRUE(table_.known().denied.empty());
  set_up(2, 7);
  EXPECT_TRUE(table_.known().replica.empty());
}

TEST_F(NodeTable, GivesARestartedNodeItsVoteBackWhenItsTimeHasCome) {  // D3
  set_up(0, 7, 10s);
  EXPECT_EQ(table_.known().guarded, node_set{0});
  const time_point until = table_.guard_status(0).until;
  ASSERT_GT(until, now_ + 50s);
  EXPECT_EQ(table_.next_timer(), until);
  now_ = until - 1ns;
  EXPECT_FALSE(review().has_changed);
  now_ = until;
  EXPECT_TRUE(review().has_changed);
  EXPECT_TRUE(table_.known().guarded.empty());
}

TEST_F(NodeTable, TellsTheTimeThatMostNodesShow) {  // F1
  constexpr nanoseconds ours = 7s;
  EXPECT_EQ(servers_.wall_ahead(ours, now_), ours) << "nobody was seen";
  set_up(0, 7, 24h, 1h);
  set_up(1, 8, 24h, 2s);
  EXPECT_EQ(servers_.wall_ahead(ours, now_), 2s);
  set_up(2, 9, 24h, 1s);
  EXPECT_EQ(servers_.wall_ahead(ours, now_), 2s);
}

TEST_F(NodeTable, NoticesAnotherProcessBehindANodeWhateverItsUptime) {  // D3
  set_up(0, 7);
  take_down(0, answer::unreachable);
  set_up(0, 7);
  EXPECT_TRUE(table_.known().guarded.empty());
  take_down(0, answer::unreachable);
  set_up(0, 8);
  EXPECT_EQ(table_.known().guarded, node_set{0});
}

TEST_F(NodeTable, GuardsANodeThatWasPromotedOnTheSameConnection) {  // D3
  set_up(0, 7);
  EXPECT_TRUE(review(servers_.on_role(0, 9, true, now_, now_)).has_changed);
  EXPECT_EQ(table_.guard_status(0).reason, no_vote_reason::promoted);
}

TEST_F(NodeTable, LooksAtEachClockMoreOftenThanOnceASecondAndNotAgainBeforeAnAnswer) {  // D4
  set_up(0, 7);
  EXPECT_EQ(servers_.next_timer(), now_ + sample_every);
  now_ = servers_.next_timer();
  EXPECT_EQ(servers_.on_timer(now_).to_sample, server_list{0});
  EXPECT_EQ(servers_.next_timer(), never);
  EXPECT_TRUE(servers_.on_timer(now_ + 10s).to_sample.empty());
  show(0, 0ns);
  EXPECT_EQ(servers_.next_timer(), now_ + sample_every);
  now_ = servers_.next_timer();
  servers_.on_timer(now_);
  servers_.on_no_clock(0);
  EXPECT_EQ(servers_.next_timer(), now_ + sample_every) << "it did not say";
  take_down(0, answer::unreachable);
  EXPECT_EQ(servers_.next_timer(), never);
}

TEST_F(NodeTable, TellsOfAClockThatWentForwardAndLooksAtItAtOnce) {  // D4
  for (const node_id n : node_set::first(3)) set_up(n, 7U + n);
  now_ += 300ms;
  EXPECT_TRUE(show(1, 0ns).stepped.empty());
  now_ += 300ms;
  const node_table::effects e = show(1, 5s);
  EXPECT_EQ(e.stepped, node_set{1});
  EXPECT_TRUE(e.has_changed);
  EXPECT_EQ(table_.known().guarded, node_set{1});
  EXPECT_EQ(servers_.next_timer(), now_);
}

TEST_F(NodeTable, ComparesAClockThatNobodyWatchedWithThoseOfTheOthers) {  // D4
  set_up(0, 7, 24h, 30ms);
  set_up(1, 8, 24h, -30ms);
  EXPECT_EQ(set_up(2, 9, 24h, 5s).stepped, node_set{2});
  EXPECT_EQ(table_.known().guarded, node_set{2});
}

TEST_F(NodeTable, ComparesAClockAgainThatItHadToWaitFor) {  // D4
  set_up(0, 7);
  set_up(1, 8);
  servers_.on_introduced(2, 9);
  clock_sample slow = sample(1700ms);
  slow.received += 800ms;
  now_ += 800ms;
  EXPECT_TRUE(servers_.on_set_up(2, {.uptime = 24h}, slow, 0ns, now_).stepped.empty());
  now_ += 50ms;
  EXPECT_EQ(show(2, 1700ms).stepped, node_set{2});
  EXPECT_TRUE(show(2, 1700ms).stepped.empty()) << "once";
}

TEST_F(NodeTable, LeadsWithTheSameNodeWhateverItsPlaceInTheList) {  // W2
  server_table others(std::vector(3, both));
  node_table other(others, 3);
  for (const node_id n : node_set::first(3)) {
    set_up(n, 7U + n);
    const auto mirrored = static_cast<node_id>(2 - n);
    others.on_introduced(mirrored, 7U + n);
    other.update(others.on_set_up(mirrored, {}, sample(0ns), 0ns, now_), now_);
  }
  EXPECT_EQ(*queues_.lead_of(key, table_), 2 - *queues_.lead_of(key, other));
}

TEST_F(NodeTable, ComparesANewClockWithThoseSampledSoFar) {  // D4
  EXPECT_TRUE(set_up(0, 7, 24h, 9s).stepped.empty()) << "there is nothing to compare it with";
  EXPECT_EQ(set_up(1, 8, 24h, 1s).stepped, node_set{0});
}

TEST_F(NodeTable, ComparesASingleNodeWithTheClientsWallClock) {  // D4
  for (const nanoseconds wall : {nanoseconds{7s}, nanoseconds{9s}}) {
    server_table single({both});
    const auto e = single.on_set_up(0, {.uptime = 24h}, sample(9s), wall, now_);
    EXPECT_EQ(e.stepped.empty(), wall == 9s);
  }
}

TEST_F(NodeTable, ComparesAClustersFirstMasterWithTheWallClockUntilItHasASecond) {  // D4, V9
  for (const nanoseconds second : {nanoseconds{0s}, nanoseconds{9s}}) {
    server_table cluster({both});
    const server_id other = cluster.add(0);
    cluster.on_set_up(0, {.uptime = 24h, .id = 1}, sample(9s), 0s, now_);
    EXPECT_EQ(cluster.guard_status(0).reason, no_vote_reason::clock_stepped);
    EXPECT_GT(cluster.guard_status(0).until, now_ + 60s);
    EXPECT_TRUE(cluster.is_ahead_of_client(0));
    cluster.on_set_up(other, {.uptime = 24h, .id = 2}, sample(second), 0s, now_);
    EXPECT_EQ(cluster.guard_status(0).until > now_, second == 0s)
        << "else the client's clock is behind";
    EXPECT_FALSE(cluster.is_ahead_of_client(0));
  }
}

// One server, whose clock is 2 s ahead of the client's wall clock at the first contact.
class LoneServer : public ::testing::Test {
 protected:
  LoneServer() { EXPECT_TRUE(steps_on_set_up(7)); }

  // These two return true if the sample counts as a step. The gap is so long that only the
  // comparison with the wall clock can find one.
  bool steps_on_set_up(std::uint64_t process) {
    now_ += gap;
    servers_.on_introduced(0, process);
    server_table::server info;
    if (process != 0) info.uptime = 24h;
    return !servers_.on_set_up(0, info, sample(0s, 0s), wall_, now_).stepped.empty();
  }
  bool steps_after(nanoseconds pause, nanoseconds request = 0s, nanoseconds reply = 0s) {
    now_ += pause;
    return !servers_.on_clock(0, sample(request, reply), wall_, now_).stepped.empty();
  }
  [[nodiscard]] clock_sample sample(nanoseconds request, nanoseconds reply) const {
    const time_point read = now_ - reply;
    return {.shown = read.time_since_epoch() + clock_, .sent = read - request, .received = now_};
  }

  static constexpr nanoseconds gap = 100s;
  server_table servers_{{both}};
  nanoseconds clock_ = 2s;
  nanoseconds wall_ = 0s;
  time_point now_ = start;
};

TEST_F(LoneServer, IsGuardedOnlyOnceForASteadyLead) {  // D4
  const time_point until = servers_.guard_status(0).until;
  EXPECT_GT(until, now_ + 60s);
  EXPECT_FALSE(steps_after(1200ms)) << "during the guard";
  EXPECT_FALSE(steps_after(gap));
  EXPECT_FALSE(steps_on_set_up(7));
  EXPECT_EQ(servers_.guard_status(0).until, until);
}

TEST_F(LoneServer, IsGuardedIfItsLeadGrowsInAGap) {  // D4
  clock_ += 1s;
  EXPECT_FALSE(steps_after(gap)) << "within max_clock_offset";
  clock_ += 1001ms;
  EXPECT_TRUE(steps_after(gap));
  EXPECT_GT(servers_.guard_status(0).until, now_ + 60s);
  EXPECT_FALSE(steps_after(gap));
}

TEST_F(LoneServer, KeepsALeadThatGrewWhileItWasWatched) {  // D4
  wall_ -= 5s;
  EXPECT_FALSE(steps_after(800ms));
  EXPECT_FALSE(steps_after(gap));
}

TEST_F(LoneServer, LosesALeadThatShrank) {  // D4
  wall_ += 2s;
  EXPECT_FALSE(steps_after(800ms));
  clock_ += 2s;
  EXPECT_TRUE(steps_after(gap));
}

TEST_F(LoneServer, IsNotGuardedWhenAFastWallClockIsSetRight) {  // D4
  wall_ = clock_ + 5s;
  EXPECT_FALSE(steps_after(800ms));
  wall_ = clock_;
  EXPECT_FALSE(steps_after(gap));
}

TEST_F(LoneServer, StartsAnewWithAnotherOrAnUnknownProcess) {  // D4
  EXPECT_TRUE(steps_on_set_up(8));
  EXPECT_TRUE(steps_on_set_up(0));
}

TEST_F(LoneServer, KeepsItsLeadThroughSlowSamples) {  // D4
  EXPECT_FALSE(steps_after(gap, 0s, 3s));
  EXPECT_FALSE(steps_after(gap, 3s, 0s));
  EXPECT_FALSE(steps_after(gap));
}

TEST_F(LoneServer, HidesNoStepBehindASlowSample) {  // D4
  clock_ += 1800ms;
  EXPECT_FALSE(steps_after(gap, 3s, 900ms));
  EXPECT_TRUE(steps_after(gap));
}

TEST_F(LoneServer, IsGuardedOnlyOnceIfAllItsSamplesAreSlow) {  // D4
  clock_ += 2s;
  EXPECT_TRUE(steps_after(gap, 100ms, 100ms));
  EXPECT_FALSE(steps_after(gap, 100ms, 100ms));
  for (int i = 0; i < 80; ++i) ASSERT_FALSE(steps_after(800ms, 100ms, 100ms));
  wall_ -= 5s;
  EXPECT_FALSE(steps_after(800ms, 100ms, 100ms));
  EXPECT_FALSE(steps_after(gap, 100ms, 100ms));
}

TEST_F(NodeTable, LeadsWithNobodyWhoCannotKeepAQueue) {  // W2, G3
  for (const node_id n : node_set::first(3)) set_up(n, 7U + n);
  const node_id first = *queues_.lead_of(key, table_);
  queues_.silent = {first};
  const node_id second = *queues_.lead_of(key, table_);
  EXPECT_NE(second, first);
  queues_.forbidden = {second};
  const node_id third = *queues_.lead_of(key, table_);
  EXPECT_NE(third, second);
  take_down(third, answer::unreachable);
  EXPECT_EQ(queues_.lead_of(key, table_), std::nullopt);
  queues_.silent = {};
  EXPECT_EQ(queues_.lead_of(key, table_), first);
}

TEST_F(NodeTable, KnowsAServerUnderTheFirstOfItsNodesAlsoWhileThatIsDown) {  // D1
  set_up(0, 7);
  take_down(0, answer::unreachable);
  servers_.on_introduced(2, 7);
  EXPECT_EQ(servers_.check_registration(2, {}, 0).duplicate_of, 0);
  EXPECT_TRUE(servers_.check_registration(0, {}, 0).is_accepted());
  servers_.on_introduced(0, 8);
  EXPECT_TRUE(servers_.check_registration(2, {}, 0).is_accepted());
}

TEST_F(NodeTable, TakesAServerFromTheNodesBehindOnceNobodyAsksIt) {  // D1
  set_up(1, 7);
  set_up(2, 7);
  servers_.on_introduced(0, 7);
  EXPECT_TRUE(servers_.check_registration(0, {}, 0).is_accepted());
  EXPECT_EQ(servers_.check_registration(0, {}, 0).displaced, (server_list{1, 2}));
  const server_table::registration later = servers_.check_registration(0, {2}, 4);
  EXPECT_FALSE(later.is_accepted());
  EXPECT_EQ(later.still_used_by, 2);
  EXPECT_EQ(later.displaced, server_list{1});
  EXPECT_EQ(servers_.check_registration(0, {1}, 4).displaced, server_list{});
  EXPECT_EQ(servers_.check_registration(0, {1}, 5).displaced, server_list{1}) << "not for ever";
  take_down(1, answer::duplicate);
  take_down(2, answer::duplicate);
  EXPECT_TRUE(servers_.check_registration(0, {1}, 0).displaced.empty());
}

TEST_F(NodeTable, TakesANodeThatIsAwayForADuplicateWhileItsServerIsUpAsAnother) {  // D1
  set_up(2, 7);
  take_down(2, answer::unreachable);
  EXPECT_TRUE(table_.known().duplicate.empty());
  servers_.on_introduced(0, 7);
  EXPECT_TRUE(servers_.may_have_voted_for_later_entry(0));
  set_up(0, 7);
  EXPECT_EQ(table_.known().duplicate, node_set{2});
  take_down(0, answer::unreachable);
  EXPECT_TRUE(table_.known().duplicate.empty());
}

TEST_F(NodeTable, RemembersWhatItKnowsOfAServerUnderAnotherNode) {  // D1, D4
  for (const node_id n : node_set::first(3)) set_up(n, 7U + n);
  now_ += 300ms;
  show(2, 5s);
  take_down(2, answer::unreachable);
  now_ += 300ms;
  set_up(0, 9, 24h, 5s);
  EXPECT_EQ(table_.guard_status(0).reason, no_vote_reason::clock_stepped);
}

TEST_F(NodeTable, TakesNoTwoServersForOneThatDoNotSayWhoTheyAre) {  // D1
  for (const node_id n : node_set::first(3)) set_up(n, 0);
  EXPECT_TRUE(servers_.check_registration(2, {}, 0).is_accepted());
  EXPECT_TRUE(servers_.check_registration(0, {}, 0).displaced.empty());
}

}  // namespace
}  // namespace redlock::core
