#include "findings.h"

#include <chrono>
#include <cstdio>
#include <cstdlib>

namespace redlock::threads {
namespace {

constexpr std::chrono::seconds longest_call{20};

const clock::time_point process_start = clock::now();

std::mutex report_mutex;  // guards trial_description
std::string trial_description;

std::mutex calls_mutex;                  // guards the next two
std::list<open_call::entry> open_calls;  // the oldest first
std::uint64_t calls_begun = 0;

}  // namespace

void name_the_trial(std::string description) {
  const quiet_lock lock(report_mutex);
  trial_description = std::move(description);
}

void violated(std::string_view what) {
  const quiet_lock lock(report_mutex);
  const std::chrono::duration<double> time = clock::now() - process_start;
  std::printf("%s: %.*s, after %.0f s\nviolations: 1\n", trial_description.c_str(),
              static_cast<int>(what.size()), what.data(), time.count());
  std::fflush(stdout);
  if (std::getenv("REDLOCK_ABORT") != nullptr) std::abort();
  std::_Exit(1);
}

open_call::open_call(std::string_view name) {
  const quiet_lock lock(calls_mutex);
  entry_ = open_calls.insert(open_calls.end(), {name, clock::now()});
  ++calls_begun;
}

open_call::~open_call() {
  const quiet_lock lock(calls_mutex);
  open_calls.erase(entry_);
}

std::size_t open_call::count_open() {
  const quiet_lock lock(calls_mutex);
  return open_calls.size();
}

std::uint64_t open_call::count_all() {
  const quiet_lock lock(calls_mutex);
  return calls_begun;
}

void open_call::check_for_hangs() {
  const quiet_lock lock(calls_mutex);
  if (open_calls.empty() || clock::now() - open_calls.front().since < longest_call) return;
  std::string names;
  for (const entry& call : open_calls) names.append(names.empty() ? "" : "; ").append(call.name);
  violated("a call hangs (the oldest first: " + names + ")");
}

}  // namespace redlock::threads
