// stored_lock: parses a lock's key on one server for the checkers, in the format of
// docs/internals/storage.md.

#ifndef REDLOCK_TESTS_SIM_STORED_LOCK_H
#define REDLOCK_TESTS_SIM_STORED_LOCK_H

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "sim/skewed_clock.h"
#include "testing/keyspace.h"

namespace redlock::sim {

// The resources of a world. The second is used only in worlds with sets.
inline constexpr std::array<std::string_view, 2> lock_keys{"a", "b"};
// Returns the resource's index in lock_keys. `key` may have a hash tag.
inline std::size_t index_of_key(std::string_view key) {
  return key.ends_with(lock_keys[0]) ? 0 : 1;
}

struct stored_holder {
  // `kept` is a reservation, `flag` a waiter's flag, and `stranger` another program's key.
  enum class role : std::uint8_t { writer, reader, permit, kept, flag, stranger };
  role as = role::writer;
  std::string token = {};
  ns until = no_time;  // When this holder's key or hash entry expires, by the server's clock.
  int slot = 0;
  std::uint8_t vote = 0;  // The node's number in the world, which class server fills in.

  [[nodiscard]] bool is_lease() const noexcept { return as <= role::permit; }
};

// Returns the key's holders. Expired ones are included, since a clock that steps back revives them.
[[nodiscard]] std::vector<stored_holder> read_stored_lock(const testing::keyspace& keys,
                                                          std::string_view key);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_STORED_LOCK_H
