// sharding_proxy: one loopback address in front of several real servers, each with a part of the
// keys.

#ifndef REDLOCK_SUPPORT_SHARDING_PROXY_H
#define REDLOCK_SUPPORT_SHARDING_PROXY_H

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "sockets.h"

namespace redlock::live {

// Redis Cluster's slot of a key, from 0 to 16383. Honours hash tags.
[[nodiscard]] std::size_t slot_of(std::string_view key);

struct sharding_options {
  // The error for a script whose keys have different slots, without the leading '-'. If empty, the
  // script runs on the shard of its first key.
  std::string cross_slot_error = {};
  // May change each command before it is routed. Called from several threads at once.
  std::function<void(std::vector<std::string>& command)> rewrite = {};
};

// Sends each command to the shard that owns its first key. The shards own equal ranges of slots.
// AUTH, SELECT and SCRIPT go to all shards, and other commands without a key to the first. After
// SUBSCRIBE, a connection is a plain path to the first shard. A client's connection ends when one
// of its connections to the shards does.
//
// With one shard and a `cross_slot_error`, it imitates a service that has one shard but enforces
// the slot rules.
//
// Thread safety: all members from any threads.
class sharding_proxy {
 public:
  explicit sharding_proxy(std::vector<std::uint16_t> shard_ports, sharding_options o = {});
  ~sharding_proxy();
  sharding_proxy(const sharding_proxy&) = delete;
  sharding_proxy& operator=(const sharding_proxy&) = delete;

  [[nodiscard]] std::uint16_t port() const noexcept { return port_.number(); }
  [[nodiscard]] std::string name() const;  // "127.0.0.1:20001"
  [[nodiscard]] std::string uri() const { return "redis://" + name(); }
  [[nodiscard]] std::size_t shard_of(std::string_view key) const;  // an index into `shard_ports`

  // The counts include rejected calls. `command` is in lower case: "evalsha".
  [[nodiscard]] std::size_t calls(const std::string& command) const;
  // Scripts whose keys have different slots. That includes a lock with its queue or counter.
  [[nodiscard]] std::size_t cross_slot_calls() const noexcept { return cross_slot_calls_; }
  [[nodiscard]] std::size_t accepted() const noexcept { return accepted_; }  // connections so far

 private:
  class session;

  void accept_clients();
  void count_call(const std::string& command);

  const reserved_port port_;
  const std::vector<std::uint16_t> shard_ports_;
  const sharding_options options_;
  const descriptor listener_;
  bell ending_;  // rung once and never hushed, so that it wakes every thread
  std::atomic<std::size_t> cross_slot_calls_ = 0;
  std::atomic<std::size_t> accepted_ = 0;
  mutable std::mutex mutex_;  // guards calls_
  std::map<std::string, std::size_t> calls_;
  std::thread thread_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_SHARDING_PROXY_H
