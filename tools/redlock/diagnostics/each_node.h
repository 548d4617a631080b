// each_node: plain commands to all nodes at once, and how to read what they say.

#ifndef REDLOCK_TOOLS_EACH_NODE_H
#define REDLOCK_TOOLS_EACH_NODE_H

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/node_connection.h"
#include "diagnostics/vote_map.h"

namespace redlock::tool {

using detail::words;
using protocol::reply;

// Calls f(0) to f(count - 1), each on a thread of its own, and waits for all. An exception of f
// ends the tool, after all have ended.
void in_parallel(std::size_t count, const std::function<void(std::size_t)>& f);

// REQUIRES: the server has no error.
[[nodiscard]] detail::node_connection connection_to(const options& o, const voting_server& s);

// Calls f(i, to) in parallel for each of `map.servers` that has no error. Throws
// lock_error(invalid_argument).
void for_each_server(const options& o, const vote_map& map,
                     const std::function<void(std::size_t, detail::node_connection&)>& f);

// Asks the witnesses, if the list has any. Throws lock_error(invalid_argument).
[[nodiscard]] vote_map find_votes(const options& o);

// The lines `name:value` of INFO.
[[nodiscard]] std::map<std::string, std::string> fields_of(const reply& info);

// A list of alternating names and values, as from CONFIG GET.
[[nodiscard]] std::map<std::string, std::string> pairs_of(const reply& list);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_EACH_NODE_H
