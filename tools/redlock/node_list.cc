// Splits and reads lists of nodes; what a URI means is the library's to know.

#include "node_list.h"

#include <fmt/format.h>

#include <cstdlib>
#include <string_view>

#include "exit_code.h"
#include "redlock/failure.h"
#include "text.h"

namespace redlock::tool {
namespace {

// For --node; throws lock_error.
endpoint one_node(const std::string& uri) {
  static constexpr const char* many =
      "it takes one URI, and may be repeated; a list with commas goes into REDLOCK_NODES";
  const bool comma = uri.find(',') != std::string::npos;
  try {
    endpoint e(uri);
    if (e.host.find(',') == std::string::npos) return e;
  } catch (const lock_error&) {
    if (!comma) throw;
  }
  throw lock_error(failure(errc::invalid_argument, many));
}

}  // namespace

std::vector<endpoint> node_list(const std::vector<std::string>& given) {
  const char* set = std::getenv(nodes_variable);
  const std::string variable = set != nullptr ? set : "";
  if (given.empty() && variable.empty()) {
    throw failed(exit_code::usage, fmt::format("no nodes: give --node URI, or set {} to a list of "
                                               "them, separated by commas",
                                               nodes_variable));
  }
  std::vector<endpoint> nodes;
  try {
    if (given.empty()) return options::from_environment().nodes;
    for (const std::string& uri : given) nodes.push_back(one_node(uri));
  } catch (const lock_error& e) {
    const std::string which = given.empty() ? "" : fmt::format("--node {}: ", nodes.size() + 1);
    throw failed(exit_code::usage, which + printable(e.why().message()));
  }
  return nodes;
}

std::vector<endpoint> nodes_in(const std::string& option, const std::string& list) {
  try {
    return parse_nodes(list);
  } catch (const lock_error& e) {
    throw failed(exit_code::usage, fmt::format("{}: {}", option, printable(e.why().message())));
  }
}

}  // namespace redlock::tool
