// Range checks whose messages say what is allowed and what was given. They allocate only on
// failure. All are inline because lib/testing uses them, and a shared library hides its other
// functions.

#ifndef REDLOCK_LIB_API_CONFIG_BOUNDS_H
#define REDLOCK_LIB_API_CONFIG_BOUNDS_H

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "client/option_name.h"
#include "redlock/result.h"

namespace redlock::detail {

// Formats a duration without rounding: "365 days", "2 h", "60 s", "9898 ms".
inline std::string shown(std::chrono::nanoseconds t) {
  using namespace std::chrono_literals;
  using unit = std::pair<std::chrono::nanoseconds, const char*>;
  if (t == 0ns) return "0 s";
  if (t > 24h && t % 24h == 0ns) return std::to_string(t / 24h) + " days";
  for (const auto& [size, name] : {unit{1h, " h"}, {1s, " s"}, {1ms, " ms"}, {1us, " us"}}) {
    if (t % size == 0ns) return std::to_string(t / size) + name;
  }
  return std::to_string(t.count()) + " ns";
}

// What a message is about: an option, or an argument that is described in words.
class subject {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor)
  subject(option_name option) noexcept : name_(option), spell_(&option_name::text) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  subject(const char* words) noexcept : name_{nullptr, words} {}

  [[nodiscard]] std::string text() const {
    return spell_ != nullptr ? (name_.*spell_)() : name_.field;
  }

 private:
  option_name name_;
  // A pointer, so that only the callers with an option refer to this hidden function.
  std::string (option_name::*spell_)() const = nullptr;
};

// An invalid_argument: "NAME must be ALLOWED, but is GIVEN".
inline failure must_be(const subject& name, std::string_view allowed, std::string_view given) {
  return {errc::invalid_argument,
          name.text().append(" must be ").append(allowed).append(", but is ").append(given)};
}

// One end of a range, inclusive. `name` is the option that it comes from, if any.
struct time_bound {
  std::chrono::nanoseconds value;
  const char* name = nullptr;

  [[nodiscard]] std::string text() const {
    return name == nullptr ? shown(value) : std::string(name) + " (" + shown(value) + ")";
  }
};

inline result<void> check_duration(const subject& name, std::chrono::nanoseconds given,
                                   time_bound least, time_bound most) {
  if (given >= least.value && given <= most.value) return {};
  return must_be(name, "between " + least.text() + " and " + most.text(), shown(given));
}

inline result<void> check_count(const subject& name, std::size_t given, std::size_t least,
                                std::size_t most) {
  if (given >= least && given <= most) return {};
  return must_be(name, "between " + std::to_string(least) + " and " + std::to_string(most),
                 std::to_string(given));
}

// The message gives only the length, since the text may be a secret.
inline result<void> check_length(const subject& name, std::string_view given, std::size_t least,
                                 std::size_t most) {
  if (given.size() >= least && given.size() <= most) return {};
  const std::string from = least == 0 ? "at most " : std::to_string(least) + " to ";
  return must_be(name, from + std::to_string(most) + " bytes long",
                 given.empty() ? "empty" : std::to_string(given.size()) + " bytes long");
}

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_BOUNDS_H
