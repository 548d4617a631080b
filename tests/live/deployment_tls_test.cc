// rediss+sentinel:// and rediss+cluster://. The servers announce only their TLS ports.

#include <string>

#include "support/authority.h"
#include "support/deployments.h"

namespace redlock::live {
namespace {

void use_certificate(const member& server, const std::string& file) {
  server->require({"CONFIG", "SET", "tls-cert-file", file, "tls-key-file", file});
}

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
  for (const member& node : nodes) use_certificate(node, by_name);
  expect_bad_certificate(trusting(nodes.uri(), ours));
  expect_hand_over(nodes.uri(3, {"localhost:" + std::to_string(nodes[0].port())}), nodes.masters());
}

TEST_F(a_deployment_with_tls, accepts_any_listed_name_and_the_announced_address_only_on_request) {
  sentinel_group group({.replicas = 0, .sentinels = 1, .each = each});
  group.skip_guard();

  // No Sentinel has the second address, which is too long for a name server to be asked.
  const std::string other(70, 'o');
  const std::string sentinel = "localhost:" + std::to_string(group.sentinels()[0].port());
  const auto state_with = [](const options& o) {
    lock_manager locks(o);
    node_status seen;
    EXPECT_TRUE(eventually([&] {
      seen = locks.nodes()[0];
      return seen.state == node_state::up || seen.state == node_state::denied;
    }));
    return seen.state == node_state::up ? "up" : seen.last_error;
  };
  use_certificate(group.master(), ours.issue("master", "DNS:" + other + ",IP:127.0.0.1"));
  EXPECT_EQ(state_with(trusting(group.uri({sentinel, other + ":1"}), ours)), "up");
  options o = trusting(group.uri({sentinel, other + "x:1"}), ours);
  EXPECT_TRUE(has_text(state_with(o), "expected localhost or " + other + "x; "));
  o.tls.accept_announced_ip = true;
  EXPECT_EQ(state_with(o), "up");
  o.tls.server_name = "localhost";
  EXPECT_TRUE(has_text(state_with(o), "expected localhost"));
}

TEST_F(a_deployment_with_tls, accepts_an_announced_name_that_does_not_resolve) {
  cluster nodes({.each = each});
  nodes.skip_guard();
  const std::string name(70, 'n');  // too long for a name server to be asked
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    use_certificate(nodes[i], ours.issue("named", "DNS:" + name));
  }
  lock_manager locks(trusting(nodes.uri(3, {nodes[0].address()}), ours));
  EXPECT_TRUE(eventually([&] {
    const std::vector<node_status> all = locks.nodes();
    return std::ranges::count(all, node_state::denied, &node_status::state) == 2;
  }));
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    nodes[i]->require({"CONFIG", "SET", "cluster-announce-hostname", name});
  }
  EXPECT_TRUE(eventually([&] { return locks.metrics().voters == 3; }));
}

TEST_F(a_deployment_with_tls, may_reach_its_sentinels_in_another_way) {
  sentinel_group group({.replicas = 0, .sentinels = 1, .each = each});
  group.skip_guard();
  const member& sentinel = group.sentinels()[0];
  options plain = trusting(group.uri({sentinel->name()}) + "&sentinel_tls=0", ours);
  EXPECT_TRUE(succeeded(lock_manager(plain).acquire("r")));
  plain.sentinel_tls.ca_file = ours.file();
  EXPECT_THROW(lock_manager{plain}, lock_error);

  // The masters' CA does not apply to them, but all else does.
  options o = trusting(group.uri(), ours);
  o.sentinel_tls.ca_file = strangers.file();
  expect_bad_certificate(o);
  use_certificate(group.master(), strangers.issue("master", "IP:127.0.0.1"));
  std::swap(o.tls.ca_file, o.sentinel_tls.ca_file);
  EXPECT_TRUE(succeeded(lock_manager(o).acquire("r")));
}

}  // namespace
}  // namespace redlock::live
