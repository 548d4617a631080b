// shared_names: finds a node whose host name leads to several masters. Clients that get its
// addresses in different orders vote on different servers, and so do not exclude each other.

#ifndef REDLOCK_TOOLS_SHARED_NAMES_H
#define REDLOCK_TOOLS_SHARED_NAMES_H

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

// Asks each address of each standalone node's name, and writes nothing. The masters of a Sentinel
// group or cluster need no such check, since clients compare their IDs with the witnesses'. Throws
// lock_error(invalid_argument).
[[nodiscard]] findings_and_notes find_shared_names(const options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SHARED_NAMES_H
