// Clients that queue, and one of another make, which does not, on the same key.

#include <atomic>
#include <string>
#include <thread>

#include "kinds.h"

namespace redlock::live {
namespace {

// A client that knows nothing of queues: it sets the key where there is none, and takes it away.
class plain_client {
 public:
  explicit plain_client(masters& nodes) noexcept : nodes_(nodes) {}

  [[nodiscard]] bool acquire() {
    std::size_t set = 0;
    for (redis_server& node : nodes_) {
      const reply r = node.command({"SET", key_of("r"), "plain", "NX", "PX", "60000"});
      if (r.type == reply::kind::status) ++set;
    }
    if (set > nodes_.size() / 2) return true;
    release();
    return false;
  }

  void release() {
    for (redis_server& node : nodes_) node.command({"EVAL", script, "1", key_of("r"), "plain"});
  }

 private:
  static constexpr const char* script =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";
  masters& nodes_;
};

// That plain clients get turns under steady demand (W11) is tested in testing/fair_order_test.cc.
TEST(plain_clients, and_those_that_queue_take_over_from_each_other) {
  masters nodes(3);
  connected_manager one(nodes.options());
  connected_manager two(nodes.options());
  plain_client plain(nodes);
  ASSERT_TRUE(plain.acquire());
  pending<lease> first = enqueue(nodes, plain_request.wait_in(one));
  EXPECT_FALSE(first.ended());
  plain.release();
  lease held = must(first.take());
  EXPECT_FALSE(plain.acquire());

  pending<lease> second = enqueue(nodes, plain_request.wait_in(two));
  ASSERT_TRUE(succeeded(held.release()));
  held = must(second.take());
  EXPECT_FALSE(plain.acquire());
  ASSERT_TRUE(succeeded(held.release()));
  ASSERT_TRUE(nodes.become_empty());
  EXPECT_TRUE(plain.acquire());
}

TEST(plain_clients, and_those_that_queue_exclude_each_other) {
  constexpr int turns = 20;
  masters nodes(3);
  connected_manager one(nodes.options());
  connected_manager two(nodes.options());
  std::atomic<int> inside = 0;
  std::atomic<int> overlaps = 0;
  std::atomic<int> queueing = 2;
  const auto use = [&] {
    if (inside++ != 0) ++overlaps;
    for (int i = 0; i < 20; ++i) std::this_thread::yield();
    if (--inside != 0) ++overlaps;
  };
  const auto run = [&](lock_manager& locks) {
    for (int turn = 0; turn < turns; ++turn) {
      result<lease> held = locks.acquire("r", {.ttl = 60s, .wait = wait_forever});
      if (held) use();
      EXPECT_TRUE(held ? succeeded(held->release()) : succeeded(held));
    }
    --queueing;
  };
  {
    const std::jthread first([&] { run(one); });
    const std::jthread second([&] { run(two); });
    plain_client plain(nodes);
    for (int turn = 0; turn < turns || queueing > 0;) {
      if (!plain.acquire()) continue;
      use();
      plain.release();
      ++turn;
    }
  }
  EXPECT_EQ(overlaps, 0);
  EXPECT_TRUE(nodes.become_empty());
}

}  // namespace
}  // namespace redlock::live
