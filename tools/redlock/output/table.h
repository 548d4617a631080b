// table: rows of text, in columns as wide as their widest cell.

#ifndef REDLOCK_TOOLS_TABLE_H
#define REDLOCK_TOOLS_TABLE_H

#include <string>
#include <vector>

namespace redlock::tool {

// The last column is aligned at its right. REQUIRES: rows of one length, not empty.
[[nodiscard]] std::string layout(const std::vector<std::vector<std::string>>& rows);

// Shortens cells so that no line of layout() is wider than `width`. The columns that are too wide
// divide the room by their `shares`. One with a share of 0 is never shortened, and neither is the
// first row.
void fit(std::vector<std::vector<std::string>>& rows, std::size_t width,
         const std::vector<std::size_t>& shares);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TABLE_H
