// random_faults: the endless schedule of `redlock fault random`. No I/O.

#ifndef REDLOCK_TOOLS_RANDOM_FAULTS_H
#define REDLOCK_TOOLS_RANDOM_FAULTS_H

#include <chrono>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "faults/fault.h"

namespace redlock::tool {

// All that a schedule depends on, apart from its seed.
struct sandbox_shape {
  unsigned masters = 0;
  std::chrono::seconds guard{0};       // of a restarted master
  std::chrono::seconds loss_guard{0};  // after a flush or an eviction, also of a durable master
  std::vector<std::string> routes = {};
};

// Some faults that begin together, and that one `heal` ends. Times count from the schedule's start.
struct episode {
  std::vector<fault> faults;
  std::chrono::milliseconds start{0};
  std::chrono::milliseconds end{0};
};

// Most episodes leave each route a quorum of voters. The others, the outages, take at most a third
// of the time up to any moment, including their guards.
class random_faults {
 public:
  // REQUIRES: at least one master.
  random_faults(sandbox_shape shape, std::uint64_t seed);

  [[nodiscard]] episode next();

 private:
  using milliseconds = std::chrono::milliseconds;
  struct plan {
    std::vector<fault> faults;
    milliseconds length{0};
  };

  [[nodiscard]] std::size_t below(std::size_t limit);
  [[nodiscard]] milliseconds between(milliseconds least, milliseconds most);
  [[nodiscard]] std::vector<unsigned> some_of(std::vector<unsigned> all, std::size_t least,
                                              std::size_t most);
  [[nodiscard]] fault draw_fault();
  [[nodiscard]] plan draw_outage();
  [[nodiscard]] plan draw_minority_fault();
  [[nodiscard]] plan draw_hiccup();
  [[nodiscard]] milliseconds recovery_from(const fault& f) const;
  [[nodiscard]] std::size_t minority() const noexcept { return (masters_.size() - 1) / 2; }

  const sandbox_shape shape_;
  std::mt19937_64 random_;
  std::vector<unsigned> masters_;       // 1, 2 and so on
  std::vector<milliseconds> votes_at_;  // by master: when its guard is over
  milliseconds now_{0};
  milliseconds outage_time_{0};
  plan next_outage_;  // It waits until it fits, so that short outages cannot crowd out long ones.
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_RANDOM_FAULTS_H
