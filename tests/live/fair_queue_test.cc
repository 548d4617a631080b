// Those who wait for one resource in many processes: in which order they get it, and what is left
// of their queue. What happens to it when something breaks is in fair_queue_faults_test.cc.

#include "support/fair_queue.h"

#include <algorithm>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "hammer.h"
#include "kinds.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

class waiters_on : public testing::TestWithParam<std::size_t> {};

// A waiter that stalls loses its turn, so testing/fair_order_test.cc tests the order.
TEST_P(waiters_on, n_nodes_are_all_served) {
  masters nodes(GetParam());
  connected_manager holder(nodes.options());
  lease held = must(holder.acquire("r"));
  crowd all(nodes);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(all.join());
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(all.is_served());
  EXPECT_TRUE(nodes.become_empty());
}

TEST_P(waiters_on, n_nodes_that_have_to_look_are_served) {
  masters nodes(GetParam());
  connected_manager holder(nodes.options());
  lease held = must(holder.acquire("r"));
  options o = nodes.options();
  o.wakeups = false;
  crowd all(nodes);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(all.join(o, {.wait = wait_forever}));
  EXPECT_EQ(wakeup_connections(nodes), 0U);
  ASSERT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(all.is_served());
  EXPECT_TRUE(nodes.become_empty());
  EXPECT_EQ(wakeup_connections(nodes), 0U);
}

TEST(a_waiter, listens_to_servers_that_have_no_client_command) {
  masters nodes(1, {.arguments = {"--rename-command", "CLIENT", ""}});
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", {.wait = patience}));
  lock_manager other(nodes.options());
  const pending<lease> waiter(other.acquire_async("r", {.wait = wait_forever}));
  EXPECT_TRUE(eventually([&] {
    return nodes[0].command({"PUBSUB", "CHANNELS"}).items.size() == 1;
  }));
}

INSTANTIATE_TEST_SUITE_P(count, waiters_on, testing::Values(1U, 3U, 5U));

// One holds it, and one waits.
class two_clients : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(all_up(holder_));
    held_.emplace(holder_.acquire("r", {.ttl = 60s, .renewal = renewal::manual()}));
    ASSERT_TRUE(succeeded(*held_));
    ASSERT_TRUE(all_.join());
    lead_ = lead_of(nodes_);
  }
  [[nodiscard]] redis_server& lead() { return nodes_[lead_]; }
  [[nodiscard]] redis_server& other() { return nodes_[(lead_ + 1) % 3]; }
  [[nodiscard]] result<void> release() { return (*held_)->release(); }
  [[nodiscard]] result<std::string> detach() { return (*held_)->detach(); }

  masters nodes_{3};
  lock_manager holder_{nodes_.options()};
  crowd all_{nodes_};

 private:
  std::optional<result<lease>> held_;
  std::size_t lead_ = 0;
};

TEST_F(two_clients, of_whom_one_is_called_by_the_release_of_the_other) {
  const std::size_t before = lead().calls("publish");  // the set-up tries that, too
  ASSERT_TRUE(succeeded(release()));
  EXPECT_TRUE(all_.is_served());
  EXPECT_EQ(lead().calls("publish"), before + 1);
}

TEST_F(two_clients, of_whom_one_is_called_by_whoever_gives_back_the_token_of_the_other) {
  const result<std::string> token = detach();
  ASSERT_TRUE(succeeded(token));
  const std::size_t before = lead().calls("publish");
  ASSERT_TRUE(succeeded(holder_.release("r", *token)));
  EXPECT_TRUE(all_.is_served());
  EXPECT_EQ(lead().calls("publish"), before + 1);
}

// A call in vain, since somebody has the lock: it stands in front again, and calls nobody.
TEST(a_waiter, tries_all_nodes_when_it_is_called) {
  masters nodes(3);
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "other", 600s);
  crowd all(nodes);
  ASSERT_TRUE(all.join());
  redis_server& lead = nodes[lead_of(nodes)];
  const std::string place = places(nodes).front();
  const std::size_t blank = place.find(' ');
  lead.command({"DEL", queue_key});
  const std::size_t calls = lead.calls("publish");
  const reply heard = lead.command({"PUBLISH", "redlock-wake:" + place.substr(blank + 1),
                                    place.substr(0, blank) + " 0 0 " + key_of("r")});
  EXPECT_EQ(heard.number, 1);
  EXPECT_TRUE(wait_for_places(nodes, 1));
  EXPECT_FALSE(all[0].ended());
  EXPECT_EQ(lead.calls("publish"), calls + 1) << "only the test's own";
}

