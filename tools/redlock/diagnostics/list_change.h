// list_change: whether clients with two different node lists exclude each other, and how to get
// from one list to the other (rule D9). No I/O.

#ifndef REDLOCK_TOOLS_LIST_CHANGE_H
#define REDLOCK_TOOLS_LIST_CHANGE_H

#include <set>
#include <string>
#include <vector>

#include "redlock/options.h"

namespace redlock::tool {

struct listed_node {
  endpoint where;
  // Of the server, or of a Sentinel group's master; for a cluster, it stands for its list of
  // masters. Empty: unknown, so it is compared by address.
  std::string run_id;
  std::string error = {};                   // why it could not be asked
  std::set<std::string> sentinel_ids = {};  // empty unless all listed Sentinels have told theirs
};
using listed_nodes = std::vector<listed_node>;

// Whether both lead to one server, whatever their databases.
[[nodiscard]] bool is_same_server(const listed_node& a, const listed_node& b);

// Whether every quorum of `from` shares a node with every quorum of `to`. Each list has the larger
// of its majority and `quorum`, but at most all its nodes.
[[nodiscard]] bool quorums_intersect(const listed_nodes& from, const listed_nodes& to,
                                     std::size_t quorum);

// The lists to roll out one after the other. Each adds or removes one node; the last has the nodes
// of `to`. Empty if there is no such way: a single server changes its database, its Sentinels or
// its topology, or one of the lists is a cluster with votes=3.
[[nodiscard]] std::vector<listed_nodes> steps_between(const listed_nodes& from,
                                                      const listed_nodes& to);

// As REDLOCK_NODES takes it, but without user names and passwords.
[[nodiscard]] std::string as_uris(const listed_nodes& list);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_LIST_CHANGE_H
