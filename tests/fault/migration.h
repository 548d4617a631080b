// migration: moves hash slots between two masters key by key, as redis-cli does, one step at a
// time.

#ifndef REDLOCK_FAULT_MIGRATION_H
#define REDLOCK_FAULT_MIGRATION_H

#include <cstddef>
#include <string>
#include <vector>

#include "support/cluster.h"

namespace redlock::fault {

// The slots whose markers are on this master, in ascending order. Other slots hold no locks.
[[nodiscard]] std::vector<long long> voting_slots_of(const live::member& master);

// Call the steps in their order here. They throw std::runtime_error if a server refuses.
class migration {
 public:
  migration(live::cluster& nodes, live::member& from, live::member& to,
            std::vector<long long> slots);

  void open();        // the source now redirects calls for the keys that it lacks
  void move_locks();  // optional; leaves the markers, queues and counters behind
  void move_all_keys();
  void tell_target();  // both now claim the slots
  void tell_all();

  void run();  // all steps

 private:
  void move_keys(const std::string& prefix);
  void set_slots(const live::member& on, const std::string& state, const live::member& named);

  live::cluster& nodes_;
  live::member& from_;
  live::member& to_;
  std::vector<long long> slots_;
};

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_MIGRATION_H
