// Replaces the library's names by the command line's.

#include "output/error_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "output/text.h"
#include "redlock/options.h"

namespace redlock::tool {
namespace {

using phrase_pair = std::pair<std::string_view, std::string_view>;

// Fields whose option has another name, or that have none.
constexpr std::array<phrase_pair, 2> special{
    {{"options::nodes", "the list of nodes"}, {"options::tls is", "a --tls-* option is"}}};

// As they are named in passing.
constexpr std::array<phrase_pair, 2> in_passing{
    {{" (min_validity)", ""}, {"(stop_margin)", "(--stop-margin)"}}};

void replace_all(std::string& text, std::string_view what, std::string_view by) {
  for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size()) {
    text.replace(at, what.size(), by);
  }
}

// "lock_options::stop_margin" is "--stop-margin".
void replace_fields(std::string& text, std::string_view prefix) {
  for (std::size_t at = 0; (at = text.find(prefix, at)) != std::string::npos;) {
    text.replace(at, prefix.size(), "--");
    const std::size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-", at);
    const auto name = text.begin() + static_cast<std::ptrdiff_t>(at);
    std::replace(
        name,
        end == std::string::npos ? text.end() : text.begin() + static_cast<std::ptrdiff_t>(end),
        '_', '-');
  }
}

}  // namespace

std::string with_flags(std::string message) {
  replace_all(message, "(lock_options::wait)", "(--wait-for-quorum or --wait)");
  if (message.find(", node_timeout ") != message.npos) message += "; see --node-timeout";
  replace_all(message, ": connect_timeout is over", ": --connect-timeout is over");
  return message;
}

std::string error_text(const failure& why) {
  std::string text = printable(why.message());
  if (why.code() != errc::invalid_argument) return with_flags(std::move(text));
  for (const auto& [what, by] : special) replace_all(text, what, by);
  replace_fields(text, "lock_options::");
  replace_fields(text, "options::");
  for (const auto& [what, by] : in_passing) replace_all(text, what, by);
  return text;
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
