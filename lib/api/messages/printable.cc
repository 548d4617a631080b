#include "api/messages/printable.h"

#include <atomic>

#include "redlock/detail/option_name.h"

namespace redlock::detail {
namespace {

// The spelling of options' names. It is null in every program except the command-line tool.
constinit std::atomic<std::string (*)(std::string_view)> own_spelling = nullptr;

// Formats tenths of a unit, with one decimal below 10 units.
std::string rounded(std::int64_t tenths, const char* unit) {
  if (tenths >= 100) return std::to_string((tenths + 9) / 10) + unit;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + unit;
}

}  // namespace

void append_printable(std::string& out, std::string_view text) {
  static constexpr std::string_view digit = "0123456789abcdef";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && byte < 0x7f) {
      out += c;
    } else {
      out += "\\x";
      out += digit[byte >> 4U];
      out += digit[byte & 15U];
    }
  }
}

std::string in_seconds(std::chrono::nanoseconds t) {
  using tenths = std::chrono::duration<std::int64_t, std::deci>;
  return rounded(std::chrono::ceil<tenths>(t).count(), " s");
}

std::string in_best_unit(std::chrono::nanoseconds t) {
  using tenths = std::chrono::duration<std::int64_t, std::ratio<1, 10'000>>;
  const std::int64_t n = std::chrono::ceil<tenths>(t).count();
  return n < 10'000 ? rounded(n, " ms") : in_seconds(t);
}

void spell_options_with(std::string (*spelling)(std::string_view field)) noexcept {
  own_spelling = spelling;
}

std::string option_name::text() const {
  if (const auto spelling = own_spelling.load(); spelling != nullptr) return spelling(field);
  return scope != nullptr ? std::string(scope) + "::" + field : field;
}

}  // namespace redlock::detail
