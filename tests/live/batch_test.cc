// Batches on real servers (rules B). On the test's own loop, all operations that start between two
// turns leave in one write.

#include <string>
#include <vector>

#include "support/documented_rights.h"
#include "support/live.h"
#include "support/sharding_proxy.h"
#include "support/stand_in.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

struct batches : testing::Test {
  // A loaded machine can make the node look distant, and the texts would then count as calls (B5).
  void SetUp() override {
    options o = nodes.options();
    o.node_timeout = 50ms;
    ASSERT_TRUE(all_up(lock_manager(o)));
  }
  // Returns once the connection has been probed (B4).
  void connect(std::vector<endpoint> to) {
    connect_only(std::move(to));
    ASSERT_EQ(acquire(2), none);
    ASSERT_EQ(release(), 0);  // these replies follow the probe's
    nodes[0].command({"CONFIG", "RESETSTAT"});
  }
  void connect_only(std::vector<endpoint> to, bool batching = true) {
    options o = nodes.options();
    o.nodes = std::move(to);
    o.batching = batching;
    o.loop = loop.get();
    locks = std::make_unique<lock_manager>(o);
    ASSERT_TRUE(loop.run_until([&] {
      return std::ranges::all_of(locks->nodes(),
                                 [](const node_status& n) { return n.state == node_state::up; });
    }));
    nodes[0].command({"CONFIG", "RESETSTAT"});
  }
  // The stand-in then confirms every batch of two.
  void connect_to(stand_in& node) {
    node.answer_with(":1\r\n");
    connect_only({node.uri()});
    ASSERT_EQ(acquire(2), none);
    ASSERT_TRUE(loop.run_until([&] { return locks->nodes()[0].pending == 0; }));
    node.answer_with(":2\r\n");
    ASSERT_EQ(release(), 0);
  }
  void TearDown() override {
    leases.clear();
    locks.reset();
    EXPECT_TRUE(loop.run_out());
  }

  template <class T>
  result<T> outcome(pending<T>& one) {
    EXPECT_TRUE(loop.run_until([&] { return one.ended(); }));
    return one.take();
  }
  // Every third lock is fenced. Returns the numbers of those that failed.
  std::vector<int> acquire(int count, const std::string& prefix = "") {
    std::vector<pending<lease>> all;
    all.reserve(static_cast<std::size_t>(count));
    for (int i = 0; i < count; ++i) {
      all.emplace_back(
          locks->acquire_async(prefix + std::to_string(i), {.ttl = 60s, .fenced = i % 3 == 2}));
    }
    std::vector<int> failed;
    for (int i = 0; i < count; ++i) {
      result<lease> got = outcome(all[static_cast<std::size_t>(i)]);
      got ? leases.push_back(std::move(*got)) : failed.push_back(i);
    }
    return failed;
  }
  // Returns the number of failures.
  template <class Start>
  std::ptrdiff_t on_all(Start start) {
    std::vector<decltype(pending(start(leases[0])))> all;
    all.reserve(leases.size());
    for (lease& one : leases) all.emplace_back(start(one));
    return std::ranges::count_if(all, [&](auto& one) { return !outcome(one); });
  }
  std::ptrdiff_t renew() {
    return on_all([](lease& one) { return one.renew_async(); });
  }
  std::ptrdiff_t release() {
    const auto failed = on_all([](lease& one) { return one.release_async(); });
    leases.clear();
    return failed;
  }
  void expect_whole_life(int count, const std::string& prefix = "") {
    EXPECT_EQ(acquire(count, prefix), none);
    EXPECT_EQ(locked_keys(), static_cast<std::size_t>(count));
    EXPECT_EQ(renew(), 0);
    EXPECT_EQ(release(), 0);
    EXPECT_EQ(locked_keys(), 0U);
  }

  // Takes a reader, a re-entrant lock and a permit in turn, on so many different `resources`. Some
  // are fenced. Returns the number of failures.
  std::ptrdiff_t acquire_entries(int count, int resources) {
    std::vector<pending<lease>> all;
    all.reserve(static_cast<std::size_t>(count));
    for (int i = 0; i < count; ++i) {
      const std::string name = std::to_string(i % resources);
      lock_options how{.ttl = 60s, .fenced = i % 4 == 3 && i % 3 != 2};
      const std::string owner = "owner " + std::to_string(i);
      if (i % 3 == 1) how.owner = owner;
      if (i % 3 == 2) how.permits = 10;
      all.emplace_back(i % 3 == 0 ? locks->acquire_shared_async(name, how)
                                  : locks->acquire_async(name, how));
    }
    return std::ranges::count_if(all, [&](pending<lease>& one) {
      result<lease> got = outcome(one);
      if (got) leases.push_back(std::move(*got));
      return !got;
    });
  }

