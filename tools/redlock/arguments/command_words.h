// The words of the chosen subcommand, after its flags have been parsed. A word is bare if no option
// takes it. The mark is the first "--".

#ifndef REDLOCK_TOOLS_COMMAND_WORDS_H
#define REDLOCK_TOOLS_COMMAND_WORDS_H

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "arguments/parser.h"
#include "redlock/options.h"

namespace redlock::tool {

// An option without the value that may be attached to it, as in -aPASSWORD or --url=URI.
[[nodiscard]] std::string option_name(const std::string& word);

// The functions that return operands throw parse_error for an unknown option.
class command_words {
 public:
  using strings = std::vector<std::string>;

  // `app` must outlive this. `behind` has no value if there is no mark.
  command_words(const subcommand& app, std::optional<strings> behind)
      : app_(app), behind_(std::move(behind)) {}

  [[nodiscard]] bool has(const std::string& option) const { return app_.has(option); }
  [[nodiscard]] strings values_of(const std::string& list) const { return app_.values_of(list); }
  // Those of --node, or else of the environment. Throws as node_list() does.
  [[nodiscard]] std::vector<endpoint> nodes() const;

  [[nodiscard]] bool has_mark() const noexcept { return behind_.has_value(); }
  [[nodiscard]] strings behind_mark() const { return behind_.value_or(strings()); }
  // The values of --resource, and then the bare words. `hint` gives the end of the message about an
  // unknown option.
  [[nodiscard]] strings before_mark(std::string (*hint)(const std::string&) = nullptr) const;
  // True if more than `most` bare words precede the mark and any unknown option. Those are the
  // start of CMD if its mark was forgotten.
  [[nodiscard]] bool has_more_bare_than(std::ptrdiff_t most) const;

  // The words before the mark and behind it.
  [[nodiscard]] strings operands() const;
  // These throw parse_error if the operands are too many or too few.
  void expect_no_operands() const;
  [[nodiscard]] std::string resource() const;
  [[nodiscard]] std::pair<std::string, std::string> resource_and_token() const;
  [[nodiscard]] std::string pattern() const;

 private:
  [[nodiscard]] strings resource_first(std::size_t most, const char* expected) const;

  const subcommand& app_;
  std::optional<strings> behind_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMAND_WORDS_H
