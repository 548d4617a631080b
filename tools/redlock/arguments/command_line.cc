// The parser never sees the words after the first "--", so it cannot take an option of CMD for one
// of ours.

#include "arguments/command_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "arguments/node_list.h"
#include "exit_code.h"
#include "output/streams.h"
#include "output/text.h"
#include "redlock/version.h"
#include "util/key_text.h"

namespace redlock::tool {
namespace {

using strings = std::vector<std::string>;

// Whether a misplaced word could be a private key, or a connection string with a password.
bool may_be_secret(std::string_view word) {
  return word.find_first_of("@=") != word.npos || word.contains("://") ||
         util::looks_like_key(word);
}

std::string without_secrets(std::string message, const strings& words) {
  for (std::string word : words) {
    // PEM begins with dashes too, and can end in '='.
    if (word.starts_with("--") && !word.starts_with("---")) word.erase(0, word.find('=') + 1);
    const std::size_t at = may_be_secret(word) ? message.find(word) : message.npos;
    if (at != message.npos) message.replace(at, word.size(), "...");
  }
  return message;
}

void add_commands(parser& to, const std::vector<command>& commands) {
  for (const command& c : commands) {
    const auto [name, usage, about] = c.help;
    c.add_flags(to.add(name, fmt::format("redlock {} {}", name, usage), about));
  }
  to.footer(fmt::format(
      "The nodes come from --node, or from {0}. For example:\n\n"
      "    export {0}=redis://a,redis://b,redis://c\n"
      "    redlock run --wait 1m nightly/report -- /usr/local/bin/report\n\n"
      "'redlock help COMMAND' lists a command's options, and 'man redlock' has the details.",
      nodes_variable));
}

const command& find_command(const std::vector<command>& commands, const std::string& name) {
  const auto found =
      std::ranges::find(commands, name, [](const command& c) { return c.help.name; });
  if (found == commands.end()) throw parse_error("unknown subcommand " + name);
  return *found;
}

// Throws parse_error.
action choose_action(parser& line, const std::vector<command>& commands, const strings& own,
                     std::optional<strings> behind) {
  if (!own.empty() && !own.front().starts_with('-')) find_command(commands, own.front());
  try {
    if (auto text = line.parse(own)) {
      return [text = std::move(*text)] {
        print(text);
        return exit_code::ok;
      };
    }
  } catch (const misplaced_option& e) {
    throw parse_error(fmt::format("unexpected {}: {}", option_name(own.front()), e.what()));
  }
  const subcommand& chosen = *line.chosen();
  return find_command(commands, chosen.name()).prepare({chosen, std::move(behind)});
}

}  // namespace

action parse_command_line(const std::vector<command>& commands, const strings& all) {
  const auto mark = std::ranges::find(all, "--");
  strings own(all.begin(), mark);
  std::optional<strings> behind;
  if (mark != all.end()) behind.emplace(mark + 1, all.end());
  if (!own.empty() && own.front() == "help") {
    own.erase(own.begin());
    own.emplace_back("--help");
  }
  parser line("redlock", "redlock COMMAND [OPTIONS] ...",
              "Distributed locks on a quorum of Redis masters.",
              std::string("redlock ") + redlock::version());
  add_commands(line, commands);
  try {
    return choose_action(line, commands, own, std::move(behind));
  } catch (const parse_error& e) {
    throw failed(
        exit_code::usage,
        fmt::format("{}\nUsage: {}", printable(without_secrets(e.what(), own)), line.usage()));
  }
}

}  // namespace redlock::tool
