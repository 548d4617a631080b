// lease_validity: its transitions, and the races between them.

#include "api/lease/lease_validity.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>
#include <vector>

namespace redlock::detail {
namespace {

using validity_state = lease_validity::state;

constexpr clock::time_point not_held{};
constexpr validity_state final_states[] = {validity_state::lost, validity_state::released,
                                           validity_state::detached, validity_state::dropped};

clock::time_point tick(clock::rep n) { return clock::time_point{clock::duration{n}}; }

clock::time_point poll_at(lease_validity& v, clock::rep now) {
  return v.poll([now] { return tick(now); });
}

TEST(lease_validity, is_not_held_before_the_grant) {
  lease_validity v;
  EXPECT_EQ(poll_at(v, 1), not_held);
  EXPECT_FALSE(v.extend(tick(10)));
  EXPECT_EQ(v.current(), validity_state::pending);
  EXPECT_FALSE(v.has_ended());
}

TEST(lease_validity, expires_at_the_deadline_without_the_loop) {  // C4
  lease_validity v;
  v.grant(tick(10));
  EXPECT_EQ(poll_at(v, 9), tick(10));
  EXPECT_EQ(v.current(), validity_state::held);
  EXPECT_EQ(poll_at(v, 10), not_held);
  EXPECT_EQ(v.current(), validity_state::expired);
  EXPECT_FALSE(v.has_ended());
}

TEST(lease_validity, an_extension_returns_the_previous_deadline) {
  lease_validity v;
  v.grant(tick(10));
  EXPECT_EQ(v.extend(tick(20)), tick(10));
  EXPECT_EQ(poll_at(v, 15), tick(20));
}

TEST(lease_validity, nothing_revives_an_expired_lease) {  // N4
  lease_validity v;
  v.grant(tick(10));
  ASSERT_EQ(poll_at(v, 10), not_held);
  EXPECT_FALSE(v.extend(tick(20)));
  v.grant(tick(20));
  EXPECT_EQ(poll_at(v, 5), not_held);
  EXPECT_TRUE(v.end(validity_state::lost));
}

TEST(lease_validity, the_first_end_is_final) {  // R4, R5
  for (const validity_state how : final_states) {
    lease_validity v;
    v.grant(tick(10));
    EXPECT_TRUE(v.end(how));
    for (const validity_state again : final_states) EXPECT_FALSE(v.end(again));
    EXPECT_FALSE(v.extend(tick(20)));
    v.grant(tick(20));
    EXPECT_EQ(poll_at(v, 1), not_held);
    EXPECT_EQ(v.deadline(), not_held);
    EXPECT_EQ(v.current(), how);
    EXPECT_TRUE(v.has_ended());
  }
}

TEST(lease_validity, an_end_that_needs_a_held_lease_fails_once_a_thread_has_seen_the_expiry) {
  lease_validity v;
  v.grant(tick(10));
  EXPECT_EQ(poll_at(v, 10), not_held);
  EXPECT_FALSE(v.end(validity_state::released, /*only_if_held=*/true));
  EXPECT_TRUE(v.end(validity_state::released));
}

TEST(lease_validity, a_deadline_before_the_epoch_is_not_taken_for_a_state) {
  lease_validity v;
  v.grant(tick(-4));
  EXPECT_EQ(v.current(), validity_state::expired);
}

TEST(lease_validity, a_poll_does_not_overwrite_an_extension_that_came_first) {
  lease_validity v;
  v.grant(tick(10));
  const auto extend_while_reading_the_clock = [&v] {
    static_cast<void>(v.extend(tick(20)));
    return tick(15);
  };
  EXPECT_EQ(v.poll(extend_while_reading_the_clock), tick(20));
}

// Calls both functions for every lease, on two threads that meet before each call.
template <class F, class G>
void race_on_each(std::vector<lease_validity>& leases, F first, G second) {
  for (lease_validity& v : leases) v.grant(tick(10));
  std::atomic<std::size_t> arrivals = 0;
  const auto run = [&](auto call) {
    for (std::size_t i = 0; i < leases.size(); ++i) {
      ++arrivals;
      for (int spins = 0; arrivals < 2 * (i + 1); ++spins) {
        if (spins > 1000) std::this_thread::yield();
      }
      call(i);
    }
  };
  const std::jthread other([&] { run(first); });
  run(second);
}

constexpr std::size_t races = 2000;

TEST(lease_validity, either_the_extension_or_the_expiry_wins_a_race) {  // N4
  std::vector<lease_validity> leases(races);
  std::vector<int> extended(races);
  std::vector<int> seen_held(races);
  race_on_each(
      leases, [&](std::size_t i) { extended[i] = leases[i].extend(tick(20)).has_value(); },
      [&](std::size_t i) { seen_held[i] = poll_at(leases[i], 15) != not_held; });
  for (std::size_t i = 0; i < races; ++i) {
    ASSERT_EQ(extended[i], seen_held[i]);
    ASSERT_EQ(leases[i].current(), extended[i] ? validity_state::held : validity_state::expired);
  }
}

TEST(lease_validity, exactly_one_end_wins_a_race) {
  std::vector<lease_validity> leases(races);
  std::vector<int> lost(races);
  std::vector<int> released(races);
  race_on_each(
      leases, [&](std::size_t i) { lost[i] = leases[i].end(validity_state::lost); },
      [&](std::size_t i) { released[i] = leases[i].end(validity_state::released); });
  for (std::size_t i = 0; i < races; ++i) {
    ASSERT_NE(lost[i], released[i]);
    ASSERT_EQ(leases[i].current(), lost[i] ? validity_state::lost : validity_state::released);
  }
}

}  // namespace
}  // namespace redlock::detail
