// What the fault bench adds to the live fixture: each fault is seen to do what it says.

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "ground.h"
#include "stepped.h"
#include "support/bare_connection.h"
#include "support/eventually.h"
#include "support/proxy.h"
#include "support/redis_server.h"

namespace redlock::fault {
namespace {

using live::direction;
using live::eventually;
using live::proxy;
using live::redis_server;
using namespace std::chrono_literals;

long long seconds(const redis_server& server) {
  return std::stoll(server.command({"TIME"}).items.at(0).text);
}

TEST(a_stepped_clock, is_the_one_of_the_server_and_of_its_expiries) {
  redis_server server(stepped());
  const long long before = seconds(server);
  server.command({"SET", "k", "v", "EX", "600"});
  server.step_clock(1h);
  EXPECT_GE(seconds(server), before + 3600);
  EXPECT_LT(seconds(server), before + 3600 + 600);
  EXPECT_EQ(server.command({"EXISTS", "k"}).number, 0);
  server.step_clock(-2h);
  EXPECT_LT(seconds(server), before - 3600 + 600);
}

TEST(a_stepped_clock, stays_so_over_a_restart) {
  redis_server server(stepped());
  const long long before = seconds(server);
  server.step_clock(1h);
  server.restart();
  EXPECT_GE(seconds(server), before + 3600);
}

TEST(a_server_that_keeps_data, has_it_after_a_restart_until_it_forgets) {
  redis_server server({.keeps_data = true});
  server.command({"SET", "k", "v"});
  server.restart();
  EXPECT_EQ(server.command({"GET", "k"}).text, "v");
  server.kill();
  server.forget();
  server.start();
  EXPECT_EQ(server.command({"EXISTS", "k"}).number, 0);
}

TEST(a_server_that_keeps_data, can_be_seen_loading_it) {
  redis_server server({.keeps_data = true});
  server.fill();
  server.command({"SET", "k", "v"});
  server.kill();
  server.start_loading();
  EXPECT_TRUE(server.command({"GET", "k"}).text.starts_with("LOADING"));
  EXPECT_TRUE(eventually([&] { return server.command({"GET", "k"}).text == "v"; }));
}

TEST(a_tls_server_of_a_storm, serves_others_before_it_has_accepted_all_tls_connections) {
  constexpr long long queued = 100;
  ground where({}, 0);
  redis_server& server = where.node(secure[0]);
  const long long last_id = server.require({"CLIENT", "ID"}).number;
  server.stop();
  std::vector<live::descriptor> waiting(queued);
  for (live::descriptor& one : waiting) one = live::connect_to(server.tls_port());
  live::bare_connection other(server.name());
  server.cont();
  // The server numbers its connections in the order in which it accepts them.
  EXPECT_LT(std::stoll(other.ask({"CLIENT", "ID"}).substr(1)), last_id + queued);
}

TEST(a_proxy, trickles) {
  redis_server server;
  proxy path(server.port());
  path.trickle(direction::replies, 10ms);
  live::bare_connection c(path.name());
  const auto start = std::chrono::steady_clock::now();
  EXPECT_EQ(c.ask({"PING"}), "+PONG");
  EXPECT_GE(std::chrono::steady_clock::now() - start, 60ms);
  path.pass(direction::replies);
  EXPECT_EQ(c.ask({"PING"}), "+PONG");
}

TEST(a_proxy, ends_one_direction_of_a_connection) {
  redis_server server;
  proxy path(server.port());
  live::bare_connection c(path.name());
  ASSERT_EQ(c.ask({"PING"}), "+PONG");
  path.half_close(direction::replies);
  EXPECT_EQ(live::errno_of([&] { c.read_until(); }), EPIPE);
  c.write("SET k v\r\n");
  EXPECT_TRUE(eventually([&] { return server.command({"GET", "k"}).text == "v"; }));
}

TEST(a_proxy, injects_bytes) {
  redis_server server;
  proxy path(server.port());
  live::bare_connection c(path.name());
  ASSERT_EQ(c.ask({"PING"}), "+PONG");
  path.inject(direction::replies, "+FALSE\r\n");
  EXPECT_EQ(c.read_until(), "+FALSE");
}

}  // namespace
}  // namespace redlock::fault
