// Nodes that may have forgotten locks (rules D3, D6): those that have restarted, were promoted, or
// do not tell. Clocks that step are in the fault bench.

#include <deque>

#include "support/live.h"
#include "support/proxy.h"
#include "support/short_ttls.h"

namespace redlock::live {
namespace {

options guarding(const masters& nodes) {
  options o = nodes.options();
  o.restart_guard = true;
  return o;
}

node_status status_of(const lock_manager& locks, std::size_t n) { return locks.nodes()[n]; }

server_options durable_server() {
  return {.arguments = {"--appendonly", "yes", "--appendfsync", "always"}};
}

std::vector<endpoint> declared_durable(const masters& nodes) {
  std::vector<endpoint> all = nodes.endpoints();
  for (endpoint& e : all) e.durable = true;
  return all;
}

long long uptime(const redis_server& server) {
  const std::string info = server.command({"INFO", "server"}).text;
  const std::string name = "uptime_in_seconds:";
  return std::stoll(info.substr(info.find(name) + name.size()));
}

TEST(servers_that_have_just_started, have_no_vote_and_say_so) {
  masters nodes(3);
  connected_manager locks(guarding(nodes));
  const failure r = must_fail(errc::no_quorum, locks.acquire("r"));
  EXPECT_EQ(count(r, answer::guarded), 3U);
  EXPECT_TRUE(has_text(r.message(), "3 of 3 nodes have just started"));
  EXPECT_EQ(nodes.count(key_of("r")), 0U);
  const node_status s = status_of(locks, 0);
  EXPECT_EQ(s.state, node_state::up);
  EXPECT_EQ(s.no_vote, no_vote_reason::restarted);
  EXPECT_GT(s.no_vote_for, 0s);
  EXPECT_LE(s.no_vote_for, 68002ms);
  EXPECT_TRUE(has_text(s.no_vote_text(), " s: restarted"));
}

TEST(servers_that_have_just_started, are_waited_for_until_they_have_run_for_the_longest_ttl) {
  const short_ttls limit(1s);
  masters nodes(3);
  lock_manager locks(guarding(nodes));
  const lease r = must(locks.acquire("r", {.ttl = 1s, .wait = 60s}));
  std::size_t old_enough = 0;
  for (const redis_server& node : nodes) old_enough += uptime(node) >= 3 ? 1 : 0;
  EXPECT_GE(old_enough, 2U);
  ASSERT_TRUE(eventually([&] { return status_of(locks, 0).no_vote == no_vote_reason::none; }));
  EXPECT_EQ(status_of(locks, 0).no_vote_text(), "");
}

TEST(a_server_that_restarts, has_no_vote_although_its_neighbours_have) {
  masters nodes(3, durable_server());
  options o = guarding(nodes);
  o.nodes = declared_durable(nodes);
  o.nodes[2].durable = false;
  connected_manager locks(o);
  const lease r = must(locks.acquire("r"));
  // It is given the key all the same, and counts from then on.
  EXPECT_TRUE(eventually([&] { return r.nodes_held() == 3 && nodes.count(key_of("r")) == 3; }));
  EXPECT_EQ(status_of(locks, 0).no_vote, no_vote_reason::none);
  EXPECT_EQ(status_of(locks, 2).no_vote, no_vote_reason::restarted);
  nodes[1].kill();
  ASSERT_TRUE(eventually([&] { return status_of(locks, 1).state != node_state::up; }));
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("s")));
}

TEST(a_server_that_restarts, has_no_vote_until_it_has_run_for_the_longest_ttl_again) {
  const short_ttls limit(1s);
  masters nodes(1);
  lock_manager locks(guarding(nodes));
  ASSERT_TRUE(succeeded(locks.acquire("r", {.ttl = 1s, .wait = 60s})));
  nodes[0].restart();
  ASSERT_TRUE(eventually([&] {
    const node_status s = status_of(locks, 0);
    return s.state == node_state::up && s.connects > 1;
  }));
  ASSERT_TRUE(succeeded(locks.acquire("s", {.ttl = 1s, .wait = 60s})));
  EXPECT_GE(uptime(nodes[0]), 3);
}

