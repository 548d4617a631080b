// Many acquires of one resource through one lock_manager: they queue, and only the first of them
// asks the nodes.

#include <atomic>
#include <deque>
#include <string>
#include <thread>
#include <vector>

#include "support/fair_queue.h"
#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

const lock_options waits_forever{.wait = wait_forever};
// Once refused, it does not ask again by its policy while the test lasts.
const lock_options asks_once{
    .wait = wait_forever, .policy = retry_policy::fixed, .retry_delay = 1h, .retry_max = 1h};

// The ends of many acquires, in the order in which they came. Those that are still waiting may end
// after it.
class acquires {
 public:
  explicit acquires(lock_manager& locks) : locks_(locks) {}

  void start(std::size_t n, const lock_options& o = waits_forever) {
    for (std::size_t i = 0; i < n; ++i, ++started_) {
      locks_.acquire_async("r", o).then([log = log_, me = started_](result<lease> r) {
        const std::lock_guard lock(log->mutex);
        log->ended.emplace_back(me, std::move(r));
      });
    }
  }

  [[nodiscard]] std::size_t ended() const {
    const std::lock_guard lock(log_->mutex);
    return log_->ended.size();
  }
  // REQUIRES: i < ended().
  [[nodiscard]] std::size_t who(std::size_t i) const {
    const std::lock_guard lock(log_->mutex);
    return log_->ended[i].first;
  }
  result<lease>& of(std::size_t i) {
    const std::lock_guard lock(log_->mutex);
    return log_->ended[i].second;
  }

 private:
  struct log {
    std::mutex mutex;
    std::deque<std::pair<std::size_t, result<lease>>> ended;
  };
  lock_manager& locks_;
  std::size_t started_ = 0;
  const std::shared_ptr<log> log_ = std::make_shared<log>();
};

// How often a server has refused the key to somebody: then it looks how long the key lives. (So it
// does for a renewal and an adoption.)
std::size_t refusals(const redis_server& node) { return node.calls("pttl"); }

TEST(acquires_that_wait, are_served_first_in_first_out) {
  constexpr std::size_t n = 50;
  masters nodes(3);
  lock_manager locks(nodes.options());
  acquires all(locks);
  all.start(n);
  for (std::size_t i = 0; i < n; ++i) {
    ASSERT_TRUE(eventually([&] { return all.ended() == i + 1; }));
    ASSERT_TRUE(succeeded(all.of(i)));
    EXPECT_EQ(all.who(i), i);
    EXPECT_TRUE(succeeded(all.of(i)->release()));
  }
  EXPECT_TRUE(nodes.become_empty());
}

TEST(acquires_that_wait, ask_nobody_while_a_lease_of_theirs_holds_it) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  acquires all(locks);
  all.start(20);
  // Whoever asks is refused: it has asked by the time that a later operation has ended.
  ASSERT_TRUE(succeeded(locks.acquire("s")));
  EXPECT_EQ(refusals(nodes[0]), 0U);
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(eventually([&] { return all.ended() == 1; }));
  EXPECT_EQ(refusals(nodes[0]), 0U);
}

TEST(acquires_that_wait, ask_one_at_a_time_while_somebody_else_holds_it) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  nodes.set(0, key_of("r"), "other", 60s);
  acquires all(locks);
  all.start(20, asks_once);
  ASSERT_TRUE(succeeded(locks.acquire("s")));
  EXPECT_GE(refusals(nodes[0]), 1U);
  EXPECT_EQ(locks.metrics().attempts, 2U) << "one for each resource";
  // Polls count as refusals too, and their number grows with the time. Each waiter that polls has
  // an entry.
  EXPECT_TRUE(eventually([&] { return refusals(nodes[0]) >= 3; }));
  EXPECT_EQ(places(nodes).size(), 1U);
}

TEST(acquires_that_wait, all_ask_without_fairness) {
  masters nodes(1);
  options o = nodes.options();
  o.fairness = false;
  lock_manager locks(std::move(o));
  nodes.set(0, key_of("r"), "other", 60s);
  acquires all(locks);
  all.start(20, asks_once);
  ASSERT_TRUE(succeeded(locks.acquire("s")));
  EXPECT_EQ(refusals(nodes[0]), 20U);
}

TEST(acquires_that_wait, end_with_their_wait_wherever_they_are) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire("r"));
  acquires all(locks);
  all.start(1);
  const failure refused = must_fail(errc::held_by_other, locks.acquire("r", {.wait = 50ms}));
  EXPECT_TRUE(has_text(refused.message(), "this lock_manager"));
  EXPECT_TRUE(refused.nodes().empty());
}

