// What a lock_manager tells about nodes and holders.

#include <string>

#include "support/fake_server.h"
#include "support/live.h"

namespace redlock::live {
namespace {

TEST(the_nodes, are_reported_in_their_order_with_state_and_latency) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  for (const node_status& n : locks.nodes()) EXPECT_GT(n.latency, 0ns);  // before any command
  { const result<lease> held = locks.acquire("r"); }
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(eventually([&] { return locks.nodes()[i].pending == 0; }));
    const node_status n = locks.nodes()[i];
    EXPECT_EQ(n.node, nodes[i].name());
    EXPECT_EQ(n.state, node_state::up);
    EXPECT_EQ(n.connects, 1U);
    EXPECT_LT(n.latency, 2s);
  }
}

TEST(a_node, is_reported_down_when_it_is_and_up_when_it_is_back) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  nodes[1].kill();
  EXPECT_TRUE(eventually([&] { return locks.nodes()[1].state != node_state::up; }));
  EXPECT_TRUE(eventually([&] { return !locks.nodes()[1].last_error.empty(); }));
  EXPECT_EQ(locks.nodes()[0].state, node_state::up);
  nodes[1].start();
  EXPECT_TRUE(all_up(locks));
  EXPECT_GE(locks.nodes()[1].connects, 2U);
}

TEST(a_node, is_reported_connecting_while_it_is_and_down_when_that_failed) {
  const black_hole hole;
  masters nodes(2);
  options o = nodes.options({.connect_timeout = 200ms});
  o.nodes.emplace_back(hole.uri());
  lock_manager locks(std::move(o));
  EXPECT_TRUE(eventually([&] { return locks.nodes()[2].state == node_state::connecting; }));
  EXPECT_TRUE(eventually([&] { return locks.nodes()[2].state == node_state::down; }));
  EXPECT_EQ(locks.nodes()[2].last_error, "the connection was not made in time");
  EXPECT_TRUE(eventually([&] { return locks.nodes()[2].state == node_state::connecting; }));
}

TEST(a_hung_node, shows_what_it_has_not_answered) {
  masters nodes(3);
  connected_manager locks(nodes.options({.hung_timeout = 60s}));
  nodes[0].stop();
  const result<lease> held = locks.acquire("r");
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].pending > 0; }));
  nodes[0].cont();
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].pending == 0; }));
}

TEST(the_state_of_the_nodes, is_told_at_once_even_if_none_answers) {
  masters nodes(3);
  connected_manager locks(nodes.options({.node_timeout = 30s, .hung_timeout = 60s}));
  for (redis_server& node : nodes) node.stop();
  const auto start = clock::now();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(locks.nodes().size(), 3U);
  EXPECT_LT(clock::now() - start, at_once);
  for (redis_server& node : nodes) node.cont();
}

TEST(an_inspection, tells_who_holds_a_resource_where_and_for_how_long) {
  masters nodes(5);
  options named = nodes.options();
  named.client_name = "holder-1";
  connected_manager holder(std::move(named));
  connected_manager other(nodes.options());
  const lease held = must(holder.acquire("r", {.ttl = 10s}));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 5));
  const lock_status seen = must(other.inspect("r"));
  EXPECT_TRUE(seen.held());
  EXPECT_TRUE(seen.known);
  EXPECT_EQ(seen.token, held.token());
  EXPECT_EQ(seen.holder(), "holder-1");
  EXPECT_GE(seen.votes, 3U);
  EXPECT_EQ(seen.quorum, 3U);
  ASSERT_EQ(seen.nodes.size(), 5U);
  for (std::size_t i = 0; i < 5; ++i) {
    const node_lock_status& n = seen.nodes[i];
    EXPECT_EQ(n.node, nodes[i].name());
    EXPECT_EQ(n.answer, answer::yes);
    EXPECT_EQ(n.token, held.token());
    EXPECT_GT(n.ttl, 0ms);
    EXPECT_LE(n.ttl, 10s);
  }
}

TEST(an_inspection, of_a_free_resource_says_that_it_is_free) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const lock_status seen = must(locks.inspect("r"));
  EXPECT_FALSE(seen.held());
  EXPECT_TRUE(seen.known);
  EXPECT_EQ(seen.holder(), "");
  for (const node_lock_status& n : seen.nodes) EXPECT_EQ(n.answer, answer::absent);
  EXPECT_EQ(nodes.keys(), 0U);
}

TEST(an_inspection, tells_foreign_keys_from_locks) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  nodes[0].command({"RPUSH", key_of("r"), "x"});
  nodes[1].command({"SET", key_of("r"), "without expiry"});
  nodes.set(2, key_of("r"), "a token", 60s);
  const lock_status seen = must(locks.inspect("r"));
  EXPECT_FALSE(seen.held());
  EXPECT_EQ(seen.nodes[0].answer, answer::foreign);
  EXPECT_EQ(seen.nodes[1].answer, answer::foreign);
  EXPECT_EQ(seen.nodes[2].answer, answer::yes);
  EXPECT_EQ(seen.nodes[2].token, "a token");
  EXPECT_EQ(seen.votes, 1U);
  EXPECT_EQ(seen.taken, true);
  EXPECT_TRUE(seen.nodes[0].foreign && seen.nodes[1].foreign && !seen.nodes[2].foreign);
}

