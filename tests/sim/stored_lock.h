// stored_lock: the key of a lock on one node, parsed by docs/internals/storage.md, for the
// checkers.

#ifndef REDLOCK_TESTS_SIM_STORED_LOCK_H
#define REDLOCK_TESTS_SIM_STORED_LOCK_H

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "sim/skewed_clock.h"
#include "testing/keyspace.h"

namespace redlock::sim {

// The locks of a world. The second is used only in worlds with sets.
inline constexpr std::array<std::string_view, 2> lock_keys{"a", "b"};
// Takes the key with or without a hash tag.
inline std::size_t index_of_key(std::string_view key) {
  return key.ends_with(lock_keys[0]) ? 0 : 1;
}

struct stored_holder {
  // `kept`: for a waiter that was woken. `flag`: of a writer that waits.
  enum class role : std::uint8_t { writer, reader, permit, kept, flag, stranger };
  role as = role::writer;
  std::string token = {};
  ns until = no_time;  // the first instant without it, by the node's clock
  int slot = 0;
  std::uint8_t vote = 0;  // set by the server

  [[nodiscard]] bool is_lease() const noexcept { return as <= role::permit; }
};

// Includes expired holders, since a clock that steps back revives them.
[[nodiscard]] std::vector<stored_holder> read_stored_lock(const testing::keyspace& keys,
                                                          std::string_view key);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_STORED_LOCK_H
