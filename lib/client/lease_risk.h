// lease_risk: whether a lease of this manager may depend on a new connection. No link is patient
// with a slow server then (A8).

#ifndef REDLOCK_LIB_CLIENT_LEASE_RISK_H
#define REDLOCK_LIB_CLIENT_LEASE_RISK_H

#include <algorithm>
#include <array>

#include "core/safety/lanes.h"

namespace redlock::client {

struct lease_risk {
  struct lane {
    int leases = 0;  // Those that are held, or being released.
    bool has_quorum = true;
  };

  [[nodiscard]] bool is_any_at_risk() const noexcept {
    return failing > 0 ||
           std::ranges::any_of(lanes, [](const lane& l) { return l.leases > 0 && !l.has_quorum; });
  }

  std::array<lane, core::lane_count> lanes;
  int failing = 0;  // The leases whose latest renewal or release has failed.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_LEASE_RISK_H
