// help_text: lays out the help for a terminal of 80 columns.
//
// The shell completions read it. An entry starts with two spaces, and its further lines with more.

#ifndef REDLOCK_TOOLS_HELP_TEXT_H
#define REDLOCK_TOOLS_HELP_TEXT_H

#include <string>
#include <string_view>
#include <vector>

namespace redlock::tool {

// An option or a subcommand.
struct help_entry {
  std::string heading;  // "Connection options"
  std::string name;     // "--ttl DURATION"
  std::string about;
};

// Breaks `text` at spaces. Its own line ends and indentation are kept.
[[nodiscard]] std::string wrapped(std::string_view text);

// Lists the entries under their headings, which come in the order of their first use.
[[nodiscard]] std::string listed(const std::vector<help_entry>& entries);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_HELP_TEXT_H
