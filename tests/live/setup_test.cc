// What a connection sends before its first lock, and how a node gets the texts of the scripts (B5).

#include <string>
#include <vector>

#include "support/documented_rights.h"
#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

constexpr std::size_t small = 8000;        // bytes; less than any script that takes a lock
constexpr std::size_t large_text = 30000;  // more than any script

void lock_once(lock_manager& locks) {
  result<lease> held = locks.acquire("r");
  ASSERT_TRUE(succeeded(held));
  EXPECT_TRUE(succeeded(held->renew()));
  EXPECT_TRUE(succeeded(held->release()));
}

struct a_new_client : testing::Test {
  // Returns the bytes that it has sent.
  std::size_t connect_and_lock() {
    const std::size_t before = path.passed(direction::requests);
    lock_manager locks(o);
    lock_once(locks);
    return path.passed(direction::requests) - before;
  }
  // A busy machine can make the node look distant, and a client then loads no scripts, unless its
  // node timeout is too short for four round trips.
  void load_scripts() {
    options hasty = o;
    hasty.node_timeout = 50ms;
    const connected_manager locks(hasty);
  }

  void log_in_with(const std::vector<std::string>& rights) {
    const endpoint user = as_user(nodes[0], rights);
    o.nodes[0].username = user.username;
    o.nodes[0].password = user.password;
  }

  masters nodes{1};
  paths ways{nodes};
  proxy& path = ways[0];
  options o = ways.options();
};

TEST_F(a_new_client, sends_no_text_to_a_node_that_has_the_scripts) {
  load_scripts();
  nodes[0].command({"CONFIG", "RESETSTAT"});
  EXPECT_LT(connect_and_lock(), small);
  EXPECT_EQ(nodes[0].calls("eval"), 1U) << "only the probe for queues";
}

TEST_F(a_new_client, needs_only_the_documented_rights_for_that) {
  log_in_with(documented_rights());
  load_scripts();
  EXPECT_LT(connect_and_lock(), small);
  EXPECT_TRUE(nodes[0].command({"ACL", "LOG"}).items.empty());
}

TEST_F(a_new_client, without_the_right_to_load_scripts_sends_each_text_with_its_first_call) {
  log_in_with({"~*", "&*", "+@all", "-script"});
  EXPECT_LT(connect_and_lock(), 2 * large_text);
  EXPECT_LT(connect_and_lock(), small);
}

TEST_F(a_new_client, without_the_right_to_evalsha_sends_the_text_with_each_call) {
  log_in_with({"~*", "&*", "+@all", "-evalsha"});
  EXPECT_LT(connect_and_lock(), 2 * large_text);
}

TEST_F(a_new_client, that_loses_the_right_to_evalsha_keeps_its_lock) {
  log_in_with({"~*", "&*", "+@all"});
  lock_manager locks(o);
  lease held = must(locks.acquire("r"));
  nodes[0].command({"ACL", "SETUSER", o.nodes[0].username, "-evalsha"});
  EXPECT_TRUE(succeeded(held.renew()));
  EXPECT_TRUE(succeeded(held.release()));
}

TEST_F(a_new_client, sends_nothing_large_before_it_is_authenticated) {
  nodes[0].set_password("right");
  path.hold(direction::replies);
  o.nodes[0].password = "right";
  const lock_manager locks(o);
  ASSERT_TRUE(eventually([&] { return path.held(direction::replies) > 0; }));
  EXPECT_TRUE(throughout(100ms, [&] { return path.passed(direction::requests) < small; }));
}

// B3: a release that met NOSCRIPT would run behind the next acquire.
TEST_F(a_new_client, far_from_an_empty_node_sends_only_the_texts_that_it_uses_and_in_order) {
  path.delay(direction::replies, 60ms);
  connected_manager locks(o);
  nodes[0].command({"CONFIG", "RESETSTAT"});
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(succeeded(locks.acquire("r")));
  EXPECT_TRUE(succeeded(locks.close().get()));
  EXPECT_EQ(nodes.keys(), 0U);
  EXPECT_LT(path.passed(direction::requests), 2 * large_text);
  EXPECT_EQ(nodes[0].calls("eval"), 2U);
  EXPECT_EQ(nodes[0].command({"INFO", "errorstats"}).text.find("NOSCRIPT"), std::string::npos);
}

TEST(a_node_that_has_lost_its_scripts, gets_each_text_once) {
  masters nodes(1);
  options o = nodes.options();
  o.batching = false;  // so that all releases need one script
  lock_manager locks(o);
  std::vector<lease> readers;
  while (readers.size() < 200) {
    readers.push_back(locks.acquire_shared(std::to_string(readers.size()), {.ttl = 60s}).value());
  }
  nodes[0].command({"SCRIPT", "FLUSH"});
  nodes[0].command({"CONFIG", "RESETSTAT"});
  readers.clear();
  ASSERT_TRUE(nodes.become_empty());
  EXPECT_EQ(nodes[0].calls("eval"), 1U);
  lock_once(locks);
  lock_once(locks);
  EXPECT_EQ(nodes[0].calls("eval"), 4U);
}

}  // namespace
}  // namespace redlock::live
