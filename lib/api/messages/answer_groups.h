// answer_groups: groups the nodes of a failure by their answer, so that a message gives each reason
// once.

#ifndef REDLOCK_LIB_API_MESSAGES_ANSWER_GROUPS_H
#define REDLOCK_LIB_API_MESSAGES_ANSWER_GROUPS_H

#include <chrono>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "redlock/failure.h"

namespace redlock::detail {

// Nodes that gave the same answer, apart from the times in it. The times here are the longest.
struct answer_group {
  answer kind = answer::unsent;
  std::string text = {};  // Empty for timeouts with a limit, whose text depends on all nodes.
  std::vector<std::string_view> nodes = {};  // One for each vote, so a name can repeat.
  std::vector<std::string_view> alike = {};  // Nodes whose texts differ only in addresses.
  answer_cause cause = {};
  std::chrono::nanoseconds left{0};

  // "10.0.0.1:6379, 10.0.0.2:6379 (2 votes): cannot connect: Connection refused"
  [[nodiscard]] std::string clause() const;
};

// Returns every answer but yes, the largest group first. The groups refer to `nodes`.
[[nodiscard]] std::vector<answer_group> group_answers(std::span<const node_answer> nodes);

// Returns the client name in a token. The token can release the lock, so no message shows it.
[[nodiscard]] inline std::string_view holder_in(std::string_view token) {
  return token.substr(token.find('@') + 1);
}

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_ANSWER_GROUPS_H
