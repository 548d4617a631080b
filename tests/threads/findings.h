// Reports violations, and finds calls that never end. Thread safety: any thread.

#ifndef REDLOCK_THREADS_FINDINGS_H
#define REDLOCK_THREADS_FINDINGS_H

#include <cstdint>
#include <list>
#include <mutex>
#include <string>
#include <string_view>

#include "pauses.h"
#include "redlock/clock.h"

namespace redlock::threads {

// Locks a mutex of the checks. No thread pauses while it holds one.
class quiet_lock {
 public:
  explicit quiet_lock(std::mutex& m) : lock_(m) {}

 private:
  without_pauses quiet_;
  std::lock_guard<std::mutex> lock_;
};

void name_the_trial(std::string description);  // for the reports

// Prints the violation, and ends the process with status 1. The servers die with it. With
// $REDLOCK_ABORT it aborts instead, so that a debugger shows all threads.
[[noreturn]] void violated(std::string_view what);

// A call in progress. One that lasts for 20 s is a violation.
class open_call {
 public:
  struct entry {
    std::string_view name;
    clock::time_point since;
  };

  explicit open_call(std::string_view name);  // `name` must be a literal
  open_call(const open_call&) = delete;
  open_call& operator=(const open_call&) = delete;
  ~open_call();

  [[nodiscard]] static std::size_t count_open();
  [[nodiscard]] static std::uint64_t count_all();
  static void check_for_hangs();  // call it regularly

 private:
  std::list<entry>::iterator entry_;
};

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_FINDINGS_H
