// paths: a proxy in front of each node, or of its port for TLS, if it has one.

#ifndef REDLOCK_SUPPORT_PATHS_H
#define REDLOCK_SUPPORT_PATHS_H

#include <cstddef>
#include <deque>

#include "masters.h"
#include "proxy.h"

namespace redlock::live {

class paths {
 public:
  explicit paths(masters& nodes) : options_(nodes.options()) {
    options_.nodes.clear();
    for (redis_server& node : nodes) {
      const bool is_secure = node.tls_port() != 0;
      const proxy& path = proxies_.emplace_back(is_secure ? node.tls_port() : node.port());
      options_.nodes.emplace_back((is_secure ? "rediss://" : "redis://") + path.name());
      if (is_secure) options_.tls.verify = false;
    }
  }

  // As masters::options(), but through the proxies.
  [[nodiscard]] redlock::options options(const timeouts& limits = {}) const {
    return limits.applied_to(options_);
  }

  proxy& operator[](std::size_t i) { return proxies_[i]; }
  auto begin() { return proxies_.begin(); }
  auto end() { return proxies_.end(); }

 private:
  redlock::options options_;
  std::deque<proxy> proxies_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_PATHS_H
