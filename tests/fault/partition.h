// partition: cuts every path between two sets of hosts, for as long as it lives.

#ifndef REDLOCK_FAULT_PARTITION_H
#define REDLOCK_FAULT_PARTITION_H

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "support/member.h"

namespace redlock::fault {

struct side {
  std::vector<live::member*> servers;  // proxied
  std::set<live::loopback_host> clients;
};

// A server accepts only the hosts of its own side, so no process gets through by changing its
// address. The test still reaches all servers through their Unix sockets.
class partition {
 public:
  partition(side one, side other);
  partition(const partition&) = delete;
  partition& operator=(const partition&) = delete;
  ~partition();

  // Asks the servers whether they have a connection that bypasses their proxy.
  [[nodiscard]] testing::AssertionResult is_tight() const;

 private:
  std::vector<live::member*> servers_;
};

// True if the server takes a write to `key` now, as only a master does.
[[nodiscard]] inline bool accepts_writes(const live::member& server, const std::string& key) {
  return !server->command({"SET", key, "written", "PX", "1000"}).failed();
}

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_PARTITION_H
