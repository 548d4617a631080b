// The JSON values that the tool prints with --json.

#ifndef REDLOCK_TOOLS_JSON_H
#define REDLOCK_TOOLS_JSON_H

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace redlock::tool {

// A JSON value, null by default. An object keeps its members in the order of their insertion.
// Only json.cc includes the JSON library, which is slow to compile.
class json {
 public:
  json() = default;
  json(std::nullptr_t) {}
  json(bool value) : value_(value) {}
  template <std::signed_integral Integer>
  json(Integer value) : value_(std::int64_t{value}) {}
  template <std::unsigned_integral Integer>
  json(Integer value) : value_(std::uint64_t{value}) {}
  json(double value) : value_(value) {}
  json(std::string value) : value_(std::move(value)) {}
  json(const char* value) : value_(std::string(value)) {}

  [[nodiscard]] static json array();
  [[nodiscard]] static json object(
      std::initializer_list<std::pair<std::string_view, json>> members);

  // Returns the member of an object, which is added as null if it is missing. A null value becomes
  // an object first. Adding a member invalidates references to the others.
  json& operator[](std::string_view name);

  // These require an array, and back() one that is not empty.
  void push_back(json element);
  [[nodiscard]] json& back();

  // Returns one line of ASCII, since names may contain bytes that a terminal would take for
  // commands. Invalid UTF-8 is replaced.
  friend std::string as_line(const json& value);

 private:
  struct converter;
  using array_type = std::vector<json>;
  struct object_type {
    std::vector<std::string> names;
    std::vector<json> values;  // One for each name.
  };

  std::variant<std::nullptr_t, bool, std::int64_t, std::uint64_t, double, std::string, array_type,
               object_type>
      value_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_JSON_H
