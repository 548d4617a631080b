// Password and TLS files that have worked, and then cannot be opened, as after chdir() or setuid().

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "support/authority.h"
#include "support/deployments.h"

namespace redlock::live {
namespace {

// A server that wants a password and a client certificate, and a file for each secret.
class unreadable_files : public testing::Test {
 protected:
  unreadable_files() {
    server_.require({"ACL", "SETUSER", "app", "on", ">s3cret", "~*", "&*", "+@all"});
    options_.nodes[0].username = "app";
    options_.restart_guard = false;
    options_.password_file = password_;
    options_.tls = {.ca_file = trusted_, .certificate_file = certificate_, .key_file = key_};
    std::ofstream(password_) << "s3cret\n";
    std::filesystem::copy(ca_.file(), trusted_);
    issue_by(ca_);
  }

  void issue_by(const authority& ca) const {
    std::ostringstream both;
    both << std::ifstream(ca.issue("client", "DNS:client")).rdbuf();
    const std::size_t key = both.str().find("-----BEGIN PRIVATE");
    std::ofstream(certificate_) << both.str().substr(0, key);
    std::ofstream(key_) << both.str().substr(key);
  }

  void disconnect() const { server_.require({"CLIENT", "KILL", "USER", "app"}); }

  [[nodiscard]] testing::AssertionResult reconnects(const lock_manager& locks) const {
    const auto before = locks.nodes()[0].connects;
    disconnect();
    const bool is_back = eventually([&] {
      const node_status n = locks.nodes()[0];
      return n.state == node_state::up && n.connects > before;
    });
    return testing::AssertionResult(is_back) << locks.nodes()[0].last_error;
  }

  // Ends the connection, and waits until the node is denied with this text in its error.
  [[nodiscard]] testing::AssertionResult is_denied(const lock_manager& locks,
                                                   const std::string& text) const {
    disconnect();
    const bool says_it = eventually([&] {
      const node_status n = locks.nodes()[0];
      return n.state == node_state::denied && has_text(n.last_error, text);
    });
    return testing::AssertionResult(says_it) << locks.nodes()[0].last_error;
  }

