// voter_names: the key names of one voter of a Sentinel group or a cluster.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_VOTER_NAMES_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_VOTER_NAMES_H

#include <string>
#include <string_view>

#include "protocol/stored_format.h"
#include "protocol/wire.h"

namespace redlock::client {

struct voter_names {
  explicit voter_names(std::string_view hash_tag)
      : tag(hash_tag), marker_key(protocol::marker_key(tag)) {
    protocol::append_command(read_marker, {"GET", marker_key});
  }

  std::string_view tag;  // Its hash tag; empty outside a cluster.
  std::string marker_key;
  std::string read_marker;  // The encoded GET command for its marker.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_VOTER_NAMES_H
