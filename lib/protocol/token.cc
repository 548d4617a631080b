#include "protocol/token.h"

#include <array>
#include <charconv>
#include <cstring>

#include "redlock/options.h"
#include "util/number.h"

namespace redlock::protocol {
namespace {

constexpr std::size_t half_digits = base_digits / 2;

void write_hexadecimal(char* at, const core::operation_id& id) noexcept {
  static constexpr auto pairs = [] {
    constexpr std::string_view digit = "0123456789abcdef";
    std::array<std::array<char, 2>, 256> all{};
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = {digit[i / 16], digit[i % 16]};
    return all;
  }();
  for (const std::uint64_t half : id) {
    for (int shift = 56; shift >= 0; shift -= 8, at += 2)
      std::memcpy(at, pairs[(half >> shift) & 255U].data(), 2);
  }
}

bool is_all_of(std::string_view text, std::string_view allowed) noexcept {
  return text.find_first_not_of(allowed) == std::string_view::npos;
}

}  // namespace

std::string hexadecimal(const core::operation_id& id) {
  std::string text;
  text.reserve(base_digits);
  append_hexadecimal(text, id);
  return text;
}

void append_hexadecimal(std::string& to, const core::operation_id& id) {
  std::array<char, base_digits> text;
  write_hexadecimal(text.data(), id);
  to.append(text.data(), text.size());
}

void append_token(std::string& to, const token_parts& parts) {
  std::array<char, base_digits + 12> text;  // ten digits between '.' and '@'
  write_hexadecimal(text.data(), parts.base);
  text[base_digits] = '.';
  char* end = std::to_chars(&text[base_digits + 1], &text.back(), parts.attempt).ptr;
  *end++ = '@';
  to.append(text.data(), static_cast<std::size_t>(end - text.data())).append(parts.client_name);
}

std::optional<token_parts> parse_token(std::string_view text) noexcept {
  const std::size_t at = text.find('@');
  if (at == std::string_view::npos || at < base_digits + 2 || text[base_digits] != '.') return {};
  const std::string_view base = text.substr(0, base_digits);
  const std::string_view attempt = text.substr(base_digits + 1, at - base_digits - 1);
  if (!is_all_of(base, "0123456789abcdef") || !is_all_of(attempt, "0123456789")) return {};

  token_parts parts;
  parts.client_name = text.substr(at + 1);
  if (parts.client_name.empty() || parts.client_name.size() > client_name_bytes_max) return {};
  for (std::size_t half = 0; half < parts.base.size(); ++half) {
    const auto n = util::number_in<std::uint64_t, 16>(base.substr(half * half_digits, half_digits));
    if (!n) return {};
    parts.base.at(half) = *n;
  }
  const auto k = util::number_in<core::attempt_id>(attempt);
  if (attempt.starts_with('0') || !k) return {};
  parts.attempt = *k;
  return parts;
}

}  // namespace redlock::protocol
