// vote_gate: rules D4 and V5.

#include "core/safety/vote_gate.h"

#include <gtest/gtest.h>

namespace redlock::core {
namespace {

struct a_vote_gate : testing::Test {
  using verdicts = std::vector<std::pair<char, answer>>;

  auto deliver() {
    return [this](char vote, answer a) { delivered.emplace_back(vote, a); };
  }
  verdicts after_clock(bool has_stepped = false) {
    gate.on_clock(
        has_stepped, [](voter_id, const auto& read) { return read.has_value(); }, deliver());
    return std::exchange(delivered, {});
  }
  std::vector<voter_id> markers_to_read() {
    std::vector<voter_id> all;
    gate.begin_check([&](voter_id v) { all.push_back(v); });
    return all;
  }

  vote_gate<char> gate{true, true};
  verdicts delivered;
};

TEST_F(a_vote_gate, holds_every_yes_that_sets_or_extends_a_key) {
  for (const verb what : {verb::acquire, verb::renew, verb::refill, verb::raise}) {
    EXPECT_TRUE(vote_gate<char>(true, false).must_hold(what, answer::yes));
    EXPECT_TRUE(vote_gate<char>(false, true).must_hold(what, answer::yes));
    EXPECT_FALSE(vote_gate<char>(false, false).must_hold(what, answer::yes));
    EXPECT_EQ(gate.must_hold(what, answer::refused), what == verb::acquire);
  }
  EXPECT_FALSE(gate.must_hold(verb::release, answer::yes));
}

TEST_F(a_vote_gate, reads_each_marker_once_for_each_check) {
  gate.on_written(verb::release, 1);
  EXPECT_FALSE(gate.is_check_due());
  for (int check = 0; check < 2; ++check) {
    gate.on_written(verb::acquire, 7);
    gate.on_written(verb::renew, 2);
    gate.on_written(verb::renew, 7);
    EXPECT_TRUE(gate.is_check_due());
    EXPECT_EQ(markers_to_read(), (std::vector<voter_id>{7, 2}));
    EXPECT_FALSE(gate.is_check_due());
  }
}

TEST_F(a_vote_gate, judges_each_vote_by_its_own_marker) {
  gate.hold(0, 'a');
  gate.hold(1, 'b');
  gate.hold(2, 'c');
  gate.on_marker(0, marker{});
  gate.on_marker(1, std::nullopt);
  EXPECT_EQ(after_clock(),
            (verdicts{{'a', answer::yes}, {'b', answer::guarded}, {'c', answer::error}}));
}

TEST_F(a_vote_gate, voids_the_votes_before_a_clock_step) {
  gate.hold(0, 'a');
  gate.on_marker(0, marker{});
  EXPECT_EQ(after_clock(true), (verdicts{{'a', answer::guarded}}));
}

TEST_F(a_vote_gate, uses_no_marker_of_an_earlier_check) {
  gate.hold(0, 'a');
  gate.on_marker(0, marker{});
  gate.on_clock_error(deliver());
  gate.hold(0, 'b');
  EXPECT_EQ(after_clock(), (verdicts{{'a', answer::error}, {'b', answer::error}}));
}

TEST_F(a_vote_gate, counts_no_vote_if_the_connection_ends_during_the_check) {
  gate.hold(0, 'a');
  gate.on_marker(0, marker{});
  gate.on_marker(1, marker{});
  gate.on_written(verb::acquire, 3);
  const auto disconnect = [this](voter_id, const auto&) {
    gate.on_disconnected(deliver());
    return true;
  };
  gate.on_clock(false, disconnect, deliver());
  EXPECT_EQ(delivered, (verdicts{{'a', answer::unreachable}}));
  EXPECT_TRUE(markers_to_read().empty());
}

}  // namespace
}  // namespace redlock::core
