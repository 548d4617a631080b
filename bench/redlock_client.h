// The library itself: on a loop of the caller's, by callbacks on its own threads, and by threads
// that block.

#ifndef REDLOCK_BENCH_REDLOCK_CLIENT_H
#define REDLOCK_BENCH_REDLOCK_CLIENT_H

#include <memory>

#include "bench/contestant.h"
#include "redlock/redlock.h"

struct uv_loop_s;

namespace redlock::bench {

// What one acquire asks for.
struct errand {
  lock_options how = {};
  std::size_t resources = 1;
  bool shared = false;    // to read
  std::size_t names = 1;  // that the pairs of a single resource take in turn
};

// All of them wait in the constructor until all nodes are up.

class loop_client final : public contestant {
 public:
  explicit loop_client(options o, errand what = {});
  ~loop_client() override;
  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override;
  [[nodiscard]] lock_manager& locks() { return locks_; }
  [[nodiscard]] uv_loop_s* loop() { return loop_.get(); }

 private:
  const errand what_;
  std::unique_ptr<uv_loop_s> loop_;
  lock_manager locks_;
};

class callback_client final : public contestant {
 public:
  explicit callback_client(options o);
  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override;
  [[nodiscard]] lock_manager& locks() { return locks_; }

 private:
  lock_manager locks_;
};

// How a blocking caller gives its lock back.
enum class release_by {
  call,   // lease::release(), which waits for the masters
  scope,  // the lease's destructor, which does not, so a sample's `pair` ends with it
};

// in_flight: so many threads. run() returns only when its last release is confirmed.
class blocking_client final : public contestant {
 public:
  explicit blocking_client(options o, release_by how = release_by::call);
  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override;
  [[nodiscard]] lock_manager& locks() { return locks_; }

 private:
  void run_here(stopwatch::time_point until, std::size_t which, std::vector<sample>& out);

  const release_by how_;
  lock_manager locks_;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_REDLOCK_CLIENT_H
