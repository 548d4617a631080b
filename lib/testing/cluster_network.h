// cluster_network: the nodes of a cluster, and the connections from its managers to them.

#ifndef REDLOCK_LIB_TESTING_CLUSTER_NETWORK_H
#define REDLOCK_LIB_TESTING_CLUSTER_NETWORK_H

#include <deque>
#include <memory>
#include <set>
#include <vector>

#include "testing/memory_loop.h"
#include "testing/memory_node.h"
#include "testing/time_driver.h"

namespace redlock::testing {

// Thread safety: const members from any thread; the others only in an event of the time_driver.
// REQUIRES: every node index is below size().
class cluster_network {
 public:
  cluster_network(time_driver& time, std::size_t nodes);

  [[nodiscard]] std::size_t size() const noexcept { return servers_.size(); }
  [[nodiscard]] nanoseconds wall_time() const noexcept;  // since 1970
  [[nodiscard]] static endpoint address_of(std::size_t node);
  // Throws lock_error if no node serves that endpoint.
  [[nodiscard]] std::size_t index_of(const endpoint& address) const;

  [[nodiscard]] std::shared_ptr<transport> connect(std::size_t client, std::size_t node,
                                                   std::shared_ptr<stream_port> port);

  void stop(std::size_t node);
  void start(std::size_t node);
  void make_durable(std::size_t node) { servers_[node].node.state().is_durable = true; }
  void delay(std::size_t node, nanoseconds round_trip) { servers_[node].round_trip = round_trip; }
  void cut_off(std::size_t client);
  void reconnect(std::size_t client) { cut_off_.erase(client); }
  // Deletes the key, or its entry in a shared lock, wherever it carries the token.
  void erase_holder(std::string_view key, std::string_view token);
  void erase(std::string_view key) {
    for (server& s : servers_) s.node.keys().erase(key);
  }

 private:
  class connection;
  struct server {
    memory_node node;
    bool is_running = true;
    nanoseconds round_trip{0};
    std::vector<std::shared_ptr<connection>> connections = {};
  };

  void boot(memory_node& node, nanoseconds uptime);

  time_driver& time_;
  script_engine engine_;
  std::deque<server> servers_;
  std::set<std::size_t> cut_off_;
  std::uint64_t boots_ = 0;
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_CLUSTER_NETWORK_H
