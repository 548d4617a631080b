// The waiters that inspect() finds in the queues.

#include <deque>

#include "on_cluster.h"

namespace redlock::testing {
namespace {

struct waiter_hints : on_cluster {
  lock_manager& client(std::string name, bool has_wakeups = true) {
    options o = nodes.options();
    o.client_name = std::move(name);
    o.wakeups = has_wakeups;
    return clients.emplace_back(std::move(o));
  }
  // Starts an acquire, and lets a second pass.
  void wait(operation<lease> acquire) {
    waits.emplace_back(std::move(acquire));
    nodes.advance(1s);
  }
  [[nodiscard]] lock_status seen() { return rival.inspect("r").value(); }
  [[nodiscard]] static long seconds_of(std::optional<std::chrono::milliseconds> time) {
    return std::chrono::round<std::chrono::seconds>(time.value()).count();
  }

  lease held = locks.acquire("r").value();
  std::deque<lock_manager> clients;
  std::deque<started<lease>> waits;
};

TEST_F(waiter_hints, are_empty_for_an_uncontended_lock) {
  EXPECT_EQ(seen().waiting, 0U);
  EXPECT_TRUE(seen().waiters.empty());
  EXPECT_EQ(seen().longest_wait(), std::nullopt);
}

TEST_F(waiter_hints, name_every_kind_of_waiter_in_order_with_its_wait) {
  election vote(client("host"), "r", {.value = "candidate"});
  wait(client("plain r").acquire_async("r", {.wait = 1h, .fenced = true}));
  wait(client("reader").acquire_shared_async("r", {.wait = 1h}));
  wait(client("permit").acquire_async("r", {.wait = 1h, .permits = 4}));
  wait(client("owner").acquire_async("r", {.wait = 1h, .owner = "me"}));
  wait(client("set").acquire_async({"q", "r"}, {.wait = 1h}));
  wait(client("poller", false).acquire_async("r", {.wait = 1h}));
  wait(vote.campaign_async());
  nodes.advance(3s);

  const lock_status status = seen();
  std::string text;
  for (const lock_waiter& one : status.waiters) {
    text.append(one.client).append(one.shared ? " shared " : " ");
    text.append(std::to_string(one.permits)).append(" ");
    text.append(std::to_string(seconds_of(one.waited))).append(", ");
  }
  EXPECT_EQ(text,
            "plain r 0 10, reader shared 0 9, permit 4 8, owner 0 7, set 0 6, poller 0 5, "
            "candidate 0 4, ");
  EXPECT_EQ(status.waiting, 7U);
  EXPECT_EQ(seconds_of(status.longest_wait()), 10);
}

TEST_F(waiter_hints, count_a_manager_once_with_its_longest_wait) {
  lock_manager& busy = client("busy");
  for (int i = 0; i < 3; ++i) wait(busy.acquire_async("r", {.wait = 1h, .permits = 4}));
  for (int i = 0; i < 3; ++i) wait(busy.acquire_async("r", {.wait = 1h}));
  wait(client("busy").acquire_async("r", {.wait = 1h}));
  EXPECT_EQ(seen().waiting, 2U);
  EXPECT_EQ(seconds_of(seen().waiters.at(0).waited), 7);
}

TEST_F(waiter_hints, include_the_time_in_a_local_queue) {
  lock_manager& busy = client("busy");
  wait(busy.acquire_async("r", {.wait = 10s}));
  wait(busy.acquire_async("r", {.wait = 1h}));
  nodes.advance(19s);
  EXPECT_EQ(seconds_of(seen().longest_wait()), 20);
}

TEST_F(waiter_hints, count_the_waiters_beyond_those_that_are_listed) {
  for (std::size_t i = 0; i < waiters_seen_max + 3; ++i) {
    waits.emplace_back(client(std::to_string(i)).acquire_async("r", {.wait = 1h}));
  }
  nodes.advance(1s);
  EXPECT_EQ(seen().waiters.size(), waiters_seen_max);
  EXPECT_EQ(seen().waiting, waiters_seen_max + 3);
}

TEST_F(waiter_hints, end_with_the_wait) {
  wait(client("impatient").acquire_async("r", {.wait = 3s}));
  wait(client("served").acquire_async("r", {.wait = 1h}));
  nodes.advance(2s);
  EXPECT_EQ(seen().waiters.at(0).client, "served");
  ASSERT_TRUE(held.release());
  nodes.advance(1s);
  EXPECT_EQ(seen().holder(), "served");
  EXPECT_EQ(seen().waiting, 0U);
}

TEST_F(waiter_hints, keep_their_time_whichever_node_fails) {
  wait(client("web").acquire_async("r", {.wait = 1h}));
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    nodes.stop(node);
    nodes.advance(5s);
    EXPECT_EQ(seen().waiting, 1U);
    EXPECT_EQ(seconds_of(seen().longest_wait()),
              seconds_of(std::chrono::round<std::chrono::milliseconds>(elapsed())));
    nodes.start(node);
    nodes.advance(10s);
  }
}

TEST_F(waiter_hints, are_absent_if_no_node_answers) {
  stop_all();
  EXPECT_EQ(seen().waiting, std::nullopt);
}

}  // namespace
}  // namespace redlock::testing
