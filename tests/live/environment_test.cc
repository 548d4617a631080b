// Processes with closed standard descriptors, and kernels without MADV_WIPEONFORK.

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <vector>

#include "support/live.h"
#include "support/locations.h"

namespace redlock::live {
namespace {

enum class wipe_advice : std::uint8_t { followed, refused, ignored };
std::atomic<wipe_advice> wipe_on_fork = wipe_advice::followed;

testing::AssertionResult is_true_in_child(const std::function<bool()>& check,
                                          pid_t (*make_child)() = ::fork) {
  const auto body = [&] {
    ::alarm(60);
    return check() ? 0 : 1;
  };
  const int code = process(forked{body, make_child}).wait();
  return testing::AssertionResult(code == 0) << "exit code " << code;
}

// POSIX has no descriptor that refuses both directions, so the portable code refuses the usual one.
bool behaves_as_closed(int fd) {
  char byte = 'x';
  const bool refuses_output = ::write(fd, &byte, 1) < 0 && errno == EBADF;
  const bool refuses_input = ::read(fd, &byte, 1) < 0 && errno == EBADF;
  if ((::fcntl(fd, F_GETFD) & FD_CLOEXEC) == 0) return false;
  if (is_portable_build()) return fd == STDIN_FILENO ? refuses_input : refuses_output;
  return refuses_input && refuses_output;
}

TEST(closed_standard_descriptors, are_not_used_by_a_lock_manager) {
  const masters nodes(1);
  for (const std::vector<int>& closed : {std::vector{0}, {1}, {2}, {0, 1, 2}}) {
    EXPECT_TRUE(is_true_in_child([&] {
      for (const int fd : closed) ::close(fd);
      lock_manager locks(nodes.options());
      const result<lease> held = locks.acquire("r", {.wait = patience});
      return held && std::ranges::all_of(closed, behaves_as_closed);
    })) << testing::PrintToString(closed);
  }
}

TEST(closed_standard_descriptors, are_not_used_by_a_later_connection) {
  masters nodes(1);
  EXPECT_TRUE(is_true_in_child([&] {
    const lock_manager locks(nodes.options());
    const descriptor admin = connect_to(nodes[0].port());
    if (!all_up(locks)) return false;
    ::close(STDOUT_FILENO);
    const std::string_view command = "CLIENT KILL TYPE normal\r\n";
    return ::write(admin.get(), command.data(), command.size()) > 0 &&
           eventually([&] { return locks.nodes()[0].connects == 2; }) &&
           behaves_as_closed(STDOUT_FILENO);
  }));
}

// Rule H3.
class a_fork : public testing::Test {
 protected:
  ~a_fork() override { wipe_on_fork = wipe_advice::followed; }

  static void expect_detected(wipe_advice advice, pid_t (*make_child)()) {
    wipe_on_fork = advice;
    const masters nodes(1);
    lock_manager locks(nodes.options());
    result<lease> held = locks.acquire("r", {.ttl = 60s});
    ASSERT_TRUE(succeeded(held));
    EXPECT_TRUE(is_true_in_child([&] { return !held->held(); }, make_child));
    EXPECT_TRUE(held->held());
    EXPECT_TRUE(succeeded(held->release()));
  }
};

TEST_F(a_fork, is_detected_where_wipe_on_fork_is_refused) {
  expect_detected(wipe_advice::refused, ::fork);
}

TEST_F(a_fork, is_detected_where_wipe_on_fork_is_ignored) {
  expect_detected(wipe_advice::ignored, ::fork);
}

TEST_F(a_fork, that_runs_no_fork_handlers_is_detected) {
  if (REDLOCK_IS_SANITIZED != 0) GTEST_SKIP() << "the sanitizers do not support _Fork()";
  expect_detected(wipe_advice::followed, ::_Fork);
  expect_detected(wipe_advice::refused, ::_Fork);
}

}  // namespace
}  // namespace redlock::live

// Replaces the C library's function in the whole program.
extern "C" int madvise(void* address, std::size_t length, int advice) noexcept {
  using redlock::live::wipe_advice;
  using redlock::live::wipe_on_fork;
  if (advice != MADV_WIPEONFORK || wipe_on_fork == wipe_advice::followed) {
    return static_cast<int>(::syscall(SYS_madvise, address, length, advice));
  }
  if (wipe_on_fork == wipe_advice::ignored) return 0;
  errno = EINVAL;
  return -1;
}
