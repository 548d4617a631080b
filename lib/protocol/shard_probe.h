// shard_probe: finds out whether a connection may send batches (B4). No socket.
//
// A sharding proxy runs a script where its first key lives, so the other locks of a batch would be
// taken on the wrong shard. The probe sets many keys with one script, and then looks for each key
// with a script of its own. Only a single server finds them all.

#ifndef REDLOCK_LIB_PROTOCOL_SHARD_PROBE_H
#define REDLOCK_LIB_PROTOCOL_SHARD_PROBE_H

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/safety/messages.h"

struct redisReply;

namespace redlock::protocol {

// Each node has one probe, which lasts across its connections.
class shard_probe {
 public:
  // The names are random, so this many fall into at least 32 slots, whatever the hash function.
  static constexpr std::size_t keys = 40;
  static constexpr std::size_t commands = keys + 1;

  // Forgets the result of the previous connection.
  void on_connected() noexcept { state_ = state::unknown; }

  [[nodiscard]] bool is_due(core::time_point now) const noexcept {
    return state_ == state::unknown && now >= not_before_;
  }
  // Appends `commands` commands. REQUIRES: is_due().
  void begin(std::string& out, std::uint64_t seed, core::time_point now);
  // Takes their replies in order. Returns true with the last one if batches are safe.
  [[nodiscard]] bool on_reply(const redisReply& reply) noexcept;

 private:
  enum class state : std::uint8_t { unknown, running, decided };
  enum class result : std::uint8_t { passed, failed, interrupted };
  static constexpr core::nanoseconds first_pause = std::chrono::seconds{1};

  state state_ = state::unknown;
  result result_ = result::passed;  // The result of the replies so far.
  std::size_t replies_left_ = 0;
  // The pause after a probe without a result grows each time, since a hosted service may close the
  // connection on every probe.
  core::time_point not_before_{};
  core::nanoseconds pause_ = first_pause;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_SHARD_PROBE_H
