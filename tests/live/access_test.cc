// Credentials, rights, and all the ways to reach a server.

#include <netdb.h>

#include <string>
#include <vector>

#include "support/live.h"

namespace redlock::live {
namespace {

std::vector<endpoint> with_wrong_password(masters& nodes, std::size_t n) {
  std::vector<endpoint> all = nodes.endpoints();
  for (std::size_t i = 0; i < n; ++i) all[i].password = "wr0ng-pass";
  return all;
}

bool is_known_to_this_machine(const char* host) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(host, nullptr, nullptr, &found) != 0) return false;
  ::freeaddrinfo(found);
  return true;
}

TEST(a_wrong_password, on_a_minority_costs_only_that_vote) {
  masters nodes(5, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes = with_wrong_password(nodes, 1);
  lock_manager locks(std::move(o));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  ASSERT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
  EXPECT_NE(locks.nodes()[0].last_error, "");
  for (std::size_t i = 1; i < 5; ++i) {
    EXPECT_TRUE(eventually([&] { return locks.nodes()[i].state == node_state::up; }));
  }
  for (std::size_t i = 1; i < 4; ++i) nodes.set(i, key_of("s"), "other", 60s);
  const failure refused = must_fail(errc::held_by_other, locks.acquire("s"));
  EXPECT_EQ(count(refused, answer::denied), 1U) << refused.message();
}

TEST(a_wrong_password, on_a_majority_ends_even_an_endless_wait_at_once) {
  masters nodes(5, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes = with_wrong_password(nodes, 3);
  lock_manager locks(std::move(o));
  const auto start = clock::now();
  const result<lease> refused = locks.acquire("r", {.wait = wait_forever});
  EXPECT_LT(clock::now() - start, at_once);
  ASSERT_TRUE(failed_with(errc::bad_configuration, refused));
  EXPECT_GE(count(refused.error(), answer::denied), 3U) << refused.error().message();
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_password, is_in_no_message) {
  masters nodes(3, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes = with_wrong_password(nodes, 3);
  lock_manager locks(std::move(o));
  const failure refused = must_fail(errc::bad_configuration, locks.acquire("r"));
  EXPECT_FALSE(has_text(refused.message(), "wr0ng-pass"));
  for (const node_status& n : locks.nodes()) {
    EXPECT_FALSE(has_text(n.last_error, "wr0ng-pass"));
    EXPECT_FALSE(has_text(n.node, "wr0ng-pass"));
  }
}

TEST(a_missing_password, is_reported_as_denied) {
  masters nodes(1, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes = with_wrong_password(nodes, 0);
  o.nodes[0].password.clear();
  lock_manager locks(std::move(o));
  const failure refused = must_fail(errc::bad_configuration, locks.acquire("r"));
  EXPECT_EQ(count(refused, answer::denied), 1U) << refused.message();
}

TEST(a_password_put_right, lets_the_node_in_by_itself) {
  masters nodes(1, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes = with_wrong_password(nodes, 1);
  lock_manager locks(std::move(o));
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r")));
  nodes[0].command({"CONFIG", "SET", "requirepass", "wr0ng-pass"});
  EXPECT_TRUE(all_up(locks));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(a_password, a_user_and_a_database_are_used_on_every_connection) {
  masters nodes(3);
  std::vector<endpoint> all;
  for (redis_server& node : nodes) {
    node.command({"ACL", "SETUSER", "app", "on", ">p:w/@ %", "~*", "&*", "+@all"});
    all.emplace_back("redis://app:p%3Aw%2F%40%20%25@" + node.name() + "/3");
  }
  options o = nodes.options();
  o.nodes = all;
  connected_manager locks(std::move(o));
  const auto in_database_3 = [](redis_server& node) {
    const std::string script = "redis.call('SELECT', 3) return redis.call('EXISTS', KEYS[1])";
    return node.command({"EVAL", script, "1", key_of("r")}).number;
  };
  for (int connection = 0; connection < 2; ++connection) {
    lease held = must(locks.acquire("r", {.wait = 10s}));
    for (redis_server& node : nodes) {
      EXPECT_TRUE(eventually([&] { return in_database_3(node) == 1; }));
    }
    EXPECT_EQ(nodes.count(key_of("r")), 0U);  // in database 0
    EXPECT_TRUE(succeeded(held.release()));
    for (redis_server& node : nodes) node.command({"CLIENT", "KILL", "TYPE", "normal"});
    for (std::size_t i = 0; i < 3; ++i) {
      EXPECT_TRUE(eventually([&] { return locks.nodes()[i].connects > 1; }));
    }
    ASSERT_TRUE(all_up(locks));
  }
}

TEST(every_connection, carries_the_clients_name) {
  masters nodes(1);
  options o = nodes.options();
  o.client_name = "billing 7";
  lock_manager locks(std::move(o));
  for (std::uint64_t connection = 1; connection <= 3; ++connection) {
    ASSERT_TRUE(eventually([&] { return locks.nodes()[0].connects == connection; }));
    EXPECT_NE(nodes[0].command({"CLIENT", "LIST"}).text.find("name=billing_7 "), std::string::npos);
    nodes[0].command({"CLIENT", "KILL", "TYPE", "normal"});
  }
}

TEST(a_database_that_is_not_there, is_a_bad_configuration) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes[0].database = 99;
  lock_manager locks(std::move(o));
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r", {.wait = wait_forever})));
}

TEST(a_user_without_the_right_to_run_scripts, is_denied) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all", "-@scripting"})};
  lock_manager locks(std::move(o));
  const failure refused =
      must_fail(errc::bad_configuration, locks.acquire("r", {.wait = wait_forever}));
  EXPECT_EQ(count(refused, answer::denied), 1U) << refused.message();
}

TEST(a_user_without_the_right_to_the_key, is_denied) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~others:*", "&*", "+@all"})};
  lock_manager locks(std::move(o));
  const failure refused =
      must_fail(errc::bad_configuration, locks.acquire("r", {.wait = wait_forever}));
  EXPECT_EQ(count(refused, answer::denied), 1U) << refused.message();
}

// A script is run, and may not do what it is there for.
TEST(a_user_without_the_right_to, a_command_that_scripts_need_is_denied) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all", "-set"})};
  lock_manager locks(std::move(o));
  const failure refused =
      must_fail(errc::bad_configuration, locks.acquire("r", {.wait = wait_forever}));
  EXPECT_EQ(count(refused, answer::denied), 1U) << refused.message();
  EXPECT_EQ(nodes.keys(), 0U);
}

TEST(a_user_without_the_right_to, a_command_that_scripts_need_is_denied_when_lost_later) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all"})};
  connected_manager locks(std::move(o));
  nodes[0].command({"ACL", "SETUSER", "app", "-set"});
  const result<lease> refused = locks.acquire("r", {.wait = wait_forever});
  EXPECT_TRUE(failed_with(errc::bad_configuration, refused));
}

// An acquire that nothing is in the way of does not need it.
TEST(a_user_without_the_right_to_read_keys, is_denied_the_release) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all", "-get"})};
  lock_manager locks(std::move(o));
  lease held = must(locks.acquire("r"));
  const result<void> kept = held.release();
  ASSERT_TRUE(failed_with(errc::no_quorum, kept));
  EXPECT_EQ(count(kept.error(), answer::denied), 1U) << kept.error().message();
}

