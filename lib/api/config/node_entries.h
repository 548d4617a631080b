// node_entries: a node list that is given in several pieces, as by a repeated option.

#ifndef REDLOCK_LIB_API_CONFIG_NODE_ENTRIES_H
#define REDLOCK_LIB_API_CONFIG_NODE_ENTRIES_H

#include <string_view>
#include <vector>

#include "redlock/options.h"

namespace redlock::detail {

struct node_entry {
  endpoint node;
  bool has_scheme = false;
};

// One URI. Throws as the constructor of endpoint does.
[[nodiscard]] node_entry parse_entry(std::string_view uri);

// A list. Throws as parse_nodes() does, but does not compare the entries.
[[nodiscard]] std::vector<node_entry> parse_entries(std::string_view list);

// The nodes of a whole list. Throws lock_error(invalid_argument) if an entry without a scheme
// differs from any other in TLS, login, database or parameters.
[[nodiscard]] std::vector<endpoint> nodes_of(const std::vector<node_entry>& entries);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_NODE_ENTRIES_H
