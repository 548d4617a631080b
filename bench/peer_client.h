// peer_client: another library, run by a driver from bench/peers in a child process.
//
// A driver's arguments are the number of locks in flight and the servers' ports on 127.0.0.1. Each
// line of its input is the length of a round in microseconds. It runs the round like
// contestant::run(), with a TTL of 10 s, and prints one line: the nanoseconds of `acquire` and of
// `pair` for each sample, separated by spaces. Any other output is an error message.
// To add a library, write a driver, and name it in peers/compare and in PEERS in bench/tables.

#ifndef REDLOCK_BENCH_PEER_CLIENT_H
#define REDLOCK_BENCH_PEER_CLIENT_H

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bench/contestant.h"
#include "tests/support/process.h"
#include "tests/support/sockets.h"

namespace redlock::bench {

class peer_client final : public contestant {
 public:
  peer_client(const std::string& driver, const std::vector<std::uint16_t>& ports,
              std::size_t in_flight);

  // Uses the constructor's `in_flight`.
  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override;
  [[nodiscard]] double child_time() const override;

 private:
  [[nodiscard]] std::string read_line() const;

  std::string driver_;
  live::descriptor socket_;
  std::optional<live::process> process_;
};

inline constexpr std::chrono::seconds peer_round{1};

// Runs one round first: a just-in-time compiler and a connection pool need a long warm-up.
[[nodiscard]] std::unique_ptr<peer_client> warm_peer(const std::string& driver,
                                                     const std::vector<std::uint16_t>& ports,
                                                     std::size_t in_flight);

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_PEER_CLIENT_H
