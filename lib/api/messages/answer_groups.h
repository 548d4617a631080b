// answer_groups: groups the nodes of a failure by their answer, so that a message gives each reason
// once.

#ifndef REDLOCK_LIB_API_MESSAGES_ANSWER_GROUPS_H
#define REDLOCK_LIB_API_MESSAGES_ANSWER_GROUPS_H

#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "redlock/failure.h"

namespace redlock::detail {

// Nodes that gave the same answer, apart from the times in it.
struct answer_group {
  answer kind = answer::unsent;
  std::string text = {};                     // with round_trips_ms: the part after the number
  std::vector<std::string_view> nodes = {};  // one for each vote, so a name can repeat
  std::vector<std::uint64_t> round_trips_ms = {};
  std::chrono::nanoseconds left{0};  // the longest

  // "unreachable", or "no vote for up to 8.0 s".
  [[nodiscard]] std::string label() const;
  // "connection refused". It may be empty.
  [[nodiscard]] std::string reason() const;
  // "10.0.0.1:6379, 10.0.0.2:6379 (2 votes)"
  [[nodiscard]] std::string names() const;
  // "unreachable (connection refused): 10.0.0.1:6379, 10.0.0.2:6379"
  [[nodiscard]] std::string description() const;
};

// Returns every answer but yes, the largest group first. The groups refer to `nodes`.
[[nodiscard]] std::vector<answer_group> group_answers(std::span<const node_answer> nodes);

// Returns the client name in a token. The token can release the lock, so no message shows it.
[[nodiscard]] inline std::string_view holder_in(std::string_view token) {
  return token.substr(token.find('@') + 1);
}

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_ANSWER_GROUPS_H