  std::size_t script_calls() { return nodes[0].calls("eval") + nodes[0].calls("evalsha"); }
  std::size_t locked_keys() { return nodes[0].command({"KEYS", "redlock:*"}).items.size(); }

  const std::vector<int> none = {};
  masters nodes{1};
  user_loop loop;
  std::unique_ptr<lock_manager> locks;
  std::vector<lease> leases;
};

TEST_F(batches, hold_up_to_64_commands_of_a_turn) {
  connect(nodes.endpoints());
  expect_whole_life(64);
  EXPECT_EQ(script_calls(), 3U);
  expect_whole_life(65);
  EXPECT_EQ(script_calls(), 3U + 6U);
  EXPECT_EQ(nodes[0].calls("eval"), 0U) << "the scripts were loaded in the handshake";
}

TEST_F(batches, serve_readers_owners_and_permits_with_the_documented_acl) {
  connect({as_user(nodes[0], documented_rights())});
  EXPECT_EQ(acquire_entries(64, 64), 0);
  EXPECT_EQ(script_calls(), 1U);
  EXPECT_EQ(locked_keys(), 64U);
  EXPECT_EQ(renew(), 0);
  nodes[0].command({"CONFIG", "RESETSTAT"});
  EXPECT_EQ(release(), 0);
  EXPECT_EQ(script_calls(), 1U);
  EXPECT_EQ(locked_keys(), 0U);
  EXPECT_TRUE(nodes[0].command({"ACL", "LOG"}).items.empty());
}

TEST_F(batches, admit_only_the_entries_that_may_share_their_key) {  // B1
  connect(nodes.endpoints());
  EXPECT_EQ(acquire_entries(9, 3), 2) << "three readers, one of three owners, and three permits";
  EXPECT_EQ(release(), 0);
  EXPECT_EQ(locked_keys(), 0U);
}

TEST_F(batches, refuse_a_counter_of_another_type) {  // F1
  connect(nodes.endpoints());
  expect_whole_life(30);
  nodes[0].command({"DEL", "redlock-fence:redlock:5"});
  nodes[0].command({"RPUSH", "redlock-fence:redlock:5", "foreign"});
  EXPECT_EQ(acquire(30), std::vector<int>{5});
  EXPECT_EQ(nodes[0].command({"TYPE", "redlock-fence:redlock:5"}).text, "list");
}

TEST_F(batches, are_not_used_for_a_single_command) {
  connect_only(nodes.endpoints());
  expect_whole_life(1);
  EXPECT_EQ(nodes[0].calls("evalsha"), 3U);
  EXPECT_EQ(nodes[0].calls("eval"), 0U);
}

TEST_F(batches, begin_after_one_probe_of_each_connection_that_leaves_no_key) {  // B4
  connect_only(nodes.endpoints());
  for (const std::uint64_t connects : {1U, 2U}) {
    ASSERT_TRUE(loop.run_until([&] { return locks->nodes()[0].connects == connects; }));
    nodes[0].command({"CONFIG", "RESETSTAT"});
    expect_whole_life(2);
    expect_whole_life(2);
    EXPECT_EQ(nodes[0].calls("evalsha"), 2U + 5U) << "only the first acquires are sent singly";
    EXPECT_EQ(nodes[0].calls("eval"), 41U);
    EXPECT_EQ(nodes.keys(), 0U);
    nodes[0].command({"CLIENT", "KILL", "TYPE", "normal"});
  }
}

TEST_F(batches, begin_later_if_the_probe_meets_a_transient_error) {  // B4
  connect_only(nodes.endpoints());
  nodes[0].command({"CONFIG", "SET", "maxmemory", "1"});
  EXPECT_EQ(acquire(2), (std::vector{0, 1}));
  ASSERT_TRUE(loop.run_until([&] { return locks->nodes()[0].pending == 0; }));
  nodes[0].command({"CONFIG", "SET", "maxmemory", "0"});
  EXPECT_TRUE(eventually([&] {
    const std::size_t before = script_calls();
    expect_whole_life(2);
    return script_calls() == before + 3;
  }));
}

