// Turns answers into votes, and a lost vote into an error code.

#ifndef REDLOCK_LIB_CORE_SAFETY_OUTCOME_H
#define REDLOCK_LIB_CORE_SAFETY_OUTCOME_H

#include "core/safety/ballot.h"

namespace redlock::core {

// Acquire and renew: only answer::yes counts (G5).
[[nodiscard]] vote vote_of(answer a) noexcept;

// Release: a node confirms it by deleting the key, and also by saying that the key is gone, or
// another's.
[[nodiscard]] vote vote_of_release(answer a) noexcept;

// Whether only an operator can make this node vote again.
[[nodiscard]] bool is_permanent(answer a) noexcept;

// Why a vote was lost. held_by_other: others hold the lock, even if a node is dead as well.
// no_quorum: so many nodes failed that no quorum is possible. bad_configuration: the same, and only
// an operator can help.
// REQUIRES: lost.result() == verdict::lost.
[[nodiscard]] errc reason(const ballot& lost) noexcept;

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_OUTCOME_H
