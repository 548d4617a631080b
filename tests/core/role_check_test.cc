// role_check: which votes rest on a recent check of the server's role (D2, D7).

#include "core/safety/role_check.h"

#include <gtest/gtest.h>

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

struct a_role_check : testing::Test {
  static constexpr time_point start{100s};
  static constexpr command acquire{.what = verb::acquire};
  static constexpr command adoption{.what = verb::renew, .is_adoption = true};

  a_role_check() { role.on_set_up(true, start); }

  role_check role;
};

TEST_F(a_role_check, covers_acquires_and_adoptions_for_a_second_after_its_write) {
  for (const command& c : {acquire, adoption}) {
    EXPECT_FALSE(role.is_due(c, start + 1s));
    EXPECT_TRUE(role.covers(c, start + 1s));
    EXPECT_TRUE(role.is_due(c, start + 1s + 1ns));
    EXPECT_FALSE(role.covers(c, start + 1s + 1ns));
  }
}

TEST_F(a_role_check, is_not_needed_for_other_commands_or_on_an_unverified_node) {
  for (const verb what : {verb::renew, verb::refill, verb::raise, verb::release, verb::join}) {
    EXPECT_FALSE(role.is_due({.what = what}, start + 1h));
    EXPECT_TRUE(role.covers({.what = what}, start + 1h));
  }
  role.on_set_up(false, start);
  EXPECT_FALSE(role.is_due(acquire, start + 1h));
  EXPECT_TRUE(role.covers(acquire, start + 1h));
}

TEST_F(a_role_check, is_written_once_a_second_to_a_silent_server) {
  int checks = 0;
  for (time_point now = start; now < start + 10s; now += 1ms) {
    if (!role.is_due(acquire, now)) continue;
    role.on_written(now);
    ++checks;
  }
  EXPECT_EQ(checks, 9);
}

TEST_F(a_role_check, covers_nothing_without_an_answer) {
  role.on_written(start + 5s);
  EXPECT_FALSE(role.covers(acquire, start + 5s));
  role.on_failed();
  EXPECT_FALSE(role.covers(acquire, start + 5s));
  EXPECT_TRUE(role.is_due(acquire, start + 5s));
  role.on_answered(start + 5s);
  EXPECT_TRUE(role.covers(acquire, start + 5s));
}

TEST_F(a_role_check, waits_for_the_promotion_record_only_on_its_own_connection) {
  role.await_record();
  EXPECT_FALSE(role.covers(acquire, start));
  role.on_record_read();
  EXPECT_TRUE(role.covers(acquire, start));
  role.await_record();
  role.on_set_up(true, start);
  EXPECT_TRUE(role.covers(acquire, start));
}

}  // namespace
}  // namespace redlock::core
