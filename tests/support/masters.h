// masters: the independent servers that a lock_manager under test is given, and direct looks at
// what they hold.

#ifndef REDLOCK_SUPPORT_MASTERS_H
#define REDLOCK_SUPPORT_MASTERS_H

#include <chrono>
#include <cstddef>
#include <deque>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "redis_server.h"
#include "redlock/redlock.h"

namespace redlock::live {

// The key of a resource under the default prefix.
[[nodiscard]] std::string key_of(std::string_view resource);

// By default, timeouts that no loaded machine exceeds by chance.
struct timeouts {
  nanoseconds node_timeout = std::chrono::seconds{2};
  nanoseconds connect_timeout = std::chrono::seconds{10};
  nanoseconds hung_timeout = std::chrono::seconds{10};

  [[nodiscard]] redlock::options applied_to(redlock::options o) const;
};

// Looks ask only servers that answer: not those killed or stopped by the test.
class masters {
 public:
  explicit masters(std::size_t n, const server_options& each = {});

  explicit masters(const std::vector<server_options>& of);  // one of each

  redis_server& operator[](std::size_t i) { return servers_[i]; }
  [[nodiscard]] std::size_t size() const noexcept { return servers_.size(); }
  auto begin() { return servers_.begin(); }
  auto end() { return servers_.end(); }

  [[nodiscard]] std::vector<endpoint> endpoints() const;
  [[nodiscard]] redlock::options options(const timeouts& limits = {}) const;

  [[nodiscard]] std::string get(std::size_t i, const std::string& key) const;  // "" if none
  [[nodiscard]] std::chrono::milliseconds pttl(std::size_t i, const std::string& key) const;
  void set(std::size_t i, const std::string& key, const std::string& value,
           std::chrono::milliseconds ttl);
  void del(std::size_t i, const std::string& key);

  [[nodiscard]] std::size_t count(const std::string& key) const;  // nodes where there is one
  [[nodiscard]] std::size_t count(const std::string& key, std::string_view value) const;
  [[nodiscard]] std::size_t keys() const;  // on all nodes together

  // These wait for a value of keys() or count(), and return false after `patience`.
  [[nodiscard]] bool become_empty() const;
  [[nodiscard]] bool reach_count(const std::string& key, std::size_t n) const;

 private:
  std::deque<redis_server> servers_;
};

// The node by a user of its own, with these rights: {"~*", "&*", "+@all", "-info"}.
[[nodiscard]] endpoint as_user(redis_server& node, const std::vector<std::string>& rights);

// True once every node is up: from then on, rounds go to all of them.
[[nodiscard]] bool all_up(const lock_manager& locks);

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_MASTERS_H
