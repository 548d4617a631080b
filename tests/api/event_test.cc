// event, metrics: how events read, and what a histogram counts.

#include "redlock/event.h"

#include <gtest/gtest.h>

#include <set>

#include "redlock/metrics.h"

namespace redlock {
namespace {

using namespace std::chrono_literals;

std::string about(event_kind k, std::optional<failure> why = {}) {
  return event{.kind = k, .resources = {"a", "b\n"}, .lasted = 12345ms, .left = 800us, .why = why}
      .message();
}

TEST(AnEvent, OfALeaseNamesItsResources) {
  EXPECT_EQ(about(event_kind::granted), "a, b\\x0a: granted after 13 s");
  EXPECT_EQ(about(event_kind::waiting, errc::held_by_other),
            "a, b\\x0a: still waiting after 13 s: held by other");
  EXPECT_EQ(about(event_kind::renewal_failed), "a, b\\x0a: not renewed, 0.8 ms left");
  EXPECT_EQ(about(event_kind::expiring), "a, b\\x0a: stop was signalled, 0.8 ms left");
  EXPECT_EQ(about(event_kind::lost), "a, b\\x0a: lost after 13 s");
  EXPECT_EQ(about(event_kind::released), "a, b\\x0a: released after 13 s");
}

TEST(AnEvent, OfANodeSaysWhatIsWrong) {
  node_status n;
  n.node = "10.0.0.1:6379";
  n.state = node_state::down;
  n.last_error = "connection refused";
  EXPECT_EQ((event{.kind = event_kind::node_down, .node = n}.message()),
            "node 10.0.0.1:6379 is down: connection refused");
  n.state = node_state::up;
  EXPECT_EQ((event{.kind = event_kind::node_up, .node = n}.message()),
            "node 10.0.0.1:6379 is up and votes");
  n.no_vote = no_vote_reason::restarted;
  n.no_vote_for = 60s;
  EXPECT_EQ((event{.kind = event_kind::node_guarded, .node = n}.message()),
            "node 10.0.0.1:6379: no vote for another 60.0 s: restarted");
  EXPECT_EQ((event{.kind = event_kind::node_replaced, .node = n}.message()),
            "node 10.0.0.1:6379 is another server process than before");
}

TEST(an_event, of_a_clock_step_suspects_a_slow_wall_clock_of_the_client) {
  node_status n;
  n.no_vote = no_vote_reason::clock_stepped;
  const std::string message = event{.kind = event_kind::node_guarded, .node = n}.message();
  EXPECT_NE(message.find("a lag of the client's clock"), std::string::npos) << message;
}

TEST(an_event, is_a_warning_unless_all_is_well) {
  for (int k = 0; k <= static_cast<int>(event_kind::released); ++k) {
    const auto kind = static_cast<event_kind>(k);
    const bool is_fine =
        kind == event_kind::node_up || kind == event_kind::granted || kind == event_kind::released;
    EXPECT_EQ(event{.kind = kind}.is_warning(), !is_fine) << to_string(kind);
  }
  event up{.kind = event_kind::node_up};
  up.node.warnings = {{"eviction", "it can evict keys"}};
  EXPECT_TRUE(up.is_warning());
}

TEST(EventKind, HasANameForEach) {
  std::set<std::string_view> names;
  for (int k = 0; k <= static_cast<int>(event_kind::released); ++k) {
    names.insert(to_string(static_cast<event_kind>(k)));
  }
  EXPECT_EQ(names.size(), 10U);
  EXPECT_FALSE(names.contains("unknown"));
}

TEST(AHistogram, CountsEachDurationUnderTheNextBound) {
  EXPECT_EQ(histogram::bounds.front(), 100us);
  EXPECT_EQ(histogram::bounds[4], 2ms);
  EXPECT_EQ(histogram::bounds.back(), 100s);
  histogram h;
  for (const auto d : {0ns, 100'000ns, 100'001ns, 100'000'000'000ns, 100'000'000'001ns}) h.add(d);
  EXPECT_EQ(h.counts().front(), 2U);
  EXPECT_EQ(h.counts()[1], 1U);
  EXPECT_EQ(h.counts()[18], 1U);
  EXPECT_EQ(h.counts().back(), 1U);
  EXPECT_EQ(h.total(), 5U);
  EXPECT_DOUBLE_EQ(h.sum().count(), 200.000'200'002);
}

TEST(a_histogram, has_a_sum_beyond_the_range_of_nanoseconds) {
  constexpr std::chrono::seconds century = std::chrono::years{100};
  for (const int sign : {1, -1}) {
    histogram h;
    for (int count = 1; count <= 30; ++count) {
      h.add(sign * century);
      const auto exact = sign * count * century;
      EXPECT_DOUBLE_EQ(h.sum().count(), static_cast<double>(exact.count()));
    }
  }
}

TEST(an_event, of_a_node_that_is_down_gives_the_remedy_for_its_trouble) {
  event e{.kind = event_kind::node_down};
  e.node.node = "a:1";
  e.node.state = node_state::down;
  e.node.last_error = "OOM";
  e.node.cause = {detail::node_trouble::memory, detail::trouble_scope::grants};
  EXPECT_EQ(e.message(), "node a:1 is down: OOM, so free memory or raise maxmemory");
}

}  // namespace
}  // namespace redlock
