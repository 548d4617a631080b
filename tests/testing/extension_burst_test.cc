// More renewals and last extensions at once than the nodes can answer within a node timeout (A2).

#include <algorithm>
#include <string>
#include <vector>

#include "burst.h"

namespace redlock::testing {
namespace {

enum class extension { renew, renew_with_ttl, release_after };

// Its leases take many round trips of 40 ms to extend.
struct a_burst_of_extensions : on_cluster, ::testing::WithParamInterface<extension> {
  static constexpr std::size_t count = 800;

  a_burst_of_extensions() {
    const lock_options o{.ttl = 30s, .renewal = renewal::manual()};
    for (std::size_t i = 0; i < count; ++i) {
      leases.push_back(locks.acquire(std::to_string(i), o).value());
    }
    nodes.advance(10s);
  }
  void delay_all(nanoseconds by) {
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.delay(node, by);
  }
  void extend_all() {
    for (lease& one : leases) {
      calls.emplace_back(GetParam() == extension::renew            ? one.renew_async()
                         : GetParam() == extension::renew_with_ttl ? one.renew_async(30s + 1ms)
                                                                   : one.release_after_async(30s));
    }
  }
  [[nodiscard]] std::size_t ended_with(std::optional<errc> code) const {
    return static_cast<std::size_t>(std::ranges::count_if(calls, [code](const auto& call) {
      return call.has_ended() && error_of(call.outcome()) == code;
    }));
  }
  // The call at the end of the burst, once its key would have expired without it.
  [[nodiscard]] bool last_key_is_extended() {
    delay_all(0ms);
    nodes.advance(start + 35s - nodes.now());
    return error_of(rival.acquire(std::to_string(count - 1))) == errc::held_by_other;
  }

  std::vector<lease> leases;
  std::vector<started<void>> calls;
};

INSTANTIATE_TEST_SUITE_P(of_each_kind, a_burst_of_extensions,
                         ::testing::Values(extension::renew, extension::renew_with_ttl,
                                           extension::release_after));

TEST_P(a_burst_of_extensions, does_not_time_itself_out) {
  delay_all(40ms);
  extend_all();
  nodes.advance(3s);
  EXPECT_EQ(ended_with(std::nullopt), count);
  EXPECT_TRUE(last_key_is_extended());
}

TEST_P(a_burst_of_extensions, does_not_delay_the_renewals_of_a_shorter_lease) {
  const lease brief = locks.acquire("brief", {.ttl = 200ms}).value();
  delay_all(40ms);
  extend_all();
  nodes.advance(3s);
  EXPECT_TRUE(brief.held());
}

TEST_P(a_burst_of_extensions, waits_for_the_slower_node_of_the_only_quorum) {
  nodes.delay(0, 1h);
  nodes.delay(1, 40ms);
  extend_all();
  nodes.advance(3s);
  EXPECT_EQ(ended_with(std::nullopt), count);
}

TEST_P(a_burst_of_extensions, fails_within_two_node_timeouts_once_a_quorum_is_silent) {
  delay_all(40ms);
  extend_all();
  nodes.advance(60ms);
  nodes.delay(0, 1h);
  nodes.delay(1, 1h);
  nodes.advance(20ms + 2 * nodes.options().node_timeout);  // the last replies arrive after 20 ms
  EXPECT_GT(ended_with(errc::no_quorum), 0U);
  EXPECT_EQ(ended_with(errc::no_quorum) + ended_with(std::nullopt), count);
}

struct a_burst_of_last_extensions : a_burst_of_extensions {};

INSTANTIATE_TEST_SUITE_P(only, a_burst_of_last_extensions,
                         ::testing::Values(extension::release_after));

TEST_P(a_burst_of_last_extensions, reaches_a_slow_minority) {  // R6
  nodes.delay(2, 40ms);
  extend_all();
  nodes.advance(3s);
  EXPECT_EQ(ended_with(std::nullopt), count);
  delay_all(0ms);
  const lock_status last = rival.inspect(std::to_string(count - 1)).value();
  EXPECT_GT(last.nodes[2].ttl, 25s);
}

TEST_P(a_burst_of_last_extensions, waits_for_a_slow_minority_only_while_the_keys_last) {
  nodes.advance(leases.back().remaining() - 100ms);
  nodes.delay(2, 40ms);
  extend_all();
  nodes.advance(100ms + 2 * nodes.options().node_timeout);
  EXPECT_EQ(ended_with(std::nullopt), count);
}

TEST_P(a_burst_of_last_extensions, is_sent_at_once_when_the_manager_closes) {
  delay_all(40ms);
  extend_all();
  (void)locks.close().get();
  EXPECT_TRUE(last_key_is_extended());
}

}  // namespace
}  // namespace redlock::testing
