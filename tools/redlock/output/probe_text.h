// The metrics that `redlock nodes --prometheus` prints.

#ifndef REDLOCK_TOOLS_PROBE_TEXT_H
#define REDLOCK_TOOLS_PROBE_TEXT_H

#include <chrono>
#include <string>
#include <vector>

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

[[nodiscard]] std::string probe_text(std::size_t quorum, const std::vector<node_votes>& nodes,
                                     const std::vector<node_report>& reports,
                                     std::chrono::sys_seconds now);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_PROBE_TEXT_H
