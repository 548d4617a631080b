// lease_notifier: turns the events of one operation into calls of its lock_observer.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_LEASE_NOTIFIER_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_LEASE_NOTIFIER_H

#include <memory>
#include <utility>

#include "client/operations/lock_observer.h"
#include "core/lock_operation.h"

namespace redlock::client {

class lease_notifier {
 public:
  // The input that the operation must get next, because of the observer's answer.
  enum class follow_up : std::uint8_t { none, holder_saw_expiry, stop_signalled };

  explicit lease_notifier(std::shared_ptr<lock_observer> to) noexcept : observer_(std::move(to)) {}

  // Call it after each input. `explain` makes a failure from an errc, and `label` is the token's.
  template <class Explain>
  [[nodiscard]] follow_up notify(core::event e, const core::lock_operation& op,
                                 std::string_view label, Explain explain) noexcept {
    if (op.lock().is_held()) {
      const auto count = static_cast<std::uint8_t>(op.nodes_held());
      if (std::exchange(nodes_held_, count) != count) observer_->on_nodes_held(count);
    }
    switch (e) {
      case core::event::none:
        break;
      case core::event::acquired:
        observer_->on_acquired({op.id(), op.attempt(), op.fence(), op.valid_until(), label});
        break;
      case core::event::gave_up:
        observer_->on_gave_up(explain(is_closing_ ? errc::shut_down : op.why()));
        break;
      case core::event::renewed:
        if (observer_->on_renewed(op.valid_until(), lock_observer::renewed::as_a_whole)) break;
        return follow_up::holder_saw_expiry;
      case core::event::renew_failed:
        observer_->on_renew_failed(explain(op.why()));
        break;
      case core::event::expiring:
        observer_->on_expiring();
        break;
      case core::event::lost:
        if (observer_->on_lost(explain(errc::lost))) return follow_up::stop_signalled;
        break;
      case core::event::released:
      case core::event::unconfirmed:
        observer_->on_released(e == core::event::released, [&] { return explain(op.why()); });
        break;
    }
    return follow_up::none;
  }

  // From now on, an acquire that gives up reports errc::shut_down.
  void on_closing() noexcept { is_closing_ = true; }
  [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }
  [[nodiscard]] lock_observer& observer() const noexcept { return *observer_; }

 private:
  std::shared_ptr<lock_observer> observer_;
  std::uint8_t nodes_held_ = 0;  // as last reported
  bool is_closing_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_LEASE_NOTIFIER_H
