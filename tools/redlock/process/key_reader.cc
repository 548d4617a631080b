#include "process/key_reader.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <thread>

#include "process/signals.h"

namespace redlock::tool {
namespace {

// A shell sets its own modes while the process is suspended, so they are checked this often.
constexpr std::chrono::milliseconds check_modes_every{200};

termios original_modes{};
std::atomic<bool> are_modes_changed = false;

bool has_terminal() noexcept {
  return ::isatty(STDOUT_FILENO) != 0 && ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
}

// Returns false if there is no terminal to read from.
bool enable_single_keys() noexcept {
  termios modes{};
  if (!has_terminal() || ::tcgetattr(STDIN_FILENO, &modes) != 0) return false;
  if ((modes.c_lflag & (ICANON | ECHO)) == 0) return true;
  if (!are_modes_changed) original_modes = modes;
  are_modes_changed = true;
  modes.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  modes.c_cc[VMIN] = 1;
  modes.c_cc[VTIME] = 0;
  return ::tcsetattr(STDIN_FILENO, TCSANOW, &modes) == 0;
}

void restore_and_die(int signal) {
  key_reader::restore();
  static_cast<void>(std::signal(signal, SIG_DFL));
  static_cast<void>(std::raise(signal));
}

}  // namespace

key_reader::key_reader() {
  if (::isatty(STDOUT_FILENO) == 0) return;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) {
    if (!is_ignored(signal)) static_cast<void>(std::signal(signal, restore_and_die));
  }
  enable_single_keys();
}

void key_reader::restore() noexcept {
  if (are_modes_changed && has_terminal()) ::tcsetattr(STDIN_FILENO, TCSANOW, &original_modes);
}

bool key_reader::await(char key, std::chrono::nanoseconds time) {
  const auto start = std::chrono::steady_clock::now();
  for (auto left = time; left.count() > 0;
       left = time - (std::chrono::steady_clock::now() - start)) {
    const auto step = std::min<std::chrono::nanoseconds>(left, check_modes_every);
    if (enable_single_keys()) {
      pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
      const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(step).count();
      if (::poll(&input, 1, static_cast<int>(timeout)) <= 0) continue;
      char pressed = 0;
      if (::read(STDIN_FILENO, &pressed, 1) == 1) {
        if (pressed == key) return true;
        continue;
      }
    }
    std::this_thread::sleep_for(step);
  }
  return false;
}

}  // namespace redlock::tool
