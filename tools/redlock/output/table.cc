// Measures, then writes.

#include "output/table.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr std::size_t gap = 2;  // The spaces before each column.

// In bytes. No character takes more columns of a terminal than it has bytes.
std::vector<std::size_t> widths_of(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  return widths;
}

}  // namespace

std::string layout(const std::vector<std::vector<std::string>>& rows) {
  const std::vector<std::size_t> widths = widths_of(rows);
  std::string out;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      out += fmt::format("  {:<{}}", row[i], widths[i]);
    }
    out += fmt::format("  {:>{}}\n", row.back(), widths.back());
  }
  return out;
}

void fit(std::vector<std::vector<std::string>>& rows, std::size_t width,
         const std::vector<std::size_t>& shares) {
  std::vector<std::size_t> widths = widths_of(rows);
  for (std::size_t total = std::reduce(widths.begin(), widths.end(), gap * widths.size());
       total > width; --total) {
    // Take one from the column that is widest for its share.
    std::size_t widest = widths.size();
    for (std::size_t i = 0; i < widths.size(); ++i) {
      if (shares[i] == 0 || widths[i] <= rows.front()[i].size()) continue;
      if (widest == widths.size() || widths[i] * shares[widest] > widths[widest] * shares[i]) {
        widest = i;
      }
    }
    if (widest == widths.size()) break;
    --widths[widest];
  }
  for (auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) row[i] = shortened(row[i], widths[i]);
  }
}

}  // namespace redlock::tool
