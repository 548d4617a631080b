// process: a child process that does not outlive the test, however the test ends.

#ifndef REDLOCK_SUPPORT_PROCESS_H
#define REDLOCK_SUPPORT_PROCESS_H

#include <unistd.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sockets.h"

namespace redlock::live {

struct process_options {
  int input = -1;            // becomes its standard input; -1: /dev/null
  int output = -1;           // becomes its standard output and error; -1: /dev/null
  bool dies_with_us = true;  // killed when the thread that started it ends
  std::vector<std::string> environment = {};  // added to ours: "NAME=VALUE"
  bool captures_output = false;               // for process::output(); replaces `output`
};

// A function to run in a copy of this process. The copy runs no destructors of inherited objects.
struct forked {
  std::function<int()> body;  // returns the exit code; an exception gives 125
  pid_t (*fork)() = ::fork;
};

// Owns the child: the destructor kills and reaps it. Thread safety: one thread at a time.
class process {
 public:
  // Starts argv[0], looked up in PATH. Throws std::system_error. A program that cannot be run shows
  // as a child that exits with 127.
  explicit process(const std::vector<std::string>& argv, process_options o = {});
  explicit process(const forked& child);
  process(const process&) = delete;
  process& operator=(const process&) = delete;
  ~process();

  [[nodiscard]] pid_t pid() const noexcept { return pid_; }
  [[nodiscard]] bool ended();  // reaps it if it has
  [[nodiscard]] bool stopped() const noexcept { return stopped_; }
  [[nodiscard]] bool reaped() const noexcept { return status_.has_value(); }
  // True if it ended with another code than 0, and not by kill().
  [[nodiscard]] bool failed() const noexcept { return !killed_ && status_.value_or(0) != 0; }
  [[nodiscard]] std::chrono::nanoseconds cpu_time() const;  // REQUIRES: !reaped()
  [[nodiscard]] std::string output() const;                 // so far. REQUIRES: captures_output

  void kill() noexcept;  // SIGKILL, and waits for the end; harmless when it has ended
  void stop();           // SIGSTOP, and waits until it has stopped
  void cont();           // SIGCONT
  int wait();            // until it ends by itself; gives its exit code, or 128 + the signal

 private:
  pid_t pid_ = -1;
  descriptor captured_;
  bool stopped_ = false;
  bool killed_ = false;
  std::optional<int> status_;  // once reaped
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_PROCESS_H
