// member: one server of a Sentinel group or a cluster, with the address that it announces.

#ifndef REDLOCK_SUPPORT_MEMBER_H
#define REDLOCK_SUPPORT_MEMBER_H

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "proxy.h"
#include "redis_server.h"
#include "sockets.h"

namespace redlock::live {

enum class member_kind : std::uint8_t { replicated, sentinel, cluster_node };

// A proxied member announces the ports of its own proxies, and connects to others from its own
// loopback address, so that a test can cut the path between any two hosts. A member with a
// certificate announces its TLS port, and uses TLS towards other members.
//
// Thread safety: as of redis_server.
class member {
 public:
  member(member_kind kind, server_options o, bool is_proxied);

  redis_server& operator*() noexcept { return server_; }
  redis_server* operator->() noexcept { return &server_; }
  const redis_server* operator->() const noexcept { return &server_; }

  [[nodiscard]] std::uint16_t port() const noexcept;      // as announced
  [[nodiscard]] std::uint16_t bus_port() const noexcept;  // likewise. REQUIRES: a cluster node.
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port()); }

  // These require a proxied member.
  [[nodiscard]] loopback_host host() const noexcept { return host_; }
  [[nodiscard]] proxy& path() { return path_.value(); }  // for clients, Sentinels and replication
  [[nodiscard]] proxy& bus_path() { return bus_path_.value(); }
  void block(const std::set<loopback_host>& sources);  // on both paths
  void delay(std::chrono::milliseconds each_way);      // likewise

  [[nodiscard]] bool is_master() const;          // running, and in that role
  [[nodiscard]] bool is_synced_replica() const;  // running, and connected to its master

 private:
  [[nodiscard]] server_options complete(member_kind kind, server_options o) const;
  void announce_proxies(member_kind kind);

  loopback_host host_;
  reserved_port bus_port_;
  redis_server server_;
  std::optional<proxy> path_;
  std::optional<proxy> bus_path_;
};

// A loopback address other than 127.0.0.1. Addresses repeat after 250 calls.
[[nodiscard]] loopback_host new_host() noexcept;

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_MEMBER_H