// The reply to its release has said that others wait, so it joins the queue before any attempt
// (W5). Only the order is checked, since a waiter's polls lead to attempts soon afterwards (W6).
TEST_F(two_clients, of_whom_one_releases_to_the_other_and_stands_behind_it_next) {
  ASSERT_TRUE(succeeded(release()));
  // A release returns with a quorum. An inspection also awaits the lead, which replies in order.
  ASSERT_TRUE(succeeded(holder_.inspect("r")));
  const lease next = must(all_[0].take());
  ASSERT_TRUE(eventually([&] { return nodes_.count(key_of("r"), next.token()) == 3; }));
  lead().require({"CONFIG", "SET", "slowlog-max-len", "1000000"});
  lead().require({"SLOWLOG", "RESET"});
  lead().require({"CONFIG", "SET", "slowlog-log-slower-than", "0"});
  pending<lease> again(holder_.acquire_async("r", asks_when_told));
  ASSERT_TRUE(wait_for_places(nodes_, 1));
  std::string first_write;
  for (const reply& call : lead().require({"SLOWLOG", "GET", "1000000"}).items) {  // newest first
    const std::string& name = call.items.at(3).items.front().text;
    if (name == "SET" || name == "RPUSH") first_write = name;
  }
  EXPECT_EQ(first_write, "RPUSH");
}

// With its turn it is told the token, and takes the lock where the release has yet to arrive.
TEST(a_waiter, that_is_told_need_not_wait_for_the_release_on_nodes_other_than_the_lead) {
  masters nodes(2);  // With three nodes, a brief stall could change the lead (W18).
  paths ways(nodes);
  connected_manager holder(ways.options());
  lease held = must(holder.acquire("r", {.ttl = 60s, .renewal = renewal::manual()}));
  crowd all(nodes);
  ASSERT_TRUE(all.join());
  ways[1 - lead_of(nodes)].hold(direction::requests);
  const pending<void> releasing(held.release_async());
  const lease granted = must(all[0].take());
  EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), granted.token()) == 2; }));
  for (proxy& way : ways) way.pass(direction::requests);
  EXPECT_TRUE(eventually([&] { return releasing.ended(); }));
  EXPECT_EQ(nodes.count(key_of("r"), granted.token()), 2U);
}

// A queue is advice: nothing in it keeps a free lock from anybody.
TEST(an_acquire, gets_a_free_lock_whoever_waits_for_it) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  for (redis_server& node : nodes) {
    node.command({"RPUSH", queue_key, "00112233445566778899aabbccddeeff 00"});
  }
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
}

TEST(a_try, takes_no_place) {
  masters nodes(3);
  connected_manager holder(nodes.options());
  connected_manager other(nodes.options());
  const lease held = must(holder.acquire("r"));
  EXPECT_TRUE(failed_with(errc::held_by_other, other.acquire("r")));
  EXPECT_EQ(places(nodes), std::vector<std::string>{});
  EXPECT_EQ(wakeup_connections(nodes), 0U);
}

TEST(without_fairness, there_is_no_queue_and_nobody_listens) {
  masters nodes(3);
  options o = nodes.options();
  o.fairness = false;
  connected_manager holder(o);
  connected_manager other(o);
  const auto written = [&] {
    std::size_t sum = 0;
    for (redis_server& node : nodes) sum += node.calls("rpush");
    return sum;
  };
  const std::size_t before = written();
  lease held = must(holder.acquire("r"));
  EXPECT_TRUE(failed_with(errc::held_by_other, other.acquire("r", {.wait = 300ms})));
  pending<lease> waiting(other.acquire_async("r", {.wait = wait_forever}));
  ASSERT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(succeeded(waiting.take()));
  EXPECT_EQ(written(), before);
  EXPECT_EQ(places(nodes), std::vector<std::string>{});
  EXPECT_EQ(wakeup_connections(nodes), 0U);
}

