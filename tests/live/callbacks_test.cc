// The user's code inside the library's calls: it may do there whatever it may do elsewhere.

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "support/live.h"
#include "support/signals.h"

namespace redlock::live {
namespace {

void flush_until(masters& nodes, const std::function<bool()>& done) {
  EXPECT_TRUE(eventually([&] {
    for (redis_server& node : nodes) node.command({"FLUSHALL"});
    return done();
  }));
}

using a_stop_callback = with_masters<3>;

TEST_F(a_stop_callback, may_ask_release_and_renew_the_lease_that_was_lost) {
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r", watchful()));
  std::atomic<bool> done = false;
  signal_log signal(held, [&] {
    EXPECT_FALSE(held.held());
    EXPECT_EQ(held.remaining(), 0s);
    EXPECT_TRUE(held.why().has_value());
    EXPECT_TRUE(failed_with(errc::lost, held.renew()));
    EXPECT_TRUE(failed_with(errc::lost, held.release()));
    done = true;
  });
  flush_until(nodes, [&] { return done.load(); });
  EXPECT_EQ(signal.count(), 1);
}

TEST_F(a_stop_callback, may_acquire_and_inspect) {
  lock_manager locks(nodes.options());
  const lease held = must(locks.acquire("r", watchful()));
  std::atomic<int> done = 0;
  signal_log signal(held, [&] {
    EXPECT_TRUE(succeeded(locks.inspect("r")));
    EXPECT_TRUE(succeeded(locks.acquire("another", {.wait = 10s})));
    EXPECT_EQ(locks.nodes().size(), 3U);
    ++done;
  });
  flush_until(nodes, [&] { return signal.count() > 0; });
  EXPECT_TRUE(eventually([&] { return done == 1; }));
}

TEST_F(a_stop_callback, may_destroy_the_lease) {
  lock_manager locks(nodes.options());
  lease granted = must(locks.acquire("r", watchful()));
  auto owned = std::make_unique<lease>(std::move(granted));
  std::atomic<bool> done = false;
  signal_log signal(*owned, [&] {
    owned.reset();
    done = true;
  });
  flush_until(nodes, [&] { return done.load(); });
  EXPECT_EQ(owned, nullptr);
}

TEST_F(a_stop_callback, may_destroy_the_lease_that_is_detached_or_assigned_to) {
  for (const bool detaches : {true, false}) {
    lock_manager locks(nodes.options());
    lease granted = must(locks.acquire("r", {.ttl = 60s, .wait = 10s}));
    auto owned = std::make_unique<lease>(std::move(granted));
    const std::string token(owned->token());
    const signal_log signal(*owned, [&] {
      owned.reset();
      EXPECT_TRUE(succeeded(locks.close().get())) << "nor does the loop know it any more";
    });
    if (detaches) {
      const result<std::string> detached = owned->detach();
      ASSERT_TRUE(succeeded(detached));
      EXPECT_EQ(*detached, token);
      EXPECT_TRUE(succeeded(lock_manager(nodes.options()).release("r", token)));
    } else {
      *owned = {};
    }
    EXPECT_EQ(signal.count(), 1);
  }
}

TEST_F(a_stop_callback, may_destroy_the_lock_manager) {
  auto locks = std::make_unique<lock_manager>(nodes.options());
  const lease held = must(locks->acquire("r", watchful()));
  std::atomic<bool> done = false;
  signal_log signal(held, [&] {
    locks.reset();
    done = true;
  });
  flush_until(nodes, [&] { return done.load(); });
  EXPECT_FALSE(held.held());
}

TEST_F(a_stop_callback, at_an_explicit_release_runs_on_the_thread_that_releases) {
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  std::atomic<std::thread::id> where;
  signal_log signal(held, [&] {
    where = std::this_thread::get_id();
    EXPECT_FALSE(held.held());
  });
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_EQ(signal.count(), 1);
  EXPECT_EQ(where.load(), std::this_thread::get_id());
}

TEST_F(a_stop_callback, that_takes_its_time_delays_no_renewal_of_others) {
  lock_manager locks(nodes.options());
  const lease other = must(locks.acquire("other", watchful()));
  const lease doomed = must(locks.acquire("doomed", expiring()));
  std::atomic<bool> done = false;
  signal_log signal(doomed, [&] {
    EXPECT_TRUE(keeps_being_renewed(other));
    done = true;
  });
  EXPECT_TRUE(eventually([&] { return done.load(); }));
}

TEST(a_completion, that_takes_its_time_delays_no_renewal_and_no_signal) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  const lease other = must(locks.acquire("other", watchful()));
  const lease doomed = must(locks.acquire("doomed", expiring(500ms)));
  signal_log signal(doomed);
  std::atomic<bool> done = false;
  locks.acquire_async("third").then([&](result<lease> r) {
    EXPECT_TRUE(succeeded(r));
    EXPECT_TRUE(keeps_being_renewed(other));
    EXPECT_TRUE(eventually([&] { return signal.count() == 1; }));
    done = true;
  });
  EXPECT_TRUE(eventually([&] { return done.load(); }));
}

// If each call had to wait for the loop's next health check, they would take minutes.
TEST(a_completion, that_keeps_running_has_its_calls_sent_all_the_same) {
  constexpr std::size_t count = 300;
  masters nodes(1);
  std::atomic<std::size_t> arrived = 0;
  std::atomic<bool> gives_up = false;
  std::vector<pending<lease>> calls;
  lock_manager locks(nodes.options());
  locks.acquire_async("first", {.ttl = 60s}).then([&](const result<lease>& /*first*/) {
    while (arrived < count && !gives_up) {
      calls.emplace_back(locks.acquire_async(std::to_string(arrived), {.ttl = 60s}));
      EXPECT_TRUE(eventually([&] { return nodes.keys() == calls.size() + 1; }));
      ++arrived;
    }
  });
  EXPECT_TRUE(eventually([&] { return arrived == count; }));
  gives_up = true;
}

TEST(a_completion, may_block_in_any_call) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  std::atomic<bool> done = false;
  locks.acquire_async("r").then([&](result<lease> r) {
    EXPECT_TRUE(succeeded(r));
    EXPECT_TRUE(succeeded(r->renew()));
    EXPECT_TRUE(succeeded(locks.acquire("s")));
    EXPECT_TRUE(succeeded(locks.inspect("r")));
    EXPECT_TRUE(succeeded(r->release()));
    EXPECT_TRUE(failed_with(errc::not_held, r->release()));
    done = true;
  });
  EXPECT_TRUE(eventually([&] { return done.load(); }));
  EXPECT_TRUE(nodes.become_empty());
}

