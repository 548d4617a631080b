// Reading certificates: shared between connections, renewed, slow, and during a fork() or exit().

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "support/authority.h"
#include "support/live.h"

namespace redlock::live {
namespace {

// The thread sanitizer aborts when a child's thread reuses the stack of a parent's.
#ifdef __SANITIZE_THREAD__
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
  std::filesystem::copy(stranger.file(), store_);
  ::setenv("SSL_CERT_FILE", store_.c_str(), 1);
  lock_manager locks(trusting(""));
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r")));
  std::ofstream(store_) << std::ifstream(ca_.file()).rdbuf();
  EXPECT_TRUE(eventually([&] { return succeeded(locks.acquire("r")); }));
}

TEST_F(tls_setup, names_a_slow_file_and_does_not_hold_up_a_fork) {
  const std::string pipe = new_pipe();
  options stuck = trusting(pipe);
  stuck.connect_timeout = 1s;
  stuck.credentials = [](const endpoint&) { return credentials{}; };
  lock_manager locks(stuck);
  EXPECT_TRUE(eventually(
      [&] { return locks.nodes()[0].last_error == "the TLS certificates were not read in time"; }));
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
