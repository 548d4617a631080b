// Options that come from outside of the program.

#include <cstdlib>
#include <string>
#include <string_view>

#include "redlock/failure.h"
#include "redlock/options.h"

namespace redlock {
namespace {

constexpr const char* variable = "REDLOCK_NODES";

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  const std::size_t begin = text.find_first_not_of(blanks);
  if (begin == text.npos) return {};
  return text.substr(begin, text.find_last_not_of(blanks) - begin + 1);
}

std::string detail_of(const lock_error& e) {
  return e.why().message().substr(make_error_code(errc::invalid_argument).message().size() + 2);
}

[[noreturn]] void reject_variable(const std::string& what) {
  throw lock_error(failure(errc::invalid_argument, variable + what));
}

}  // namespace

options options::from_environment() {
  const char* set = std::getenv(variable);
  std::string_view list = set != nullptr ? set : "";
  if (trimmed(list).empty()) {
    reject_variable(" is not set: it lists the nodes, separated by commas");
  }
  try {
    return {.nodes = parse_nodes(list)};
  } catch (const lock_error& e) {
    reject_variable(", " + detail_of(e));
  }
}

std::vector<endpoint> parse_nodes(std::string_view list) {
  std::vector<endpoint> nodes;
  for (bool more = true; more;) {
    const std::size_t comma = list.find(',');
    more = comma != list.npos;
    try {
      nodes.emplace_back(trimmed(list.substr(0, comma)));
    } catch (const lock_error& e) {
      throw lock_error(failure(errc::invalid_argument,
                               "node " + std::to_string(nodes.size() + 1) + ": " + detail_of(e)));
    }
    list.remove_prefix(more ? comma + 1 : 0);
  }
  return nodes;
}

}  // namespace redlock
