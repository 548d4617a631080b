// key_tracker: which nodes are known to have a lease's key, and which are due for a refill (N2, N8,
// N9).

#ifndef REDLOCK_LIB_CORE_SAFETY_KEY_TRACKER_H
#define REDLOCK_LIB_CORE_SAFETY_KEY_TRACKER_H

#include <vector>

#include "core/safety/types.h"

namespace redlock::core {

class key_tracker {
 public:
  explicit key_tracker(std::size_t nodes) : confirmed_(nodes) {}

  // The node has confirmed that the key lasts until `until`.
  void confirm(node_id n, time_point until) noexcept;
  // The node's confirmations are void (D1, D4).
  void doubt(node_id n) noexcept;
  [[nodiscard]] node_set confirmed_until(time_point t) const noexcept;

  // A round has succeeded without these nodes. Each gets one refill (N2).
  void on_success(node_set missed) noexcept;
  // Such a refill has failed, or the node has a new connection. It gets extra refills (N8).
  void on_refill_failed(node_id n, time_point now) noexcept;
  void on_reconnected(node_id n) noexcept;
  [[nodiscard]] time_point extra_refills_at() const noexcept { return extra_refills_at_; }

  node_set kept;        // have had the key since a yes that counted, without a refill (N9)
  node_set refill_due;  // missed the last successful round, and were not refilled since
  node_set missing;     // may lack the key in spite of that refill

 private:
  std::uint8_t doublings_ = 0;
  time_point extra_refills_at_{};
  std::vector<time_point> confirmed_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_KEY_TRACKER_H
