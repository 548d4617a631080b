// The options of a cluster, bad input, and independence.

#include <functional>
#include <string>
#include <vector>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

using cluster_setup = on_cluster;

void expect_refused(std::string_view text, const std::function<void()>& call) {
  try {
    call();
    ADD_FAILURE() << "not refused: " << text;
  } catch (const lock_error& e) {
    EXPECT_EQ(e.why().code(), errc::invalid_argument);
    EXPECT_NE(std::string_view(e.what()).find(text), std::string_view::npos) << e.what();
  }
}

TEST_F(cluster_setup, fresh_nodes_vote_at_once_under_the_longest_guard) {
  for (const std::size_t size : {1U, 2U, 31U}) {
    const cluster fresh(size);
    options o = fresh.options();
    o.max_ttl = 365 * 24h;
    o.drift_factor = 0.5;
    EXPECT_TRUE(o.nodes.back().host.ends_with(".invalid"));
    EXPECT_EQ(lock_manager(o).acquire("r").value().nodes_held(), size);
    EXPECT_EQ(fresh.now(), start);
  }
}

TEST_F(cluster_setup, accepts_changed_options) {
  options o = nodes.options();
  o.nodes.erase(o.nodes.begin());
  o.credentials = [](const endpoint&) { return credentials{"user", "secret"}; };
  o.read_only_setup = true;
  o.fairness = false;
  EXPECT_EQ(lock_manager(o).acquire("r").value().nodes_held(), 2U);
}

TEST_F(cluster_setup, refuses_options_that_it_cannot_serve) {
  const auto refused = [&](std::string_view text, const std::function<void(options&)>& change) {
    options o = nodes.options();
    change(o);
    expect_refused(text, [&] { const lock_manager unused(o); });
  };
  refused("not a node", [](options& o) { o.nodes.emplace_back("node-3.invalid"); });
  refused("database 0", [](options& o) { o.nodes[0].database = 1; });
  refused("TLS", [](options& o) { o.nodes[0].tls = true; });
  refused("options::loop", [](options& o) { o.loop = reinterpret_cast<uv_loop_s*>(&o); });
}

TEST_F(cluster_setup, refuses_numbers_out_of_range) {
  expect_refused("between 1 and 31", [] { const cluster none(0); });
  expect_refused("between 1 and 31", [] { const cluster many(32); });
  expect_refused("0 to 2, not 3", [&] { nodes.stop(3); });
  expect_refused("0 to 2, not 3", [&] { nodes.start(3); });
  expect_refused("0 to 2, not 3", [&] { nodes.restart(3); });
  expect_refused("0 to 2, not 3", [&] { nodes.delay(3, 1ms); });
  for (const nanoseconds time : {-1ns, 24h + 1ns, nanoseconds::max()}) {
    expect_refused("between 0 s and 24 h", [&] { nodes.advance(time); });
    expect_refused("between 0 s and 24 h", [&] { nodes.delay(0, time); });
  }
  expect_refused("100 years", [] {
    cluster idle;
    for (int day = 0; day < 40'000; ++day) idle.advance(24h);
  });
  EXPECT_EQ(elapsed(), 0s);
}

TEST_F(cluster_setup, refuses_foreign_managers_and_leases) {
  cluster other;
  const lease held = locks.acquire("r").value();
  expect_refused("manager", [&] { other.cut_off(locks); });
  expect_refused("manager", [&] { other.reconnect(locks); });
  expect_refused("does not belong", [&] { other.lose(held); });
  expect_refused("empty", [&] { nodes.lose(lease()); });
  expect_refused("1 to 4096 bytes", [&] { nodes.lose(""); });
  expect_refused("1 to 4096 bytes", [&] { nodes.lose(std::string(resource_bytes_max + 1, 'r')); });
  EXPECT_TRUE(held.held());
}

TEST_F(cluster_setup, two_clusters_share_neither_keys_nor_time) {
  cluster other;
  lock_manager elsewhere(other.options());
  const lease here = locks.acquire("r", {.renewal = renewal::manual()}).value();
  const lease there = elsewhere.acquire("r", {.renewal = renewal::manual()}).value();
  other.advance(10s);
  EXPECT_TRUE(here.held());
  EXPECT_FALSE(there.held());
}

std::vector<std::string> history_with_faults() {
  std::vector<std::string> history;
  cluster nodes(5);
  options o = nodes.options();
  o.on_event = [&](const event& e) {
    history.push_back(std::to_string(e.at.time_since_epoch().count()).append(e.message()));
  };
  lock_manager first(o);
  lock_manager second(o);
  nodes.delay(1, 7ms);
  const lease held = first.acquire("r").value();
  nodes.restart(0);
  nodes.cut_off(first);
  const lease next = second.acquire("r", {.wait = 1min, .fenced = true}).value();
  history.push_back(std::to_string(next.fence()).append(next.token()));
  return {history.begin(), history.end()};
}

TEST_F(cluster_setup, the_same_test_has_the_same_history) {
  const std::vector<std::string> history = history_with_faults();
  EXPECT_GT(history.size(), 15U);
  EXPECT_EQ(history, history_with_faults());
}

}  // namespace
}  // namespace redlock::testing
