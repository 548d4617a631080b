// Real servers that close healthy connections, or that stall while they take no new ones (A7, D5).

#include <functional>
#include <sstream>
#include <string>
#include <thread>

#include "support/authority.h"
#include "support/deployments.h"

namespace redlock::live {
namespace {

constexpr const char* client_name = "the-client";

// Closes the connections of the client, but not those between the servers.
void close_connections(const redis_server& server) {
  std::istringstream lines(server.require({"CLIENT", "LIST"}).text);
  for (std::string line; std::getline(lines, line);) {
    if (line.find(client_name) == line.npos) continue;
    server.require({"CLIENT", "KILL", "ID", line.substr(3, line.find(' ') - 3)});
  }
}

// All servers use TLS, and the credentials take a while.
class a_closed_connection : public testing::Test {
 protected:
  void expect_no_failed_call(std::vector<endpoint> nodes,
                             const std::vector<const redis_server*>& servers) const {
    options o = options_for(std::move(nodes));
    o.client_name = client_name;
    o.tls.ca_file = signer_.file();
    o.credentials = [](const endpoint&) {
      std::this_thread::sleep_for(50ms);
      return credentials{"", "secret"};
    };
    lock_manager locks(o);
    // A connection is healthy once it has answered a script.
    const auto cut = [&] {
      ASSERT_TRUE(eventually([&] {
        const result<lease> probe = locks.acquire("r");
        return all_vote(locks.nodes()) && probe && eventually([&] {
                 return probe->nodes_held() == std::min<std::size_t>(locks.nodes().size(), 3);
               });
      }));
      for (const redis_server* const server : servers) close_connections(*server);
    };
    cut();
    lease held = must(locks.acquire("s", {.ttl = 60s}));
    cut();
    EXPECT_TRUE(succeeded(held.renew()));
    cut();
    EXPECT_EQ(must(locks.inspect("s")).token, held.token());
    cut();
    EXPECT_TRUE(succeeded(held.release()));
  }

  const authority signer_;
  const server_options each_{.password = "secret",
                             .certificate = signer_.issue("server", "IP:127.0.0.1"),
                             .authority = signer_.file()};
};

TEST_F(a_closed_connection, to_a_sentinel_group_fails_no_call) {
  sentinel_group group({.each = each_});
  group.skip_guard();
  std::vector<const redis_server*> servers{&*group.master()};
  for (member& one : group.sentinels()) servers.push_back(&*one);
  expect_no_failed_call({group.uri()}, servers);
}

TEST_F(a_closed_connection, to_a_cluster_fails_no_call) {
  cluster nodes({.each = each_});
  nodes.skip_guard();
  std::vector<const redis_server*> servers;
  for (member* const one : nodes.masters()) servers.push_back(&**one);
  expect_no_failed_call({nodes.uri(3)}, servers);
}

TEST(stalled_masters_that_take_no_new_connection, renew_a_lease_over_the_old_ones) {
  masters nodes(3);
  options o = nodes.options();
  o.node_timeout = o.hung_timeout = 300ms;
  connected_manager locks(std::move(o));
  const lease held =
      must(locks.acquire("r", {.ttl = 60s, .wait = patience, .renewal = renewal::every(200ms)}));
  ASSERT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
  for (std::size_t n = 0; n < 3; ++n) {
    nodes[n].require({"CONFIG", "SET", "maxclients", "1"});
    nodes[n].stop();
  }
  ASSERT_TRUE(eventually(
      [&] { return std::ranges::count(locks.nodes(), node_state::up, &node_status::state) == 0; }));
  const std::vector<node_status> stalled = locks.nodes();
  const clock::time_point before = held.expires_at();
  for (std::size_t n = 0; n < 3; ++n) nodes[n].cont();
  EXPECT_TRUE(eventually([&] { return held.expires_at() > before; }));
  for (std::size_t n = 0; n < 3; ++n) EXPECT_EQ(locks.nodes()[n].connects, stalled[n].connects);
}

}  // namespace
}  // namespace redlock::live
