// The state consists only of atomics, which need no destructor at exit, and which a child process
// can reset.

#include "platform/uv/process_gate.h"

#include <pthread.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "redlock/clock.h"

namespace redlock::platform::uv {
namespace {

struct gate_state {
  std::chrono::milliseconds patience;
  std::atomic<int> inside = 0;
  std::atomic<int> forks = 0;
  std::atomic<clock::time_point> entered_at = {};  // When the latest section began.
};

constinit std::array<gate_state, 3> gates{
    {{std::chrono::milliseconds{100}}, {std::chrono::seconds{5}}, {std::chrono::seconds{1}}}};

constinit std::atomic<bool> has_exit_handler = false;
constinit std::atomic<bool> exiting = false;

gate_state& gate_of(gate_section kind) noexcept { return gates[static_cast<std::size_t>(kind)]; }

void pause_briefly() noexcept { std::this_thread::sleep_for(std::chrono::microseconds{100}); }

void wait_until_empty(const gate_state& g) noexcept {
  while (g.inside > 0 && clock::now() < g.entered_at.load() + g.patience) pause_briefly();
}

void before_exit() noexcept {
  exiting = true;
  wait_until_empty(gate_of(gate_section::setup));
  wait_until_empty(gate_of(gate_section::tls_session));
}

void before_fork() noexcept {
  for (gate_state& g : gates) {
    ++g.forks;
    wait_until_empty(g);
  }
}

void in_parent() noexcept {
  for (gate_state& g : gates) --g.forks;
}

void in_child() noexcept {
  for (gate_state& g : gates) g.forks = g.inside = 0;
}

// The handlers are added at load time, since one that is added during a fork() does not run for
// that fork.
[[maybe_unused]] const int fork_handlers = ::pthread_atfork(before_fork, in_parent, in_child);

}  // namespace

process_gate::process_gate(gate_section kind) noexcept : kind_(kind) {
  gate_state& g = gate_of(kind);
  for (;;) {
    while (g.forks > 0) pause_briefly();
    g.entered_at = clock::now();
    ++g.inside;
    if (g.forks == 0) return;
    --g.inside;
  }
}

process_gate::~process_gate() { --gate_of(kind_).inside; }

// This cannot happen at load time: exit handlers run in reverse order, and this one must run before
// OpenSSL's.
void guard_sections_at_exit() noexcept {
  const process_gate gate(gate_section::setup);
  if (!has_exit_handler.exchange(true) && std::atexit(before_exit) != 0) has_exit_handler = false;
}

bool is_exiting() noexcept { return exiting; }

}  // namespace redlock::platform::uv
