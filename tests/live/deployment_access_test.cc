// Deployments behind mapped addresses, and Sentinels with credentials of their own.

#include <fstream>

#include "support/deployments.h"
#include "support/temp_dir.h"

namespace redlock::live {
namespace {

// Returns the parameter that leads past the closed port.
std::string close_announced_port(member& server) {
  server.path().refuse();
  return "&map=" + server.address() + "=localhost:" + std::to_string(server->port());
}

TEST(an_address_map, leads_to_the_masters_of_a_cluster) {
  cluster nodes({.is_proxied = true});
  nodes.skip_guard();
  const std::string uri = nodes.uri(3, {nodes[0]->name()});
  std::string map;
  for (member& node : nodes) map += close_announced_port(node);
  const result<lease> none = lock_manager(options_for({uri})).acquire("r");
  ASSERT_TRUE(failed_with(errc::no_quorum, none));
  EXPECT_TRUE(has_text(none.error().message(),
                       "announced as " + nodes[1].address() + " by " + nodes[0]->name()));
  lock_manager locks(options_for({uri + map}));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  EXPECT_TRUE(eventually([&] { return all_vote(locks.nodes()); }));
}

TEST(an_address_map, leads_to_the_master_of_a_group_and_to_no_other_server) {
  sentinel_group group({.replicas = 0, .is_proxied = true});
  group.skip_guard();
  const std::string map = close_announced_port(group.master());
  EXPECT_TRUE(succeeded(lock_manager(options_for({group.uri() + map})).acquire("r")));
  const redis_server other;
  const std::string wrong = "&map=" + group.master().address() + "=" + other.name();
  EXPECT_TRUE(
      failed_with(errc::no_quorum, lock_manager(options_for({group.uri() + wrong})).acquire("r")));
  EXPECT_TRUE(keys_on(other, "redlock:*").empty());
}

class sentinels_with_a_password : public testing::Test {
 protected:
  sentinels_with_a_password() {
    group_.skip_guard();
    std::ofstream(file_) << "secret\n";
    options_.nodes[0].password = options_.nodes[0].sentinel_password = "";
    options_.password_file = file_;
  }

  sentinel_group group_{
      {.replicas = 0, .each = {.password = "secret"}, .sentinel_password = "secret"}};
  const temp_dir dir_;
  const std::string file_ = dir_.path() / "password";
  options options_ = options_for({group_.uri()});
};

TEST_F(sentinels_with_a_password, get_the_masters_file_only_on_request) {
  const result<lease> none = lock_manager(options_).acquire("r");
  ASSERT_TRUE(failed_with(errc::bad_configuration, none));
  EXPECT_TRUE(has_text(none.error().message(), "sentinel_password_file"));
  options_.sentinel_password_file = file_;
  EXPECT_TRUE(succeeded(lock_manager(options_).acquire("r")));
}

TEST_F(sentinels_with_a_password, may_reject_what_a_callback_returns_at_first) {
  const auto calls = std::make_shared<std::atomic<int>>(0);
  options_.sentinel_credentials = [calls](const endpoint& e) {
    EXPECT_EQ(e.master_name, sentinel_group::name);
    return credentials{"default", ++*calls > 12 ? "secret" : "stale"};
  };
  EXPECT_TRUE(succeeded(lock_manager(options_).acquire("r", {.wait = patience})));
  options_.sentinel_password_file = file_;
  EXPECT_THROW(lock_manager{options_}, lock_error);
}

}  // namespace
}  // namespace redlock::live
