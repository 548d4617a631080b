// Reading certificates: shared between connections, renewed, slow, and during a fork() or exit().

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>

#include "support/authority.h"
#include "support/live.h"

namespace redlock::live {
namespace {

namespace fs = std::filesystem;

// The thread sanitizer aborts when a child's thread reuses the stack of a parent's. The address
// sanitizer's allocator stays locked in the child if another thread was using it at the fork().
#if defined(__SANITIZE_THREAD__) || defined(__SANITIZE_ADDRESS__)
constexpr bool can_fork_with_threads = false;
#else
constexpr bool can_fork_with_threads = true;
#endif

class tls_setup : public testing::Test {
 protected:
  ~tls_setup() override { ::unsetenv("SSL_CERT_FILE"); }

  [[nodiscard]] options trusting(const std::string& file) const {
    return {.nodes = {server_.tls_uri()},
            .node_timeout = 10s,
            .connect_timeout = 20s,
            .restart_guard = false,
            .tls = {.ca_file = file}};
  }

  [[nodiscard]] std::string new_pipe() const {
    std::string path = dir_.path() / "pipe";
    checked(::mkfifo(path.c_str(), 0600), "mkfifo");
    return path;
  }

  // Parsing so many certificates takes some time.
  void write_large_store() const {
    for (int i = 0; i < 50; ++i) {
      std::ofstream(store_, std::ios::app) << std::ifstream(ca_.file()).rdbuf();
    }
  }

  // True if a child process gets a lock with a manager of its own.
  [[nodiscard]] static bool locks_in_child(const options& o) {
    const pid_t child = ::fork();
    if (child == 0) {
      ::alarm(30);
      const bool has_locked = succeeded(lock_manager(o).acquire("r", {.wait = patience}));
      ::_exit(has_locked ? 0 : 1);
    }
    int status = -1;
    return ::waitpid(child, &status, 0) == child && status == 0;
  }

  const authority ca_;
  const temp_dir dir_;
  const std::string store_ = dir_.path() / "store.pem";
  redis_server server_{
      {.certificate = ca_.issue("server", "IP:127.0.0.1"), .authority = ca_.file()}};
};

TEST_F(tls_setup, picks_up_a_renewed_trust_store_that_other_connections_have_shared) {
  const authority stranger;
  fs::copy(stranger.file(), store_);
  ::setenv("SSL_CERT_FILE", store_.c_str(), 1);
  lock_manager locks(trusting(""));
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r")));
  std::ofstream(store_) << std::ifstream(ca_.file()).rdbuf();
  EXPECT_TRUE(eventually([&] { return succeeded(locks.acquire("r")); }));
}

// The system trusts `ca_` through a hash link in its second directory. The link leads into a secret
// that is mounted as in Kubernetes. A connection keeps the shared context in use.
class tls_trust_directory : public tls_setup {
 protected:
  tls_trust_directory() {
    for (const char* name : {"empty", "trusted", "first"}) fs::create_directory(at(name));
    fs::copy(ca_.file(), at("first/ca.pem"));
    fs::create_directory_symlink("first", at("..data"));
    fs::create_symlink("../..data/ca.pem", at("trusted") / ca_.hash_name());
    ::setenv("SSL_CERT_FILE", at("missing.pem").c_str(), 1);
    ::setenv("SSL_CERT_DIR", (at("empty").string() + ":" + at("trusted").string()).c_str(), 1);
    EXPECT_TRUE(all_up(connected_.emplace(trusting(""))));
  }
  ~tls_trust_directory() override { ::unsetenv("SSL_CERT_DIR"); }

  [[nodiscard]] fs::path at(const char* name) const { return dir_.path() / name; }

  void expect_old_ca_to_be_refused() const {
    EXPECT_TRUE(failed_with(errc::bad_configuration, lock_manager(trusting("")).acquire("r")));
  }

