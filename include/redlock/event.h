/// @file
/// The events that options::on_event receives.

#ifndef REDLOCK_EVENT_H
#define REDLOCK_EVENT_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "redlock/detail/export.h"
#include "redlock/failure.h"
#include "redlock/status.h"

namespace redlock {

/// The type of an event.
///
/// The `node_` kinds concern a node, whose state is in event::node. The others concern an acquire
/// or its lease.
enum class event_kind : std::uint8_t {
  /// The node takes part in rounds from now on, its guard has ended, or it has a new node_warning.
  node_up,
  node_down,      ///< The node can grant no lock. node_status::last_error says why.
  node_guarded,   ///< The node is up, but cannot vote on acquires: node_status::no_vote_text().
  node_replaced,  ///< Another server process answers: the server was restarted or replaced.

  granted,  ///< An acquire or adoption returned a lease.

  /// An acquire has waited for options::long_wait, or since then its wait has doubled or its cause
  /// has changed. Also, the nodes have begun to refuse the login or the commands of a campaign.
  waiting,

  renewal_failed,  ///< The first failure since the last confirmed renewal. Retries follow.
  expiring,        ///< The stop signal fired at the stop margin. The lease is still held.
  lost,            ///< The lease was lost, or ran out before it was released or destroyed.
  released,        ///< Its holder released or detached the lease, or closed the lock_manager.
};

/// Returns the enumerator's name, such as "node_up".
[[nodiscard]] REDLOCK_API std::string_view to_string(event_kind k) noexcept;

/// A change to a node, an acquire or a lease.
///
/// In a node's event, `resources`, `lasted`, `left` and `why` are empty.
struct event {
  event_kind kind = event_kind::node_up;          ///< The type of the event.
  std::chrono::system_clock::time_point at = {};  ///< The wall-clock time of the event.

  /// The node's state in a node's event. Otherwise empty.
  node_status node = {};

  /// The resources, in name order.
  std::vector<std::string> resources = {};

  /// For `granted` and `waiting`, the time since the call. Otherwise the time since the grant.
  std::chrono::nanoseconds lasted{0};

  /// The lease's remaining validity, for `granted`, `renewal_failed` and `expiring`.
  std::chrono::nanoseconds left{0};

  /// The cause. It is empty for `granted`, and for `released` unless the manager was closed.
  std::optional<failure> why = {};

  /// The number of events dropped before this one because options::on_event was too slow.
  std::uint64_t missed = 0;

  /// Returns a one-line description for logs, without credentials or tokens.
  [[nodiscard]] REDLOCK_API std::string message() const;

  /// False for `granted`, `released`, a `node_up` without a node_warning, and a candidate that is
  /// `waiting` behind a leader. Log all other events as warnings or errors.
  [[nodiscard]] REDLOCK_API bool is_warning() const noexcept;
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_EVENT_H
