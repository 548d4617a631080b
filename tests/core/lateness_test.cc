#include "core/waiting/lateness.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

// Three healthy nodes that are 10 ms away, and a limit of 100 ms.
struct late_case {
  lease_config config{.nodes = 3, .quorum = 2, .node_timeout = 500ms, .ttl = 30s};
  std::array<node_pace, 3> nodes{
      {{10ms, 10ms, 0ms, 200ms}, {10ms, 10ms, 0ms, 200ms}, {10ms, 10ms, 0ms, 200ms}}};
  lateness_facts facts{.config = config,
                       .limit = {{.start = time_point{1s}, .end = time_point{1100ms}}},
                       .now = time_point{1100ms},
                       .nodes = nodes,
                       .eligible = node_set::first(3),
                       .votes = {3, 2}};

  void leave(nanoseconds time) { facts.now = facts.limit.end - time; }
  void set_down(node_id n) {
    facts.eligible.erase(n);
    facts.votes.cast(n, vote::fault, answer::unreachable);
  }
  void refuse() {
    facts.votes.cast(0, vote::yes, answer::yes);
    facts.votes.cast(1, vote::no, answer::refused);
  }
};

using change = std::function<void(late_case&)>;

TEST(lateness, leaves_an_acquire_the_round_trips_that_it_needs) {
  const struct {
    const char* name;
    change given;
    nanoseconds needed;
  } table[] = {
      {"any acquire", [](late_case&) {}, 15ms},
      {"a slow minority", [](late_case& c) { c.nodes[0].recent = 80ms; }, 15ms},
      {"a slow majority", [](late_case& c) { c.nodes[0].recent = c.nodes[1].recent = 20ms; }, 30ms},
      {"a stall", [](late_case& c) { c.nodes[0].recent = c.nodes[1].recent = 500ms; }, 0ms},
      {"no quorum", [](late_case& c) { c.set_down(0), c.set_down(1); }, 0ms},
      {"a busy manager", [](late_case& c) { c.facts.margin = 0.5; }, 20ms},
      {"a join", [](late_case& c) { c.facts.joins_first = true, c.facts.margin = 0.5; }, 30ms},
      {"a set that has begun", [](late_case& c) { c.facts.set.has_begun = true; }, 10ms},
      {"a fenced set", [](late_case& c) { c.facts.set.is_fenced = true; }, 25ms},
      {"one later resource", [](late_case& c) { c.facts.set.resources_after = 1; }, 45ms},
      {"five later resources", [](late_case& c) { c.facts.set.resources_after = 5; }, 85ms},
  };
  for (const auto& row : table) {
    late_case c;
    row.given(c);
    c.leave(row.needed + 1ns);
    EXPECT_EQ(judge_lateness(c.facts).cause, late_cause::none) << row.name;
    c.leave(row.needed);
    EXPECT_NE(judge_lateness(c.facts).cause, late_cause::none) << row.name;
  }
}

TEST(lateness, has_a_cause_at_any_time_if_the_acquire_must_end) {
  late_case c;
  c.leave(90ms);
  c.facts.must_end = true;
  EXPECT_EQ(judge_lateness(c.facts).cause, late_cause::overload);
}

