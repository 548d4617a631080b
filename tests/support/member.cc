#include "member.h"

#include <atomic>
#include <utility>

namespace redlock::live {

loopback_host new_host() noexcept {
  static std::atomic<unsigned> made = 0;
  return static_cast<loopback_host>(2 + made++ % 250);
}

member::member(member_kind kind, server_options o, bool is_proxied)
    : host_(is_proxied ? new_host() : 1), server_(complete(kind, std::move(o))) {
  if (is_proxied) announce_proxies(kind);
}

server_options member::complete(member_kind kind, server_options o) const {
  std::vector<std::string> words;
  const auto set = [&words](const std::string& name, const std::string& value) {
    words.insert(words.end(), {"--" + name, value});
  };
  const bool has_tls = !o.certificate.empty();
  o.is_sentinel = kind == member_kind::sentinel;
  o.is_monitored = kind == member_kind::replicated;
  set("repl-diskless-sync-delay", "0");
  set("repl-diskless-load", "swapdb");  // leaves no file that a restart would load
  set("repl-backlog-ttl", "0");
  if (host_ != 1) set("bind-source-addr", "127.0.0." + std::to_string(host_));
  if (!o.password.empty()) set("masterauth", o.password);
  if (has_tls) set("tls-replication", "yes");
  if (kind == member_kind::cluster_node) {
    set("cluster-enabled", "yes");
    set("cluster-port", std::to_string(bus_port_.number()));
    set("cluster-announce-ip", "127.0.0.1");
    set("cluster-require-full-coverage", "no");
    set("cluster-allow-replica-migration", "no");
    if (has_tls) set("tls-cluster", "yes");
  }
  o.arguments.insert(o.arguments.begin(), words.begin(), words.end());
  return o;
}

void member::announce_proxies(member_kind kind) {
  const bool has_tls = server_.tls_port() != 0;
  const std::string announced = std::to_string(path_.emplace(port()).port());
  if (kind == member_kind::sentinel) {
    server_.require({"SENTINEL", "CONFIG", "SET", "announce-ip", "127.0.0.1"});
    server_.require({"SENTINEL", "CONFIG", "SET", "announce-port", announced});
    return;
  }
  server_.configure("replica-announce-ip", "127.0.0.1");
  server_.configure("replica-announce-port", announced);
  if (kind != member_kind::cluster_node) return;
  server_.configure(has_tls ? "cluster-announce-tls-port" : "cluster-announce-port", announced);
  server_.configure("cluster-announce-bus-port",
                    std::to_string(bus_path_.emplace(bus_port_.number()).port()));
}

std::uint16_t member::port() const noexcept {
  if (path_) return path_->port();
  return server_.tls_port() != 0 ? server_.tls_port() : server_.port();
}

std::uint16_t member::bus_port() const noexcept {
  return bus_path_ ? bus_path_->port() : bus_port_.number();
}

void member::block(const std::set<loopback_host>& sources) {
  path().block(sources);
  if (bus_path_) bus_path_->block(sources);
}

void member::delay(std::chrono::milliseconds each_way) {
  for (const direction d : {direction::requests, direction::replies}) {
    path().delay(d, each_way);
    if (bus_path_) bus_path_->delay(d, each_way);
  }
}

bool member::is_master() const {
  return server_.answers() && server_.info("replication", "role") == "master";
}

bool member::is_synced_replica() const {
  return server_.answers() && server_.info("replication", "master_link_status") == "up";
}

}  // namespace redlock::live
