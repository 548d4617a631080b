// on_cluster: a fixture with three in-memory nodes and two managers.

#ifndef REDLOCK_TESTS_TESTING_ON_CLUSTER_H
#define REDLOCK_TESTS_TESTING_ON_CLUSTER_H

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "redlock/redlock.h"
#include "redlock/testing.h"
#include "support/was_granted.h"

namespace redlock::testing {

using namespace std::chrono_literals;

struct on_cluster : ::testing::Test {
  [[nodiscard]] nanoseconds elapsed() const { return nodes.now() - start; }
  void stop_all() {
    for (std::size_t node = 0; node < nodes.size(); ++node) nodes.stop(node);
  }
  // Leaves the lock to expire, as a crashed holder would.
  void block(std::string_view resource, nanoseconds ttl) {
    ASSERT_TRUE(rival.acquire(resource, {.ttl = ttl}).value().detach());
  }

  cluster nodes{3};
  const clock::time_point start = nodes.now();
  lock_manager locks{nodes.options()};
  lock_manager rival{nodes.options()};
};

template <class T>
[[nodiscard]] std::optional<errc> error_of(const result<T>& r) {
  return r ? std::nullopt : std::optional(r.error().code());
}

// An operation in progress.
template <class T>
class started {
 public:
  explicit started(operation<T> op) {
    std::move(op).then([to = outcome_](result<T> r) { to->emplace(std::move(r)); });
  }
  [[nodiscard]] bool has_ended() const { return outcome_->has_value(); }
  // Throws if it has not ended.
  [[nodiscard]] result<T>& outcome() const { return outcome_->value(); }

 private:
  std::shared_ptr<std::optional<result<T>>> outcome_ = std::make_shared<std::optional<result<T>>>();
};

}  // namespace redlock::testing

#endif  // REDLOCK_TESTS_TESTING_ON_CLUSTER_H
