// A server that loads its data, for as long as the test wants.

#include <thread>

#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

// Loads its own data again, thousands of keys, one in 2 ms, and serves nobody meanwhile.
class loading {
 public:
  explicit loading(redis_server& which) : server_(which) {
    const std::string fill = "for i = 1, 10000 do redis.call('SET', i, string.rep('x', 1100)) end";
    server_.command({"EVAL", fill, "0"});
    server_.command({"CONFIG", "SET", "key-load-delay", "2000"});
    thread_ = std::jthread([this] { server_.command({"DEBUG", "RELOAD"}); });
    EXPECT_TRUE(eventually([&] { return server_.command({"PING"}).text.starts_with("LOADING"); }));
  }
  ~loading() { server_.command({"CONFIG", "SET", "key-load-delay", "0"}); }  // and waits
  loading(const loading&) = delete;
  loading& operator=(const loading&) = delete;

 private:
  redis_server& server_;
  std::jthread thread_;
};

const server_options can_reload{.arguments = {"--enable-debug-command", "yes",
                                              "--loading-process-events-interval-bytes", "1024"}};

TEST(a_server_that_loads, has_no_vote_and_is_used_again_when_it_has_loaded) {
  masters nodes(3, can_reload);
  connected_manager locks(nodes.options());
  nodes.set(1, key_of("r"), "other", 60s);
  std::optional<loading> load(nodes[0]);
  failure refused = errc::not_held;
  // An acquire does not wait long for a minority (A6), and this server is slow.
  EXPECT_TRUE(eventually([&] {
    refused = must_fail(errc::held_by_other, locks.acquire("r", {.ttl = 60s}));
    return count(refused, answer::timed_out) == 0;
  }));
  EXPECT_EQ(count(refused, answer::error), 1U) << refused.message();
  EXPECT_TRUE(has_text(refused.message(), "LOADING"));
  lease held = must(locks.acquire("s", {.ttl = 60s}));
  EXPECT_EQ(locks.nodes()[0].connects, 1U);

  load.reset();
  EXPECT_TRUE(succeeded(held.renew()));
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
}

// As after a restart: it takes connections, and lets none be set up.
TEST(a_server_that_loads, is_not_stormed_by_those_who_want_to_connect) {
  masters nodes(3, can_reload);
  paths ways(nodes);
  connected_manager locks(ways.options());
  std::optional<loading> load(nodes[0]);
  const std::size_t before = ways[0].accepted();
  ways[0].cut();
  EXPECT_TRUE(eventually([&] { return ways[0].accepted() >= before + 6; }));
  EXPECT_TRUE(has_text(locks.nodes()[0].last_error, "LOADING"));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  const std::size_t then = ways[0].accepted();
  EXPECT_TRUE(throughout(1s, [&] { return ways[0].accepted() < then + 6; }));
  EXPECT_NE(locks.nodes()[0].state, node_state::denied);

  load.reset();
  EXPECT_TRUE(all_up(locks));
  const lease held = must(locks.acquire("s", {.ttl = 60s, .wait = 10s}));
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
}

// Unlike PING, AUTH is accepted meanwhile, and INFO shows no append-only file yet.
TEST(a_server_that_loads, is_set_up_only_when_it_has_loaded_even_if_it_has_a_password) {  // D3
  masters nodes(1, {.password = "secret", .keeps_data = true});
  nodes[0].fill();
  nodes[0].kill();
  nodes[0].start_loading();
  options o = nodes.options();
  o.nodes[0].durable = true;
  lock_manager locks(o);
  ASSERT_TRUE(eventually([&] { return !locks.nodes()[0].last_error.empty(); }));
  EXPECT_TRUE(has_text(locks.nodes()[0].last_error, "LOADING"));
  nodes[0].command({"CONFIG", "SET", "key-load-delay", "0"});
  ASSERT_TRUE(all_up(locks));
  EXPECT_EQ(locks.nodes()[0].last_error, "");
}

}  // namespace
}  // namespace redlock::live