TEST_F(batches, are_neither_probed_for_nor_sent_if_they_are_switched_off) {  // B4
  connect_only(nodes.endpoints(), false);
  expect_whole_life(20);
  EXPECT_EQ(nodes[0].calls("evalsha"), 60U);
  EXPECT_EQ(nodes[0].calls("eval"), 0U);
}

TEST_F(batches, are_not_sent_to_a_proxy_that_has_several_shards) {  // B4
  masters shards(2);
  const sharding_proxy front({shards[0].port(), shards[1].port()});
  connect({front.uri()});
  ASSERT_EQ(acquire(40), none);
  for (const lease& one : leases) {
    const std::string key = key_of(one.resource());
    EXPECT_EQ(shards.get(front.shard_of(key), key), one.token()) << key;
  }
  EXPECT_EQ(renew(), 0);
  EXPECT_EQ(release(), 0);
}

TEST_F(batches, are_not_sent_to_a_service_that_rejects_keys_of_different_slots) {  // B4
  for (const char* error : {"CROSSSLOT Keys don't hash to the same slot", "ERR 'EVAL' says no"}) {
    const sharding_proxy front({nodes[0].port()}, {.cross_slot_error = error});
    options o = nodes.options();
    o.nodes = {front.uri()};
    o.fairness = false;  // a lock and its queue have different slots too
    connected_manager plain(o);
    for (int round = 0; round < 3; ++round) {
      lease set = must(plain.acquire({"a", "b", "c", "d"}));
      EXPECT_TRUE(succeeded(set.renew()));
      EXPECT_TRUE(succeeded(set.release()));
    }
    EXPECT_EQ(front.cross_slot_calls(), 1U) << "only the probe";
  }
}

TEST_F(batches, and_queues_do_not_hold_up_a_release_on_such_a_service) {
  for (const bool is_probed : {true, false}) {
    const sharding_proxy front({nodes[0].port()}, {.cross_slot_error = "ERR 'EVAL' says no"});
    options o = nodes.options();
    o.nodes = {front.uri()};
    o.read_only_setup = !is_probed;
    connected_manager fair(o);
    for (int round = 0; round < 3; ++round) {
      EXPECT_TRUE(succeeded(must(fair.acquire("r")).release()));
      EXPECT_EQ(nodes.count(key_of("r")), 0U);
    }
    EXPECT_EQ(front.cross_slot_calls(), is_probed ? 1U : 3U);
  }
}

TEST_F(batches, are_limited_in_bytes) {
  connect(nodes.endpoints());
  EXPECT_EQ(acquire(60, std::string(1000, 'x')), none);  // 80 keys
  EXPECT_EQ(script_calls(), 3U);
}

TEST_F(batches, give_each_item_its_own_result) {  // B1
  connect(nodes.endpoints());
  nodes.set(0, key_of("1"), "other", 60s);
  nodes[0].command({"RPUSH", key_of("3"), "foreign"});
  nodes.set(0, "redlock-fence:redlock:5", "no counter", 60s);
  nodes[0].command({"RPUSH", "redlock-fence:redlock:8", "foreign"});
  nodes.set(0, "redlock-queue:redlock:9", "no queue", 60s);
  EXPECT_EQ(acquire(12), (std::vector{1, 3, 5, 8}));
  nodes.set(0, key_of("4"), "thief", 60s);
  nodes.del(0, key_of("6"));
  nodes[0].command({"RPUSH", key_of("6"), "foreign"});
  EXPECT_EQ(renew(), 2);
  release();
  EXPECT_EQ(locked_keys(), 4U);
  EXPECT_EQ(nodes.get(0, key_of("4")), "thief");
}

TEST_F(batches, work_with_the_documented_acl_and_log_no_violation) {
  connect({as_user(nodes[0], documented_rights())});
  expect_whole_life(20);
  EXPECT_EQ(script_calls(), 3U);
  EXPECT_TRUE(nodes[0].command({"ACL", "LOG"}).items.empty());
}

TEST_F(batches, work_without_the_right_to_load_scripts) {
  connect({as_user(nodes[0], {"~*", "&*", "+@all", "-script", "-evalsha"})});
  expect_whole_life(20);
  EXPECT_EQ(script_calls(), 3U);
}

