// settings: the options, checked and completed, that all parts of the driver use.

#ifndef REDLOCK_LIB_CLIENT_SETTINGS_H
#define REDLOCK_LIB_CLIENT_SETTINGS_H

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "core/safety/guard.h"
#include "platform/stream.h"
#include "protocol/batch.h"
#include "redlock/options.h"

namespace redlock::client {

// Only the simulator changes these, so that its small worlds reach them.
struct internal_limits {
  core::milliseconds attempt = core::default_attempt_limit;          // G8
  core::milliseconds witness_window = core::default_witness_window;  // V4
  std::size_t work_limit = 1000;  // of each kind of work in one iteration (A5)
  std::size_t window = 256;       // at first; even a busy master answers so many commands in 10 ms
  std::size_t batch_items = protocol::batch_items_max;
  // A6: with this node timeout, a node can be suspected after as little as `suspicion_min`.
  core::nanoseconds adaptive_timeout = core::milliseconds{500};
  core::nanoseconds suspicion_min = core::milliseconds{50};

  [[nodiscard]] core::nanoseconds suspicion_min_for(core::nanoseconds timeout) const noexcept {
    return timeout == adaptive_timeout ? suspicion_min : timeout;
  }
};

// How many of the N nodes an entry of the node list stands for.
[[nodiscard]] inline std::size_t voters_of(const endpoint& e) noexcept {
  return e.topology == topology::cluster ? e.votes : 1;
}

// How to log in to one kind of server, and whom to trust.
struct access_settings {
  std::function<redlock::credentials(const endpoint&)> credentials;  // may block; may be none
  bool has_callback = false;  // `credentials` is the user's, not a password file
  tls_options tls;

  // D8: whether rejected credentials may be followed by others. A callback may return a stale token
  // at any time. `stated`: the endpoint's own password, which takes precedence over a file.
  [[nodiscard]] bool may_change(const std::string& stated, bool has_worked) const noexcept {
    return has_callback || (credentials && stated.empty() && has_worked);
  }
};

struct settings {
  std::vector<endpoint> nodes;
  std::size_t quorum = 1;
  core::nanoseconds node_timeout{0};
  core::nanoseconds suspicion_min{0};  // A6; at most node_timeout
  core::nanoseconds connect_timeout{0};
  core::nanoseconds hung_timeout{0};
  std::size_t max_locks = 0;
  bool fairness = true;
  bool wakeups = true;
  bool batching = true;
  bool read_only_setup = false;
  bool require_noeviction = false;
  internal_limits limits;
  std::vector<core::guard_config> guards;  // one for each of `nodes`
  core::milliseconds longest_ttl{0};       // that this client can use
  std::string key_prefix;
  std::string client_name;      // in tokens
  std::string connection_name;  // the same, as CLIENT SETNAME takes it
  access_settings masters;
  access_settings sentinels;
  // Advice for a node list that names the servers of one deployment: its URI. Empty for one entry.
  std::string as_sentinel_group;
  std::string as_cluster;

  [[nodiscard]] std::string as_one_entry(topology of) const {
    return of == topology::standalone ? ""
           : of == topology::sentinel ? as_sentinel_group
                                      : as_cluster;
  }
  [[nodiscard]] bool suspects_early() const noexcept { return suspicion_min < node_timeout; }

  // These take an index into `nodes`. The last two are for its Sentinel group or cluster.
  // `name`: the host that is announced for the server, if `at` is another of its addresses.
  [[nodiscard]] platform::route_request route_to(std::size_t entry) const {
    return {.to = nodes.at(entry), .credentials = masters.credentials, .tls = masters.tls};
  }
  [[nodiscard]] platform::route_request route_to_master(std::size_t entry, const server_address& at,
                                                        const std::string& name = {}) const;
  [[nodiscard]] platform::route_request route_to_witness(std::size_t entry,
                                                         const server_address& at,
                                                         const std::string& name = {}) const;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_SETTINGS_H
