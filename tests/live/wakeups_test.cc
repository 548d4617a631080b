// A release wakes the waiter that can enter, and surplus wake-ups cost little.

#include <array>
#include <deque>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kinds.h"
#include "support/bare_connection.h"
#include "support/documented_rights.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

// A client that subscribes to all channels of a node, as a monitoring tool might.
class pattern_subscriber {
 public:
  explicit pattern_subscriber(const redis_server& node) : connection_(node.port()) {
    exchange("PSUBSCRIBE *\r\n", "psubscribe");
  }

  // The raw messages that were published since the last call.
  std::string take_messages() { return exchange("PING\r\n", "pong"); }

 private:
  std::string exchange(std::string_view command, std::string_view expected) {
    connection_.write(command);
    return connection_.read_until(expected);
  }

  bare_connection connection_;
};

// The parameter says whether the writer waits in the upgrader's manager.
class an_upgrader : public testing::TestWithParam<bool> {};

// A poll would get the lock too, only later. So the test also looks for the wake-up, and
// starts again if a poll came first.
TEST_P(an_upgrader, is_woken_ahead_of_a_writer_that_waits_for_it) {
  masters nodes(1);
  pattern_subscriber monitor(nodes[0]);
  const auto round = [&] {
    EXPECT_TRUE(wait_for_subscribers(nodes, 0));
    nodes[0].command({"FLUSHALL"});
    lock_manager upgrading(nodes.options());
    lock_manager reading(nodes.options());
    lock_manager writing(nodes.options());
    lease own_read = lock_request{.shared = true, .owner = "me"}.try_in(upgrading).get().value();
    lease other_read = read_request.try_in(reading).get().value();
    pending<lease> writer = enqueue(nodes, plain_request.wait_in(GetParam() ? upgrading : writing));
    pending<lease> upgrader = enqueue(nodes, lock_request{.owner = "me"}.wait_in(upgrading));
    EXPECT_TRUE(wait_for_subscribers(nodes, GetParam() ? 1 : 2));

    EXPECT_TRUE(succeeded(other_read.release()));
    lease upgraded = upgrader.take().value();
    EXPECT_FALSE(writer.ended());
    const std::string_view base = upgraded.token().substr(0, upgraded.token().find('.'));
    const bool was_woken = monitor.take_messages().find(base) != std::string::npos;

    EXPECT_TRUE(succeeded(upgraded.release()));
    EXPECT_TRUE(succeeded(own_read.release()));
    EXPECT_TRUE(succeeded(writer.take()));
    return was_woken;
  };
  EXPECT_TRUE(eventually(round)) << "no wake-up named the upgrader";
}

INSTANTIATE_TEST_SUITE_P(writer_in, an_upgrader, testing::Bool(), [](const auto& test) {
  return test.param ? "the_same_manager" : "another_manager";
});

// A request that excludes the others of its kind, whatever their `client` number.
lock_request exclusive_request(const std::string& kind, std::size_t client) {
  return {.owner = kind == "owner" ? numbered_owner(client) : "",
          .permits = kind == "permit" ? 1U : 0U};
}

class dead_waiters : public testing::TestWithParam<std::tuple<std::string, std::string>> {};

TEST_P(dead_waiters, are_skipped_by_one_release_despite_a_pattern_subscriber) {
  constexpr std::size_t dead_count = 3;
  const auto& [kind, acl] = GetParam();
  masters nodes(1);
  const pattern_subscriber monitor(nodes[0]);
  const std::vector<std::string> all_rights{"~*", "&*", "+@all"};
  options restricted = nodes.options();
  restricted.nodes = {as_user(nodes[0], acl == "all_rights" ? all_rights : documented_rights())};
  lock_manager holder(restricted);
  lease held = must(exclusive_request(kind, 0).try_in(holder).get());

  paths route(nodes);
  std::deque<lock_manager> doomed;
  for (std::size_t i = 1; i <= dead_count; ++i) {
    lock_manager& locks = doomed.emplace_back(route.options());
    static_cast<void>(enqueue(nodes, exclusive_request(kind, i).wait_in(locks)));
  }
  const std::vector<std::string> dead_entries = places(nodes);
  lock_manager survivor(restricted);
  pending<lease> waiter = enqueue(nodes, exclusive_request(kind, dead_count + 1).wait_in(survivor));
  ASSERT_TRUE(wait_for_subscribers(nodes, dead_count + 1));
  route[0].refuse();
  ASSERT_TRUE(wait_for_subscribers(nodes, 1));

  ASSERT_TRUE(succeeded(held.release()));
  for (const std::string& entry : places(nodes)) {
    EXPECT_EQ(std::ranges::count(dead_entries, entry), 0) << "a dead waiter is still queued";
  }
  EXPECT_TRUE(succeeded(waiter.take()));
  route[0].accept();  // lets the managers close without a timeout
}

INSTANTIATE_TEST_SUITE_P(kinds, dead_waiters,
                         testing::Combine(testing::Values("plain", "owner", "permit"),
                                          testing::Values("all_rights", "documented_acl")),
                         [](const auto& test) {
                           return std::get<0>(test.param) + "_with_" + std::get<1>(test.param);
                         });

class a_flood_of_wakeups : public testing::TestWithParam<std::string> {};

TEST_P(a_flood_of_wakeups, causes_few_attempts) {
  masters nodes(1);
  lock_manager holder(nodes.options());
  lock_manager waiting(nodes.options());
  lease held = must(exclusive_request(GetParam(), 0).try_in(holder).get());
  pending<lease> waiter = enqueue(nodes, exclusive_request(GetParam(), 1).wait_in(waiting));
  ASSERT_TRUE(wait_for_subscribers(nodes, 1));
  const std::string channel = nodes[0].command({"PUBSUB", "CHANNELS"}).items.at(0).text;
  const std::string entry = places(nodes).at(0);
  const std::string wakeup =
      entry.substr(0, entry.find(' ')).append(" 1 0 0 0 ").append(key_of("r"));

  const auto start = clock::now();
  const std::uint64_t before = waiting.metrics().attempts;
  for (int i = 0; i < 1500; ++i) nodes[0].command({"PUBLISH", channel, wakeup});
  const std::uint64_t attempts = waiting.metrics().attempts - before;
  // A burst, and then the rate of a spinning waiter. A slow machine only raises this limit.
  const auto spins = (clock::now() - start) / lock_options{}.spin_interval;
  EXPECT_LE(attempts, 40 + static_cast<std::uint64_t>(spins));

  EXPECT_FALSE(waiter.ended());
  ASSERT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(succeeded(waiter.take()));
}

INSTANTIATE_TEST_SUITE_P(kinds, a_flood_of_wakeups, testing::Values("plain", "owner", "permit"),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace redlock::live