TEST(a_durable_server, votes_right_after_its_start) {
  masters nodes(1, durable_server());
  options o = guarding(nodes);
  o.nodes = declared_durable(nodes);
  lock_manager locks(o);
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(a_server_that_is_only_declared_durable, is_guarded_and_says_what_is_missing) {
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--appendonly", "no", "--appendfsync", "always"},
        std::vector<std::string>{"--appendonly", "yes", "--appendfsync", "everysec"},
        std::vector<std::string>{"--appendonly", "yes", "--appendfsync", "always",
                                 "--no-appendfsync-on-rewrite", "yes"}}) {
    masters nodes(1, {.arguments = arguments});
    options o = guarding(nodes);
    o.nodes = declared_durable(nodes);
    lock_manager locks(o);
    ASSERT_TRUE(all_up(locks));
    const node_status s = status_of(locks, 0);
    EXPECT_EQ(s.no_vote, no_vote_reason::restarted);
    EXPECT_TRUE(has_text(s.last_error, "not durable, as declared"));
    EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("r")));
  }
}

TEST(a_durable_server, that_does_not_let_us_look_is_taken_at_its_operators_word) {
  masters nodes(1, durable_server());
  options o = guarding(nodes);
  o.nodes = {as_user(nodes[0], {"~*", "+@all", "-config"})};
  o.nodes[0].durable = true;
  lock_manager locks(o);
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(a_server_that_is_only_declared_durable, is_found_out_by_info_where_config_is_denied) {
  masters nodes(1);
  options o = guarding(nodes);
  o.nodes = {as_user(nodes[0], {"~*", "+@all", "-config"})};
  o.nodes[0].durable = true;
  lock_manager locks(o);
  const failure r = must_fail(errc::no_quorum, locks.acquire("r"));
  for (const char* part : {"have just started", "durable=1 is disregarded", "aof_enabled is 0"}) {
    EXPECT_TRUE(has_text(r.message(), part));
  }
  EXPECT_FALSE(has_text(r.message(), "retry then")) << "a message gives one piece of advice";
}

TEST(a_promoted_replica, has_no_vote_although_it_is_durable) {
  masters nodes(4, durable_server());
  options o = guarding(nodes);
  o.nodes = declared_durable(nodes);
  o.nodes.pop_back();  // the master that fails
  nodes[0].command({"REPLICAOF", "127.0.0.1", std::to_string(nodes[3].port())});
  nodes[0].command({"REPLICAOF", "NO", "ONE"});
  connected_manager locks(o);
  EXPECT_EQ(status_of(locks, 0).no_vote, no_vote_reason::promoted);
  const lease r = must(locks.acquire("r"));
  nodes[1].kill();
  ASSERT_TRUE(eventually([&] { return status_of(locks, 1).state != node_state::up; }));
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("s")));
}

TEST(a_promoted_replica, is_found_out_although_it_was_connected_to_all_the_time) {
  masters nodes(2, durable_server());
  options o = guarding(nodes);
  o.nodes = declared_durable(nodes);
  o.nodes.pop_back();
  lock_manager locks(o);
  ASSERT_TRUE(succeeded(locks.acquire("r")));
  nodes[0].command({"REPLICAOF", "127.0.0.1", std::to_string(nodes[1].port())});
  nodes[0].command({"REPLICAOF", "NO", "ONE"});
  EXPECT_TRUE(eventually([&] { return status_of(locks, 0).no_vote == no_vote_reason::promoted; }));
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("s")));
}

TEST(a_promoted_replica, has_no_vote_although_the_server_has_forgotten_its_promotion) {
  masters nodes(2, durable_server());
  options o = guarding(nodes);
  o.nodes = declared_durable(nodes);
  o.nodes.pop_back();
  connected_manager locks(o);
  nodes[0].command({"REPLICAOF", "127.0.0.1", std::to_string(nodes[1].port())});
  nodes[0].command({"REPLICAOF", "NO", "ONE"});
  ASSERT_TRUE(eventually([&] { return status_of(locks, 0).no_vote == no_vote_reason::promoted; }));
  nodes[0].restart();
  ASSERT_TRUE(eventually([&] { return status_of(locks, 0).connects > 1; }));
  ASSERT_TRUE(all_up(locks));
  EXPECT_EQ(status_of(locks, 0).no_vote, no_vote_reason::promoted);
}

