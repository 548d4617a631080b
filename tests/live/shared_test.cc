// Readers and writers of one lock (rules E): readers share it, a writer has it alone, and neither
// keeps the other waiting for ever.

#include <shared_mutex>
#include <string>
#include <thread>
#include <vector>

#include "support/live.h"

namespace redlock::live {
namespace {

using a_shared_lock = with_masters<3>;

TEST_F(a_shared_lock, is_held_by_several_readers_at_once) {
  lock_manager one(nodes.options()), two(nodes.options());
  lease a = must(one.acquire_shared("r"));
  lease b = must(one.acquire_shared("r"));
  lease c = must(two.acquire_shared("r"));
  EXPECT_NE(a.token(), b.token());
  EXPECT_TRUE(succeeded(a.release()));
  EXPECT_TRUE(b.held() && c.held());
  EXPECT_TRUE(succeeded(b.renew())) << "its place is its own (E4)";
  EXPECT_TRUE(succeeded(b.release()));
  EXPECT_TRUE(succeeded(c.release()));
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(a_shared_lock, excludes_writers_and_is_excluded_by_them) {  // E3
  lock_manager one(nodes.options()), two(nodes.options());
  lease reader = must(one.acquire_shared("r"));
  const failure refused = must_fail(errc::held_by_other, two.acquire("r"));
  EXPECT_TRUE(has_text(refused.message(), "held by "));
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire("r", {.owner = "somebody"})));
  ASSERT_TRUE(succeeded(reader.release()));

  const lease writer = must(two.acquire("r", {.wait = 10s}));
  EXPECT_TRUE(failed_with(errc::held_by_other, one.acquire_shared("r")));
}

TEST(a_reader_that_never_comes_back, keeps_writers_out_for_its_ttl_at_most) {  // E2
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  const lease gone = must(other.acquire_shared("r", expiring()));
  lease reader = must(locks.acquire_shared("r", {.ttl = 30s}));
  ASSERT_TRUE(succeeded(reader.release()));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.ttl = 1s, .wait = 10s})));
}

TEST(a_writer_that_waits, is_served_though_readers_keep_coming) {  // E3
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  std::atomic<bool> done = false;
  std::atomic<int> reads = 0;
  std::vector<std::thread> readers;
  for (int i = 0; i < 4; ++i) {
    readers.emplace_back([&, i] {
      std::this_thread::sleep_for(i * 5ms);
      while (!done) {
        const result<lease> held = other.acquire_shared("r", {.wait = 20s});
        if (held) std::this_thread::sleep_for(20ms);  // so that they overlap
        ++reads;
      }
    });
  }
  EXPECT_TRUE(eventually([&] { return reads > 8; }));
  for (int i = 0; i < 3; ++i) {
    const result<lease> writer = locks.acquire("r", {.wait = 20s});
    EXPECT_TRUE(succeeded(writer));
    const int before = reads;
    EXPECT_TRUE(throughout(50ms, [&] { return reads <= before + 4; })) << "nobody reads meanwhile";
  }
  const int before = reads;
  EXPECT_TRUE(eventually([&] { return reads > before + 8; })) << "and readers are served again";
  done = true;
  for (std::thread& t : readers) t.join();
}

TEST(a_reader_that_waits, is_served_though_writers_keep_coming) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  std::atomic<bool> done = false;
  std::atomic<int> writes = 0;
  std::vector<std::thread> writers;
  std::vector<std::unique_ptr<lock_manager>> each;
  for (int i = 0; i < 3; ++i) {
    each.push_back(std::make_unique<lock_manager>(nodes.options()));
    writers.emplace_back([&, its = each.back().get()] {
      while (!done) {
        const result<lease> held = its->acquire("r", {.wait = 20s});
        if (held) std::this_thread::sleep_for(2ms);
        ++writes;
      }
    });
  }
  EXPECT_TRUE(eventually([&] { return writes > 10; }));
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(succeeded(locks.acquire_shared("r", {.wait = 20s})));
  }
  done = true;
  for (std::thread& t : writers) t.join();
}

TEST(a_writer_that_gives_up, lets_readers_in_again_at_once) {  // E3
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  const lease reader = must(locks.acquire_shared("r"));
  ASSERT_TRUE(all_up(other));
  std::stop_source stop;
  pending writer(other.acquire_async("r", {.wait = 20s, .stop = stop.get_token()}));
  EXPECT_TRUE(eventually([&] { return !was_granted(locks.acquire_shared("r")); }))
      << "it has left its flags";
  stop.request_stop();
  EXPECT_TRUE(failed_with(errc::cancelled, writer.take()));
  const auto since = clock::now();
  EXPECT_TRUE(succeeded(locks.acquire_shared("r", {.wait = 10s})));
  EXPECT_LT(clock::now() - since, 10s);
}