class a_waiter_that_is_cancelled : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override { options_.wakeups = GetParam(); }
  masters nodes_ = masters(3);
  options options_ = nodes_.options();
  std::stop_source stop_;
  const lock_options cancelled_ = {.wait = wait_forever, .stop = stop_.get_token()};
};

TEST_P(a_waiter_that_is_cancelled, leaves_no_place_behind) {
  connected_manager holder(options_);
  lease held = must(holder.acquire("r"));
  crowd all(nodes_);
  ASSERT_TRUE(all.join(options_, cancelled_));
  const std::string first = places(nodes_).at(0);
  ASSERT_TRUE(all.join(options_));
  // After a stall, the second waiter may choose another lead (W18), so the order says nothing.
  std::vector<std::string> second = places(nodes_);
  std::erase(second, first);
  ASSERT_EQ(second.size(), 1U);
  stop_.request_stop();
  EXPECT_TRUE(failed_with(errc::cancelled, all[0].take()));
  EXPECT_TRUE(eventually([&] { return places(nodes_).size() == 1; }));
  EXPECT_EQ(places(nodes_), second);
  ASSERT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(succeeded(all[1].take()));
  EXPECT_TRUE(nodes_.become_empty());
}

// Its turn, which it may have been told of already, goes on to whoever comes next.
TEST_P(a_waiter_that_is_cancelled, when_its_turn_comes_keeps_nobody_waiting) {
  connected_manager holder(options_);
  for (const bool release_first : {true, false, true, false, true, false}) {
    lease held = must(holder.acquire("r", {.wait = patience}));
    stop_ = {};
    lock_options how = cancelled_;
    how.stop = stop_.get_token();
    crowd all(nodes_);
    ASSERT_TRUE(all.join(options_, how));
    ASSERT_TRUE(all.join(options_));
    if (!release_first) stop_.request_stop();
    pending<void> released(held.release_async());
    if (release_first) stop_.request_stop();
    const result<lease> first = all[0].take();
    EXPECT_TRUE(first || failed_with(errc::cancelled, first));
    if (first) continue;  // it was faster
    EXPECT_TRUE(succeeded(all[1].take()));
  }
  EXPECT_TRUE(nodes_.become_empty());
}

INSTANTIATE_TEST_SUITE_P(told, a_waiter_that_is_cancelled, testing::Bool());

// The same value may have been written again since: by a program that always writes it.
TEST(a_waiter_that_is_told_of_a_released_value, takes_over_only_what_is_a_token) {
  masters nodes(3);
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "1", 600s);
  crowd all(nodes);
  ASSERT_TRUE(all.join());
  const std::string place = places(nodes).at(0);
  const std::string base = place.substr(0, place.find(' '));
  const std::string channel = "redlock-wake:" + place.substr(base.size() + 1);
  nodes[lead_of(nodes)].command({"PUBLISH", channel, base + " 0 1 1" + key_of("r")});
  EXPECT_TRUE(throughout(100ms, [&] { return nodes.count(key_of("r"), "1") == 3; }));
}

TEST(a_lock_manager_that_goes, leaves_no_place_behind) {
  masters nodes(3);
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "other", 600s);
  {
    crowd all(nodes);
    ASSERT_TRUE(all.join());
    ASSERT_TRUE(all.join());
  }
  EXPECT_EQ(places(nodes), std::vector<std::string>{});
  EXPECT_TRUE(eventually([&] { return wakeup_connections(nodes) == 0; }));
}

TEST(lock_managers_that_compete, leave_nothing_on_any_node) {
  constexpr int contenders = 4;
  constexpr int rounds = 25;
  masters nodes(3);
  arena shared{};
  std::deque<lock_manager> managers;
  for (int i = 0; i < contenders; ++i) managers.emplace_back(nodes.options());
  for (const lock_manager& locks : managers) ASSERT_TRUE(all_up(locks));
  {
    std::vector<std::jthread> threads;
    for (std::uint64_t me = 1; lock_manager & locks : managers) {
      threads.emplace_back([&, me] { hammer(locks, shared, me, rounds); });
      ++me;
    }
  }
  EXPECT_EQ(shared.overlaps, 0U);
  EXPECT_EQ(shared.failures, 0U);
  EXPECT_EQ(shared.count, static_cast<std::uint64_t>(contenders * rounds));
  EXPECT_TRUE(nodes.become_empty());
}

}  // namespace
}  // namespace redlock::live
