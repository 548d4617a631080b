// Runs the command-line tool from a test.

#ifndef REDLOCK_TESTS_TOOL_RUN_TOOL_H
#define REDLOCK_TESTS_TOOL_RUN_TOOL_H

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "support/locations.h"
#include "support/process.h"

namespace redlock::live {

inline const std::string tool_program = program_path("redlock");

using strings = std::vector<std::string>;

struct outcome {
  int code;
  std::string text;  // standard output and error

  [[nodiscard]] testing::AssertionResult is(int wanted, const strings& parts = {}) const {
    const bool has_all = std::ranges::all_of(parts, [&](const auto& p) { return says(p); });
    return testing::AssertionResult(code == wanted && has_all) << "exit " << code << ": " << text;
  }
  [[nodiscard]] bool says(const std::string& part) const { return text.find(part) != text.npos; }
};

// `arguments` are read by a shell, in which $0 is the tool.
inline outcome tool(const std::string& nodes, const std::string& arguments) {
  const std::string line = R"(export REDLOCK_NODES="$1"; exec "$0" )" + arguments;
  process shell({"sh", "-c", line, tool_program, nodes}, {.captures_output = true});
  return {shell.wait(), shell.output()};
}

}  // namespace redlock::live

#endif  // REDLOCK_TESTS_TOOL_RUN_TOOL_H