  void expect_only_new_ca_to_be_trusted() const {
    redis_server renewed(
        {.certificate = new_ca_.issue("server", "IP:127.0.0.1"), .authority = new_ca_.file()});
    options o = trusting("");
    o.nodes = {renewed.tls_uri()};
    EXPECT_TRUE(succeeded(lock_manager(o).acquire("r")));
    expect_old_ca_to_be_refused();
  }

  const authority new_ca_;
  std::optional<lock_manager> connected_;
};

TEST_F(tls_trust_directory, follows_a_ca_that_is_rewritten_in_place) {
  const auto before = fs::last_write_time(at("first/ca.pem"));
  std::ofstream(at("first/ca.pem")) << std::ifstream(new_ca_.file()).rdbuf();
  fs::last_write_time(at("first/ca.pem"), before);
  expect_only_new_ca_to_be_trusted();
}

TEST_F(tls_trust_directory, follows_a_ca_that_is_replaced_by_a_rename) {
  fs::copy(new_ca_.file(), at("draft"));
  fs::rename(at("draft"), at("first/ca.pem"));
  expect_only_new_ca_to_be_trusted();
}

TEST_F(tls_trust_directory, follows_a_swapped_link_on_the_way_to_a_ca) {
  fs::create_directory(at("second"));
  fs::copy(new_ca_.file(), at("second/ca.pem"));
  fs::create_directory_symlink("second", at("draft"));
  fs::rename(at("draft"), at("..data"));
  expect_only_new_ca_to_be_trusted();
}

TEST_F(tls_trust_directory, stops_trusting_a_removed_ca_at_the_next_reconnect) {
  fs::remove(at("first/ca.pem"));
  expect_old_ca_to_be_refused();
  server_.require({"CLIENT", "KILL", "TYPE", "normal"});
  EXPECT_TRUE(eventually([&] { return connected_->nodes()[0].state == node_state::denied; }));
}

TEST_F(tls_setup, names_a_slow_file_and_does_not_hold_up_a_fork) {
  const std::string pipe = new_pipe();
  options stuck = trusting(pipe);
  stuck.connect_timeout = 1s;
  stuck.credentials = [](const endpoint&) { return credentials{}; };
  lock_manager locks(stuck);
  EXPECT_TRUE(eventually(
      [&] { return locks.nodes()[0].last_error == "the TLS certificates were not read in time"; }));
  const std::string why = locks.acquire("a", {.wait = 0s}).error().message();
  EXPECT_NE(why.find("likely causes: an overloaded client, a slow file system"), why.npos) << why;
  EXPECT_TRUE(!can_fork_with_threads || locks_in_child(trusting(ca_.file())));
  std::ofstream(pipe) << std::ifstream(ca_.file()).rdbuf();
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::up; }));
}

TEST_F(tls_setup, leaves_no_lock_of_openssl_behind_in_a_child) {
  if (!can_fork_with_threads) GTEST_SKIP();
  write_large_store();
  for (int round = 0; round < 20; ++round) {
    const lock_manager parents(trusting(store_));
    std::this_thread::sleep_for(round * 500us);
    ASSERT_TRUE(locks_in_child(trusting(ca_.file()))) << round;
  }
}

// The authority has used OpenSSL first, so OpenSSL frees its state at exit.
TEST_F(tls_setup, does_not_crash_a_process_that_exits_meanwhile) {
  write_large_store();
  std::fflush(nullptr);
  for (int round = 0; round < 40; ++round) {
    const pid_t child = ::fork();
    if (child == 0) {
      ::alarm(30);
      {
        const lock_manager locks(trusting(store_));
        std::this_thread::sleep_for(round * 500us);
      }
      std::exit(0);
    }
    int status = -1;
    ASSERT_EQ(::waitpid(child, &status, 0), child);
    ASSERT_EQ(status, 0) << round;
  }
}

}  // namespace
}  // namespace redlock::live
