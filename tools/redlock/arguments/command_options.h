// The options that several commands have.

#ifndef REDLOCK_TOOLS_COMMAND_OPTIONS_H
#define REDLOCK_TOOLS_COMMAND_OPTIONS_H

#include <chrono>
#include <cstdint>
#include <string>

#include "arguments/parser.h"
#include "redlock/options.h"

namespace redlock::tool {

// From 1 to `most`. Throws std::invalid_argument.
[[nodiscard]] unsigned parse_number(const std::string& s, unsigned most);

void add_duration(subcommand& app, const std::string& name, std::chrono::nanoseconds& to,
                  const char* about);
void add_ttl(subcommand& app, std::chrono::nanoseconds& ttl);
void add_max_ttl(subcommand& app, options& o);
void add_guards(subcommand& app, options& o);
// `trap` follows the description, and names a way to misuse the option.
void add_wait(subcommand& app, std::chrono::nanoseconds& to,
              const char* about = "Time to wait for the lock", const char* trap = "");
void add_wait_for_quorum(subcommand& app, std::chrono::nanoseconds& to, const char* trap = "");
void add_policy(subcommand& app, retry_policy& to);
void add_label(subcommand& app, std::string& to);
void add_json(subcommand& app, bool& to);
// With --resource=NAME, a script can pass on a name that begins with a dash.
void add_resources(subcommand& app,
                   const char* about =
                       "Alternative to RESOURCE for names that start with a dash: --resource=NAME");

enum class quorum_option : std::uint8_t { present, absent };
// Adds the options for nodes, TLS and Sentinels, under headings of their own. Sets the tool's
// default timeouts in `o`. The nodes themselves come from command_words::nodes().
void add_connection_options(subcommand& app, options& o,
                            quorum_option quorum = quorum_option::present);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMAND_OPTIONS_H
