// remedies: what to call each kind of fault of a node, and what an operator can do about it.

#ifndef REDLOCK_LIB_API_MESSAGES_REMEDIES_H
#define REDLOCK_LIB_API_MESSAGES_REMEDIES_H

#include <string>
#include <string_view>

#include "redlock/failure.h"

namespace redlock::detail {

// Returns a few words for the answer, such as "unreachable" or "login refused".
[[nodiscard]] std::string_view label_of(answer a, const answer_cause& cause) noexcept;

// Returns the words that precede the names of the nodes, such as "free memory on". `code` is that
// of the failure.
[[nodiscard]] std::string remedy_for(errc code, answer a, const answer_cause& cause);

// Returns the words that follow a remedy if the client cannot know the whole cause; else nothing.
[[nodiscard]] std::string_view doubt_about(answer a, const answer_cause& cause) noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_REMEDIES_H
