// headroom: how close a master is to the two slow failures, expired certificates and full memory.
// No I/O.

#ifndef REDLOCK_TOOLS_HEADROOM_H
#define REDLOCK_TOOLS_HEADROOM_H

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

// In bytes. A value that the server hides is empty.
struct memory_use {
  std::optional<std::int64_t> used;
  std::optional<std::int64_t> limit;
  bool has_maxmemory = false;  // Otherwise, the limit is the machine's memory.
};

[[nodiscard]] memory_use memory_of(const node_report& n);

// The tool shows the same certificate to all masters.
[[nodiscard]] std::optional<platform::certificate_dates> client_certificate_in(
    const std::vector<node_report>& all);

// All findings are `weak`. Those about a master come first.
[[nodiscard]] std::vector<finding> diagnose_headroom(const std::vector<node_report>& all,
                                                     std::chrono::sys_seconds now);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_HEADROOM_H