TEST_F(batches, fail_only_the_items_whose_keys_are_forbidden) {  // B3
  connect({as_user(nodes[0], {"~redlock:[0-4]", "~redlock-queue:*", "&*", "+@all"})});
  EXPECT_EQ(acquire(7), (std::vector{2, 5, 6}));
  EXPECT_EQ(renew(), 0);
  EXPECT_EQ(release(), 0);
  EXPECT_EQ(locked_keys(), 0U);
}

TEST_F(batches, release_after_the_right_to_the_queues_was_revoked) {
  const endpoint user = as_user(nodes[0], {"~*", "&*", "+@all"});
  connect({user});
  EXPECT_EQ(acquire(10), none);
  nodes[0].command({"ACL", "SETUSER", user.username, "resetkeys", "~redlock:*"});
  EXPECT_EQ(release(), 0);
  EXPECT_EQ(locked_keys(), 0U);
}

TEST_F(batches, repeat_a_denied_release_without_harm_to_a_later_holder) {  // B3
  const endpoint user = as_user(nodes[0], {"~*", "&*", "+@all"});
  connect({user});
  ASSERT_EQ(acquire(1), none);
  nodes.del(0, key_of("0"));
  nodes[0].command({"ACL", "SETUSER", user.username, "resetkeys", "~redlock:*"});
  pending overtaken(leases[0].release_async());
  pending<lease> later(locks->acquire_async("0", {.ttl = 60s}));
  const lease holder = must(outcome(later));
  EXPECT_TRUE(succeeded(outcome(overtaken)));
  EXPECT_EQ(nodes[0].command({"ACL", "LOG"}).items.size(), 1U) << "the first release was denied";
  EXPECT_EQ(nodes.get(0, key_of("0")), holder.token());
}

TEST_F(batches, survive_a_flushed_script_cache) {  // B3
  connect(nodes.endpoints());
  expect_whole_life(129);
  nodes[0].command({"SCRIPT", "FLUSH"});
  expect_whole_life(129);
}

TEST_F(batches, are_not_resent_behind_a_later_command_for_their_key) {  // B3
  connect({as_user(nodes[0], {"~redlock:[01]", "~redlock-queue:*", "&*", "+@all"})});
  const std::uint64_t before = locks->metrics().attempts;
  pending<lease> overtaken(locks->acquire_async("0"));
  pending<lease> resent(locks->acquire_async("1"));
  pending<lease> forbidden(locks->acquire_async("2"));
  pending<lease> later(locks->acquire_shared_async("0"));
  const result<lease> reader = outcome(later);
  EXPECT_TRUE(succeeded(reader));
  EXPECT_TRUE(succeeded(outcome(resent)));
  EXPECT_TRUE(failed_with(errc::bad_configuration, outcome(forbidden)));
  EXPECT_TRUE(failed_with(errc::held_by_other, outcome(overtaken)));
  EXPECT_EQ(locks->metrics().attempts, before + 5) << "it was dropped, and reopened (A4)";
}

TEST_F(batches, renew_and_release_on_a_server_out_of_memory) {
  connect(nodes.endpoints());
  EXPECT_EQ(acquire(20), none);
  nodes[0].command({"CONFIG", "SET", "maxmemory", "1"});
  EXPECT_EQ(acquire(3, "more"), (std::vector{0, 1, 2}));
  EXPECT_EQ(renew(), 0);
  EXPECT_EQ(release(), 0);
  EXPECT_EQ(locked_keys(), 0U);
}

TEST_F(batches, that_fail_as_a_whole_are_rolled_back) {  // B2
  stand_in node;
  connect_to(node);
  node.answer_with("-ERR killed halfway\r\n");
  const std::size_t before = node.scripts();
  EXPECT_EQ(acquire(2), (std::vector{0, 1}));
  EXPECT_EQ(locks->metrics().rollbacks, 2U);
  EXPECT_TRUE(loop.run_until([&] { return node.scripts() >= before + 2; }));
}

TEST_F(batches, that_fail_as_a_whole_leave_leases_held) {  // B2
  stand_in node;
  connect_to(node);
  const std::size_t before = node.scripts();
  ASSERT_EQ(acquire(2), none);
  node.answer_with("-ERR killed halfway\r\n");
  EXPECT_EQ(renew(), 2);
  node.answer_with(":2\r\n");
  EXPECT_EQ(renew(), 0);
  EXPECT_EQ(node.scripts(), before + 3) << "nothing was released";
}

}  // namespace

}  // namespace redlock::live