TEST(acquires_that_wait, can_be_cancelled_wherever_they_are) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  std::stop_source stop;
  lock_options cancellable = waits_forever;
  cancellable.stop = stop.get_token();
  acquires all(locks);
  all.start(2);
  all.start(2, cancellable);
  all.start(1);
  stop.request_stop();
  ASSERT_TRUE(eventually([&] { return all.ended() == 2; }));
  for (std::size_t i : {0U, 1U}) {
    EXPECT_TRUE(failed_with(errc::cancelled, all.of(i)));
    EXPECT_TRUE(all.who(i) == 2 || all.who(i) == 3);  // a stop calls back in any order
  }
  EXPECT_TRUE(succeeded(held.release()));
  for (std::size_t i : {2U, 3U, 4U}) {
    ASSERT_TRUE(eventually([&] { return all.ended() == i + 1; }));
    ASSERT_TRUE(succeeded(all.of(i)));
    EXPECT_EQ(all.who(i), i == 4 ? 4 : i - 2);
    EXPECT_TRUE(succeeded(all.of(i)->release()));
  }
}

TEST(acquires_that_wait, all_end_when_the_manager_is_closed) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire("r"));
  acquires all(locks);
  all.start(100);
  EXPECT_TRUE(succeeded(locks.close().get()));
  ASSERT_TRUE(eventually([&] { return all.ended() == 100; }));
  for (std::size_t i = 0; i < 100; ++i) EXPECT_TRUE(failed_with(errc::shut_down, all.of(i)));
  EXPECT_TRUE(nodes.become_empty());
}

// Each lets in the next one, at once: no stack is deep enough for that.
TEST(acquires_that_wait, may_all_fail_at_once) {
  constexpr std::size_t n = 20'000;
  masters nodes(1, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes[0].password = "wr0ng-pass";
  lock_manager locks(std::move(o));
  acquires all(locks);
  all.start(n);
  ASSERT_TRUE(eventually([&] { return all.ended() == n; }));
  EXPECT_TRUE(failed_with(errc::bad_configuration, all.of(n - 1)));
}

// Whoever is handed the lock within a process asks right behind the release: nobody else could ever
// come in between.
TEST(other_processes, get_their_chance_while_a_process_always_has_somebody_who_waits) {
  masters nodes(3);
  connected_manager busy(nodes.options());
  connected_manager other(nodes.options());
  std::atomic<bool> over = false;
  std::vector<std::jthread> users;
  for (int i = 0; i < 4; ++i) {
    users.emplace_back([&] {
      while (!over) static_cast<void>(busy.acquire("r", waits_forever));  // and lets go of it
    });
  }
  const result<lease> held = other.acquire(
      "r", {.wait = 60s, .policy = retry_policy::fixed, .retry_delay = 1ms, .retry_max = 1ms});
  over = true;
  EXPECT_TRUE(succeeded(held));
}

TEST(a_try, is_refused_while_others_wait_even_if_the_lock_is_free) {
  masters nodes(3);
  paths ways(nodes);
  connected_manager locks(ways.options());
  for (std::size_t i = 0; i < 3; ++i) nodes.set(i, key_of("r"), "other", 60s);
  std::stop_source stop;
  lock_options once = asks_once;
  once.stop = stop.get_token();
  acquires all(locks);
  all.start(1, once);
  for (redis_server& node : nodes) {
    ASSERT_TRUE(eventually([&] { return refusals(node) >= 1; }));
  }
  ASSERT_TRUE(succeeded(locks.inspect("r")));             // Its replies follow the refusals.
  for (proxy& way : ways) way.hold(direction::requests);  // whoever waits does not get it meanwhile
  for (std::size_t i = 0; i < 3; ++i) nodes.del(i, key_of("r"));
  const failure refused = must_fail(errc::held_by_other, locks.acquire("r"));
  EXPECT_TRUE(has_text(refused.message(), "this lock_manager"));
  stop.request_stop();
  ASSERT_TRUE(eventually([&] { return all.ended() == 1; }));
  for (proxy& way : ways) way.pass(direction::requests);
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(a_try, asks_the_nodes_once_those_who_waited_are_served) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", waits_forever));
  const failure refused = must_fail(errc::held_by_other, locks.acquire("r"));
  EXPECT_EQ(count(refused, answer::refused), 1U) << refused.message();
}

TEST(an_adopted_lease, is_waited_for_as_well) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease first = must(locks.acquire("r"));
  const result<std::string> token = first.detach();
  ASSERT_TRUE(succeeded(token));
  lease held = must(locks.adopt("r", *token));
  const std::size_t before = refusals(nodes[0]);
  acquires all(locks);
  all.start(1);
  ASSERT_TRUE(succeeded(locks.acquire("s")));
  EXPECT_EQ(refusals(nodes[0]), before);
  EXPECT_TRUE(succeeded(held.release()));
  ASSERT_TRUE(eventually([&] { return all.ended() == 1; }));
  EXPECT_TRUE(succeeded(all.of(0)));
}

}  // namespace
}  // namespace redlock::live
