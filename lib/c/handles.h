// What the handles of the C API contain.

#ifndef REDLOCK_LIB_C_HANDLES_H
#define REDLOCK_LIB_C_HANDLES_H

#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include "redlock/detail/descriptor_latch.h"
#include "redlock/election.h"
#include "redlock/lock_manager.h"
#include "redlock/redlock_c.h"

struct redlock_options {
  enum use : std::uint8_t { of_manager = 1, of_acquire = 2, of_election = 4 };

  // Throws lock_error(invalid_argument) if an option is set that has no meaning in this use.
  void check(use in) const;

  redlock::options manager;
  bool has_nodes = false;
  redlock::lock_options lock;
  bool is_shared = false;
  redlock::election_options election;

  // Each names an option that is set but has no meaning in that use; null if there is none.
  const char* not_for_manager = nullptr;
  const char* not_for_acquire = nullptr;
  const char* not_for_election = nullptr;
};

struct redlock_manager {
  redlock::lock_manager value;
};

struct redlock_cancel {
  std::stop_source source;
};

struct redlock_lease {
  redlock_lease() = default;
  redlock_lease(const redlock_lease&) = delete;
  redlock_lease& operator=(const redlock_lease&) = delete;
  ~redlock_lease();

  redlock::lease value;
  std::mutex mutex;  // guards the members below
  redlock::detail::descriptor_latch stop_latch;
  int stop_fd = -1;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;
};

struct redlock_election {
  redlock::election value;
};

struct redlock_leader {
  redlock::leader_info value;
};

struct redlock_inspection {
  redlock::lock_status value;
};

#endif  // REDLOCK_LIB_C_HANDLES_H