TEST(lateness, names_the_best_evidence) {
  using enum late_cause;
  const change held_here = [](late_case& c) { c.facts.is_held_here = true; };
  const change was_refused = [](late_case& c) { c.facts.last_result = errc::held_by_other; };
  const change had_no_quorum = [](late_case& c) { c.facts.last_result = errc::no_quorum; };
  const change renews = [](late_case& c) { c.facts.acquires = false; };
  const change one_down = [](late_case& c) { c.set_down(2); };
  const change one_silent = [](late_case& c) { c.nodes[0].silence = 50ms; };
  const change one_quiet = [](late_case& c) { c.nodes[0].silence = 49ms; };
  const change one_distant = [](late_case& c) { c.nodes[0].recent = 40ms; };
  const change one_suspected = [](late_case& c) { c.nodes[0].suspicion = 49ms; };
  const change one_slow = [](late_case& c) { c.nodes[0].last = 100ms; };
  const change one_very_slow = [](late_case& c) { c.nodes[0].last = 125ms; };
  const change two_owe = [](late_case& c) { c.facts.owing = node_set::first(2); };
  const change is_busy = [](late_case& c) { c.facts.is_overloaded = true; };
  const change is_refused = [](late_case& c) { c.refuse(); };
  const change one_refuses = [](late_case& c) { c.facts.votes.cast(1, vote::no, answer::refused); };
  const change is_behind = [](late_case& c) { c.facts.is_behind_holder = true; };
  const change set_failed = [](late_case& c) { c.facts.set.has_setback = true; };
  const struct {
    std::vector<change> given;
    late_cause expected;
  } table[] = {
      {{}, overload},
      {{held_here}, own_lease},
      {{held_here, had_no_quorum}, own_lease},
      {{held_here, one_down, one_silent}, own_lease},
      {{held_here, was_refused}, last_result},
      {{held_here, renews}, overload},
      {{had_no_quorum, is_refused}, last_result},
      {{was_refused, one_down, one_silent}, last_result},
      {{one_down}, overload},
      {{one_silent}, overload},
      {{one_down, one_silent}, outage},
      {{one_down, one_quiet}, overload},
      {{one_down, one_quiet, one_suspected}, outage},
      {{one_down, one_silent, one_distant}, overload},
      {{one_down, one_slow}, outage},
      {{one_down, one_slow, is_busy}, overload},
      {{one_down, one_very_slow, is_busy}, outage},
      {{one_down, one_silent, is_behind}, outage},
      {{is_refused}, refusal},
      {{is_refused, renews}, overload},
      {{one_refuses}, overload},
      {{is_behind, two_owe}, others_first},
      {{is_behind, renews}, overload},
      {{two_owe}, outage},
      {{two_owe, is_busy}, overload},
      {{set_failed}, setback},
      {{set_failed, two_owe}, setback},
      {{set_failed, held_here}, own_lease},
      {{set_failed, had_no_quorum}, last_result},
      {{set_failed, is_refused}, refusal},
      {{set_failed, is_behind}, others_first},
  };
  for (const auto& row : table) {
    late_case c;
    for (const change& one : row.given) one(c);
    EXPECT_EQ(judge_lateness(c.facts).cause, row.expected) << "row " << &row - table;
  }
}

TEST(lateness, lists_the_late_nodes_of_an_outage) {
  late_case c;
  c.set_down(2);
  c.nodes[0].silence = 60ms;
  const ballot votes = judge_lateness(c.facts).votes;
  EXPECT_EQ(votes.said(0), answer::timed_out);
  EXPECT_EQ(votes.pending(), node_set{1});
  EXPECT_EQ(votes.said(2), answer::unreachable);
}

TEST(a_leave_plan, keeps_time_for_the_leave_and_one_attempt) {
  const time_point end{1s};
  const auto plan = [](time_point wait_end, time_point limit_end, std::size_t after = 0) {
    return plan_leave({wait_end, limit_end, 20ms, 8ms, {.resources_after = after}});
  };
  EXPECT_EQ(plan(end, never).at, end - 33ms);
  EXPECT_EQ(plan(never, end).at, end - 33ms);
  EXPECT_EQ(plan(end, end, 1).at, end - 93ms);
  EXPECT_EQ(plan(never, never).at, never);
  EXPECT_EQ(plan_leave({.wait_end = end}).at, never) << "no round trip is known";

  EXPECT_FALSE(plan(end, never).may_give_up);
  EXPECT_FALSE(plan(end, end + 26ms).may_give_up);
  EXPECT_TRUE(plan(end, end + 25ms).may_give_up);
  EXPECT_TRUE(plan(never, end).may_give_up);
}

TEST(an_old_waiter, lets_a_newer_one_go_first_only_if_that_has_twice_the_time) {
  const wait_span oldest{time_point{0ms}, time_point{100ms}};
  const auto yields = [&](nanoseconds newest_end, nanoseconds now) {
    return lets_newer_go_first(oldest, {time_point{now}, time_point{newest_end}}, time_point{now});
  };
  EXPECT_TRUE(yields(141ms, 60ms));
  EXPECT_FALSE(yields(140ms, 60ms));
  EXPECT_FALSE(yields(10s, 50ms));
  EXPECT_FALSE(lets_newer_go_first({}, {}, time_point{1h}));
}

}  // namespace
}  // namespace redlock::core
