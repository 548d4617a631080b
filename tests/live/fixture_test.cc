// The fixture itself: a live test can only be as true as what it stands on.

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <future>

#include "support/bare_connection.h"
#include "support/eventually.h"
#include "support/fake_server.h"
#include "support/process.h"
#include "support/proxy.h"
#include "support/redis_server.h"
#include "support/sentinel_group.h"
#include "support/sharding_proxy.h"
#include "support/signals.h"
#include "support/temp_dir.h"

namespace redlock::live {
namespace {

using namespace std::chrono_literals;

int connect_error(const std::string& address, std::chrono::milliseconds limit = patience) {
  return errno_of([&] { const bare_connection c(address, limit); });
}

TEST(a_server, answers_as_soon_as_it_is_there) {
  redis_server server;
  EXPECT_EQ(server.command({"PING"}).text, "PONG");
  EXPECT_EQ(bare_connection(server.name()).ask({"PING"}), "+PONG");
}

TEST(a_server, is_our_child_and_nobody_elses) {
  redis_server a;
  redis_server b;
  EXPECT_NE(a.port(), b.port());
  a.command({"SET", "k", "a"});
  EXPECT_EQ(b.command({"EXISTS", "k"}).number, 0);
}

TEST(a_server, comes_back_empty_on_the_same_port_after_a_restart) {
  redis_server server;
  const std::uint16_t port = server.port();
  server.command({"SET", "k", "v"});
  server.restart();
  EXPECT_EQ(server.port(), port);
  EXPECT_EQ(server.command({"EXISTS", "k"}).number, 0);
}

TEST(a_server, refuses_connections_while_it_is_killed) {
  redis_server server;
  server.kill();
  EXPECT_FALSE(server.answers());
  EXPECT_EQ(connect_error(server.name()), ECONNREFUSED);
  server.start();
  EXPECT_EQ(connect_error(server.name()), 0);
}

TEST(a_server, keeps_its_connections_but_answers_nothing_while_it_is_stopped) {
  redis_server server;
  bare_connection c(server.name(), 50ms);
  server.stop();
  EXPECT_EQ(errno_of([&] { c.ask({"PING"}); }), ETIMEDOUT);
  server.cont();
  EXPECT_EQ(server.command({"PING"}).text, "PONG");
}

TEST(a_server, asks_for_its_password) {
  redis_server server({.password = "s3cret"});
  EXPECT_EQ(server.command({"PING"}).text, "PONG");
  EXPECT_EQ(bare_connection(server.name()).ask({"PING"}).substr(0, 7), "-NOAUTH");
}

TEST(a_server, with_an_argument_it_does_not_know_is_reported_with_its_own_words) {
  try {
    redis_server server({.arguments = {"--no-such-thing", "1"}});
    FAIL();
  } catch (const std::runtime_error& e) {
    EXPECT_NE(std::string(e.what()).find("no-such-thing"), std::string::npos) << e.what();
  }
}

TEST(a_directory, is_gone_after_its_owner) {
  std::filesystem::path path;
  {
    temp_dir dir;
    path = dir.path();
    EXPECT_TRUE(std::filesystem::exists(path));
  }
  EXPECT_FALSE(std::filesystem::exists(path));
}

TEST(a_directory_and_a_server, are_gone_after_a_test_that_was_killed) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  process child(forked{[&] {
    redis_server server;
    const std::string path = server.socket_path();
    if (::write(ends[1], path.data(), path.size()) > 0) ::raise(SIGKILL);
    return 1;
  }});
  ::close(ends[1]);
  std::string path(256, '\0');
  path.resize(static_cast<std::size_t>(::read(ends[0], path.data(), path.size())));
  ::close(ends[0]);
  child.wait();
  const std::filesystem::path dir = std::filesystem::path(path).parent_path();
  EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(dir); })) << dir;
}

TEST(a_proxy, passes_everything_on) {
  redis_server server;
  proxy path(server.port());
  bare_connection c(path.name());
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(c.ask({"PING"}), "+PONG");
  EXPECT_EQ(path.connections(), 1U);
  EXPECT_GT(path.passed(direction::requests), 1000U);
}

