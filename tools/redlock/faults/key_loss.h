// key_loss: makes a sandbox's running server lose keys, as a cache does.

#ifndef REDLOCK_TOOLS_KEY_LOSS_H
#define REDLOCK_TOOLS_KEY_LOSS_H

#include <string>

#include "sandbox/server.h"

namespace redlock::tool {

// Lets a server evict, with room to spare, and restores its settings when it is destroyed. The
// members throw as server::ask() does.
class eviction {
 public:
  explicit eviction(const server& s);
  eviction(const eviction&) = delete;
  eviction& operator=(const eviction&) = delete;
  ~eviction();

  // Makes the server evict all keys that have a TTL, and at least one.
  void run() const;

 private:
  [[nodiscard]] std::string setting(const char* name) const;
  void set(const char* name, const std::string& value) const;

  const server& server_;
  const std::string policy_ = setting("maxmemory-policy");
  const std::string limit_ = setting("maxmemory");
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_KEY_LOSS_H
