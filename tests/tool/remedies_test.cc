// Errors that doctor_causes_test.py cannot get from the installed server over loopback.

#include "diagnostics/remedies.h"

#include <gtest/gtest.h>

#include "protocol/errors.h"

namespace redlock::tool {
namespace {

TEST(a_remedy, is_for_the_cause_even_if_that_has_refused_a_login) {
  const auto remedy = [](const char* error) {
    return fix_for(protocol::trouble_of(error), error, {});
  };
  EXPECT_TRUE(remedy("DENIED Redis is running in protected mode because no password is set")
                  .starts_with("give the server a password"));
  EXPECT_TRUE(remedy("ERR wrong number of arguments for 'auth' command").starts_with("upgrade"));
}

TEST(a_remedy, for_any_failed_login_names_the_user_and_the_password) {
  const std::string remedy = fix_for(node_trouble::login, "", {});
  EXPECT_NE(remedy.find("user name"), remedy.npos);
  EXPECT_NE(remedy.find("password"), remedy.npos);
  for (const char* error : {"NOAUTH Authentication required.", "WRONGPASS invalid",
                            "ERR AUTH <password> called without any password configured"})
    EXPECT_EQ(fix_for(protocol::trouble_of(error), error, {}), remedy);
}

// Each of these errors can also come from a master that is being replaced, or from a wrong server.
TEST(a_remedy, gives_no_order_that_would_let_the_wrong_server_grant_locks) {
  using enum node_trouble;
  for (const auto& [kind, error] : {std::pair{paused, ""},
                                    {slot_moves, "ASK 1 a:1"},
                                    {wrong_uri, "ERR DB index is out of range"},
                                    {wrong_uri, "ERR SELECT is not allowed in cluster mode"},
                                    {certificate, "hostname mismatch"},
                                    {unknown, "ERR This instance has cluster support disabled"}}) {
    const std::string remedy = fix_for(kind, error, {});
    EXPECT_TRUE(remedy.starts_with("likely causes: ")) << remedy;
    for (const char* command : {"UNPAUSE", "--cluster fix"})
      EXPECT_EQ(remedy.find(command), remedy.npos) << remedy;
  }
  EXPECT_EQ(fix_for(replicas, "NOREPLICAS", {}), "restore its replicas");
}

TEST(a_remedy, is_that_of_a_failure_if_doctor_has_nothing_to_add) {
  EXPECT_EQ(fix_for(node_trouble::fence_counter, "", {}),
            "set that key to the highest fence in use");
}

TEST(a_remedy, follows_the_kind_of_trouble_and_not_our_own_words) {
  EXPECT_TRUE(fix_for(node_trouble::host_name, "other words", {})
                  .starts_with("likely causes: a wrong host"));
  EXPECT_TRUE(
      fix_for(node_trouble::unknown, "cannot resolve", {}).starts_with("the cause is not known"));
}

}  // namespace
}  // namespace redlock::tool
