// The set-up of a live test. A step that fails throws, which fails and ends the test, so use these
// only on the test's own thread.

#ifndef REDLOCK_SUPPORT_SETUP_H
#define REDLOCK_SUPPORT_SETUP_H

#include <gtest/gtest.h>

#include <cstddef>
#include <stdexcept>
#include <string>
#include <utility>

#include "masters.h"
#include "redlock/redlock.h"

namespace redlock::live {

[[noreturn]] inline void fail_at(int line, const std::string& message) {
  throw std::runtime_error("line " + std::to_string(line) + ": " + message);
}

[[noreturn]] inline void fail_at(int line, const failure& why) {
  fail_at(line, std::string(to_string(why.code())).append(": ").append(why.message()));
}

// Returns the value of a call that must succeed. Clang 14 has no std::source_location.
template <class T>
[[nodiscard]] T must(result<T> r, int line = __builtin_LINE()) {
  if (!r.has_value()) fail_at(line, r.error());
  return std::move(*r);
}

// Returns the error of a call that must fail with `code`.
template <class T>
[[nodiscard]] failure must_fail(errc code, const result<T>& r, int line = __builtin_LINE()) {
  if (r) fail_at(line, "the call succeeded");
  if (r.error().code() != code) fail_at(line, r.error());
  return r.error();
}

// A lock_manager whose constructor waits until every node is up.
class connected_manager : public lock_manager {
 public:
  explicit connected_manager(redlock::options o, int line = __builtin_LINE())
      : lock_manager(std::move(o)) {
    if (!all_up(*this)) fail_at(line, "not all nodes came up");
  }
};

// Fixtures for a suite whose tests all start alike: `using a_suite = with_masters<3>;`.
template <std::size_t N>
struct with_masters : ::testing::Test {
  masters nodes{N};
};

template <std::size_t N>
struct with_manager : with_masters<N> {
  lock_manager locks = lock_manager(this->nodes.options());
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_SETUP_H
