// detail::node_connection: plain commands to one node, in whatever state that is.

#include "api/node_connection.h"

#include <stdexcept>
#include <string>
#include <vector>

#include "support/authority.h"
#include "support/fake_server.h"
#include "support/live.h"

namespace redlock::live {
namespace {

using detail::node_connection;
using detail::words;
using protocol::reply;

options to(const endpoint& node) {
  options o;
  o.nodes = {node};
  o.connect_timeout = 10s;
  return o;
}

// Why a visit fails; empty if it does not.
std::string trouble(const options& o) {
  try {
    node_connection(o, 0).ask({words{"PING"}});
    return {};
  } catch (const std::runtime_error& why) {
    return why.what();
  }
}

TEST(a_node_connection, gets_a_reply_to_each_command) {
  redis_server server;
  node_connection v(to(server.uri()), 0);
  const std::vector<reply> said = v.ask({words{"RPUSH", "list", "a", ""}, words{"GET", "none"},
                                         words{"LRANGE", "list", "0", "-1"}, words{"NO"}});
  ASSERT_EQ(said.size(), 4U);
  EXPECT_EQ(said[0].number, 2);
  EXPECT_EQ(said[1].is, reply::type::nothing);
  ASSERT_EQ(said[2].items.size(), 2U);
  EXPECT_EQ(said[2].items[0].text, "a");
  EXPECT_EQ(said[3].is, reply::type::error);
  EXPECT_EQ(v.address(), "127.0.0.1");
}

TEST(a_node_connection, uses_the_database_of_the_node) {
  redis_server server;
  node_connection v(to(server.uri() + "/3"), 0);
  const std::vector<reply> said = v.ask({words{"SET", "key", "x"}, words{"INFO", "keyspace"}});
  EXPECT_TRUE(has_text(said[1].text, "db3:keys=1"));
}

TEST(a_node_connection, gets_nothing_that_was_not_asked_for) {
  redis_server server;
  node_connection v(to(server.uri()), 0);
  EXPECT_EQ(v.ask({words{"SUBSCRIBE", "one", "other"}}).size(), 1U);  // which are two replies
}

// More than the sockets take, both ways.
TEST(a_node_connection, asks_much_at_once_over_tls_too) {
  const authority a;
  redis_server server({.password = "secret",
                       .certificate = a.issue("server", "IP:127.0.0.1"),
                       .authority = a.file()});
  const std::string long_text(1000, 'x');
  const std::vector<words> echoes(20'000, words{"ECHO", long_text});
  endpoint secure(server.tls_uri());
  secure.password = "secret";
  options o = to(secure);
  o.tls.ca_file = a.file();
  for (const options& each : {to(server.uri()), o}) {
    const std::vector<reply> said = node_connection(each, 0).ask(echoes);
    ASSERT_EQ(said.size(), echoes.size());
    EXPECT_EQ(said.back().text, long_text);
  }
  const authority stranger;
  o.tls.ca_file = stranger.file();
  EXPECT_TRUE(has_text(trouble(o), "certificate"));
}

TEST(a_node_connection, says_what_is_in_its_way) {
  const fake_server silent(fake_server::nothing);
  options o = to(silent.uri());
  o.connect_timeout = 50ms;
  EXPECT_EQ(trouble(o), "the server did not answer in time");
  o.nodes = {black_hole().uri()};
  EXPECT_NE(trouble(o), "");

  const fake_server other([](std::string_view) { return "HTTP/1.1 400\r\n"; });
  EXPECT_EQ(trouble(to(other.uri())), "this is not a Redis server");
  EXPECT_EQ(trouble(to(endpoint("127.0.0.1:1"))), "cannot connect: Connection refused");

  redis_server closed({.password = "secret", .certificate = {}, .authority = {}});
  endpoint node(closed.uri());
  node.password = "wrong";
  EXPECT_EQ(trouble(to(node)).substr(0, 14), "authentication");
  node.password.clear();
  EXPECT_EQ(trouble(to(node)).substr(0, 6), "NOAUTH");
}

TEST(a_node_connection, connects_again_after_a_loss) {
  redis_server server;
  node_connection v(to(server.uri()), 0);
  v.ask({words{"PING"}});
  server.command({"CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes"});
  EXPECT_THROW(v.ask({words{"PING"}}), std::runtime_error);
  EXPECT_EQ(v.ask({words{"PING"}}).front().text, "PONG");
}

}  // namespace
}  // namespace redlock::live
