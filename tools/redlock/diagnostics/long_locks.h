// long_locks: finds the locks that a lower ttl_limit would not cover.

#ifndef REDLOCK_TOOLS_LONG_LOCKS_H
#define REDLOCK_TOOLS_LONG_LOCKS_H

#include <optional>

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

inline constexpr const char* long_locks_finding = "long_ttl";

// Scans the `current` nodes if `next` lowers a ttl_limit. The finding names the locks that outlast
// it, or says why there was no scan. It is weak, since the keys of --once-per do so rightly.
[[nodiscard]] std::optional<finding> find_long_locks(const options& current,
                                                     const std::vector<endpoint>& next);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_LONG_LOCKS_H
