// The nodes that a command is to use, from its --node options or the environment.

#ifndef REDLOCK_TOOLS_NODE_LIST_H
#define REDLOCK_TOOLS_NODE_LIST_H

#include <string>
#include <vector>

#include "redlock/options.h"

namespace redlock::tool {

// The variable that lists the nodes if no --node does. See parse_nodes() for its syntax.
inline constexpr const char* nodes_variable = "REDLOCK_NODES";

// Throws failed(exit_code::usage), saying which node is wrong and never a password.
[[nodiscard]] std::vector<endpoint> node_list(const std::vector<std::string>& given);

// The one list that all `values` of a repeated `option` make. Throws as node_list().
[[nodiscard]] std::vector<endpoint> nodes_in(const std::string& option,
                                             const std::vector<std::string>& values);

// Whether such a value has a login, or is invalid and so could have one.
[[nodiscard]] bool may_have_password(const std::string& value);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_NODE_LIST_H