TEST(of_two_readers_that_want_to_write, one_is_told_that_they_would_deadlock) {  // E3
  masters nodes(3);
  lock_manager one(nodes.options()), two(nodes.options());
  result<lease> a = one.acquire_shared("r", {.owner = "a"});
  result<lease> b = two.acquire_shared("r", {.owner = "b"});
  ASSERT_TRUE(succeeded(a));
  ASSERT_TRUE(succeeded(b));
  pending by_a(one.acquire_async("r", {.wait = 20s, .owner = "a"}));
  pending by_b(two.acquire_async("r", {.wait = 20s, .owner = "b"}));
  ASSERT_TRUE(eventually([&] { return by_a.ended() || by_b.ended(); }));
  const bool first = by_a.ended();
  EXPECT_TRUE(failed_with(errc::would_deadlock, (first ? by_a : by_b).take()));
  EXPECT_TRUE(a->held() && b->held());
  ASSERT_TRUE(succeeded((first ? a : b)->release()));
  const result<lease> other = (first ? by_b : by_a).take();
  // Both may have seen the other's flag.
  EXPECT_TRUE(other || other.error().code() == errc::would_deadlock);
}

TEST(a_reader_that_wants_to_write, gets_the_lock_alone_when_no_others_read) {
  masters nodes(3);
  lock_manager one(nodes.options()), two(nodes.options());
  const lease a = must(one.acquire_shared("r", {.owner = "a"}));
  lease b = must(two.acquire_shared("r"));
  pending upgrade(one.acquire_async("r", {.wait = 20s, .owner = "a"}));
  EXPECT_TRUE(throughout(50ms, [&] { return !upgrade.ended(); }));
  ASSERT_TRUE(succeeded(b.release()));
  const lease alone = must(upgrade.take());
  EXPECT_TRUE(a.held() && alone.held());
  EXPECT_TRUE(failed_with(errc::held_by_other, two.acquire_shared("r")));
}

TEST(readers_of_a_fenced_lock, have_one_number_and_writers_a_greater_one_each) {  // E4
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  lease first = must(locks.acquire("r", {.fenced = true}));
  const std::uint64_t written = first.fence();
  ASSERT_TRUE(succeeded(first.release()));
  lease a = must(locks.acquire_shared("r", {.wait = 10s, .fenced = true}));
  EXPECT_TRUE(eventually([&] { return a.nodes_held() == 3; }));
  lease b = must(other.acquire_shared("r", {.wait = 10s, .fenced = true}));
  EXPECT_GT(a.fence(), written);
  EXPECT_EQ(a.fence(), b.fence());
  const std::uint64_t read = a.fence();
  ASSERT_TRUE(succeeded(a.release()));
  ASSERT_TRUE(succeeded(b.release()));
  const lease next = must(locks.acquire("r", {.wait = 10s, .fenced = true}));
  EXPECT_GT(next.fence(), read);
}

TEST_F(a_shared_lock, names_all_its_holders_and_can_be_taken_back_by_their_tokens) {
  connected_manager locks(nodes.options());
  const lease a = must(locks.acquire_shared("r", {.ttl = 40s}));
  const lease b = must(locks.acquire_shared("r", {.ttl = 20s, .owner = "somebody"}));
  EXPECT_TRUE(eventually([&] { return a.nodes_held() + b.nodes_held() == 6; }));
  result<lock_status> seen = locks.inspect("r");
  ASSERT_TRUE(succeeded(seen));
  EXPECT_TRUE(seen->held() && seen->known);
  EXPECT_EQ(seen->votes, 3U);
  EXPECT_EQ(seen->token, a.token());
  ASSERT_EQ(seen->holders.size(), 2U);
  EXPECT_EQ(seen->holders[1].token, b.token());
  EXPECT_EQ(seen->holders[1].owner, "somebody");
  EXPECT_TRUE(seen->holders[1].shared);
  EXPECT_LE(seen->holders[1].ttl, 20s);
  EXPECT_GT(seen->holders[1].ttl, 10s);

  for (const lock_holder& one : seen->holders) {
    EXPECT_TRUE(succeeded(locks.release("r", one.token)));
  }
  seen = locks.inspect("r");
  ASSERT_TRUE(succeeded(seen));
  EXPECT_TRUE(!seen->held() && seen->known);
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(a_lock_that_many_share, names_them_all_and_does_the_nodes_no_harm) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  std::vector<lease> held;
  for (int i = 0; i < 40; ++i) {
    result<lease> next = locks.acquire_shared("r");
    ASSERT_TRUE(succeeded(next));
    held.push_back(*std::move(next));
  }
  const lock_status seen = must(locks.inspect("r"));
  EXPECT_TRUE(seen.known);
  EXPECT_EQ(seen.holders.size(), held.size());
  EXPECT_TRUE(succeeded(locks.acquire("another")));
}

