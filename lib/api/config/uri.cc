// Schemes, percent-encoding and numbers.

#include "api/config/uri.h"

#include "util/number.h"
#include "util/typed_text.h"

namespace redlock::detail {

void reject_uri(std::string_view what) {
  throw lock_error(failure(errc::invalid_argument, "node URI: " + std::string(what)));
}

std::string_view scheme_prefix(std::string_view text) {
  constexpr std::size_t prefix_bytes_max = 32;
  const std::string start = util::lower_case(text.substr(0, prefix_bytes_max));
  const std::size_t end = start.find_first_not_of("abcdefghijklmnopqrstuvwxyz+-");
  if (end == 0 || end == start.npos) return {};
  if (text.substr(end).starts_with("://")) return text.substr(0, end + 3);
  const bool is_unix =
      text.starts_with("unix:") || start.starts_with("unix:/") || start.starts_with("redis+unix:/");
  return text.substr(0, is_unix ? end + 1 : 0);
}

bool has_socket_scheme(std::string_view uri) {
  const std::string prefix = util::lower_case(scheme_prefix(uri));
  for (const char* scheme : {"unix:", "redis+unix:", "valkey+unix:", "redis-socket:",
                             "redis+socket:", "valkey+socket:"}) {
    if (prefix.starts_with(scheme)) return true;
  }
  return false;
}

std::string percent_decode(std::string_view text, std::string_view what) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      plain += text[i];
      continue;
    }
    const std::string_view digits = text.substr(i + 1, 2);
    const auto byte = util::number_in<unsigned, 16>(digits);
    if (digits.size() != 2 || !byte) {
      reject_uri("'%' in the " + std::string(what) +
                 " is not followed by two hexadecimal digits: percent-encode it as %25");
    }
    plain += static_cast<char>(*byte);
    i += 2;
  }
  return plain;
}

int uri_number(std::string_view text, std::string_view what, int min, int max) {
  const auto n = util::number_in<int>(text);
  if (!n || *n < min || *n > max) {
    reject_uri(std::string(what) + " is not a number from " + std::to_string(min) + " to " +
               std::to_string(max));
  }
  return *n;
}

int database_number(std::string_view text) {
  return uri_number(text, "the database", 0, 1'000'000);
}

}  // namespace redlock::detail
