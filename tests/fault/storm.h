// storm: random faults, for a set time, over servers, paths and clients.

#ifndef REDLOCK_FAULT_STORM_H
#define REDLOCK_FAULT_STORM_H

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <string_view>
#include <vector>

#include "faults.h"
#include "ground.h"
#include "random.h"
#include "vigil.h"

namespace redlock::fault {

enum class fault_set : std::uint8_t {
  all,
  listed,  // those of listed_faults.h, while they keep the conditions of the promise
};

// Which faults come, where and for how long, is drawn from the seed of the plan; what they meet
// there is not, since the processes run as they like.
//
// Exclusion and fences are judged throughout. A grant is judged against the valid_until of earlier
// leases unless a fault outside the promise came before it.
//
// Thread safety: one thread, which must outlive it.
class storm {
 public:
  storm(const client_plan& plan, ground& where, fault_set chosen = fault_set::all);

  void rage(std::chrono::seconds duration);
  // Strikes with the fault of this name, at the first place where that is possible now, and heals
  // it after its time. Returns false if there is no such place, or no such fault.
  [[nodiscard]] bool inject(std::string_view name);
  // Heals everything, sees every client get a lock again, ends them all, and judges.
  void calm_down();

  void report() const;  // on standard output; the last line is "violations: N"
  [[nodiscard]] std::size_t violations() const noexcept { return vigil_.violations(); }
  // True while all faults so far were within the promise.
  [[nodiscard]] bool is_within_promise() const noexcept { return outside_since_ == never; }

 private:
  static constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();

  struct fault {
    const fault_kind* kind;
    std::size_t place;
    clock::time_point end;
    std::function<void()> heal;
  };

  void strike();  // at one place, or everywhere at once
  bool strike(const fault_kind& kind, std::size_t place, std::chrono::milliseconds duration);
  const fault_kind& drawn_kind();
  void heal(clock::time_point until);  // those that end by then
  void change_climate();
  void judge_history();
  void look();  // the vigil's
  [[nodiscard]] std::size_t places(target t) const;
  [[nodiscard]] bool is_struck(target t, std::size_t place) const;

  const client_plan plan_;
  ground& ground_;
  const fault_set chosen_;
  random random_;
  vigil vigil_;
  std::vector<fault_kind> kinds_;
  std::vector<fault> faults_;  // that have begun and not ended
  std::map<std::string_view, std::size_t> struck_;
  std::int64_t outside_since_ = never;  // the ticks() before the first fault outside the promise
  std::size_t exempt_early_grants_ = 0;
  clock::time_point next_strike_{};
  clock::time_point next_climate_{};
  clock::time_point next_look_{};
  const fault_kind* favourite_ = nullptr;  // of this climate
  std::size_t most_at_once_ = 0;
  std::int64_t longest_pause_ms_ = 1;
};

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_STORM_H