// An earlier attempt of that reader has left its entry on the node.
TEST(a_token_that_is_taken_back, takes_no_other_reader_along) {  // E4, R4
  masters nodes(1);
  lock_manager locks(nodes.options());
  const lease other = must(locks.acquire_shared("r", {.ttl = 20s}));
  const std::string base(32, 'a');
  nodes[0].command({"HSET", key_of("r"), base, "9999999999999 r " + base + ".1@gone"});
  EXPECT_TRUE(succeeded(locks.release("r", base + ".2@gone")));
  const lock_status seen = must(locks.inspect("r"));
  ASSERT_EQ(seen.holders.size(), 1U);
  EXPECT_EQ(seen.token, other.token());
}

TEST(a_shared_mutex, fits_the_locks_of_the_standard_library) {
  masters nodes(3);
  lock_manager locks(nodes.options()), other(nodes.options());
  shared_mutex m(locks, "r"), others(other, "r");
  {
    const std::shared_lock reading(m);
    const std::shared_lock also(others, 10s);
    EXPECT_TRUE(reading.owns_lock() && also.owns_lock());
    EXPECT_TRUE(m.held() && others.held());
    const std::unique_lock writing(others, std::try_to_lock);
    EXPECT_FALSE(writing.owns_lock());
    EXPECT_EQ(others.last_failure()->code(), errc::held_by_other);
    std::thread([&] {
      EXPECT_FALSE(m.held()) << "this thread has not locked it";
      const std::shared_lock third(m, clock::now() + 10s);
      EXPECT_TRUE(third.owns_lock() && m.held());
    }).join();
  }
  const std::unique_lock writing(m, 10s);
  EXPECT_TRUE(writing.owns_lock() && m.held());
  EXPECT_FALSE(others.try_lock_shared());
  EXPECT_EQ(others.last_failure()->code(), errc::held_by_other);
}

TEST(readers_without_a_number, do_not_give_others_that_of_a_writer) {  // E4
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease writer = must(locks.acquire("r", {.fenced = true}));
  const std::uint64_t written = writer.fence();
  ASSERT_TRUE(succeeded(writer.release()));
  const lease plain = must(locks.acquire_shared("r", {.wait = 10s}));
  const lease fenced = must(locks.acquire_shared("r", {.wait = 10s, .fenced = true}));
  EXPECT_GT(fenced.fence(), written);
}

TEST_F(a_shared_lock, leaves_nothing_behind_after_writers_who_waited_in_vain) {  // E4
  lock_manager locks(nodes.options());
  lease reader = must(locks.acquire_shared("r", {.ttl = 60s, .fenced = true}));
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r", {.wait = 100ms})));
  ASSERT_TRUE(succeeded(reader.release()));
  EXPECT_TRUE(nodes.reach_count(key_of("r"), 0)) << "other programs would take it for a lock";
}

TEST(two_readers_that_want_to_write, are_told_so_without_a_queue_too) {  // E3
  masters nodes(3);
  options o = nodes.options();
  o.fairness = false;
  lock_manager one(o), two(o);
  const lease a = must(one.acquire_shared("r", {.owner = "a"}));
  const lease b = must(two.acquire_shared("r", {.owner = "b"}));
  lock_options slow{
      .wait = 100s, .policy = retry_policy::fixed, .retry_delay = 100s, .retry_max = 100s};
  slow.owner = "a";
  pending by_a(one.acquire_async("r", slow));
  slow.owner = "b";
  pending by_b(two.acquire_async("r", slow));
  EXPECT_TRUE(eventually([&] { return by_a.ended() || by_b.ended(); }));
}

TEST(a_shared_mutex, keeps_readers_and_writers_apart_whoever_owns_it) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  shared_mutex m(locks, "r", {.owner = "me"});
  const std::unique_lock writing(m);
  std::thread([&] { EXPECT_FALSE(m.try_lock_shared()); }).join();
}

TEST(a_shared_lease, cannot_be_detached) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  lease reader = must(locks.acquire_shared("r"));
  EXPECT_TRUE(failed_with(errc::invalid_argument, reader.detach()));
  EXPECT_TRUE(reader.held());
}

}  // namespace
}  // namespace redlock::live
