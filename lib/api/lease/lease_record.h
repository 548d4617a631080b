// lease_record: updates the metrics and reports the events of one acquire and its lease.

#ifndef REDLOCK_LIB_API_LEASE_LEASE_RECORD_H
#define REDLOCK_LIB_API_LEASE_LEASE_RECORD_H

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/operations/session.h"
#include "client/scheduler.h"
#include "client/status_cache.h"

namespace redlock::detail {

// Thread safety: constructed by the caller of the acquire, then used only on the loop thread.
class lease_record {
 public:
  // All three must outlive it.
  lease_record(client::scheduler& loop, client::status_cache& status,
               const std::vector<std::string>& resources);
  lease_record(const lease_record&) = delete;
  lease_record& operator=(const lease_record&) = delete;
  ~lease_record();

  // Reports why `session` is waiting once the acquire is `age` old, and again whenever its age has
  // doubled, until stop_waiting().
  void watch(const client::session& session, core::nanoseconds age);
  void stop_waiting() noexcept;

  void began();  // followed by granted() or gave_up()
  void waiting(failure why);
  void granted(core::time_point valid_until);
  void gave_up(errc why);
  void renewed(core::time_point valid_until_before);
  void not_renewed(const failure& why, core::time_point valid_until);
  void expiring(std::optional<failure> why, core::time_point valid_until);
  void not_released();  // no quorum confirmed the release

  // Only the first call after the grant counts. `why` is empty if the holder ended the lease. `how`
  // matters only for errc::lost.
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
  bool is_renewed_ = true;  // the last renewal succeeded
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_LEASE_RECORD_H
