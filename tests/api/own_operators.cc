// A program's own operators and formatters for the library's types compile, and are preferred to
// the library's.

#include <redlock/redlock.h>

#include <concepts>
#include <cstdio>
#include <sstream>

using redlock::errc;
using redlock::failure;

#if __has_include(<format>)
#include <format>
template <>
struct std::formatter<failure> : std::formatter<std::string_view> {
  template <class Context>
  auto format(const failure&, Context& context) const {
    return std::formatter<std::string_view>::format("own", context);
  }
};
template <std::same_as<redlock::event> T>
// NOLINTNEXTLINE(bugprone-std-namespace-modification): T is not a standard type.
struct std::formatter<T> : std::formatter<std::string_view> {
  template <class Context>
  auto format(const T&, Context& context) const {
    return std::formatter<std::string_view>::format("own", context);
  }
};
#endif

#if __has_include(<fmt/format.h>)
#define FMT_HEADER_ONLY
#ifdef __clang__
#define FMT_CONSTEVAL  // Clang 22 rejects the library's own format strings in version 10.
#endif
#include <fmt/format.h>
template <>
struct fmt::formatter<failure> : fmt::formatter<fmt::string_view> {
  template <class Context>
  auto format(const failure&, Context& context) const {
    return fmt::formatter<fmt::string_view>::format("own", context);
  }
};
template <std::same_as<redlock::event> T>
struct fmt::formatter<T> : fmt::formatter<fmt::string_view> {
  template <class Context>
  auto format(const T&, Context& context) const {
    return fmt::formatter<fmt::string_view>::format("own", context);
  }
};
#endif

// A macro, so that each use looks the operators up in its own scope. Only this program's operators
// find different codes equal.
#define USES_OWN_OPERATORS                                                           \
  [] {                                                                               \
    const failure why(errc::lost);                                                   \
    std::ostringstream out;                                                          \
    out << why;                                                                      \
    return out.str() == "own" && why == errc::cancelled && errc::cancelled == why && \
           !(why != errc::cancelled);                                                \
  }()

namespace plain {
std::ostream& operator<<(std::ostream& out, const failure&) { return out << "own"; }
bool operator==(const failure&, errc) { return true; }
bool calls_its_own() { return USES_OWN_OPERATORS; }
}  // namespace plain

namespace by_value {
std::ostream& operator<<(std::ostream& out, failure) { return out << "own"; }
bool operator==(errc, failure) { return true; }
bool calls_its_own() { return USES_OWN_OPERATORS; }
}  // namespace by_value

namespace any_stream {
template <class Stream>
Stream& operator<<(Stream& out, const failure&) {
  out << "own";
  return out;
}
bool operator==(const failure&, const failure&) { return true; }
bool calls_its_own() { return USES_OWN_OPERATORS; }
}  // namespace any_stream

namespace any_character {
template <class Char, class Traits>
auto& operator<<(std::basic_ostream<Char, Traits>& out, const failure&) {
  return out << "own";
}
template <class Code>
bool operator==(const failure&, const Code&) {
  return true;
}
bool calls_its_own() { return USES_OWN_OPERATORS; }
}  // namespace any_character

namespace any_message {
template <class T>
concept has_message = requires(T value) {
  value.message();
};
std::ostream& operator<<(std::ostream& out, const has_message auto&) { return out << "own"; }
bool operator==(const has_message auto&, errc) { return true; }
bool calls_its_own() { return USES_OWN_OPERATORS; }
}  // namespace any_message

// These come last, since the cases above would see them.
template <std::same_as<failure> T>
std::ostream& operator<<(std::ostream& out, const T&) {
  return out << "own";
}
template <std::same_as<failure> T>
bool operator==(const T&, errc) {
  return true;
}
bool calls_global_templates() { return USES_OWN_OPERATORS; }

std::ostream& operator<<(std::ostream& out, const failure&) { return out << "own"; }
bool operator==(const failure&, errc) { return true; }
bool calls_global_functions() { return USES_OWN_OPERATORS; }

namespace redlock {
std::ostream& operator<<(std::ostream& out, const failure&) { return out << "own"; }
bool operator==(const failure&, errc) { return true; }
bool calls_its_own() { return USES_OWN_OPERATORS; }
}  // namespace redlock

int main() {
  int status = 0;
  const auto check = [&status](const char* name, bool holds) {
    if (holds) return;
    std::printf("FAILED: %s\n", name);
    status = 1;
  };
  check("plain", plain::calls_its_own());
  check("by_value", by_value::calls_its_own());
  check("any_stream", any_stream::calls_its_own());
  check("any_character", any_character::calls_its_own());
  check("any_message", any_message::calls_its_own());
  check("redlock", redlock::calls_its_own());
  check("global templates", calls_global_templates());
  check("global functions", calls_global_functions());
#if __has_include(<format>)
  check("std::format", std::format("{} {}", failure(errc::lost), redlock::event{}) == "own own");
#endif
#if __has_include(<fmt/format.h>)
  check("fmt::format", fmt::format("{} {}", failure(errc::lost), redlock::event{}) == "own own");
#endif
  return status;
}
