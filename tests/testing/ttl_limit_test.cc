// The URI parameters ttl_limit (D11) and restart_guard, on standalone nodes.

#include <optional>
#include <string>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct a_ttl_limit : ::testing::Test {
  options limited_to(nanoseconds limit) {
    options o = nodes.options();
    for (endpoint& e : o.nodes) e.ttl_limit = limit;
    return o;
  }
  void restart_all() {
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.restart(node);
  }
  static std::string warnings_of(const lock_manager& locks, std::size_t node = 0) {
    std::string all;
    const node_status status = locks.nodes().at(node);
    for (const node_warning& w : status.warnings) all += w.code + ": " + w.text;
    return all;
  }

  cluster nodes{3};
};

TEST_F(a_ttl_limit, shortens_the_guard_of_its_own_node_to_outlast_that_ttl) {
  options o = limited_to(10s);
  o.nodes[2].ttl_limit = 0s;
  lock_manager holder(o);
  lock_manager rival(o);
  const lease held = holder.acquire("r", {.renewal = renewal::manual()}).value();
  restart_all();
  const clock::time_point restarted = nodes.now();
  ASSERT_TRUE(rival.acquire("r", {.wait = 1min}));
  EXPECT_FALSE(held.held());
  EXPECT_LE(nodes.now() - restarted, 14s);
  EXPECT_GT(rival.nodes().at(2).no_vote_for, 45s);
}

TEST_F(a_ttl_limit, refuses_every_longer_ttl_but_that_of_a_last_extension) {
  options o = limited_to(30s);
  o.nodes[1].ttl_limit = 20s;
  o.max_ttl = 1h;
  lock_manager locks(o);
  const result<lease> refused = locks.acquire("r", {.ttl = 20001ms});
  ASSERT_EQ(error_of(refused), errc::invalid_argument);
  EXPECT_NE(refused.error().message().find("ttl_limit of " + o.nodes[1].name() + ", 20 s"),
            std::string::npos);
  lease held = locks.acquire("r", {.ttl = 20s}).value();
  EXPECT_EQ(error_of(held.renew(21s)), errc::invalid_argument);
  EXPECT_EQ(error_of(locks.adopt("r", held.token(), {.ttl = 21s})), errc::invalid_argument);
  EXPECT_TRUE(held.release_after(1h));
}

TEST_F(a_ttl_limit, that_clients_disagree_on_gives_both_a_warning_until_one_leaves) {
  for (const nanoseconds other_limit : {0s, 30s}) {
    std::optional<lock_manager> other(limited_to(other_limit));
    nodes.advance(5s);
    EXPECT_EQ(warnings_of(*other), "");
    {
      const lock_manager strict(limited_to(10s));
      nodes.advance(2s);
      EXPECT_TRUE(
          warnings_of(strict).starts_with("ttl_limit: this client has a ttl_limit of 10 s"));
      EXPECT_TRUE(warnings_of(*other).starts_with("ttl_limit: another client has a ttl_limit"));
      nodes.advance(2min);
      EXPECT_NE(warnings_of(strict), "");
      other.reset();
      nodes.advance(62s);
      EXPECT_EQ(warnings_of(strict), "");
    }
    nodes.advance(62s);
  }
}

TEST_F(a_ttl_limit, that_is_lowered_as_documented_gives_no_warning) {
  options before = nodes.options();
  before.max_ttl = 10s;
  const lock_manager waiting(before);
  const lock_manager changed(limited_to(10s));
  nodes.advance(5s);
  EXPECT_EQ(warnings_of(waiting) + warnings_of(changed), "");
}

using restart_guard_0 = a_ttl_limit;

TEST_F(restart_guard_0, lets_its_own_node_vote_at_once_with_a_warning) {
  options o = nodes.options();
  o.nodes[0].restart_guard = o.nodes[1].restart_guard = false;
  restart_all();
  lock_manager locks(o);
  EXPECT_TRUE(locks.acquire("r"));
  EXPECT_TRUE(warnings_of(locks).starts_with("restart_guard: "));
  EXPECT_EQ(warnings_of(locks, 2), "");
  EXPECT_EQ(locks.nodes().at(2).no_vote, no_vote_reason::restarted);
}

}  // namespace
}  // namespace redlock::testing
