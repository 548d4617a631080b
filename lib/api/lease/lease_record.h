// lease_record: what metrics and events say of one acquire, and of the lease that it gives.

#ifndef REDLOCK_LIB_API_LEASE_LEASE_RECORD_H
#define REDLOCK_LIB_API_LEASE_LEASE_RECORD_H

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/locks/session.h"
#include "client/scheduler.h"
#include "client/status_cache.h"

namespace redlock::detail {

// Made on any thread, at the call; then only the loop thread uses it.
class lease_record {
 public:
  // All three must outlive it.
  lease_record(client::scheduler& loop, client::status_cache& status,
               const std::vector<std::string>& resources);
  lease_record(const lease_record&) = delete;
  lease_record& operator=(const lease_record&) = delete;
  ~lease_record();

  // Reports what `its` waits for once the call is that old, and again whenever its age has doubled,
  // until stop_waiting().
  void watch(const client::session& its, core::nanoseconds age);
  void stop_waiting() noexcept;

  void began();  // followed by one of the next two
  void granted(core::time_point valid_until);
  void gave_up(errc why);
  void renewed(core::time_point valid_until_before);
  void not_renewed(const failure& why, core::time_point valid_until);
  void expiring(std::optional<failure> why, core::time_point valid_until);
  void not_released();  // as far as a quorum has confirmed

  // Whatever ends a lease calls this; only the first call after the grant counts. `why`: unless its
  // owner wanted it. `how`: if `why` is errc::lost.
  enum class loss : bool { ran_out, disowned };
  void ended(std::optional<failure> why = {}, loss how = loss::ran_out);

 private:
  class wait_reporter;

  [[nodiscard]] bool is_held() const noexcept { return granted_at_ != core::time_point{}; }
  void report(event_kind what, core::nanoseconds lasted, core::time_point valid_until,
              std::optional<failure> why);

  client::scheduler& scheduler_;
  client::status_cache& status_;
  const std::vector<std::string>& resources_;
  const core::time_point asked_at_ = scheduler_.now();
  core::time_point granted_at_{};  // while it is held; else the epoch
  std::unique_ptr<wait_reporter> waiting_;
  bool is_renewed_ = true;  // as last told
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_LEASE_RECORD_H