TEST(a_server_that_tells_no_longer_who_it_is, is_one_that_does_not) {
  masters nodes(1);
  options o = guarding(nodes);
  o.nodes = {as_user(nodes[0], {"~*", "+@all"})};
  connected_manager locks(o);
  nodes[0].command({"ACL", "SETUSER", "app", "-info"});
  ASSERT_TRUE(eventually([&] { return !status_of(locks, 0).verified; }));
  ASSERT_TRUE(all_up(locks));
  EXPECT_EQ(status_of(locks, 0).no_vote, no_vote_reason::unverified);
}

TEST(a_server_that_does_not_tell_who_it_is, has_no_vote_at_first) {
  masters nodes(2);
  options o = guarding(nodes);
  o.nodes = {as_user(nodes[0], {"~*", "+@all", "-info"})};
  const connected_manager patient(o);
  EXPECT_EQ(status_of(patient, 0).no_vote, no_vote_reason::unverified);
  o.nodes = {as_user(nodes[1], {"~*", "+@all", "-info"})};
  const short_ttls limit(1s);
  const clock::time_point before = clock::now();
  lock_manager locks(o);
  ASSERT_TRUE(succeeded(locks.acquire("r", {.ttl = 1s, .wait = 60s})));
  EXPECT_GE(clock::now() - before, 1s);
}

TEST(a_server_that_restarts, has_no_vote_on_renewals_for_five_seconds) {  // N9
  masters nodes({durable_server(), {}, durable_server()});
  options o = guarding(nodes);
  o.nodes[0].durable = o.nodes[2].durable = true;
  lock_manager locks(o);
  lease r = must(locks.acquire("r", {.ttl = 60s}));
  const clock::time_point restarted = clock::now();
  nodes[1].restart();
  ASSERT_TRUE(eventually([&] { return r.renew() && nodes.count(key_of("r")) == 3; }));
  nodes[2].kill();
  EXPECT_TRUE(eventually([&] { return r.renew().has_value(); }));
  EXPECT_GE(clock::now() - restarted, 5s);
}

TEST(a_server_that_restarts, is_sent_no_adoption_of_the_token_that_it_brings_back) {  // T3
  masters nodes(3, durable_server());
  options o = guarding(nodes);
  o.nodes = declared_durable(nodes);
  o.nodes[1].durable = false;
  lock_manager locks(o);
  const std::string token = std::string(32, 'a') + ".1@gone";
  nodes.set(0, key_of("r"), "rival", 60s);
  nodes.set(1, key_of("r"), token, 30s);
  nodes.set(2, key_of("r"), token, 30s);
  const failure r = must_fail(errc::no_quorum, locks.adopt("r", token, {.ttl = 60s}));
  for (const char* part : {"guarded node", "restarted"}) {
    EXPECT_TRUE(has_text(r.message(), part));
  }
  EXPECT_LE(nodes.pttl(1, key_of("r")), 30s);
}

TEST(a_server_that_does_not_tell_who_it_is, lets_a_new_client_adopt_and_survive_blips) {  // T3, N9
  masters nodes(2);  // so that every vote is needed
  std::deque<proxy> paths;
  options o = guarding(nodes);
  const std::string token = std::string(32, 'a') + ".1@before";
  for (std::size_t i = 0; i < 2; ++i) {
    o.nodes[i] = as_user(nodes[i], {"~*", "&*", "+@all", "-info"});
    o.nodes[i].port = endpoint(paths.emplace_back(nodes[i].port()).uri()).port;
    nodes.set(i, key_of("r"), token, 60s);
  }
  lock_manager locks(o);
  lease r = must(locks.adopt("r", token, {.ttl = 60s}));
  for (std::uint64_t connects = 2; connects <= 3; ++connects) {
    paths[0].cut();
    ASSERT_TRUE(eventually([&] { return status_of(locks, 0).connects >= connects; }));
    ASSERT_TRUE(all_up(locks));
    EXPECT_TRUE(succeeded(r.renew()));
  }
}

TEST(slow_connections, make_no_clock_look_ahead_of_the_others) {  // D4
  masters nodes(3);
  std::deque<proxy> paths;
  options o = nodes.options();
  for (std::size_t i = 0; i < 2; ++i) {
    o.nodes[i] = paths.emplace_back(nodes[i].port()).uri();
    paths[i].delay(direction::replies, 1500ms);
  }
  connected_manager locks(o);
  for (const node_status& s : locks.nodes())
    EXPECT_EQ(s.no_vote, no_vote_reason::none) << s.no_vote_text();
}

}  // namespace
}  // namespace redlock::live
