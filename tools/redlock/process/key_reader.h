// key_reader: reads single keys from the terminal, without echo.

#ifndef REDLOCK_TOOLS_KEY_READER_H
#define REDLOCK_TOOLS_KEY_READER_H

#include <chrono>

namespace redlock::tool {

// It reads only while standard input and output are a terminal that has this process in the
// foreground, so that it takes no keys from a pager or a shell. The terminal's modes are restored
// by the destructor, and before a signal ends the process.
//
// REQUIRES: at most one exists at a time.
class key_reader {
 public:
  key_reader();
  key_reader(const key_reader&) = delete;
  key_reader& operator=(const key_reader&) = delete;
  ~key_reader() { restore(); }

  // Waits for `time`. Returns true, at once, if `key` is pressed.
  [[nodiscard]] bool await(char key, std::chrono::nanoseconds time);

  // Restores the terminal's modes now. Async-signal-safe.
  static void restore() noexcept;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_KEY_READER_H