TEST(a_proxy, holds_replies_until_told_to_pass_them) {
  redis_server server;
  proxy path(server.port());
  bare_connection c(path.name());
  path.hold(direction::replies);
  c.write("SET k v\r\n");
  EXPECT_TRUE(eventually([&] { return path.held(direction::replies) > 0; }));
  EXPECT_EQ(server.command({"GET", "k"}).text, "v");
  path.pass(direction::replies);
  EXPECT_EQ(c.read_until(), "+OK");
}

TEST(a_proxy, delivers_held_requests_although_the_client_is_gone) {
  redis_server server;
  proxy path(server.port());
  {
    bare_connection c(path.name());
    path.hold(direction::requests);
    c.write("SET k late\r\n");
    EXPECT_TRUE(eventually([&] { return path.held(direction::requests) > 0; }));
  }
  EXPECT_EQ(server.command({"EXISTS", "k"}).number, 0);
  path.pass(direction::requests);
  EXPECT_TRUE(eventually([&] { return server.command({"GET", "k"}).text == "late"; }));
  EXPECT_TRUE(eventually([&] { return path.connections() == 0; }));
}

TEST(a_proxy, delays_by_the_time_it_was_told) {
  redis_server server;
  proxy path(server.port());
  bare_connection c(path.name());
  path.delay(direction::replies, 50ms);
  const auto start = std::chrono::steady_clock::now();
  EXPECT_EQ(c.ask({"PING"}), "+PONG");
  EXPECT_GE(std::chrono::steady_clock::now() - start, 50ms);
}

TEST(a_proxy, resets_connections_whose_replies_it_swallowed) {
  redis_server server;
  proxy path(server.port());
  bare_connection c(path.name());
  path.swallow(direction::replies);
  c.write("SET k v\r\n");
  EXPECT_TRUE(eventually([&] { return path.swallowed(direction::replies) > 0; }));
  EXPECT_EQ(server.command({"GET", "k"}).text, "v");
  path.pass(direction::replies);
  EXPECT_THROW(c.read_until(), std::system_error);
}

TEST(a_proxy, strands_the_connections_that_are_there_and_no_others) {
  redis_server server;
  proxy path(server.port());
  bare_connection old(path.name());
  ASSERT_EQ(old.ask({"PING"}), "+PONG");
  path.strand();
  old.write("SET k late\r\n");
  EXPECT_EQ(bare_connection(path.name()).ask({"PING"}), "+PONG");
  EXPECT_TRUE(eventually([&] { return path.held(direction::requests) > 0; }));
  EXPECT_EQ(server.command({"EXISTS", "k"}).number, 0);
  path.thaw();
  EXPECT_TRUE(eventually([&] { return server.command({"GET", "k"}).text == "late"; }));
}

TEST(a_proxy, cuts_connections_and_takes_new_ones) {
  redis_server server;
  proxy path(server.port());
  bare_connection c(path.name());
  ASSERT_EQ(c.ask({"PING"}), "+PONG");
  path.cut();
  EXPECT_EQ(path.connections(), 0U);
  EXPECT_THROW(c.read_until(), std::system_error);
  EXPECT_EQ(bare_connection(path.name()).ask({"PING"}), "+PONG");
}

TEST(a_proxy, refuses_connections_until_told_to_accept_them) {
  redis_server server;
  proxy path(server.port());
  path.refuse();
  EXPECT_EQ(connect_error(path.name()), ECONNREFUSED);
  path.accept();
  EXPECT_EQ(bare_connection(path.name()).ask({"PING"}), "+PONG");
}

TEST(a_fake_server, answers_what_it_is_told_to) {
  fake_server fake([](std::string_view) { return "+NOT REALLY\r\n"; });
  bare_connection c(fake.uri());
  EXPECT_EQ(c.ask({"PING"}), "+NOT REALLY");
}

TEST(a_black_hole, neither_accepts_nor_refuses) {
  black_hole hole;
  EXPECT_EQ(connect_error(hole.uri(), 50ms), ETIMEDOUT);
}

TEST(a_sharding_proxy, runs_a_script_on_the_shard_of_its_first_key) {
  EXPECT_EQ(slot_of("foo"), 12182U);
  EXPECT_EQ(slot_of("x{bar}y"), 5061U);
  redis_server low;
  redis_server high;
  const sharding_proxy front({low.port(), high.port()});
  bare_connection c(front.name());
  EXPECT_EQ(c.ask({"EVAL", "return(redis.call('SET',KEYS[2],'v'))", "2", "foo", "bar"}), "+OK");
  EXPECT_EQ(high.command({"GET", "bar"}).text, "v");
  EXPECT_EQ(c.ask({"GET", "bar"}), "$-1");
  EXPECT_EQ(front.calls("eval"), 1U);
  EXPECT_EQ(front.cross_slot_calls(), 1U);
}

