// sentinel_group: a master, its replicas and their Sentinels, all of the test's own.

#ifndef REDLOCK_SUPPORT_SENTINEL_GROUP_H
#define REDLOCK_SUPPORT_SENTINEL_GROUP_H

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "member.h"

namespace redlock::live {

struct sentinel_group_options {
  std::size_t replicas = 1;
  std::size_t sentinels = 3;
  server_options each = {};  // of the master and the replicas
  std::string sentinel_password = {};
  bool is_proxied = false;  // see member
};

// The replicas are in sync from construction on. All members throw std::runtime_error if the
// servers do not reach the state in time. Thread safety: as of redis_server.
class sentinel_group {
 public:
  static constexpr const char* name = "locks";

  explicit sentinel_group(sentinel_group_options o = {});

  // With the passwords, and with TLS if the servers have a certificate.
  [[nodiscard]] std::string uri() const;
  [[nodiscard]] std::string uri(const std::vector<std::string>& sentinel_addresses) const;

  // Ends the wait of a new deployment: see backdate_markers().
  void skip_guard();

  // Waits until each Sentinel knows the others and has reached the replicas, as a failover needs.
  void await_discovery() const;

  // From now on, the running Sentinels replace a master that is silent for a second. Until then
  // they wait for a minute, so that load causes no failover.
  void hasten_failover() const;

  [[nodiscard]] std::deque<member>& servers() noexcept { return servers_; }  // first: the master
  [[nodiscard]] std::deque<member>& sentinels() noexcept { return sentinels_; }

  // Has one Sentinel fail over by itself. True once it has promoted a replica and waits for the
  // others, so one of those must be unable to sync.
  [[nodiscard]] bool begin_failover(std::size_t sentinel) const;

  // One field of a Sentinel's reply to SENTINEL MASTER; empty if it has none.
  [[nodiscard]] std::string shown(std::size_t sentinel, const std::string& field) const;

  // The master according to one Sentinel.
  [[nodiscard]] member& master(std::size_t sentinel = 0);

 private:
  void monitor(const member& sentinel) const;

  sentinel_group_options options_;
  std::deque<member> servers_;
  std::deque<member> sentinels_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_SENTINEL_GROUP_H
