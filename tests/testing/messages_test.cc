// The messages of refused arguments, of timeouts, and of a lease that reaches max_hold.

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "on_cluster.h"
#include "redlock/election.h"
#include "redlock/testing.h"

namespace redlock {
namespace {

using namespace std::chrono_literals;

class a_message : public ::testing::Test {
 public:
  template <class T>
  static void expect_refusal(const result<T>& r, const std::string& text) {
    ASSERT_FALSE(r.has_value()) << text;
    EXPECT_EQ(r.error().message(), "invalid argument: " + text);
  }
  static void expect_refusal(const std::function<void()>& call, const std::string& text) {
    result<void> outcome;
    try {
      call();
    } catch (const lock_error& e) {
      outcome = e.why();
    }
    expect_refusal(outcome, text);
  }

  testing::cluster nodes;
  lock_manager locks{nodes.options()};
  const std::string long_name = std::string(257, 'x');
};

TEST_F(a_message, gives_the_range_and_the_value_of_a_lock_option) {
  const auto expect = [&](const lock_options& o, const std::string& text) {
    expect_refusal(locks.acquire("r", o), "lock_options::" + text);
  };
  expect({.retry_max = 2h}, "retry_max must be between retry_delay (50 ms) and 1 h, but is 2 h");
  expect({.short_hold = 1s}, "short_hold must be between 0 s and long_hold (200 ms), but is 1 s");
  expect({.ttl = 0s}, "ttl must be above 0 and at most 60 s, but is 0 s");
  expect({.wait = -1ns}, "wait must be at least 0, but is -1 ns");
  expect({.max_hold = 1s},
         "max_hold must be 0 (no limit) or between ttl (10 s) and 365 days, but is 1 s");
  expect({.permits = 65}, "permits must be between 0 and 64, but is 65");
  expect({.owner = long_name}, "owner must be at most 256 bytes long, but is 257 bytes long");
  expect({.policy = retry_policy::custom},
         "retry_pause must be set for retry_policy::custom, but is null");
}

TEST_F(a_message, gives_the_range_and_the_value_of_a_manager_or_election_option) {
  const auto expect = [&](options o, const std::string& text) {
    o.nodes = nodes.options().nodes;
    o.platform = nodes.options().platform;
    expect_refusal([&] { const lock_manager made(o); }, "options::" + text);
  };
  expect({.quorum = 4}, "quorum must be between 2 and 3, but is 4");
  expect({.node_timeout = 5us}, "node_timeout must be between 1 ms and 1 h, but is 5 us");
  expect({.drift_factor = 0.6}, "drift_factor must be between 0 and 0.5, but is 0.6");
  expect({.max_locks = 0}, "max_locks must be between 1 and 10000000, but is 0");
  expect_refusal([&] { const election made(locks, "e", {.poll_interval = 24h}); },
                 "election_options::poll_interval must be between 1 ms and 1 h, but is 24 h");
  expect_refusal([&] { const election made(locks, "e", {.ttl = 0s}); },
                 "election_options::ttl must be above 0 and at most 60 s, but is 0 s");
}

TEST_F(a_message, says_what_a_call_needs_and_what_it_got) {
  lease both = locks.acquire({"a", "b"}).value();
  expect_refusal(
      both.detach(),
      "detach() needs a plain or fenced lock on one resource, but this lease has 2 resources");
  expect_refusal(both.release_after(-1s),
                 "the delay of release_after() must be between 0 s and 365 days, but is -1 s");
  expect_refusal(locks.release("r", ""), "the token must be 1 to 512 bytes long, but is empty");
  const lease owned = locks.acquire("r", {.stop_margin = 1s, .owner = "me"}).value();
  expect_refusal(locks.acquire("r", {.stop_margin = 2s, .owner = "me"}),
                 "this owner holds the lock already, so lock_options::stop_margin must be at most "
                 "1000 ms, but is 2000 ms");
  expect_refusal([&] { nodes.advance(25h); },
                 "the time of cluster::advance() must be between 0 s and 24 h, but is 25 h");
}

TEST_F(a_message, describes_a_wrong_port_without_quoting_a_possible_password) {
  const auto expect = [](const char* uri, const std::string& given) {
    expect_refusal([&] { const endpoint made(uri); },
                   "node URI: the port must be a number from 1 to 65535, but " + given);
  };
  expect("redis://user:123456", "is larger");
  expect("redis://user:0", "is smaller");
  expect("redis://user:secret", "has other characters");
}

TEST_F(a_message, gives_one_clause_and_no_stale_round_trip_for_all_nodes_that_timed_out) {
  options o = nodes.options();
  o.node_timeout = 100ms;
  o.quorum = 3;
  for (std::size_t n = 0; n < nodes.size(); ++n) nodes.delay(n, 10ms * (n + 1));
  lock_manager distant(o);
  const election vote(distant, "e");
  nodes.advance(1s);
  for (std::size_t n = 0; n < nodes.size(); ++n) nodes.delay(n, 500ms);
  for (const failure& why : {vote.current_leader().error(), distant.acquire("r").error()}) {
    EXPECT_TRUE(why.message().ends_with(
        ": no reply within 100 ms; likely causes: a frozen or busy server, the network, a proxy"))
        << why.message();
    EXPECT_EQ(why.message().find("no reply"), why.message().rfind("no reply")) << why.message();
  }
}

// If the end of a wait cuts the last attempt short, the attempt before it gives the result.
TEST_F(a_message, names_the_holder_whatever_happens_to_an_attempt_that_is_cut_short) {
  int refusals = 0;
  for (const bool crashes : {true, false}) {
    for (auto fault_at = 150ms; fault_at <= 210ms; fault_at += 2ms) {
      testing::cluster masters;
      lock_manager holder(masters.options());
      lock_manager waiter(masters.options());
      lease held = holder.acquire("r", {.label = "web"}).value();
      masters.delay(1, 30ms);
      masters.delay(2, 30ms);
      const testing::started waiting(waiter.acquire_async("r", {.wait = 200ms}));
      masters.advance(fault_at);
      if (crashes) {
        for (std::size_t n = 0; n < masters.size(); ++n) masters.stop(n);
      } else {
        ASSERT_TRUE(held.release());
      }
      masters.advance(1s);
      if (testing::error_of(waiting.outcome()) != errc::held_by_other) continue;
      for (const node_answer& n : waiting.outcome().error().nodes()) {
        if (n.answer != answer::refused) continue;
        ++refusals;
        EXPECT_TRUE(n.text.ends_with("@web"))
            << n.node << (crashes ? ", crash at " : ", release at ") << fault_at.count();
      }
    }
  }
  EXPECT_GT(refusals, 0);
}

TEST_F(a_message, does_not_call_a_term_that_reaches_max_hold_slow) {
  election vote(locks, "e", {.ttl = 1s, .max_hold = 2s});
  lease term = vote.campaign().value();
  nodes.advance(1900ms);
  ASSERT_TRUE(term.held());
  for (const failure& why : {term.why().value(), term.renew().error()}) {
    EXPECT_EQ(why.code(), errc::too_slow);
    EXPECT_EQ(why.message(), "the lock has been held for as long as max_hold allows");
  }
}

}  // namespace
}  // namespace redlock