TEST(a_completion, of_a_release_may_block_too_after_somebody_asked_for_the_stop_token) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lease held = must(locks.acquire("r"));
  const std::stop_token stop = held.stop_token();
  std::atomic<bool> done = false;
  held.release_async().then([&](const result<void>& r) {
    EXPECT_TRUE(succeeded(r));
    EXPECT_TRUE(succeeded(locks.acquire("s")));
    done = true;
  });
  EXPECT_TRUE(eventually([&] { return done.load(); }));
}

// The child has the connections of its parent, and must not use them (H3).
TEST(a_completion, that_forks_leaves_its_parent_all_it_has) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  lock_manager others(nodes.options());
  const lease mine = must(locks.acquire("mine", watchful()));
  const lease theirs = must(others.acquire("theirs"));
  std::atomic<pid_t> child = 0;
  std::stop_source enough;
  locks.acquire_async("r").then([&](const result<lease>&) {
    locks.acquire_async("theirs", {.wait = wait_forever, .stop = enough.get_token()})
        .then([](const result<lease>&) {});
    std::this_thread::sleep_for(30ms);  // until nobody runs the loop
    const pid_t forked = ::fork();
    if (forked != 0) child = forked;
  });
  ASSERT_TRUE(eventually([&] { return child != 0; }));
  EXPECT_GT(child, 0) << "fork() failed";
  EXPECT_TRUE(keeps_being_renewed(mine));
  EXPECT_EQ(locks.metrics().failed_renewals, 0U);
  for (const node_status& n : locks.nodes()) EXPECT_EQ(n.connects, 1U);
  enough.request_stop();
  ASSERT_EQ(send_signal(child, SIGKILL), 0);
  ::waitpid(child, nullptr, 0);
}

// Each starts the next from its callback, never inside the call that started it (rule H1).
TEST(a_completion, may_start_the_next_operation_thousands_of_times) {
  masters nodes(1);
  constexpr int rounds = 2000;
  std::atomic<int> done = 0;
  std::atomic<int> depth = 0;
  std::atomic<bool> nested = false;
  std::function<void()> next;
  connected_manager locks(nodes.options());  // ends first, since its callbacks use the above
  next = [&] {
    locks.acquire_async("r", {.wait = 10s}).then([&](result<lease> r) {
      if (++depth > 1) nested = true;
      ASSERT_TRUE(succeeded(r));
      r->release_async().then([&](result<void> released) {
        if (++depth > 1) nested = true;
        EXPECT_TRUE(succeeded(released));
        if (++done < rounds) next();
        --depth;
      });
      --depth;
    });
  };
  next();
  EXPECT_TRUE(eventually([&] { return done == rounds; }));
  EXPECT_FALSE(nested);
}

TEST(an_operation, that_is_dropped_never_starts) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  { const operation<lease> dropped = locks.acquire_async("r"); }
  EXPECT_TRUE(throughout(50ms, [&] { return nodes.keys() == 0; }));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(an_operation, may_be_consumed_on_another_thread) {
  masters nodes(3);
  lock_manager locks(nodes.options());
  operation<lease> op = locks.acquire_async("r");
  std::jthread([&] { EXPECT_TRUE(succeeded(std::move(op).get())); }).join();
}

}  // namespace
}  // namespace redlock::live
