// The schedules of `redlock fault random`, played against a model of the masters' votes.

#include "faults/random_faults.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace redlock::tool {
namespace {

using namespace std::chrono_literals;

std::vector<episode> first_hour(const sandbox_shape& shape, std::uint64_t seed) {
  random_faults schedule(shape, seed);
  std::vector<episode> all;
  while (all.empty() || all.back().end < 1h) all.push_back(schedule.next());
  return all;
}

bool is_loss(const fault& f) { return f.verb == fault_verb::flush || f.verb == fault_verb::evict; }

// Returns the largest share of the time, from the start to any moment after the first 10 s, in
// which the client on `route` lacks a quorum.
double worst_share_without_quorum(const std::vector<episode>& all, const sandbox_shape& shape,
                                  const std::string& route) {
  constexpr auto step = 100ms;
  constexpr auto node_timeout = 200ms;
  std::vector<std::vector<bool>> is_out(shape.masters, std::vector<bool>(2h / step));
  for (const episode& e : all) {
    for (const fault& f : e.faults) {
      const bool is_harmless = f.verb == fault_verb::disconnect ||
                               (f.verb == fault_verb::delay && f.delay < node_timeout) ||
                               (f.verb == fault_verb::pause && e.end - e.start < node_timeout);
      if (is_harmless || (!f.routes.empty() && f.routes.front() != route)) continue;
      const bool forgets = f.verb == fault_verb::kill || f.verb == fault_verb::restart;
      const auto back = e.end + (forgets      ? shape.guard + 1s
                                 : is_loss(f) ? shape.loss_guard + 1s
                                              : 0s);
      for (const unsigned n : f.servers) {
        std::fill(is_out.at(n - 1).begin() + e.start / step, is_out[n - 1].begin() + back / step,
                  true);
      }
    }
  }
  double worst = 0;
  int without = 0;
  for (int t = 0; t < 1h / step; ++t) {
    const auto voters = std::ranges::count_if(
        is_out, [t](const auto& m) { return !m[static_cast<std::size_t>(t)]; });
    if (voters <= shape.masters / 2) ++without;
    if (t * step > 10s) worst = std::max(worst, without / (t + 1.0));
  }
  return worst;
}

TEST(random_faults, take_the_quorum_away_sometimes_but_for_at_most_a_third_of_the_time) {
  for (const unsigned masters : {1U, 2U, 3U, 4U, 7U}) {
    for (const auto guard : {0s, 12s, 62s}) {
      for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        sandbox_shape shape{masters, guard, std::max(guard, 12s)};
        if (seed > 1) shape.routes = {"a", "b"};
        const double share = worst_share_without_quorum(first_hour(shape, seed), shape, "a");
        EXPECT_GT(share, 0.05) << masters << " masters, guard " << guard.count() << ", " << seed;
        EXPECT_LT(share, 0.34) << masters << " masters, guard " << guard.count() << ", " << seed;
      }
    }
  }
}

TEST(random_faults, use_all_verbs_and_have_a_text_that_repeats_them) {
  for (const bool has_routes : {false, true}) {
    sandbox_shape shape{5, 12s, 12s};
    if (has_routes) shape.routes = {"a", "b"};
    std::set<fault_verb> verbs;
    std::chrono::milliseconds previous_end{0};
    for (const episode& e : first_hour(shape, 1)) {
      EXPECT_LT(std::exchange(previous_end, e.end), e.start);
      for (const fault& f : e.faults) {
        verbs.insert(f.verb);
        const fault read = fault_in(fault_text(f));
        EXPECT_EQ(std::tie(read.verb, read.servers, read.routes, read.delay),
                  std::tie(f.verb, f.servers, f.routes, f.delay));
      }
    }
    EXPECT_EQ(verbs.size(), has_routes ? 8U : 5U);
  }
}

TEST(random_faults, restart_no_durable_master_within_a_guard_of_its_loss) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    std::vector<std::chrono::milliseconds> guarded_until(4);
    for (const episode& e : first_hour({3, 0s, 68s}, seed)) {
      const fault& f = e.faults.front();
      for (const unsigned n : f.servers) {
        if (is_loss(f)) guarded_until.at(n) = e.end + 68s;
        const bool restarts = f.verb == fault_verb::kill || f.verb == fault_verb::restart;
        EXPECT_FALSE(restarts && e.start < guarded_until.at(n)) << seed;
      }
    }
  }
}

TEST(random_faults, depend_only_on_the_seed_and_the_shape) {
  const auto text_of = [](std::uint64_t seed) {
    std::string text;
    for (const episode& e : first_hour({3, 12s, 12s, {"a"}}, seed)) {
      text += std::to_string(e.start.count()) + fault_text(e.faults.front());
    }
    return text;
  };
  EXPECT_EQ(text_of(7), text_of(7));
  EXPECT_NE(text_of(7), text_of(8));
}

}  // namespace
}  // namespace redlock::tool
