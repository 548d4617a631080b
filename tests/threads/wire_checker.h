// Checks each command as the library writes it to a socket:
//
// - no key of a lease is released before the lease has ended and its stop was requested (N5, R4);
// - no key of a detached lease is released, and no renewal follows a release (R5).
//
// Thread safety: any thread.

#ifndef REDLOCK_THREADS_WIRE_CHECKER_H
#define REDLOCK_THREADS_WIRE_CHECKER_H

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "redlock/lease.h"

namespace redlock::threads {

// The checker finds tokens by this options::client_name.
inline constexpr std::string_view watched_client = "watched";

// Makes a lease known to the checker, until forget_the_wire().
class watched_lease {
 public:
  struct facts;

  // `tokens` has those of all its resources. After a loss, the library waits for the stop signal
  // until `signal_overdue_at` at least.
  watched_lease(const lease& held, const std::vector<std::string>& tokens,
                clock::time_point signal_overdue_at);

  // Asks the lease for its stop token. A lease that nobody has asked takes other paths.
  std::stop_token listen();
  void on_detached();
  void before_destruction();

 private:
  std::shared_ptr<facts> facts_;
};

void forget_the_wire();  // after each trial
[[nodiscard]] std::uint64_t count_checked_releases();

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_WIRE_CHECKER_H
