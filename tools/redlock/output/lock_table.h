// lock_table: the table of locks that `redlock list` and `redlock top` print.

#ifndef REDLOCK_TOOLS_LOCK_TABLE_H
#define REDLOCK_TOOLS_LOCK_TABLE_H

#include <string>
#include <vector>

#include "diagnostics/lock_scan.h"

namespace redlock::tool {

// The heading and the first `rows_max` locks. Names are shortened to fit `width`, unless that is 0.
[[nodiscard]] std::string lock_table(const lock_scan& all, std::size_t rows_max,
                                     std::size_t width = 0);

// One line for each server that was not counted.
[[nodiscard]] std::vector<std::string> scan_errors(const lock_scan& all);

[[nodiscard]] std::string unknown_lanes_text(const lock_scan& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_LOCK_TABLE_H
