// options::max_ttl on real servers.

#include "support/live.h"

namespace redlock::live {
namespace {

constexpr auto year = 24h * 365;

options with_max_ttl(const masters& nodes, nanoseconds max_ttl) {
  options o = nodes.options();
  o.max_ttl = max_ttl;
  return o;
}

TEST(max_ttl, applies_to_every_lock_kind) {
  masters nodes(1);
  lock_manager locks(with_max_ttl(nodes, year));
  lock_manager rival(nodes.options());
  const auto expect_a_year = [&](result<lease> l) {
    ASSERT_TRUE(succeeded(l));
    EXPECT_TRUE(succeeded(l->renew()));
    EXPECT_GT(l->remaining(), year * 89 / 100);
    for (const std::string& resource : l->resources()) {
      EXPECT_GT(nodes.pttl(0, key_of(resource)), year - 1h) << resource;
      EXPECT_GT(rival.inspect(resource)->holders.at(0).ttl, year - 1h) << resource;
      EXPECT_TRUE(failed_with(errc::held_by_other, rival.acquire(resource))) << resource;
    }
    EXPECT_TRUE(succeeded(l->release()));
    EXPECT_EQ(nodes.count(key_of(l->resource())), 0U);
  };
  expect_a_year(locks.acquire("plain", {.ttl = year}));
  expect_a_year(locks.acquire("fenced", {.ttl = year, .fenced = true}));
  expect_a_year(locks.acquire("owned", {.ttl = year, .owner = "me"}));
  expect_a_year(locks.acquire("permit", {.ttl = year, .permits = 2}));
  expect_a_year(locks.acquire_shared("shared", {.ttl = year, .fenced = true}));
  expect_a_year(locks.acquire({"a", "b"}, {.ttl = year}));
  expect_a_year(
      locks.adopt("adopted", locks.acquire("adopted").value().detach().value(), {.ttl = year}));
}

TEST(max_ttl, below_a_minute_limits_ttls_but_not_releases) {
  masters nodes(1);
  lock_manager holder(nodes.options());
  const std::string token = holder.acquire("r", {.ttl = 60s}).value().detach().value();
  lock_manager locks(with_max_ttl(nodes, 1ms));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.acquire("s", {.ttl = 1s})));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.adopt("r", token, {.ttl = 1s})));
  EXPECT_TRUE(succeeded(locks.release("r", token)));
}

TEST(max_ttl, lengthens_only_the_guards_of_its_own_client) {
  masters nodes(1);
  const auto guard_left = [&](nanoseconds max_ttl) {
    options o = with_max_ttl(nodes, max_ttl);
    o.restart_guard = true;
    const lock_manager locks(o);
    EXPECT_TRUE(all_up(locks));
    return locks.nodes()[0].no_vote_for;
  };
  EXPECT_GT(guard_left(24h), 24h);
  const nanoseconds left = guard_left(1s);
  EXPECT_GT(left, 3s);
  EXPECT_LE(left, 68002ms);
  EXPECT_EQ(nodes.keys(), 1U) << "only the stamp";
}

}  // namespace
}  // namespace redlock::live