TEST(an_inspection, says_taken_exactly_if_an_acquire_is_refused) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const std::vector<std::vector<std::string>> plants{{"SET", "x"},
                                                     {"SET", ""},
                                                     {"SET", "~x"},
                                                     {"RPUSH", "x"},
                                                     {"HSET", "client", "1"},
                                                     {"HSET", "~", "9999999999999 f ~x"}};
  int count = 0;
  for (std::vector<std::string> plant : plants) {
    plant.insert(plant.begin() + 1, "");
    for (const bool expires : {false, true}) {
      const std::string resource = std::to_string(++count);
      plant[1] = key_of(resource);
      for (std::size_t n = 0; n < 2; ++n) {
        nodes[n].command(plant);
        if (expires) nodes[n].command({"PEXPIRE", plant[1], "60000"});
        const lock_status seen = locks.inspect(resource).value();
        EXPECT_EQ(seen.taken, n == 1) << resource;
        EXPECT_TRUE(seen.nodes[n].taken && !seen.nodes[2].taken) << resource;
        EXPECT_EQ(seen.nodes[n].key_ttl.has_value(), expires) << resource;
      }
      EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire(resource))) << resource;
    }
  }
  nodes[0].command({"SET", key_of("r"), "x"});
  nodes[1].kill();
  EXPECT_EQ(locks.inspect("r").value().taken, std::nullopt);
}

TEST(an_inspection, agrees_with_the_lease_and_its_release_after_another_program_wrote_to_the_key) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const auto everywhere = [&](const std::vector<std::string>& command) {
    for (std::size_t n = 0; n < 3; ++n) nodes[n].command(command);
  };
  const auto has_holders = [&](const std::string& resource, std::size_t on_nodes) {
    return eventually([&] { return locks.inspect(resource).value().votes == on_nodes; });
  };
  const lock_options patient{.ttl = 60s, .wait = 10s};
  lease owned = locks.acquire("owned", {.ttl = 60s, .wait = 10s, .owner = "me"}).value();
  lease shared = locks.acquire_shared("shared", patient).value();
  lease plain = locks.acquire("plain", patient).value();
  for (lease* const held : {&owned, &shared, &plain}) {
    const std::string resource(held->resource());
    ASSERT_TRUE(has_holders(resource, 3));
    if (held == &plain) {
      everywhere({"PERSIST", key_of(resource)});
    } else {
      everywhere({"HSET", key_of(resource), "mode", "write", "client:1", "1"});
      everywhere({"PEXPIRE", key_of(resource), "30000"});
    }
    const lock_status seen = locks.inspect(resource).value();
    EXPECT_EQ(seen.token, held->token());
    EXPECT_TRUE(seen.nodes[0].foreign);
    EXPECT_EQ(seen.nodes[0].ttl <= 30s, held != &plain);
    EXPECT_TRUE(succeeded(held->renew()));
    EXPECT_TRUE(succeeded(held->release()));
    EXPECT_TRUE(has_holders(resource, 0));
    EXPECT_EQ(locks.inspect(resource).value().taken, held != &plain);
  }
}

TEST(an_inspection, with_a_minority_dead_still_knows) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  const result<lease> held = locks.acquire("r");
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 5));
  nodes[0].kill();
  nodes[1].kill();
  const lock_status seen = must(locks.inspect("r"));
  EXPECT_TRUE(seen.held());
  EXPECT_TRUE(seen.known);
}

TEST(an_inspection, with_a_majority_dead_admits_that_it_does_not_know) {
  masters nodes(5);
  connected_manager locks(nodes.options({.node_timeout = 300ms}));
  for (std::size_t i = 0; i < 3; ++i) nodes[i].kill();
  const lock_status seen = must(locks.inspect("r"));
  EXPECT_FALSE(seen.held());
  EXPECT_FALSE(seen.known);
}

TEST(an_inspection, takes_no_longer_than_one_node_timeout) {
  masters nodes(3);
  connected_manager locks(nodes.options({.node_timeout = 200ms}));
  for (redis_server& node : nodes) node.stop();
  const auto start = clock::now();
  const result<lock_status> seen = locks.inspect("r");
  EXPECT_LT(clock::now() - start, at_once);  // testing/lease_timing_test.cc has the exact time
  ASSERT_TRUE(succeeded(seen));
  EXPECT_FALSE(seen->known);
}

TEST(queries, of_a_lease_never_wait_for_a_node) {
  masters nodes(3);
  lock_manager locks(nodes.options({.node_timeout = 30s, .hung_timeout = 60s}));
  const lease held = must(locks.acquire("r", {.ttl = 60s}));
  for (redis_server& node : nodes) node.stop();
  const auto start = clock::now();
  for (int i = 0; i < 100'000; ++i) {
    ASSERT_TRUE(held.held());
    ASSERT_GT(held.remaining(), 0s);
  }
  EXPECT_LT(clock::now() - start, patience) << "less than one node timeout";
  for (redis_server& node : nodes) node.cont();
}

}  // namespace
}  // namespace redlock::live
