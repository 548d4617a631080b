// candidates: processes that campaign in one election (candidate_main.cc), and their history.

#ifndef REDLOCK_SUPPORT_CANDIDATES_H
#define REDLOCK_SUPPORT_CANDIDATES_H

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "process.h"
#include "redlock/options.h"
#include "shared_memory.h"
#include "temp_dir.h"
#include "term_log.h"

namespace redlock::live {

// Describes the first term that overlaps an earlier one, or has no greater fence. Empty if none.
[[nodiscard]] std::string first_violation(const term_log& log);

class candidates {
 public:
  explicit candidates(std::chrono::milliseconds ttl) : ttl_(ttl) {}

  pid_t start(const std::vector<endpoint>& nodes);
  [[nodiscard]] process& operator[](pid_t pid) { return *processes_.at(pid); }
  [[nodiscard]] const term_log& log() const noexcept { return *log_; }

  // Waits until the latest term is that of a process other than `former`, and returns it. Throws
  // std::runtime_error if that does not happen.
  [[nodiscard]] const term_record& await_leader(pid_t former = 0) const;

 private:
  std::chrono::milliseconds ttl_;
  temp_dir dir_;
  std::string log_path_ = dir_.path() / "terms";
  shared_memory<term_log> log_{log_path_};
  std::map<pid_t, std::unique_ptr<process>> processes_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_CANDIDATES_H
