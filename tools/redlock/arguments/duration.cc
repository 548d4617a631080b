// Reads and writes durations, in whole numbers only: no rounding, no locale.

#include "arguments/duration.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <stdexcept>
#include <vector>

#include "util/user_input.h"

namespace redlock::tool {
namespace {

struct unit {
  std::string_view suffix;
  std::int64_t nanoseconds;
};

constexpr std::array<unit, 4> units{
    {{"h", 3'600'000'000'000}, {"m", 60'000'000'000}, {"s", 1'000'000'000}, {"ms", 1'000'000}}};

// Each word may also have a plural s.
constexpr unit unit_words[] = {
    {"day", 86'400'000'000'000}, {"hour", 3'600'000'000'000}, {"hr", 3'600'000'000'000},
    {"minute", 60'000'000'000},  {"min", 60'000'000'000},     {"second", 1'000'000'000},
    {"sec", 1'000'000'000},      {"millisecond", 1'000'000},  {"msec", 1'000'000}};

// Accepted, but never written. Micro has two code points: the sign and the Greek letter.
constexpr unit rare_units[] = {
    {"d", 86'400'000'000'000}, {"us", 1'000}, {"\u00B5s", 1'000}, {"\u03BCs", 1'000}, {"ns", 1}};

constexpr std::string_view too_long = "is too long: the limit is 292 years";

[[noreturn]] void refuse(std::string_view text, std::string_view why) {
  throw std::invalid_argument(fmt::format("'{}' {}", text, why));
}

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Takes the leading digits off `rest`.
std::string_view take_digits(std::string_view& rest) {
  std::size_t n = 0;
  while (n < rest.size() && is_digit(rest[n])) ++n;
  const std::string_view digits = rest.substr(0, n);
  rest.remove_prefix(n);
  return digits;
}

// sum + digit * scale; false if that does not fit.
bool add(std::int64_t& sum, char digit, std::int64_t scale) {
  std::int64_t product = 0;
  return !__builtin_mul_overflow(std::int64_t{digit - '0'}, scale, &product) &&
         !__builtin_add_overflow(sum, product, &sum);
}

// In nanoseconds; 0 for an unknown unit.
std::int64_t scale_of(std::string_view name) {
  for (const unit& u : units) {
    if (name == u.suffix) return u.nanoseconds;
  }
  for (const unit& u : rare_units) {
    if (name == u.suffix) return u.nanoseconds;
  }
  if (name.ends_with('s')) name.remove_suffix(1);
  for (const unit& u : unit_words) {
    if (name == u.suffix) return u.nanoseconds;
  }
  return 0;
}

// In lower case, with a plain space for each kind of white space or quote.
std::string simplified(std::string_view text) {
  std::string plain(text);
  for (const std::string_view blank :
       {"\t", "\r", "\n", "\u00A0", "\u2009", "\u202F", "\uFEFF", "\"", "'", "‘", "’", "“", "”"}) {
    for (auto at = plain.find(blank); at != plain.npos; at = plain.find(blank, at)) {
      plain.replace(at, blank.size(), " ");
    }
  }
  return util::lower_case(plain);
}

void skip_spaces(std::string_view& rest) {
  while (rest.starts_with(' ')) rest.remove_prefix(1);
}

// One number with its unit.
struct duration_term {
  std::string_view whole, fraction, unit_name;
};

// `text` is the whole duration, for messages.
duration_term take_term(std::string_view& rest, std::string_view text) {
  duration_term term;
  skip_spaces(rest);
  term.whole = take_digits(rest);
  const bool has_point = rest.starts_with('.');
  if (has_point) {
    rest.remove_prefix(1);
    term.fraction = take_digits(rest);
  }
  if (has_point ? term.fraction.empty() : term.whole.empty()) {
    refuse(text, "is not a duration such as 10s, 250ms, 1.5m, 1m30s or 0");
  }
  if (rest.starts_with(',')) refuse(text, "has a comma, which is ambiguous: write 1.5s or 1500ms");
  if (rest.starts_with(':')) refuse(text, "has a colon, which is ambiguous: write 1h30m or 1m30s");
  skip_spaces(rest);
  term.unit_name = rest.substr(0, rest.find_first_of(" 0123456789"));
  rest.remove_prefix(term.unit_name.size());
  skip_spaces(rest);
  return term;
}

std::int64_t nanoseconds_in(const duration_term& term, std::int64_t scale, std::string_view text) {
  std::int64_t number = 0;
  for (const char digit : term.whole) {
    if (__builtin_mul_overflow(number, std::int64_t{10}, &number) || !add(number, digit, 1)) {
      refuse(text, too_long);
    }
  }
  std::int64_t sum = 0;
  if (__builtin_mul_overflow(number, scale, &sum)) refuse(text, too_long);
  for (const char digit : term.fraction) {
    if (digit != '0' && scale % 10 != 0) refuse(text, "is finer than a nanosecond");
    scale /= 10;
    if (!add(sum, digit, scale)) refuse(text, too_long);
  }
  return sum;
}

}  // namespace

std::chrono::nanoseconds parse_duration(std::string_view text) {
  const std::string plain = simplified(text);
  std::string_view rest = plain;
  std::vector<std::int64_t> scales;
  std::int64_t sum = 0;
  do {
    const duration_term term = take_term(rest, text);
    if (term.unit_name.empty()) {
      if (rest.empty() && plain.find_first_not_of("0. ") == plain.npos) break;
      refuse(text, "needs a unit after each number: ms, s, m, h or d");
    }
    const std::int64_t scale = scale_of(term.unit_name);
    if (scale == 0) refuse(text, "has an unknown unit; known are ns, us, ms, s, m, h and d");
    if (std::ranges::count(scales, scale) != 0) refuse(text, "has the same unit twice");
    scales.push_back(scale);
    if (__builtin_add_overflow(sum, nanoseconds_in(term, scale, text), &sum)) {
      refuse(text, too_long);
    }
  } while (!rest.empty());
  // The largest value stands for "forever", which has a word of its own.
  if (sum == std::chrono::nanoseconds::max().count()) refuse(text, too_long);
  return std::chrono::nanoseconds{sum};
}

std::string to_text(std::chrono::nanoseconds duration) {
  const std::int64_t n = duration.count();
  if (n == 0) return "0";
  for (const auto& u : units) {
    if (n % u.nanoseconds == 0) return fmt::format("{}{}", n / u.nanoseconds, u.suffix);
  }
  return fmt::format("{}ms", static_cast<double>(n) / 1e6);
}

}  // namespace redlock::tool
