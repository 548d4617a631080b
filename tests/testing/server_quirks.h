// Makes the in-memory node run a script as some Redis-compatible servers would.

#ifndef REDLOCK_TESTS_TESTING_SERVER_QUIRKS_H
#define REDLOCK_TESTS_TESTING_SERVER_QUIRKS_H

#include <string>
#include <string_view>

namespace redlock::testing {

inline constexpr std::string_view printed_number_error = "ERR the script let the server print ";

// Wraps a script so that each number that it leaves to the server to print becomes "1.000000e+03".
// The reply is then printed_number_error, since a pcall or an advisory text may hide the damage.
inline std::string with_odd_number_printing(std::string_view script) {
  // Lua has no hook for concatenating a number, so `a .. b` becomes `a .. glue .. b`.
  std::string text = R"lua(
    local printed
    local function print_number(value)
      if type(value) ~= 'number' then return value end
      printed = string.format('%e', value)
      return printed
    end
    local function print_all(list)
      for i, value in pairs(list) do list[i] = print_number(value) end
      return list
    end
    local function printing(f) return function(...) return f(unpack(print_all({...}))) end end
    local glue = setmetatable({}, {__concat = function(_, right)
      return setmetatable({}, {__concat = function(left)
        return print_number(left) .. print_number(right)
      end})
    end})
    local function format(pattern, ...)
      local values, i = {...}, 0
      for conversion in string.gmatch(pattern, '%%[%d.]*(%a)') do
        i = i + 1
        if conversion == 's' then values[i] = print_number(values[i]) end
      end
      return string.format(pattern, unpack(values))
    end
    local function concat(list, ...) return table.concat(print_all({unpack(list)}), ...) end
    local string = setmetatable({format = format}, {__index = string})
    local table = setmetatable({concat = concat}, {__index = table})
    local redis = setmetatable({call = printing(redis.call), pcall = printing(redis.pcall)},
      {__index = redis})
    local tostring = printing(tostring)
    local function script() )lua";
  constexpr std::string_view concatenation = " ..";
  for (std::size_t at = 0; (at = script.find(concatenation)) != std::string_view::npos;) {
    const std::size_t end = at + concatenation.size();
    const bool is_vararg = script.substr(end).starts_with('.');
    text.append(script.substr(0, end)).append(is_vararg ? "" : " glue ..");
    script.remove_prefix(end);
  }
  return text.append(script)
      .append("\nend local reply = script() return printed and {err = '")
      .append(printed_number_error)
      .append("' .. printed} or reply");
}

// Wraps a script so that HRANDFIELD returns at most `fields_max` fields.
inline std::string with_short_samples(std::string_view script, int fields_max) {
  return std::string("local fields_max = ")
      .append(std::to_string(fields_max))
      .append(R"lua(
    local function shortening(call)
      return function(name, ...)
        local reply = call(name, ...)
        if name ~= 'HRANDFIELD' or reply.err then return reply end
        return {unpack(reply, 1, math.min(#reply, 2 * fields_max))}
      end
    end
    local redis = setmetatable({call = shortening(redis.call), pcall = shortening(redis.pcall)},
      {__index = redis})
  )lua")
      .append(script);
}

}  // namespace redlock::testing

#endif  // REDLOCK_TESTS_TESTING_SERVER_QUIRKS_H
