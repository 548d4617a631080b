// What a subcommand gives to the reader of the command line.

#ifndef REDLOCK_TOOLS_COMMAND_H
#define REDLOCK_TOOLS_COMMAND_H

#include <functional>
#include <memory>

#include "arguments/command_words.h"
#include "arguments/parser.h"

namespace redlock::tool {

// Returns the tool's exit code, or throws failed or what the library throws.
using action = std::function<int()>;

struct command {
  struct description {
    const char* name;
    const char* usage;  // What follows the name.
    const char* about;
  } help;
  std::function<void(subcommand&)> add_flags;
  // It is called once the flags have their values. Throws parse_error.
  std::function<action(const command_words&)> prepare;
};

// `add_flags` ties the flags to a Request. `complete` fills in the rest of it, and throws
// parse_error if the words do not fit together.
template <class Request>
[[nodiscard]] command make_command(command::description help,
                                   void (*add_flags)(subcommand&, Request&),
                                   void (*complete)(const command_words&, Request&),
                                   int (*run)(const Request&)) {
  const auto r = std::make_shared<Request>();
  return {help, [=](subcommand& app) { add_flags(app, *r); },
          [=](const command_words& words) -> action {
            complete(words, *r);
            return [=] { return run(*r); };
          }};
}

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMAND_H
