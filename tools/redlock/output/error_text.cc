// Words the library's failures and events for the command line.

#include "output/error_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "output/text.h"
#include "redlock/detail/option_name.h"
#include "redlock/options.h"

namespace redlock::tool {
namespace {

// "stop_margin" is "--stop-margin".
std::string flag_for(std::string_view field) {
  if (field == "nodes") return "the list of nodes";
  if (field == "tls") return "a --tls-* option";
  if (field == "wait") return "--wait-for-quorum or --wait";
  if (field == "min_validity") return {};  // The tool has no such flag.
  std::string flag = fmt::format("--{}", field);
  std::ranges::replace(flag, '_', '-');
  return flag;
}

std::string_view timeout_advice(const failure& why) {
  const auto exceeded_limit = [](const node_answer& n) { return n.cause.limit.has_value(); };
  return std::ranges::any_of(why.nodes(), exceeded_limit) ? "; see --node-timeout" : "";
}

}  // namespace

void name_options_as_flags() noexcept { detail::spell_options_with(flag_for); }

std::string error_text(const failure& why) {
  return printable(why.message()).append(timeout_advice(why));
}

std::string event_text(const redlock::event& e) {
  return printable(e.message()).append(e.why ? timeout_advice(*e.why) : "");
}

std::string error_text(std::string_view resource, const failure& why) {
  if (!why.resource().empty()) return error_text(why);  // it begins with the one of several
  // A name that is refused is not repeated: it may be thousands of bytes long, or none.
  if (resource.empty() || resource.size() > resource_bytes_max) return error_text(why);
  return fmt::format("{}: {}", printable(resource), error_text(why));
}

failed failed_on(std::string_view resource, const failure& why) {
  return {exit_code_of(why.code()), error_text(resource, why)};
}

}  // namespace redlock::tool
