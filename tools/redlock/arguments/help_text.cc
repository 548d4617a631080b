#include "arguments/help_text.h"

#include <algorithm>

namespace redlock::tool {
namespace {

constexpr std::size_t line_width = 80;
// A longer name gets a line of its own.
constexpr std::size_t name_width_max = 24;

// Appends the words of `text` to `line`. Further lines are indented by `indent`.
std::string filled(std::string line, std::string_view text, std::size_t indent) {
  std::string out;
  for (bool is_first = true; !text.empty(); is_first = false) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    if (!is_first && line.size() + 1 + word.size() > line_width) {
      out += line + '\n';
      line.assign(indent, ' ');
    } else if (!is_first) {
      line += ' ';
    }
    line += word;
  }
  return out + line + '\n';
}

}  // namespace

std::string wrapped(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    out += filled({}, line, 0);
  }
  return out;
}

std::string listed(const std::vector<help_entry>& entries) {
  std::size_t width = 0;
  std::vector<std::string> headings;
  for (const help_entry& e : entries) {
    width = std::max(width, std::min(e.name.size(), name_width_max));
    if (std::ranges::count(headings, e.heading) == 0) headings.push_back(e.heading);
  }
  const std::size_t indent = width + 4;
  std::string out;
  for (const std::string& heading : headings) {
    out += '\n' + heading + ":\n";
    for (const help_entry& e : entries) {
      if (e.heading != heading) continue;
      const bool has_own_line = e.name.size() > width;
      if (has_own_line) out += "  " + e.name + '\n';
      std::string start = has_own_line ? "" : "  " + e.name;
      start.resize(indent, ' ');
      out += filled(start, e.about, indent);
    }
  }
  return out;
}

}  // namespace redlock::tool
