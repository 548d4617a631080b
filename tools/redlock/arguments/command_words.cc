#include "arguments/command_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "arguments/node_list.h"

namespace redlock::tool {

std::string option_name(const std::string& word) {
  return word.substr(0, word.starts_with("--") ? word.find_first_of("=: ") : 2);
}

std::vector<endpoint> command_words::nodes() const { return node_list(values_of("--node")); }

command_words::strings command_words::before_mark(std::string (*hint)(const std::string&)) const {
  strings all = values_of("--resource");
  for (std::string& word : app_.remaining()) {
    if (word.starts_with('-')) {
      const std::string name = option_name(word);
      throw parse_error("unknown option " + name + (hint != nullptr ? hint(name) : ""));
    }
    all.push_back(std::move(word));
  }
  return all;
}

bool command_words::has_more_bare_than(std::ptrdiff_t most) const {
  const strings all = app_.remaining();
  const auto option = std::ranges::find_if(all, [](const auto& w) { return w.starts_with('-'); });
  return option - all.begin() > most;
}

command_words::strings command_words::operands() const {
  strings all = before_mark();
  std::ranges::copy(behind_mark(), std::back_inserter(all));
  return all;
}

void command_words::expect_no_operands() const {
  if (!operands().empty()) throw parse_error("nothing but options may follow");
}

std::string command_words::resource() const { return resource_first(1, "one RESOURCE").front(); }

std::pair<std::string, std::string> command_words::resource_and_token() const {
  const strings all = resource_first(2, "RESOURCE and TOKEN");
  if (all.size() < 2) throw parse_error("TOKEN is missing");
  return {all[0], all[1]};
}

std::string command_words::pattern() const {
  const strings all = operands();
  if (all.size() > 1) throw parse_error("more than one PATTERN: put it in quotes");
  return all.empty() ? "*" : all.front();
}

command_words::strings command_words::resource_first(std::size_t most, const char* expected) const {
  strings all = operands();
  if (all.empty()) throw parse_error("RESOURCE is missing");
  if (all.size() > most) {
    throw parse_error(fmt::format("expected {}, but got {} arguments", expected, all.size()));
  }
  return all;
}

}  // namespace redlock::tool