// Nobody watches its clock any more (D4).
TEST(a_node_that_denies_us_its_time, is_denied_even_while_nobody_locks) {
  masters nodes(1);
  options o = nodes.options();
  o.nodes = {as_user(nodes[0], {"~*", "&*", "+@all"})};
  connected_manager locks(std::move(o));
  nodes[0].command({"ACL", "SETUSER", "app", "-time"});
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
  nodes[0].command({"ACL", "SETUSER", "app", "+time"});
  EXPECT_TRUE(all_up(locks));
}

TEST(a_host_name_that_does_not_exist, costs_only_that_vote) {
  masters nodes(2);
  options o = nodes.options({.connect_timeout = 2s});
  o.nodes.emplace_back("redis://no-such-host.invalid:6379");
  lock_manager locks(std::move(o));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(masters, can_be_reached_by_unix_sockets) {
  masters nodes(3, {.password = "s3cret"});
  options o = nodes.options();
  o.nodes.clear();
  for (redis_server& node : nodes) o.nodes.emplace_back(node.unix_uri());
  connected_manager locks(std::move(o));
  const lease held = must(locks.acquire("r"));
  EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), held.token()) == 3; }));
}

TEST(masters, can_be_reached_by_ipv6) {
  masters nodes(3);
  if (!nodes[0].has_ipv6()) GTEST_SKIP() << "this machine has no ::1";
  options o = nodes.options();
  o.nodes.clear();
  for (redis_server& node : nodes) {
    o.nodes.emplace_back("redis://[::1]:" + std::to_string(node.port()));
  }
  connected_manager locks(std::move(o));
  EXPECT_EQ(locks.nodes()[0].node, "[::1]:" + std::to_string(nodes[0].port()));
  const lease held = must(locks.acquire("r"));
  EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), held.token()) == 3; }));
}

TEST(masters, can_be_reached_by_name) {
  if (!is_known_to_this_machine("localhost")) GTEST_SKIP() << "no localhost in /etc/hosts";
  masters nodes(3);
  options o = nodes.options();
  o.nodes.clear();
  for (redis_server& node : nodes) {
    o.nodes.emplace_back("localhost:" + std::to_string(node.port()));
  }
  connected_manager locks(std::move(o));
  const lease held = must(locks.acquire("r"));
  EXPECT_TRUE(eventually([&] { return nodes.count(key_of("r"), held.token()) == 3; }));
}

}  // namespace
}  // namespace redlock::live
