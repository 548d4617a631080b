// fork() waits for a section, but not for ever.

#include "platform/uv/process_gate.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <latch>
#include <thread>

namespace redlock::platform::uv {
namespace {

template <class Check>
bool holds_in_child(Check check) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(check() ? 0 : 1);
  int status = -1;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

TEST(a_process_gate, lets_no_child_see_a_section_in_progress) {
  std::atomic<bool> is_inside = false;
  const std::jthread worker([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const process_gate gate(gate_section::setup);
      is_inside = true;
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
      is_inside = false;
    }
  });
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(holds_in_child([&] { return !is_inside; }));
}

TEST(a_process_gate, gives_up_on_a_stuck_section_and_is_open_in_the_child) {
  std::latch entered(1);
  std::latch forked(1);
  const std::jthread stuck([&] {
    const process_gate gate(gate_section::name_lookup);
    entered.count_down();
    forked.wait();
  });
  entered.wait();
  EXPECT_TRUE(holds_in_child([] {
    const process_gate gate(gate_section::name_lookup);
    return true;
  }));
  forked.count_down();
}

}  // namespace
}  // namespace redlock::platform::uv
