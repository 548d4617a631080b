// A parser of subcommands and their options. Only parser.cc includes CLI11, which is slow to
// compile.

#ifndef REDLOCK_TOOLS_PARSER_H
#define REDLOCK_TOOLS_PARSER_H

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "arguments/help_text.h"

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;       // NOLINT(readability-identifier-naming)
}  // namespace CLI

namespace redlock::tool {

// Receives the value of an option. Throws std::invalid_argument to refuse it.
using take_value = std::function<void(const std::string&)>;

// A subcommand, owned by its parser. An option's `name` may list several, as in "-q,--quiet".
// `type` stands for the value in the help text.
class subcommand {
 public:
  // The heading that comes first in the help.
  static constexpr const char* own_options = "Options";

  subcommand(CLI::App& app, std::string usage);

  // Sets the heading of the options that are added from now on.
  void heading(std::string text) { heading_ = std::move(text); }

  // Adds an option with one value. If it is repeated, the last value counts.
  void add_value(const std::string& name, const std::string& type, take_value take,
                 const std::string& about);
  // Adds an option that may be repeated, with one value each time.
  void add_values(const std::string& name, const std::string& type, take_value take,
                  const std::string& about);
  // The same, but values_of() has the values.
  void add_list(const std::string& name, const std::string& type, const std::string& about);
  void add_flag(const std::string& name, bool& to, const std::string& about);
  void add_flag_callback(const std::string& name, std::function<void()> set,
                         const std::string& about);
  // Sets the text below the options in the help.
  void footer(std::string text) { footer_ = std::move(text); }
  [[nodiscard]] std::string help() const;

  [[nodiscard]] const std::string& name() const;
  [[nodiscard]] const std::string& usage() const { return usage_; }

  // These describe the parsed words.
  [[nodiscard]] bool is_chosen() const;
  [[nodiscard]] bool has(const std::string& option) const;
  // It is empty unless add_list() has added the option.
  [[nodiscard]] std::vector<std::string> values_of(const std::string& option) const;
  // The words that no option took, including unknown options.
  [[nodiscard]] std::vector<std::string> remaining() const;

 private:
  void list(const std::string& name, const std::string& about);

  CLI::App& app_;
  std::string usage_;
  std::string heading_ = own_options;
  std::vector<help_entry> entries_;
  std::map<std::string, std::vector<std::string>> lists_;
  std::string footer_;
};

// The words are invalid. The message may quote them.
class parse_error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// An unknown option precedes the subcommand.
class misplaced_option : public parse_error {
 public:
  misplaced_option() : parse_error("options go after the subcommand") {}
};

// The parser of a program that requires exactly one subcommand, or --help or --version.
class parser {
 public:
  parser(const std::string& name, std::string usage, const std::string& about,
         const std::string& version);
  parser(const parser&) = delete;
  parser& operator=(const parser&) = delete;
  ~parser();

  subcommand& add(const std::string& name, std::string usage, const std::string& about);
  // Sets the text below the subcommands in the help.
  void footer(std::string text) { footer_ = std::move(text); }

  // Passes `words`, which exclude the program's name, to the options. Returns the text to print if
  // they ask for help or the version. Throws parse_error.
  [[nodiscard]] std::optional<std::string> parse(const std::vector<std::string>& words);

  // The subcommand that the words named, or null.
  [[nodiscard]] const subcommand* chosen() const;
  // The usage of that subcommand, or else of the program.
  [[nodiscard]] const std::string& usage() const;

 private:
  [[nodiscard]] std::string help() const;

  std::string usage_;
  std::string footer_;
  std::unique_ptr<CLI::App> app_;
  std::deque<subcommand> subcommands_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_PARSER_H
