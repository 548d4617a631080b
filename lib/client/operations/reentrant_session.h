// reentrant_session: locks that belong to an owner (lock_options::owner). The first acquire takes
// the lock with a lock_session. Later acquires of that owner share it without asking the nodes, and
// the last lease releases the lock (rules E). Of the acquires that one grant would serve, only the
// first asks the nodes (E9).
//
//     member ──┐
//     member ──┼── hold ── session        one owner, one key, one mode
//     member ──┘

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_REENTRANT_SESSION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_REENTRANT_SESSION_H

#include <algorithm>
#include <array>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "client/operations/lock_observer.h"
#include "client/operations/session.h"
#include "core/lock_operation.h"
#include "redlock/result.h"

namespace redlock::client {

class scheduler;
class session_table;
class hold;
class lock_session;

// One acquire, and the lease that it gives. Lives on the loop thread, owned by its hold, until the
// observer is told on_retired().
class reentrant_session final : public session {
 public:
  explicit reentrant_session(std::shared_ptr<lock_observer> observer) noexcept
      : observer_(std::move(observer)) {}

  void acquire(core::time_point now) noexcept;  // once

  void cancel(core::time_point now) noexcept override;
  void renew(core::time_point now) noexcept override;
  void release(core::time_point now) noexcept override;
  void stop_signalled(core::time_point now) noexcept override;
  void notice_detached(core::time_point) noexcept override {}  // it cannot be

  [[nodiscard]] failure why_waiting() const override;
  [[nodiscard]] bool is_held() const noexcept override;
  [[nodiscard]] bool is_lost() const noexcept override;
  [[nodiscard]] bool is_ended() const noexcept override;

 private:
  friend class hold;
  hold* in_ = nullptr;
  std::list<std::unique_ptr<reentrant_session>>::iterator position_;  // among its members
  std::shared_ptr<lock_observer> observer_;
  bool is_signalled_ = false;  // stop was, after a loss or as the manager closes
};

// One lock of one owner's name in this process, with all its holds. Lives on the loop thread.
class owned_lock {
 public:
  owned_lock(scheduler& loop, session_table& sessions, std::string key, std::string name)
      : scheduler_(loop), sessions_(sessions), key_(std::move(key)), owner_name_(std::move(name)) {}

  // The member is to be told acquire(). Errors: lost, if somebody still relies on a hold that was;
  // limit_reached, too_slow, invalid_argument.
  [[nodiscard]] result<reentrant_session*> enter(const core::lock_config& t,
                                                 std::shared_ptr<lock_observer> observer);

  [[nodiscard]] bool is_empty() const noexcept {
    return granted_.empty() && abandoned_.empty() && !has_lost() &&
           std::ranges::all_of(waiting_, &std::list<hold*>::empty);
  }

 private:
  friend class hold;
  [[nodiscard]] bool has_lost() const noexcept;
  [[nodiscard]] static failure lost_before();
  [[nodiscard]] std::list<hold*>& waiting_like(const core::lock_config& t) noexcept {
    return waiting_[(t.mode == core::lock_mode::shared ? 2U : 0U) +
                    (t.wait > core::nanoseconds{0} ? 1U : 0U)];
  }

  scheduler& scheduler_;
  session_table& sessions_;
  const std::string key_, owner_name_;
  // Each hold is in one of these. An abandoned one is about to end.
  std::list<hold*> granted_, abandoned_;
  // By mode, with and without a wait. The first of each list leads, and the others follow it.
  std::array<std::list<hold*>, 4> waiting_;
  std::uint64_t arrivals_ = 0;
  // Of leases that were lost, and may not have been released yet.
  std::vector<std::weak_ptr<lock_observer>> lost_;
};

// All of them in one client. Those that nobody has any more are swept out now and then.
class owned_locks {
 public:
  owned_locks(scheduler& loop, session_table& sessions) noexcept
      : scheduler_(loop), sessions_(sessions) {}

  [[nodiscard]] owned_lock& of(const std::string& key, const std::string& name);

 private:
  scheduler& scheduler_;
  session_table& sessions_;
  std::unordered_map<std::string, std::unique_ptr<owned_lock>> all_;
  std::size_t sweep_at_ = 64;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_REENTRANT_SESSION_H
