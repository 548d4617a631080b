// floor: a bare client that sends the plain Redlock commands, `SET key value NX PX` and a
// compare-and-delete.

#ifndef REDLOCK_BENCH_FLOOR_H
#define REDLOCK_BENCH_FLOOR_H

#include <string>
#include <vector>

#include "bench/bare_client.h"

namespace redlock::bench {

class floor_client final : public bare_client {
 public:
  explicit floor_client(live::masters& nodes);

 private:
  void add_lock(std::size_t index) override;
  void queue_turn(lock_indexes acquires, lock_indexes releases) override;

  std::string release_digest_;
  std::vector<std::string> acquire_commands_;
  std::vector<std::string> release_commands_;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_FLOOR_H
