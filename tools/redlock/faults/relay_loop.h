// relay_loop: TCP relays on loopback that can delay, silence or close their connections.

#ifndef REDLOCK_TOOLS_RELAY_LOOP_H
#define REDLOCK_TOOLS_RELAY_LOOP_H

#include <chrono>
#include <cstdint>
#include <memory>

namespace redlock::tool {

// A relay is known by the port on which it listens. Each of its connections gets one connection to
// the target, and ends with that. Bytes are held back, but never dropped or reordered; a sender
// blocks once 1 MiB of its bytes are held.
//
// The relays run on a thread of their own. Each call returns once it has taken effect there.
// Thread safety: one caller at a time.
class relay_loop {
 public:
  // Raises the process's limit for descriptors, since a connection needs two. Throws
  // failed(system).
  relay_loop();
  relay_loop(const relay_loop&) = delete;
  relay_loop& operator=(const relay_loop&) = delete;
  ~relay_loop();

  // Opens a relay to that port of 127.0.0.1. Throws failed.
  [[nodiscard]] std::uint16_t open(std::uint16_t target);
  void close(std::uint16_t relay);

  // Half of the delay applies in each direction.
  void set_delay(std::uint16_t relay, std::chrono::milliseconds per_round_trip);
  // While a relay is cut, it passes nothing on: no byte, no new connection, and no end of one.
  void set_cut(std::uint16_t relay, bool is_cut);
  void disconnect(std::uint16_t relay);

 private:
  class state;
  std::unique_ptr<state> state_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_RELAY_LOOP_H
