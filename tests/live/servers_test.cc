// Servers that are no masters, are no Redis at all, or forget scripts and run out of memory.

#include <string>
#include <thread>

#include "support/fake_server.h"
#include "support/live.h"
#include "support/sockets.h"

namespace redlock::live {
namespace {

// Rule D2.
TEST(a_replica, has_no_vote_until_it_is_a_master_again) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  nodes[0].command({"REPLICAOF", "127.0.0.1", std::to_string(nodes[4].port())});
  lease held = must(locks.acquire("r"));
  EXPECT_LE(held.nodes_held(), 4U);
  ASSERT_TRUE(succeeded(held.release()));
  for (std::size_t i = 1; i < 4; ++i) nodes.set(i, key_of("s"), "other", 60s);
  const failure refused = must_fail(errc::held_by_other, locks.acquire("s"));
  EXPECT_TRUE(eventually([&] {
    const result<lease> again = locks.acquire("s");
    return !again && count(again.error(), answer::replica) == 1;
  })) << refused.message();
  nodes[0].command({"REPLICAOF", "NO", "ONE"});
  EXPECT_TRUE(eventually([&] {
    const result<lease> all = locks.acquire("t", {.wait = 10s});
    return all && eventually([&] { return all->nodes_held() == 5; }, 100ms);
  }));
}

TEST(replicas_from_the_beginning, give_no_lock) {
  masters nodes(4);
  for (std::size_t i = 1; i < 3; ++i) {
    nodes[i].command({"REPLICAOF", "127.0.0.1", std::to_string(nodes[3].port())});
  }
  options o = nodes.options();
  o.nodes.pop_back();
  lock_manager locks(std::move(o));
  const failure refused = must_fail(errc::no_quorum, locks.acquire("r"));
  EXPECT_EQ(count(refused, answer::replica), 2U) << refused.message();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(shards_of_a_cluster, are_a_bad_configuration) {
  masters nodes(1, {.arguments = {"--cluster-enabled", "yes"}});
  lock_manager locks(nodes.options());
  const failure refused =
      must_fail(errc::bad_configuration, locks.acquire("r", {.wait = wait_forever}));
  EXPECT_EQ(count(refused, answer::denied), 1U) << refused.message();
}

TEST(a_sentinel, is_a_bad_configuration_and_named_as_what_it_is) {
  const redis_server sentinel({.is_sentinel = true});
  options o;
  o.nodes.emplace_back(sentinel.uri());
  o.connect_timeout = 10s;
  lock_manager locks(std::move(o));
  const failure refused = must_fail(errc::bad_configuration, locks.acquire("r", {.wait = 20s}));
  EXPECT_TRUE(has_text(refused.message(), "it is a Sentinel"));
}

TEST(a_server_without_evalsha, is_sent_the_text_of_each_script) {
  masters nodes(1, {.arguments = {"--rename-command", "EVALSHA", ""}});
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  EXPECT_TRUE(succeeded(held.renew()));
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_EQ(nodes.keys(), 0U);
}

// It says so and closes; what we have sent it meanwhile makes that a reset.
TEST(a_server_with_too_many_clients, says_so_every_time) {
  masters nodes(1);
  const descriptor one = connect_to(nodes[0].port());
  nodes[0].command({"CONFIG", "SET", "maxclients", "1"});
  for (int i = 0; i < 30; ++i) {
    lock_manager locks(nodes.options());
    const failure refused = must_fail(errc::no_quorum, locks.acquire("r"));
    EXPECT_TRUE(has_text(refused.message(), "number of clients"));
  }
}

// Two masters, and something else that takes connections.
class beside : public testing::TestWithParam<const char*> {};

TEST_P(beside, something_that_is_no_redis_a_lock_is_granted_by_the_others) {
  fake_server fake([](std::string_view) { return GetParam(); });
  masters nodes(2);
  options o = nodes.options({.connect_timeout = 1s});
  o.nodes.emplace_back(fake.uri());
  lock_manager locks(std::move(o));
  const auto start = clock::now();
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  EXPECT_LT(clock::now() - start, at_once);
  EXPECT_TRUE(eventually([&] { return locks.nodes()[2].last_error != ""; }));
  EXPECT_NE(locks.nodes()[2].state, node_state::up);
}

INSTANTIATE_TEST_SUITE_P(answer, beside,
                         testing::Values("", "HTTP/1.1 400 Bad Request\r\n\r\n", "+OK\r\n",
                                         "-ERR unknown command\r\n", "$-1\r\n", "*-1\r\n", ":0\r\n",
                                         "$99999999999\r\n", "\r\n\r\n", "*1\r\n*1\r\n*1\r\n",
                                         "SSH-2.0-OpenSSH_9.2\r\n"));

TEST(a_server, that_speaks_before_it_is_asked_has_no_vote) {
  fake_server fake(&fake_server::nothing, "+OK\r\n+OK\r\n+OK\r\n:1\r\n:1\r\n");
  masters nodes(2);
  options o = nodes.options({.connect_timeout = 1s});
  o.nodes.emplace_back(fake.uri());
  lock_manager locks(std::move(o));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  nodes[0].kill();
  for (int i = 0; i < 20; ++i) {
    const result<lease> refused = locks.acquire("s" + std::to_string(i), {.ttl = 1s});
    EXPECT_FALSE(refused);
  }
}

TEST(a_host_that_drops_every_packet, delays_first_contact_only_and_no_longer_than_connect_timeout) {
  const black_hole hole;
  masters nodes(2);
  options o = nodes.options({.connect_timeout = 2s});
  o.nodes.emplace_back(hole.uri());
  lock_manager locks(std::move(o));
  const auto start = clock::now();
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  EXPECT_LT(clock::now() - start, at_once);
  EXPECT_TRUE(eventually([&] { return locks.nodes()[2].last_error != ""; }));
  const auto later = clock::now();
  EXPECT_TRUE(succeeded(locks.acquire("s")));
  EXPECT_LT(clock::now() - later, 1600ms) << "less than the connect timeout";
}

// The scripts are gone from the server's memory: as after a restart, on a connection that stands.
class after_a_script_flush_on : public testing::TestWithParam<std::size_t> {};

TEST_P(after_a_script_flush_on, n_of_three_nodes_every_operation_still_works) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  const auto flush = [&] {
    for (std::size_t i = 0; i < GetParam(); ++i) nodes[i].command({"SCRIPT", "FLUSH"});
  };
  for (int i = 0; i < 3; ++i) {
    flush();
    lease held = must(locks.acquire("r", {.ttl = 20s, .wait = 10s}));
    EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), held.token()) == 3; }));
    flush();
    EXPECT_TRUE(succeeded(held.renew()));
    EXPECT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
    flush();
    nodes.del(0, key_of("r"));
    EXPECT_TRUE(succeeded(held.renew()));
    EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), held.token()) == 3; }));
    flush();
    EXPECT_TRUE(succeeded(locks.inspect("r")));
    flush();
    EXPECT_TRUE(succeeded(held.release()));
    EXPECT_TRUE(nodes.become_empty());
  }
}

