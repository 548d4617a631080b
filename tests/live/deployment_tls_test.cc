// rediss+sentinel:// and rediss+cluster://. The servers announce only their TLS ports.

#include <string>

#include "support/authority.h"
#include "support/deployments.h"

namespace redlock::live {
namespace {

class a_deployment_with_tls : public testing::Test {
 public:
  [[nodiscard]] options trusting(const std::string& uri, const authority& signer) const {
    options o = options_for({uri});
    o.node_timeout = 5s;
    o.tls.ca_file = signer.file();
    return o;
  }

  void expect_hand_over(const std::string& uri, const std::vector<member*>& owners) const {
    lock_manager one(trusting(uri, ours));
    lock_manager other(trusting(uri, ours));
    lease held = one.acquire("r", {.wait = patience}).value();
    pending<lease> waiter(other.acquire_async("r", {.wait = patience}));
    EXPECT_TRUE(eventually([&] {
      return std::ranges::any_of(owners, [](const member* owner) {
        return !(*owner)->require({"PUBSUB", "CHANNELS", "redlock-wake:*"}).items.empty() ||
               !(*owner)->require({"PUBSUB", "SHARDCHANNELS"}).items.empty();
      });
    }));
    EXPECT_FALSE(waiter.ended());
    EXPECT_TRUE(succeeded(held.release()));
    EXPECT_TRUE(succeeded(waiter.take()));
  }

  static void expect_bad_certificate(options o) {
    const result<lease> none = lock_manager(std::move(o)).acquire("r");
    ASSERT_TRUE(failed_with(errc::bad_configuration, none));
    EXPECT_TRUE(has_text(none.error().message(), "certificate"));
  }

  const authority ours;
  const authority strangers;
  // The servers announce 127.0.0.1.
  const server_options each{.password = "for-data",
                            .certificate = ours.issue("server", "IP:127.0.0.1,DNS:localhost"),
                            .authority = ours.file()};
};

TEST_F(a_deployment_with_tls, is_a_sentinel_group_with_two_passwords) {
  sentinel_group group({.each = each, .sentinel_password = "for-sentinels"});
  group.skip_guard();
  expect_hand_over(group.uri(), {&group.master()});
  expect_bad_certificate(trusting(group.uri(), strangers));
}

TEST_F(a_deployment_with_tls, is_a_cluster) {
  cluster nodes({.each = each});
  nodes.skip_guard();
  expect_hand_over(nodes.uri(), nodes.masters());
  expect_bad_certificate(trusting(nodes.uri(), strangers));

  // The seed's name then stands for the announced IP addresses.
  const std::string by_name = ours.issue("by-name", "DNS:localhost");
  for (const member& node : nodes) {
    node->require({"CONFIG", "SET", "tls-cert-file", by_name, "tls-key-file", by_name});
  }
  expect_bad_certificate(trusting(nodes.uri(), ours));
  expect_hand_over(nodes.uri(3, {"localhost:" + std::to_string(nodes[0].port())}), nodes.masters());
}

}  // namespace
}  // namespace redlock::live
