// What events and metrics tell an operator about guards, long waits, max_hold and elections.

#include <algorithm>
#include <string>
#include <vector>

#include "redlock/election.h"
#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct an_operator : on_cluster {
  options logging() {
    options o = nodes.options();
    o.on_event = [this](const event& e) { log.push_back(e); };
    return o;
  }

  std::vector<event> log;
  lock_manager observed{logging()};
};

TEST_F(an_operator, sees_when_a_guard_ends) {
  nodes.advance(1s);
  nodes.restart(1);
  nodes.advance(55s);
  ASSERT_EQ(log.back().kind, event_kind::node_guarded);
  const std::string name = log.back().node.node;
  log.clear();
  nodes.advance(15s);
  ASSERT_EQ(log.size(), 1U);
  EXPECT_EQ(log[0].message(), "node " + name + " is up and votes");
  EXPECT_FALSE(log[0].is_warning());
}

TEST_F(an_operator, sees_when_the_cause_of_a_long_wait_changes_and_only_then) {
  const lease held = rival.acquire("r").value();
  const started waiter(observed.acquire_async("r", {.wait = 1h}));
  nodes.advance(330s);  // the next regular report comes at 640 s
  const auto causes_within = [&](nanoseconds time) {
    log.clear();
    nodes.advance(time);
    std::vector<errc> causes;
    for (const event& e : log) {
      if (e.kind == event_kind::waiting) causes.push_back(e.why.value().code());
    }
    return causes;
  };
  EXPECT_TRUE(causes_within(60s).empty());
  nodes.cut_off(observed);
  EXPECT_EQ(causes_within(10s), std::vector{errc::no_quorum});
  EXPECT_TRUE(causes_within(60s).empty());
  nodes.reconnect(observed);
  EXPECT_EQ(causes_within(20s), std::vector{errc::held_by_other});
}

TEST_F(an_operator, is_told_to_wait_only_by_an_acquire_without_a_wait) {
  const auto advises_waiting = [](const std::string& message) {
    EXPECT_NE(message.find("no new locks for another"), message.npos) << message;
    return message.find("so retry") != message.npos;
  };
  nodes.advance(1s);
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes.restart(i);
  nodes.advance(2s);
  EXPECT_TRUE(advises_waiting(observed.acquire("r").error().message()));
  log.clear();
  EXPECT_FALSE(advises_waiting(observed.acquire("r", {.wait = 30s}).error().message()));
  nodes.advance(1s);
  std::erase_if(log, [](const event& e) { return e.kind != event_kind::waiting; });
  ASSERT_FALSE(log.empty());
  for (const event& e : log) EXPECT_FALSE(advises_waiting(e.message()));
}

TEST_F(an_operator, gets_no_warning_from_a_standby_until_the_nodes_fail) {
  const lease term = election(rival, "e").campaign().value();
  const started standby(election(observed, "e").campaign_async());
  const auto warnings_within = [&](nanoseconds time) {
    log.clear();
    nodes.advance(time);
    EXPECT_GT(std::ranges::count(log, event_kind::waiting, &event::kind), 0);
    return std::ranges::count_if(
        log, [](const event& e) { return e.kind == event_kind::waiting && e.is_warning(); });
  };
  EXPECT_EQ(warnings_within(100s), 0);
  stop_all();
  EXPECT_GT(warnings_within(10s), 0);
}

TEST_F(an_operator, is_told_what_was_seen_at_a_loss) {
  const lease deleted = observed.acquire("r").value();
  nodes.lose("r");
  const lease cut = observed.acquire("s").value();
  nodes.advance(5s);
  stop_all();
  nodes.advance(10s);
  EXPECT_TRUE(deleted.why().value().message().ends_with(
      "the key is missing; likely causes: a forced release, a flush, an eviction"))
      << deleted.why()->message();
  EXPECT_TRUE(cut.why().value().message().starts_with("the lease was lost: its time ran out; "))
      << cut.why()->message();
}

TEST_F(an_operator, does_not_find_max_hold_among_the_faults_of_the_nodes) {
  const lease hung = observed.acquire("r", {.ttl = 2s, .max_hold = 5s}).value();
  nodes.advance(6s);
  const lease cut = observed.acquire("s", {.ttl = 2s, .max_hold = 1min}).value();
  EXPECT_EQ(observed.metrics().reached_max_hold, 1U);
  EXPECT_EQ(observed.metrics().ran_out, 0U);
  stop_all();
  nodes.advance(3s);
  EXPECT_EQ(observed.metrics().reached_max_hold, 1U);
  EXPECT_EQ(observed.metrics().ran_out, 1U);
}

TEST_F(an_operator, sees_the_elections_apart_from_other_locks) {
  const lease plain = observed.acquire("r").value();
  election first(observed, "led");
  election theirs(rival, "wanted");
  election second(observed, "wanted");
  const lease term = first.campaign().value();
  const lease their_term = theirs.campaign().value();
  const started standby(second.campaign_async());
  nodes.advance(1s);
  const std::vector<local_lock> all = observed.elections();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(std::tuple(all[0].resource, all[0].leases, all[0].waiters), std::tuple("led", 1U, 0U));
  EXPECT_EQ(std::tuple(all[1].resource, all[1].leases, all[1].waiters),
            std::tuple("wanted", 0U, 1U));
}

}  // namespace
}  // namespace redlock::testing