INSTANTIATE_TEST_SUITE_P(count, after_a_script_flush_on, testing::Values(1U, 3U));

TEST(servers_out_of_memory, grant_nothing_but_renew_and_release_what_there_is) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 20s}));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 3));
  for (redis_server& node : nodes) node.command({"CONFIG", "SET", "maxmemory", "1"});
  const failure refused = must_fail(errc::no_quorum, locks.acquire("s"));
  EXPECT_GE(count(refused, answer::error), 2U) << refused.message();
  EXPECT_TRUE(has_text(refused.message(), "OOM"));
  const auto before = held.expires_at();
  EXPECT_TRUE(succeeded(held.renew()));
  EXPECT_GT(held.expires_at(), before);
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_server_busy_with_a_script, has_no_vote_until_it_has_time_again) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  nodes[0].command({"CONFIG", "SET", "lua-time-limit", "1"});
  std::jthread endless([&] { nodes[0].command({"EVAL", "while true do end", "0"}); });
  EXPECT_TRUE(eventually([&] { return nodes[0].command({"PING"}).text.starts_with("BUSY"); }));
  nodes.set(1, key_of("r"), "other", 60s);
  const result<lease> refused = locks.acquire("r", {.ttl = 60s});
  EXPECT_TRUE(failed_with(errc::held_by_other, refused));
  EXPECT_EQ(count(refused.error(), answer::error), 1U) << refused.error().message();
  EXPECT_TRUE(has_text(refused.error().message(), "BUSY"));
  result<lease> held = locks.acquire("s", {.ttl = 60s});
  EXPECT_TRUE(succeeded(held));
  nodes[0].command({"SCRIPT", "KILL"});
  endless.join();
  EXPECT_TRUE(succeeded(held->renew()));
  EXPECT_TRUE(eventually([&] { return held->nodes_held() == 3; }));
  EXPECT_TRUE(succeeded(held->release()));
  EXPECT_TRUE(eventually([&] { return nodes.keys() == 1; }));
}

// Rule R2: an error is no final answer to a release.
TEST(a_release_that_a_server_rejects, is_sent_again_until_it_is_confirmed) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 60s}));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 3));
  nodes[0].command({"CONFIG", "SET", "min-replicas-to-write", "1"});
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(eventually([&] { return nodes.keys() == 1; }));
  EXPECT_TRUE(eventually([&] { return locks.metrics().nodes[0].errors["NOREPLICAS"] >= 2; }));
  EXPECT_EQ(nodes.keys(), 1U);
  nodes[0].command({"CONFIG", "SET", "min-replicas-to-write", "0"});
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_server_that_lacks_replicas_to_write, is_told_as_an_error_in_its_own_words) {
  masters nodes(1);
  connected_manager locks(nodes.options());
  nodes[0].command({"CONFIG", "SET", "min-replicas-to-write", "1"});
  const failure refused = must_fail(errc::no_quorum, locks.acquire("r"));
  EXPECT_TRUE(has_text(refused.message(), "NOREPLICAS"));
}

}  // namespace
}  // namespace redlock::live
