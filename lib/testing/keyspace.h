// keyspace: the strings, hashes and lists of an in-memory node, and the commands that we use on
// them.

#ifndef REDLOCK_LIB_TESTING_KEYSPACE_H
#define REDLOCK_LIB_TESTING_KEYSPACE_H

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "testing/resp.h"

namespace redlock::testing {

// Times are in milliseconds since 1970, by the node's clock.
class keyspace {
 public:
  using hash = std::map<std::string, std::string, std::less<>>;
  using list = std::deque<std::string>;
  struct entry {
    std::variant<std::string, hash, list> value;
    std::optional<std::int64_t> expires = {};  // the last millisecond in which it exists
  };

  // `grows`: a write that a server refuses when it is out of memory.
  enum class access : std::uint8_t { reads, writes, grows };
  // Command names and options are in upper case.
  [[nodiscard]] static access access_of(std::string_view command) noexcept;
  [[nodiscard]] resp_value execute(command_words words, std::int64_t now);

  // Null if the key does not exist or has expired.
  [[nodiscard]] const entry* find(std::string_view key, std::int64_t now) const;
  void put(std::string_view key, entry e) {
    entries_.insert_or_assign(std::string(key), std::move(e));
  }
  void erase(std::string_view key);
  void clear() noexcept { entries_.clear(); }

 private:
  [[nodiscard]] resp_value execute_on_one_key(command_words words, std::int64_t now);

  std::map<std::string, entry, std::less<>> entries_;
  std::uint64_t samples_drawn_ = 0;  // stands in for randomness
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_KEYSPACE_H
