// Words the library's failures and events for the command line.

#include "output/error_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "client/option_name.h"
#include "output/text.h"
#include "redlock/options.h"

namespace redlock::tool {
namespace {

// The fields whose flag has another name.
constexpr std::array<std::pair<std::string_view, std::string_view>, 11> irregular_flags{{
    {"nodes", "the list of nodes"},
    {"wait", "--wait-for-quorum or --wait"},
    {"min_validity", ""},  // The tool has no such flag.
    {"tls", "a --tls-* option"},
    {"tls.key_file", "--tls-key"},
    {"tls.certificate_file", "--tls-cert"},
    {"tls.server_name", "--tls-name"},
    {"sentinel_tls", "a --sentinel-tls-* option"},
    {"sentinel_tls.key_file", "--sentinel-tls-key"},
    {"sentinel_tls.certificate_file", "--sentinel-tls-cert"},
    {"sentinel_tls.server_name", "--sentinel-tls-name"},
}};

// "stop_margin" is "--stop-margin".
std::string flag_for(std::string_view field) {
  for (const auto& [name, flag] : irregular_flags) {
    if (name == field) return std::string(flag);
  }
  std::string flag = fmt::format("--{}", field);
  std::ranges::replace(flag, '_', '-');
  return flag;
}

}  // namespace

void name_options_as_flags() noexcept { detail::spell_options_with(flag_for); }

std::string error_text(const failure& why) { return printable_message(why.message()); }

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
