// stamp_guard: the guard of a running server that may have lost keys (D10).

#include "core/safety/stamp_guard.h"

#include <gtest/gtest.h>

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

// The server's clock is an hour ahead of the client's, and a guard lasts 11,002 ms.
struct a_stamp : testing::Test {
  static time_point at(nanoseconds t) { return time_point{t}; }
  bool read(std::optional<stamp> value, evictions server, nanoseconds now) {
    return guard.on_read(value, server, {.shown = 1h + now, .sent = at(now), .received = at(now)});
  }
  [[nodiscard]] core::guard::status status() const { return guard.extend({}); }

  const guard_config config{.max_ttl = 10s, .drift_factor = 0.1};
  stamp_guard guard{config, false};
};

TEST_F(a_stamp, admits_only_votes_that_were_sent_after_its_guard) {
  EXPECT_TRUE(read(stamp{1h + 95s}, {0}, 100s));
  EXPECT_EQ(status().until, at(106'002ms));
  EXPECT_EQ(status().adoptions_until, status().until);
  EXPECT_EQ(status().renewals.until, time_point{});
  EXPECT_FALSE(read(stamp{1h + 95s}, {0}, 200s));
  EXPECT_FALSE(guard.admits(at(106'002ms - 1ns)));
  EXPECT_TRUE(guard.admits(at(106'002ms)));
}

TEST_F(a_stamp, that_is_missing_outdated_or_from_the_future_admits_no_vote_however_long_it_stays) {
  for (const auto value :
       {std::optional<stamp>(), {stamp{0ms, 4}}, {stamp{0ms, 6}}, {stamp{3h, 5}}}) {
    read(value, {5}, 100s);
    read(value, {5}, 200s);
    EXPECT_FALSE(guard.admits(at(200s)));
    EXPECT_TRUE(guard.is_outdated());
    EXPECT_EQ(guard.successor().evicted, 5U);
  }
}

TEST_F(a_stamp, is_taken_at_its_word_if_the_server_hides_both_its_policy_and_its_count) {
  read(stamp{0ms, 4}, {}, 100s);
  EXPECT_TRUE(guard.admits(at(100s)));
  read(stamp{0ms, 4}, {.are_possible = true}, 100s);
  EXPECT_FALSE(guard.admits(at(100s)));
  EXPECT_EQ(status().until, never);
}

TEST_F(a_stamp, that_is_missing_was_evicted_only_if_the_count_has_moved_and_the_policy_allows_it) {
  const auto reason_after = [&](evictions server) {
    read(stamp{0ms, 4}, {4}, 100s);
    read({}, server, 100s);
    return status().reason;
  };
  EXPECT_EQ(reason_after({5, true, false}), no_vote_reason::evicted);
  EXPECT_EQ(reason_after({4, true, false}), no_vote_reason::flushed);
  EXPECT_EQ(reason_after({5, true, true}), no_vote_reason::flushed);
}

TEST_F(a_stamp, may_be_missing_beside_a_marker_until_the_first_eviction) {
  guard = stamp_guard(config, true);
  read({}, {0}, 100s);
  EXPECT_TRUE(guard.admits(at(100s)));
  read({}, {1}, 100s);
  EXPECT_FALSE(guard.admits(at(100s)));
  EXPECT_EQ(status().reason, no_vote_reason::evicted);
}

TEST_F(a_stamp, needs_reviews_only_while_it_is_guarded_or_the_count_has_moved) {
  read(stamp{1h + 95s}, {0}, 100s);
  EXPECT_TRUE(guard.needs_review({0}, at(106s)));
  EXPECT_FALSE(guard.needs_review({0}, at(107s)));
  EXPECT_TRUE(guard.needs_review({1}, at(107s)));
}

}  // namespace
}  // namespace redlock::core
