// The contracts that the code for Linux and the portable code share.

#include "platform/uv/system_calls.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <string>

#include "platform/uv/alarm.h"
#include "platform/uv/resolver.h"
#include "redlock/detail/descriptor_latch.h"
#include "support/signals.h"

namespace redlock::platform::uv {
namespace {

bool is_readable(int fd) {
  pollfd one{.fd = fd, .events = POLLIN, .revents = 0};
  return ::poll(&one, 1, 0) == 1 && (one.revents & POLLIN) != 0;
}

bool is_closed_by_exec(int fd) { return ::fcntl(fd, F_GETFD) == FD_CLOEXEC; }

TEST(a_descriptor_latch, becomes_readable_when_set_and_stays_so) {
  detail::descriptor_latch latch;
  const int fd = latch.open();
  EXPECT_TRUE(is_closed_by_exec(fd));
  EXPECT_FALSE(is_readable(fd));
  latch.set();
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(is_readable(fd));
    std::uint64_t ignored = 0;
    EXPECT_GE(::read(fd, &ignored, sizeof ignored), 0);
  }
  ::close(fd);
}

TEST(a_descriptor_latch, works_while_a_forked_child_has_copies_of_its_descriptors) {
  detail::descriptor_latch latch;
  const int fd = latch.open();
  const pid_t child = ::fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    for (;;) ::pause();
  }
  latch.set();
  EXPECT_TRUE(is_readable(fd));
  live::send_signal(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  ::close(fd);
}

TEST(a_new_socket, does_not_block_and_is_closed_by_exec) {
  const int fd = open_socket(AF_INET);
  EXPECT_TRUE(is_closed_by_exec(fd));
  EXPECT_NE(::fcntl(fd, F_GETFL) & O_NONBLOCK, 0);
  ::close(fd);
}

TEST(a_placeholder, fails_like_a_closed_descriptor) {
  for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const int fd = open_placeholder(standard);
    EXPECT_TRUE(is_closed_by_exec(fd));
    char byte = 0;
    EXPECT_EQ(standard == STDIN_FILENO ? ::read(fd, &byte, 1) : ::write(fd, &byte, 1), -1);
    EXPECT_EQ(errno, EBADF);
    ::close(fd);
  }
}

TEST(a_pipe, is_named_only_if_it_is_in_a_file_system) {
  const std::string named = testing::TempDir() + "redlock-pipe-" + std::to_string(::getpid());
  ASSERT_EQ(::mkfifo(named.c_str(), 0600), 0);
  EXPECT_TRUE(is_named_pipe(named));
  ::unlink(named.c_str());
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  EXPECT_FALSE(is_named_pipe("/dev/fd/" + std::to_string(ends[0])));
  for (const int fd : ends) ::close(fd);
}

// The limit of macOS is below the one that the options check.
TEST(a_unix_socket, whose_path_is_too_long_for_the_system_has_an_error_that_says_so) {
  endpoint to;
  to.unix_path = "/" + std::string(200, 'x');
  EXPECT_EQ(look_up({.to = to}).error, "the path of the socket is too long for this system");
}

TEST(an_alarm, rings_for_its_earliest_time_and_claims_no_poll_that_has_not_happened) {
  uv_loop_t loop;
  ASSERT_EQ(uv_loop_init(&loop), 0);
  int rings = 0;
  auto bell = alarm::make(&loop, [&](time_point polled_at) {
    EXPECT_LE(polled_at, clock::now());
    ++rings;
  });
  for (int round = 1; round <= 3; ++round) {
    bell->set(clock::now() + std::chrono::hours{1});
    bell->set(clock::now() + std::chrono::milliseconds{round - 2});
    bell->set(clock::now() + std::chrono::hours{2});
    while (rings < round) uv_run(&loop, UV_RUN_ONCE);
  }
  bell->leave_loop();
  bell->set(clock::now());
  EXPECT_EQ(uv_run(&loop, UV_RUN_DEFAULT), 0);
  EXPECT_EQ(rings, 3);
  EXPECT_EQ(uv_loop_close(&loop), 0);
}

}  // namespace
}  // namespace redlock::platform::uv
