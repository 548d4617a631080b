// options::on_event: what is told of real nodes and leases.

#include <string>

#include "support/live.h"
#include "support/sockets.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

// The events of one lock_manager, which must not outlive it.
class event_log {
 public:
  [[nodiscard]] options of(options o) {
    o.on_event = [this](const event& e) {
      const std::lock_guard lock(mutex_);
      events_.push_back(e);
    };
    return o;
  }

  [[nodiscard]] std::vector<event> all(event_kind k) const {
    const std::lock_guard lock(mutex_);
    std::vector<event> found;
    for (const event& e : events_) {
      if (e.kind == k) found.push_back(e);
    }
    return found;
  }
  [[nodiscard]] std::size_t count(event_kind k) const { return all(k).size(); }
  // The first one. An empty one, with a failed test, if it does not come.
  [[nodiscard]] event await(event_kind k) const {
    if (eventually([&] { return count(k) > 0; })) return all(k).front();
    ADD_FAILURE() << "no " << to_string(k);
    return {};
  }

 private:
  mutable std::mutex mutex_;
  std::vector<event> events_;
};

const std::vector<std::string> only_r{"r"};

TEST(events, tell_a_lease_from_its_grant_to_its_release) {
  masters nodes(3);
  event_log log;
  connected_manager locks(log.of(nodes.options()));
  EXPECT_TRUE(eventually([&] { return log.count(event_kind::node_up) == 3; }));
  for (const event& up : log.all(event_kind::node_up)) EXPECT_GT(up.node.latency, 0ns);
  lease held = must(locks.acquire("r"));
  const event granted = log.await(event_kind::granted);
  EXPECT_EQ(granted.resources, only_r);
  EXPECT_GT(granted.lasted, 0s);
  EXPECT_GT(granted.left, 5s);
  EXPECT_LE(granted.left, 10s);
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_FALSE(log.await(event_kind::released).why.has_value());
  ASSERT_TRUE(succeeded(locks.acquire({"b", "a"})));
  EXPECT_TRUE(eventually([&] { return log.count(event_kind::released) == 2; }));
  EXPECT_EQ(log.all(event_kind::granted).back().resources, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(log.count(event_kind::lost), 0U);
}

TEST(events, tell_what_a_waiting_acquire_waits_for_again_and_again) {
  masters nodes(3);
  event_log log;
  options o = log.of(nodes.options());
  o.long_wait = 50ms;
  lock_manager locks(std::move(o));
  lock_manager other(nodes.options());
  const lease held = must(other.acquire("r"));
  pending<lease> waiter(locks.acquire_async("r", {.wait = wait_forever}));
  EXPECT_TRUE(eventually([&] { return log.count(event_kind::waiting) >= 3; }));
  const std::vector<event> told = log.all(event_kind::waiting);
  EXPECT_EQ(told[0].resources, only_r);
  EXPECT_GE(told[0].lasted, 50ms);
  EXPECT_GE(told[1].lasted, 2 * told[0].lasted);
  EXPECT_GE(told[2].lasted, 2 * told[1].lasted);
  ASSERT_TRUE(told[2].why.has_value());
  EXPECT_EQ(told[2].why->code(), errc::held_by_other);
}

// Such a waiter would else wait for ever, and nobody would know why.
TEST(events, tell_why_no_node_answers) {
  event_log log;
  const reserved_port nobody;
  options o = log.of({.nodes = {"127.0.0.1:" + std::to_string(nobody.number())}});
  o.long_wait = 50ms;
  lock_manager locks(std::move(o));
  const event down = log.await(event_kind::node_down);
  EXPECT_EQ(down.node.state, node_state::down);
  EXPECT_TRUE(has_text(down.message(), "refused"));
  pending<lease> waiter(locks.acquire_async("r", {.wait = wait_forever}));
  const event waiting = log.await(event_kind::waiting);
  ASSERT_TRUE(waiting.why.has_value());
  EXPECT_EQ(waiting.why->code(), errc::no_quorum);
  EXPECT_TRUE(has_text(waiting.message(), "refused"));
}

TEST(events, tell_that_a_node_was_restarted_and_has_no_vote) {
  masters nodes(3);
  event_log log;
  options o = log.of(nodes.options());
  o.restart_guard = true;
  lock_manager locks(std::move(o));
  EXPECT_TRUE(eventually([&] { return log.count(event_kind::node_guarded) == 3; }));
  nodes[1].restart();
  EXPECT_TRUE(eventually([&] { return log.count(event_kind::node_guarded) == 4; }));
  const event guarded = log.all(event_kind::node_guarded).back();
  EXPECT_EQ(guarded.node.node, nodes[1].name());
  EXPECT_EQ(guarded.node.no_vote, no_vote_reason::restarted);
  EXPECT_GT(guarded.node.no_vote_for, 10s);
  EXPECT_EQ(log.await(event_kind::node_down).node.node, nodes[1].name());
  EXPECT_EQ(log.await(event_kind::node_replaced).node.node, nodes[1].name());
}

TEST(events, do_not_hold_up_locks_when_nobody_takes_them) {
  masters nodes(1);
  std::atomic<bool> blocks = true;
  std::atomic<std::uint64_t> told = 0;
  std::atomic<std::uint64_t> missed = 0;
  {
    options o = nodes.options();
    o.on_event = [&](const event& e) {
      ++told;
      missed += e.missed;
      while (blocks) std::this_thread::sleep_for(1ms);
    };
    lock_manager locks(std::move(o));
    for (int i = 0; i < 5100; ++i) {
      lease held = must(locks.acquire("r", {.wait = 10s}));
      ASSERT_TRUE(succeeded(held.release()));  // by then both events are written down, or missed
    }
    EXPECT_TRUE(eventually([&] { return told == 1; }));
    blocks = false;
    EXPECT_TRUE(eventually([&] { return told == 10'001; }));
  }
  // No further event is needed to report the missed ones: node_up, grants and releases add up.
  EXPECT_EQ(told, 10'001U);
  EXPECT_EQ(missed, 200U);
}

TEST(events, add_up_when_a_shutdown_ends_more_leases_than_the_queue_holds) {
  constexpr std::uint64_t many = 12'000;
  masters nodes(1);
  std::atomic<bool> blocks = true;
  std::uint64_t counted = 0;
  options o = nodes.options();
  o.on_event = [&](const event& e) {
    counted += 1 + e.missed;
    while (blocks) std::this_thread::sleep_for(1ms);
  };
  o.long_wait = 1h;
  auto locks = std::make_unique<lock_manager>(std::move(o));
  std::vector<std::future<result<lease>>> leases;
  for (std::uint64_t i = 0; i < many; ++i) {
    leases.push_back(
        locks->acquire_async(std::to_string(i), {.ttl = 60s, .wait = patience}).future());
  }
  EXPECT_TRUE(eventually([&] { return locks->metrics().leases == many; }));
  static_cast<void>(locks->close().get());
  blocks = false;
  locks.reset();
  EXPECT_EQ(counted, 2 * many + 1);  // with node_up
}

TEST(events, are_all_told_when_the_lock_manager_is_gone) {
  masters nodes(3);
  event_log log;
  auto locks = std::make_unique<lock_manager>(log.of(nodes.options()));
  const lease held = must(locks->acquire("r", {.wait = 10s}));
  locks.reset();
  const std::vector<event> ends = log.all(event_kind::released);
  ASSERT_EQ(ends.size(), 1U);
  ASSERT_TRUE(ends[0].why.has_value());
  EXPECT_EQ(ends[0].why->code(), errc::shut_down);
}

TEST(events, are_all_told_when_close_has_ended_on_a_loop_of_the_users) {
  masters nodes(3);
  std::atomic<int> told = 0;
  user_loop loop;
  options o = nodes.options();
  o.loop = loop.get();
  o.on_event = [&](const event&) {
    std::this_thread::sleep_for(10ms);  // so slow that they would come after the end
    ++told;
  };
  lock_manager locks(std::move(o));
  ASSERT_TRUE(loop.run_until([&] {
    return std::ranges::all_of(locks.nodes(),
                               [](const node_status& n) { return n.state == node_state::up; });
  }));
  const lease held = must(loop.end_of(locks.acquire_async("r", {.wait = 10s})));
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
  EXPECT_EQ(told, 5);  // the three nodes, the grant and the release
}

TEST(events, tell_the_end_of_a_lease_once_although_it_is_closed_and_released) {
  masters nodes(3);
  event_log log;
  user_loop loop;
  options o = log.of(nodes.options());
  o.loop = loop.get();
  lock_manager locks(std::move(o));
  lease held = must(loop.end_of(locks.acquire_async("r", {.wait = 10s})));
  pending<void> closed(locks.close());
  pending<void> released(held.release_async());  // before the loop has begun to close
  ASSERT_TRUE(loop.run_until([&] { return closed.ended() && released.ended(); }));
  EXPECT_EQ(log.count(event_kind::released), 1U);
  EXPECT_EQ(locks.metrics().leases, 0U);
}

TEST(events, may_destroy_the_lock_manager) {
  masters nodes(3);
  std::unique_ptr<lock_manager> locks;
  std::atomic<bool> is_ready = false;
  std::atomic<bool> is_gone = false;
  options o = nodes.options();
  o.on_event = [&](const event& e) {
    if (e.kind != event_kind::granted) return;
    is_ready.wait(false);
    locks.reset();
    is_gone = true;
  };
  locks = std::make_unique<lock_manager>(std::move(o));
  const lease held = must(locks->acquire("r", {.wait = 10s}));
  is_ready = true;
  is_ready.notify_one();
  EXPECT_TRUE(eventually([&] { return is_gone.load(); }));
  EXPECT_FALSE(held.held());
}

}  // namespace
}  // namespace redlock::live
