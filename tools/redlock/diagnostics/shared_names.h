// shared_names: finds a node that leads to several servers, by its host name or through a proxy.
// Clients that vote on different servers do not exclude each other.

#ifndef REDLOCK_TOOLS_SHARED_NAMES_H
#define REDLOCK_TOOLS_SHARED_NAMES_H

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

// Asks each standalone node several times, and each address of its name. Writes nothing. The
// masters of a Sentinel group or cluster need no such check, since clients compare their IDs with
// the witnesses'. Throws lock_error(invalid_argument).
[[nodiscard]] findings_and_notes find_shared_names(const options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SHARED_NAMES_H
