// lease_record: updates the metrics and the lock inventory for one acquire and its lease, and
// reports their events.

#ifndef REDLOCK_LIB_API_LEASE_LEASE_RECORD_H
#define REDLOCK_LIB_API_LEASE_LEASE_RECORD_H

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/runtime/runtime.h"
#include "client/operations/session.h"

namespace redlock::detail {

// Thread safety: constructed by the caller of the acquire, then used only on the loop thread. Any
// thread may read fence() and label() after the grant, and destroy it.
class lease_record {
 public:
  // Both arguments must outlive the record.
  lease_record(runtime& rt, const std::vector<std::string>& resources);
  lease_record(const lease_record&) = delete;
  lease_record& operator=(const lease_record&) = delete;
  ~lease_record();

  // Reports why `session` is waiting once the acquire is `age` old, and again whenever its age has
  // doubled or the cause has changed, until stop_waiting().
  void watch(const client::session& session, core::nanoseconds age);
  void stop_waiting() noexcept;

  void began(lock_type type, std::string&& label);  // followed by granted() or gave_up()
  void relabel(std::string_view label);             // only before granted()
  void waiting(const failure& why);
  void granted(std::uint64_t fence, core::time_point valid_until);
  void gave_up(errc why);
  void renewed(core::time_point valid_until_before);
  void not_renewed(const failure& why, core::time_point valid_until);
  void expiring(std::optional<failure> why, core::time_point valid_until);
  void not_released();  // no quorum confirmed the release

  // `why` is errc::not_held if the holder ended the lease in time. `how` matters only for
  // errc::lost. REQUIRES: is_held().
  enum class loss : std::uint8_t { ran_out, disowned, max_hold };
  void ended(failure why, loss how);

  [[nodiscard]] bool is_held() const noexcept {  // between granted() and ended()
    return entry_.stage == lock_inventory::stage::held;
  }
  [[nodiscard]] core::time_point began_at() const noexcept { return entry_.since; }  // of the wait
  [[nodiscard]] std::uint64_t fence() const noexcept { return entry_.fence; }
  [[nodiscard]] std::string_view label() const noexcept { return entry_.label.view(); }

 private:
  class wait_reporter;

  // The age of the acquire or, after the grant, of the lease.
  [[nodiscard]] core::nanoseconds age() const noexcept { return runtime_.now() - entry_.since; }
  [[nodiscard]] client::status_cache& status() const noexcept { return runtime_.driver().status(); }
  void report(event_kind what, core::nanoseconds lasted, core::time_point valid_until,
              std::optional<failure> why);

  runtime& runtime_;
  std::unique_ptr<wait_reporter> waiting_;
  [[no_unique_address]] lock_inventory::entry entry_;
  bool is_renewed_ = true;  // the last renewal succeeded
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_LEASE_RECORD_H
