// A cluster, its managers and their leases can be destroyed in any order, without leaks.

#include <algorithm>
#include <string>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct cluster_lifetime : ::testing::Test {
  cluster_lifetime() { create(); }
  void create() {
    const options o = nodes.emplace().options();
    platform = o.platform;
    held = locks.emplace(o).acquire("r").value();
  }
  void destroy_all() {
    held = {};
    locks.reset();
    nodes.reset();
  }

  std::optional<cluster> nodes;
  std::optional<lock_manager> locks;
  lease held;
  std::weak_ptr<void> platform;
};

TEST_F(cluster_lifetime, every_order_ends_the_operations_and_frees_the_nodes) {
  std::string order = "clm";
  do {
    create();
    nodes->delay(0, 1h);
    const std::stop_token stop = held.stop_token();
    int ended = 0;
    locks->acquire_async("r", {.wait = wait_forever}).then([&](const result<lease>&) { ++ended; });
    for (const char next : order) {
      if (next == 'c') nodes.reset();
      if (next == 'l') held = {};
      if (next == 'm') locks.reset();
    }
    EXPECT_EQ(ended, 1) << order;
    EXPECT_TRUE(stop.stop_requested()) << order;
    EXPECT_TRUE(platform.expired()) << order;
  } while (std::next_permutation(order.begin(), order.end()));
}

TEST_F(cluster_lifetime, a_manager_works_without_the_cluster_object) {
  nodes.reset();
  EXPECT_EQ(error_of(locks->acquire("r", {.wait = 20s})), errc::held_by_other);
  EXPECT_TRUE(locks->close().get());
  EXPECT_EQ(error_of(locks->acquire("r")), errc::shut_down);
}

TEST_F(cluster_lifetime, a_completion_may_destroy_everything) {
  locks->acquire_async("other").then([&](const result<lease>&) { destroy_all(); });
  const started waiting(locks->acquire_async("r", {.wait = wait_forever}));
  nodes->advance(1s);
  EXPECT_TRUE(waiting.has_ended());
  waiting.outcome() = errc::not_held;
  EXPECT_TRUE(platform.expired());
}

TEST_F(cluster_lifetime, a_stop_callback_may_destroy_everything) {
  const std::stop_callback on_stop(held.stop_token(), [&] { destroy_all(); });
  nodes->lose(held);
  EXPECT_TRUE(platform.expired());
}

TEST_F(cluster_lifetime, no_event_follows_a_destructor_that_an_event_called) {
  options o = nodes->options();
  int events = 0;
  o.on_event = [&](const event&) {
    ++events;
    locks.reset();
  };
  locks.emplace(o);
  nodes->advance(1s);
  EXPECT_EQ(events, 1);
}

TEST_F(cluster_lifetime, the_destructor_follows_a_chain_of_callbacks_for_100_steps) {
  int steps = 0;
  std::function<void(const result<void>&)> step = [&](const result<void>&) {
    if (++steps < 1000) held.release_async().then(step);
  };
  held.stopped_async().then(step);
  locks.reset();
  EXPECT_GT(steps, 100);
  EXPECT_LT(steps, 1000);
  nodes->advance(1s);
  EXPECT_EQ(steps, 1000);
}

TEST_F(cluster_lifetime, the_last_lease_still_gets_its_callback) {
  locks.reset();
  nodes.reset();
  std::promise<result<void>> promise;
  auto released = promise.get_future();
  held.release_async().then([to = std::move(promise)](result<void> r) mutable { to.set_value(r); });
  EXPECT_EQ(error_of(released.get()), errc::shut_down);
}

}  // namespace
}  // namespace redlock::testing
