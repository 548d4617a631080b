// Errors that doctor_causes_test.py cannot get from the installed server over loopback.

#include "diagnostics/remedies.h"

#include <gtest/gtest.h>

namespace redlock::tool {
namespace {

TEST(a_remedy, is_for_the_cause_even_if_that_has_refused_a_login) {
  const auto remedy = [](const char* error) {
    return fix_for(detail::trouble_of(error), error, {});
  };
  EXPECT_TRUE(remedy("DENIED Redis is running in protected mode because no password is set")
                  .starts_with("give the server a password"));
  EXPECT_TRUE(remedy("ERR wrong number of arguments for 'auth' command").starts_with("upgrade"));
  EXPECT_TRUE(remedy("ERR invalid password").starts_with("likely causes: a wrong password"));
}

TEST(a_remedy, follows_the_kind_of_trouble_and_not_our_own_words) {
  EXPECT_TRUE(fix_for(node_trouble::host_name, "other words", {})
                  .starts_with("likely causes: a wrong host"));
  EXPECT_TRUE(
      fix_for(node_trouble::unknown, "cannot resolve", {}).starts_with("the cause is not known"));
}

}  // namespace
}  // namespace redlock::tool
