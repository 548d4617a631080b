// bare_client: the epoll loop of the reference clients. It writes the same bytes to every node and
// ends each operation at the majority's reply. It has no deadlines, rollback or other threads.

#ifndef REDLOCK_BENCH_BARE_CLIENT_H
#define REDLOCK_BENCH_BARE_CLIENT_H

#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bench/contestant.h"
#include "tests/support/bare_connection.h"
#include "tests/support/masters.h"

namespace redlock::bench {

// Loads a script on all nodes and returns its digest.
[[nodiscard]] std::string load_script(live::masters& nodes, const std::string& script);

class bare_client : public contestant {
 public:
  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) final;

 protected:
  using lock_indexes = std::span<const std::uint32_t>;

  explicit bare_client(live::masters& nodes);

  // Queues a command whose reply, `+OK` or `:1`, is a vote for each of `locks`.
  void queue_vote(std::string_view command, lock_indexes locks);
  // Queues a command whose reply is skipped.
  void queue_unchecked(std::string_view command, std::size_t reply_lines);

 private:
  struct lock {
    std::uint32_t operation = 0;  // odd: an acquire
    std::size_t yes = 0;
    stopwatch::time_point start{};
    nanoseconds acquired{0};
  };
  struct vote {
    std::uint32_t lock;
    std::uint32_t operation;
  };
  struct connection {
    live::bare_connection socket;
    std::string out = {};
    std::deque<vote> votes = {};
    std::deque<std::size_t> lines = {};  // the number of votes in each expected reply line
  };

  // Called once for each lock before its first use, with indexes from 0 up.
  virtual void add_lock(std::size_t index) = 0;
  // Queues the commands of one loop turn. No lock is in both lists.
  virtual void queue_turn(lock_indexes acquires, lock_indexes releases) = 0;

  void next_operation(std::uint32_t which);
  void turn();
  void read(connection& c);
  void on_yes(vote reply);

  live::descriptor epoll_;
  std::vector<connection> nodes_;
  std::vector<lock> locks_;
  std::vector<std::uint32_t> acquires_;
  std::vector<std::uint32_t> releases_;
  std::vector<char> buffer_ = std::vector<char>(1 << 18);

  stopwatch::time_point until_{};
  std::size_t under_way_ = 0;
  std::vector<sample>* out_ = nullptr;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_BARE_CLIENT_H