  const authority ca_;
  const temp_dir dir_;
  const std::string password_ = dir_.path() / "password";
  const std::string trusted_ = dir_.path() / "trusted";
  const std::string certificate_ = dir_.path() / "certificate";
  const std::string key_ = dir_.path() / "key";
  redis_server server_{{.arguments = {"--tls-auth-clients", "yes"},
                        .certificate = ca_.issue("server", "IP:127.0.0.1"),
                        .authority = ca_.file()}};
  options options_ = options_for({server_.tls_uri()});
};

TEST_F(unreadable_files, serve_reconnects_and_wake_ups_but_no_other_manager) {
  connected_manager locks(options_);
  const lease held = must(locks.acquire("r", watchful()));
  for (const std::string& file : {password_, trusted_, key_, certificate_}) {
    std::filesystem::remove(file);
    EXPECT_TRUE(reconnects(locks)) << file;
  }
  EXPECT_TRUE(keeps_being_renewed(held));

  server_.require({"SET", key_of("taken"), "other"});
  const pending<lease> waiter(locks.acquire_async("taken", {.wait = wait_forever}));
  EXPECT_TRUE(eventually([&] { return !server_.command({"PUBSUB", "CHANNELS"}).items.empty(); }));
  EXPECT_TRUE(failed_with(errc::bad_configuration, lock_manager(options_).acquire("s")));
}

TEST_F(unreadable_files, include_the_trust_store_of_the_system) {
  options_.tls.ca_file.clear();
  ::setenv("SSL_CERT_FILE", trusted_.c_str(), 1);
  const connected_manager locks(options_);
  std::filesystem::remove(trusted_);
  EXPECT_TRUE(reconnects(locks));
  ::unsetenv("SSL_CERT_FILE");
}

TEST_F(unreadable_files, keep_a_certificate_with_its_key) {
  const connected_manager locks(options_);
  for (const std::string& file : {key_, certificate_}) {
    issue_by(ca_);
    std::filesystem::remove(file);
    EXPECT_TRUE(reconnects(locks)) << file;
  }
}

TEST_F(unreadable_files, have_their_latest_content) {
  const connected_manager locks(options_);
  server_.require({"ACL", "SETUSER", "app", "resetpass", ">n3w"});
  std::ofstream(password_) << "n3w\n";
  ASSERT_TRUE(reconnects(locks));
  std::filesystem::remove(password_);
  EXPECT_TRUE(reconnects(locks));
}

TEST_F(unreadable_files, do_not_include_empty_or_invalid_ones) {
  const connected_manager locks(options_);
  for (const std::string& file : {password_, trusted_, key_, certificate_}) {
    std::ofstream(file) << "";
    EXPECT_TRUE(is_denied(locks, file));
    std::filesystem::remove(file);
    std::filesystem::create_directory(file);
    EXPECT_TRUE(is_denied(locks, "Is a directory")) << file;
    std::filesystem::remove(file);
    EXPECT_TRUE(all_up(locks)) << file;
  }
  std::ofstream(key_) << "no key";
  EXPECT_TRUE(is_denied(locks, "no valid private key"));
}

TEST_F(unreadable_files, are_named_if_the_server_refuses_their_earlier_content) {
  connected_manager locks(options_);
  const lock_options twice{.wait = patience, .max_attempts = 2};
  std::filesystem::remove(password_);
  server_.require({"ACL", "SETUSER", "app", "resetpass", ">n3w"});
  ASSERT_TRUE(is_denied(locks, password_ + " cannot be read: No such file"));
  const std::string message = must_fail(errc::no_quorum, locks.acquire("r", twice)).message();
  EXPECT_TRUE(has_text(message, "content is refused, so repair this client's password file"));
  EXPECT_FALSE(has_text(message, "s3cret"));
  std::ofstream(password_) << "n3w\n";
  ASSERT_TRUE(all_up(locks));

  const authority other;
  std::filesystem::remove(key_);
  server_.configure("tls-ca-cert-file", other.file());
  ASSERT_TRUE(is_denied(locks, key_ + " cannot be read: No such file"));
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("r", twice))) << "a wait goes on";
  issue_by(other);
  EXPECT_TRUE(all_up(locks));
}

TEST(an_unreadable_password_file, serves_sentinels_and_their_master) {
  sentinel_group group({.replicas = 0, .each = {.password = "p"}, .sentinel_password = "p"});
  group.skip_guard();
  const temp_dir dir;
  options o = options_for({group.uri()});
  o.nodes[0].sentinel_username = "observer";
  for (member& sentinel : group.sentinels())
    sentinel->require({"ACL", "SETUSER", "observer", "on", ">p", "+@all"});
  o.nodes[0].password = o.nodes[0].sentinel_password = "";
  o.password_file = o.sentinel_password_file = dir.path() / "password";
  std::ofstream(o.password_file) << "p\n";
  lock_manager locks(o);
  ASSERT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  std::filesystem::remove(o.password_file);

  const auto disconnect = [](member& server) {
    server->require({"CLIENT", "KILL", "TYPE", "normal"});
  };
  disconnect(group.master());
  for (member& sentinel : group.sentinels()) disconnect(sentinel);
  for (member& sentinel : group.sentinels()) {
    EXPECT_TRUE(eventually([&] {
      return has_text(sentinel->require({"CLIENT", "LIST"}).text, " user=observer");
    }));
  }
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));

  for (member& sentinel : group.sentinels()) {
    sentinel->require({"ACL", "SETUSER", "observer", "resetpass", ">other"});
    disconnect(sentinel);
  }
  EXPECT_TRUE(eventually([&] { return has_text(locks.nodes()[0].last_error, "cannot be read"); }))
      << locks.nodes()[0].last_error;
}

}  // namespace
}  // namespace redlock::live
