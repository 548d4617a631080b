// batched: a bare client with the library's design. It sends one script call for the acquires of a
// loop turn and one for the releases, with at most 64 locks in each, and a TIME after the acquires.

#ifndef REDLOCK_BENCH_BATCHED_H
#define REDLOCK_BENCH_BATCHED_H

#include <string>
#include <vector>

#include "bench/bare_client.h"

namespace redlock::bench {

class batched_client final : public bare_client {
 public:
  explicit batched_client(live::masters& nodes);

 private:
  void add_lock(std::size_t index) override;
  void queue_turn(lock_indexes acquires, lock_indexes releases) override;
  void queue_calls(const std::string& digest, lock_indexes locks);

  std::string acquire_digest_;
  std::string release_digest_;
  std::vector<std::string> encoded_keys_;
  std::vector<std::string> encoded_tokens_;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_BATCHED_H
