#include "candidates.h"

#include <stdexcept>
#include <utility>

#include "eventually.h"
#include "locations.h"

namespace redlock::live {

std::string first_violation(const term_log& log) {
  const term_record* previous = nullptr;
  for (std::size_t i = 0; i < log.count; ++i) {
    const term_record& term = log.terms.at(i);
    if (term.leader == 0) continue;
    const term_record* const before = std::exchange(previous, &term);
    if (before == nullptr) continue;
    if (term.from.load() < before->until.load()) return std::to_string(i) + ": two leaders";
    if (term.fence <= before->fence) return std::to_string(i) + ": the fence did not grow";
  }
  return {};
}

pid_t candidates::start(const std::vector<endpoint>& nodes) {
  std::vector<std::string> words{program_path("live_candidate"), log_path_,
                                 std::to_string(ttl_.count())};
  for (const endpoint& node : nodes) words.push_back(node.name());
  auto started = std::make_unique<process>(words, process_options{.output = STDERR_FILENO});
  const pid_t pid = started->pid();
  processes_[pid] = std::move(started);
  return pid;
}

const term_record& candidates::await_leader(pid_t former) const {
  const term_record* latest = nullptr;
  const bool is_elected = eventually([&] {
    if (log_->count == 0) return false;
    latest = &log_->terms.at(log_->count - 1);
    return latest->leader != 0 && latest->leader != former;
  });
  if (!is_elected) throw std::runtime_error("no new leader was elected");
  return *latest;
}

}  // namespace redlock::live
