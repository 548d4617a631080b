// Runs the steps before a connection that may block, on other threads than the loop's:
// getaddrinfo(), the user's callback for credentials, and reading certificates.

#ifndef REDLOCK_LIB_PLATFORM_UV_RESOLVER_H
#define REDLOCK_LIB_PLATFORM_UV_RESOLVER_H

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "platform/stream.h"
#include "platform/uv/inbox.h"
#include "platform/uv/socket.h"
#include "platform/uv/tls.h"
#include "redlock/options.h"

namespace redlock::platform::uv {

// An error that lasts until an operator acts.
class misconfigured : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// Blocks for as long as the name server, the user's function and the file system take.
[[nodiscard]] route look_up(const route_request& what);

// Returns the route, or nothing if the lookup could block.
[[nodiscard]] std::optional<route> look_up_now(const route_request& what);

// Runs each lookup on a thread of its own. It never waits for a lookup, since a name server may be
// slow. Thread safety: the thread that drains the inbox.
class lookup_threads {
 public:
  explicit lookup_threads(std::shared_ptr<inbox> to) noexcept : to_(std::move(to)) {}
  lookup_threads(const lookup_threads&) = delete;
  lookup_threads& operator=(const lookup_threads&) = delete;
  ~lookup_threads() { finish(); }

  // Posts `then` with the result, which is dropped if the inbox is closed by then.
  // REQUIRES: the inbox is closed before this object is destroyed.
  void start(route_request what, std::function<void(route)> then);

  // Joins the threads that have their result, and detaches the others.
  void finish() noexcept;
  [[nodiscard]] bool has_detached() const noexcept { return has_detached_; }  // any thread

 private:
  struct lookup {
    std::shared_ptr<std::atomic<bool>> has_result = std::make_shared<std::atomic<bool>>(false);
    std::thread thread;
  };
  void join_finished() noexcept;

  const std::shared_ptr<inbox> to_;
  std::list<lookup> running_;
  std::atomic<bool> has_detached_ = false;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_RESOLVER_H
