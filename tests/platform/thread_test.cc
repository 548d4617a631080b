// Which signals the library's threads block, and that a crash on them reaches the program's
// handler.

#include "platform/uv/thread.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <vector>

#include "redlock/lock_manager.h"

namespace redlock::platform::uv {
namespace {

constexpr std::array faults{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};

std::vector<int> blocked_here() {
  sigset_t mask;
  pthread_sigmask(SIG_SETMASK, nullptr, &mask);
  std::vector<int> blocked;
  for (int signal = 1; signal < NSIG; ++signal) {
    if (sigismember(&mask, signal) == 1) blocked.push_back(signal);
  }
  return blocked;
}

// Sets the mask of the test's thread, and restores it afterwards.
class a_quiet_thread : public testing::Test {
 protected:
  a_quiet_thread() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
    all_but_faults_ = blocked_here();
    for (const int fault : faults) std::erase(all_but_faults_, fault);
  }
  ~a_quiet_thread() override { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

  static std::vector<int> blocked_there() {
    const std::vector<int> by_creator = blocked_here();
    std::vector<int> blocked;
    quiet_thread([&] { blocked = blocked_here(); }).join();
    EXPECT_EQ(blocked_here(), by_creator);
    return blocked;
  }

  sigset_t before_{};
  std::vector<int> all_but_faults_;
};

TEST_F(a_quiet_thread, blocks_all_signals_but_those_of_a_fault_or_an_abort) {
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  std::erase(all_but_faults_, SIGABRT);
  EXPECT_EQ(blocked_there(), all_but_faults_);
}

TEST_F(a_quiet_thread, takes_faults_but_not_sigabrt_if_its_creator_blocks_everything) {
  EXPECT_EQ(blocked_there(), all_but_faults_);
}

constexpr int reported = 42;

void write_to_forbidden_page() {
  void* const page = ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  *static_cast<volatile char*>(page) = 1;
}

// The abort() of musl and of a current glibc: it skips the handler if SIGABRT is blocked.
void abort_without_unblocking() {
  std::raise(SIGABRT);
  std::_Exit(1);
}

// The node does not exist, so the manager soon has a failure and an event to deliver.
[[noreturn]] void crash_in_callback(void (*crash)(), bool is_event) {
  for (const int signal : {SIGSEGV, SIGBUS, SIGABRT}) {
    std::signal(signal, [](int) { std::_Exit(reported); });
  }
  ::alarm(60);
  options o{.nodes = {"unix:///nonexistent/redis.sock"}};
  if (is_event) o.on_event = [crash](const event&) { crash(); };
  lock_manager locks(o);
  if (!is_event) locks.acquire_async("r").then([crash](const result<lease>&) { crash(); });
  for (;;) ::pause();
}

TEST(a_crash_in_a_callback, runs_the_handler_of_the_program) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // the child starts threads
  for (const auto crash : {write_to_forbidden_page, abort_without_unblocking}) {
    EXPECT_EXIT(crash_in_callback(crash, false), testing::ExitedWithCode(reported), "");
    EXPECT_EXIT(crash_in_callback(crash, true), testing::ExitedWithCode(reported), "");
  }
}

}  // namespace
}  // namespace redlock::platform::uv
