// Helpers for tests that treat all lock kinds alike. They use the resource "r".

#ifndef REDLOCK_LIVE_KINDS_H
#define REDLOCK_LIVE_KINDS_H

#include <algorithm>
#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "support/fair_queue.h"

namespace redlock::live {

// One way to request the lock. Its leases are not renewed, so that holders run no scripts.
struct lock_request {
  bool shared = false;
  std::string owner = {};
  std::uint32_t permits = 0;

  [[nodiscard]] operation<lease> wait_in(lock_manager& locks,
                                         const std::stop_token& stop = {}) const {
    return start(locks, {.wait = wait_forever, .stop = stop});
  }
  [[nodiscard]] operation<lease> try_in(lock_manager& locks) const { return start(locks, {}); }

 private:
  [[nodiscard]] operation<lease> start(lock_manager& locks, lock_options how) const {
    how.ttl = 60s;
    how.renewal = renewal::manual();
    how.owner = owner;
    how.permits = permits;
    return shared ? locks.acquire_shared_async("r", how) : locks.acquire_async("r", how);
  }
};

inline const lock_request plain_request{};
inline const lock_request read_request{.shared = true};

[[nodiscard]] inline std::string numbered_owner(std::size_t n) {
  return std::string("owner ").append(std::to_string(n));
}

// Counts the grants of acquires, and releases each lease at once. The acquires may outlive it.
class grant_counter {
 public:
  void add(operation<lease> acquire) {
    std::move(acquire).then([count = count_](const result<lease>& held) noexcept {
      if (held) ++*count;
    });
  }
  [[nodiscard]] std::size_t count() const { return *count_; }

 private:
  std::shared_ptr<std::atomic<std::size_t>> count_ = std::make_shared<std::atomic<std::size_t>>(0);
};

// Detects queue entries that appear after its construction.
class queue_watch {
 public:
  explicit queue_watch(masters& nodes) : nodes_(nodes), known_(places(nodes)) {}

  // True if a new entry contains `text`.
  [[nodiscard]] bool has_new_entry(const std::string& text = {}) const {
    return std::ranges::any_of(places(nodes_), [&](const std::string& entry) {
      return entry.find(text) != std::string::npos && std::ranges::count(known_, entry) == 0;
    });
  }

 private:
  masters& nodes_;
  std::vector<std::string> known_;
};

// Starts an acquire and waits for its queue entry. Fails the test if none appears.
[[nodiscard]] inline pending<lease> enqueue(masters& nodes, operation<lease> acquire) {
  const queue_watch queue(nodes);
  pending<lease> waiter(std::move(acquire));
  EXPECT_TRUE(eventually([&] { return queue.has_new_entry(); })) << "the waiter does not queue";
  return waiter;
}

// True once exactly `managers` managers receive wake-ups from every node.
[[nodiscard]] inline bool wait_for_subscribers(masters& nodes, std::size_t managers) {
  return eventually([&] {
    return std::ranges::all_of(nodes, [&](const redis_server& node) {
      return node.command({"PUBSUB", "CHANNELS"}).items.size() == managers;
    });
  });
}

}  // namespace redlock::live

#endif  // REDLOCK_LIVE_KINDS_H
