// The options that several commands have, in terms of CLI11.

#ifndef REDLOCK_TOOLS_COMMAND_OPTIONS_H
#define REDLOCK_TOOLS_COMMAND_OPTIONS_H

#include <CLI/CLI.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "redlock/options.h"

namespace redlock::tool {

// May throw std::invalid_argument.
using take_value = std::function<void(const std::string&)>;

// From 1 to `most`. Throws std::invalid_argument.
[[nodiscard]] unsigned parse_number(const std::string& s, unsigned most);

// An option with one value; the last one counts.
CLI::Option* add_value(CLI::App& app, const std::string& name, take_value take,
                       const std::string& about);
// The same, any number of times, with one value each time.
CLI::Option* add_values(CLI::App& app, const std::string& name, take_value take,
                        const std::string& about);

void add_duration(CLI::App& app, const std::string& name, std::chrono::nanoseconds& to,
                  const char* about);
void add_ttl(CLI::App& app, std::chrono::nanoseconds& ttl);
void add_max_ttl(CLI::App& app, options& o);
void add_guards(CLI::App& app, options& o);
void add_wait(CLI::App& app, std::chrono::nanoseconds& to,
              const char* about = "Time to wait for the lock");
void add_wait_for_quorum(CLI::App& app, std::chrono::nanoseconds& to);
void add_policy(CLI::App& app, retry_policy& to);

// The time-outs, the key prefix and the client's name. Sets the tool's default time-outs in `o`.
void add_client_options(CLI::App& app, options& o);
void add_quorum(CLI::App& app, options& o);

// Whom to ask, and how to reach them.
struct node_words {
  std::vector<std::string> uris;
  std::string password_file;
  tls_options tls;
  std::string sentinel_password_file;
  tls_options sentinel_tls;
};
void add_node_options(CLI::App& app, node_words& to);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_COMMAND_OPTIONS_H