TEST(a_sharding_proxy, can_reject_scripts_with_keys_of_different_slots) {
  redis_server only;
  const sharding_proxy front({only.port()}, {.cross_slot_error = "ERR no"});
  bare_connection c(front.name());
  EXPECT_EQ(c.ask({"EVAL", "return'ran'", "2", "foo", "bar"}), "-ERR no");
  EXPECT_EQ(c.ask({"EVAL", "return'ran'", "2", "foo", "{foo}bar"}), "$3");
  EXPECT_EQ(c.read_until(), "ran");
}

// A single Sentinel has no peer's hello to wait for, which otherwise takes two seconds.
TEST(a_single_sentinel, can_fail_over_as_soon_as_it_has_discovered_its_group) {
  sentinel_group group({.sentinels = 1});
  group.await_discovery();
  EXPECT_EQ(group.sentinels()[0]->command({"SENTINEL", "FAILOVER", sentinel_group::name}).text,
            "OK");
}

// A Sentinel kills a server's client connections when it changes that server's role.
TEST(a_monitored_server, answers_a_command_that_its_promotion_interrupts) {
  sentinel_group group({.sentinels = 1});
  group.await_discovery();
  const member& replica = group.servers()[1];
  auto read = std::async(std::launch::async, [&] {
    return replica->require({"XREAD", "BLOCK", "0", "STREAMS", "s", "0"});
  });
  ASSERT_TRUE(eventually([&] { return replica->info("clients", "blocked_clients") == "1"; }));
  group.sentinels()[0]->require({"SENTINEL", "FAILOVER", sentinel_group::name});
  ASSERT_TRUE(eventually([&] { return replica.is_master(); }));
  replica->require({"XADD", "s", "*", "field", "value"});
  EXPECT_EQ(read.get().items.at(0).items.at(0).text, "s");
}

// The kills hit at each step: before a write, during AUTH, and before the reply.
TEST(a_monitored_server, answers_whenever_its_connections_are_killed) {
  const member server(member_kind::replicated, {.password = "s3cret"}, /*is_proxied=*/false);
  auto kills = std::async(std::launch::async, [&] {
    bare_connection killer(server.port());
    killer.ask({"AUTH", "s3cret"});
    int killed = 0;
    return eventually([&] {
      for (int i = 0; i < 100; ++i) {
        if (killer.ask({"CLIENT", "KILL", "TYPE", "normal"}) != ":0") ++killed;
      }
      return killed >= 200;
    });
  });
  while (kills.wait_for(0s) != std::future_status::ready) {
    ASSERT_EQ(server->command({"PING"}).text, "PONG");
  }
  EXPECT_TRUE(kills.get());
}

TEST(a_monitored_server, is_reported_if_it_ends_during_a_command) {
  const member server(member_kind::replicated, {}, /*is_proxied=*/false);
  EXPECT_THROW(server->command({"SHUTDOWN", "NOSAVE"}), std::runtime_error);
}

TEST(a_server, without_sentinels_gets_no_command_twice) {
  const redis_server server;
  auto pop = std::async(std::launch::async, [&] { return server.command({"BLPOP", "l", "0"}); });
  ASSERT_TRUE(eventually([&] { return server.info("clients", "blocked_clients") == "1"; }));
  server.require({"CLIENT", "KILL", "TYPE", "normal"});
  server.require({"RPUSH", "l", "item"});
  EXPECT_THROW(pop.get(), std::runtime_error);
}

TEST(send_signal, reaches_only_a_child_that_has_not_been_reaped) {
  const auto error_for = [](pid_t pid) { return send_signal(pid, 0) == 0 ? 0 : errno; };
  process child({"sleep", "100"});
  EXPECT_EQ(error_for(child.pid()), 0);
  for (const pid_t pid : {1, 0, -1, -::getpgrp()}) EXPECT_EQ(error_for(pid), EINVAL) << pid;
  EXPECT_NE(error_for(::getppid()), 0);
  child.kill();
  EXPECT_EQ(error_for(child.pid()), ECHILD);
}

}  // namespace
}  // namespace redlock::live
