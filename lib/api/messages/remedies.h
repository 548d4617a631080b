// remedies: what may be said about each kind of fault of a node, beyond what was seen.

#ifndef REDLOCK_LIB_API_MESSAGES_REMEDIES_H
#define REDLOCK_LIB_API_MESSAGES_REMEDIES_H

#include "redlock/detail/node_votes.h"
#include "redlock/failure.h"

namespace redlock::detail {

// Returns the advice for a node that gave this answer in a failure with this `code`.
[[nodiscard]] advice advice_for(errc code, answer a, const answer_cause& cause,
                                std::string_view text);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_REMEDIES_H
