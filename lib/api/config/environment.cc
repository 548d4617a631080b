// Options that come from outside of the program.

#include <cstdlib>
#include <string>
#include <string_view>

#include "api/config/uri.h"
#include "redlock/failure.h"
#include "redlock/options.h"
#include "util/typed_text.h"

namespace redlock {
namespace {

constexpr const char* variable = "REDLOCK_NODES";

[[noreturn]] void reject_variable(const std::string& what) {
  throw lock_error(failure(errc::invalid_argument, variable + what));
}

}  // namespace

options options::from_environment() {
  const char* set = std::getenv(variable);
  std::string_view list = set != nullptr ? set : "";
  if (util::trim_blanks(list).empty()) {
    reject_variable(" is not set: it lists the nodes, separated by commas");
  }
  try {
    return {.nodes = parse_nodes(list)};
  } catch (const lock_error& e) {
    reject_variable(", " + detail::reason_of(e));
  }
}

}  // namespace redlock
