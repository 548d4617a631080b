// etcd_cluster: etcd members on 127.0.0.1, with default settings and their data under TMPDIR.

#ifndef REDLOCK_BENCH_ETCD_CLUSTER_H
#define REDLOCK_BENCH_ETCD_CLUSTER_H

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "tests/support/process.h"
#include "tests/support/sockets.h"
#include "tests/support/temp_dir.h"

namespace redlock::bench {

// Owns the members, which end with it. It does not wait for them to elect a leader.
class etcd_cluster {
 public:
  explicit etcd_cluster(std::size_t size);  // throws std::runtime_error if `etcd` does not run

  [[nodiscard]] std::vector<std::uint16_t> client_ports() const;
  [[nodiscard]] const std::deque<live::process>& members() const noexcept { return members_; }

 private:
  live::temp_dir data_;
  std::deque<live::reserved_port> client_ports_;
  std::deque<live::reserved_port> peer_ports_;
  std::deque<live::process> members_;
};

}  // namespace redlock::bench

#endif  // REDLOCK_BENCH_ETCD_CLUSTER_H
