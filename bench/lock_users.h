// lock_users: two running clients with the default options, and what an event costs them. One holds
// 128 leases. The other keeps taking new locks in every lane, and tries to take the held ones.

#ifndef REDLOCK_BENCH_LOCK_USERS_H
#define REDLOCK_BENCH_LOCK_USERS_H

#include <cstdint>
#include <functional>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "redlock/redlock.h"

namespace redlock::bench {

struct cost {
  nanoseconds pause{0};  // the longest time in which one lane granted no new lock
  int lost_percent = 0;  // of the leases
  int violations = 0;    // second holders, and fences that did not grow
};

class lock_users {
 public:
  // Returns once all leases are held on all nodes. Throws lock_error.
  explicit lock_users(const std::string& nodes);

  // Runs the event, and returns when its effects are over. Throws what the event throws.
  cost measure(const std::function<void()>& event);

 private:
  struct probe {
    std::string resource;
    std::uint64_t fence = 0;
    std::optional<clock::time_point> failing_since = {};
  };

  void watch(std::future<void> event);
  bool take_new_locks();
  void take_held_locks();

  lock_manager holder_;
  lock_manager rival_;
  std::vector<lease> leases_;
  std::vector<probe> probes_;
  cost cost_;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_LOCK_USERS_H
