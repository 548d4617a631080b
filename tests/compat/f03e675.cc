// A program written against release f03e675 (0.8.0). That release added no public name, so this
// relies on the behaviour that it added; the programs of the earlier releases use the names.
// Frozen: if this stops compiling or passing, fix the library.

#include <atomic>

#include "addresses.h"
#include "both_releases.h"

// The manager's destructor waits for a call that a callback makes during the shutdown.
int main() {
  const char* const nodes = std::getenv("REDLOCK_NODES");
  CHECK(nodes != nullptr);
  std::atomic<int> refusals = 0;
  lock_manager holder({.nodes = parse_nodes(nodes), .node_timeout = 10s});
  const lease held = holder.acquire("job", {.ttl = 60s, .wait = 30s}).value();
  {
    lock_manager locks({.nodes = parse_nodes(nodes)});
    const auto count = [&](const result<lease>& r) noexcept {
      if (!r && r.error() == errc::shut_down) ++refusals;
    };
    locks.acquire_async("job", {.wait = wait_forever})
        .then([&locks, count](const result<lease>& r) noexcept {
          count(r);
          locks.acquire_async("job").then(count);
        });
  }
  CHECK(refusals == 2);
}
