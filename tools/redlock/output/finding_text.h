// finding_text: the findings of `redlock doctor`, for people and for programs.

#ifndef REDLOCK_TOOLS_FINDING_TEXT_H
#define REDLOCK_TOOLS_FINDING_TEXT_H

#include <string>
#include <string_view>
#include <vector>

#include "diagnostics/diagnosis.h"

namespace redlock::tool {

inline constexpr const char* guard_off_finding = "guard_off";

// The findings, then `remark`, and then a verdict.
[[nodiscard]] std::string findings_text(const std::vector<finding>& all, std::string_view remark,
                                        bool colours);
[[nodiscard]] std::string findings_json(const std::vector<finding>& all);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_FINDING_TEXT_H
