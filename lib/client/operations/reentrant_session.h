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

#include "client/operations/session.h"
#include "core/lock_operation.h"
#include "redlock/result.h"

namespace redlock::client {

class loop_context;
class session_table;
class shared_acquire;
class owned_lock;
class lock_session;

// One acquire, and the lease that it gives. Lives on the loop thread, owned by its hold, until the
// observer is told on_destroyed().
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
  friend class shared_acquire;
  shared_acquire* acquire_ = nullptr;
  std::list<std::unique_ptr<reentrant_session>>::iterator position_;  // among its members
  std::shared_ptr<lock_observer> observer_;
  bool is_signalled_ = false;  // stop was, after a loss or as the manager closes
};

// One session, and all who wait for it or hold the lock by it. Owned by the session.
class shared_acquire final : public lock_observer,
                             public std::enable_shared_from_this<shared_acquire> {
 public:
  shared_acquire(owned_lock& lock, const core::lock_config& config);

  // True if the current hold satisfies `mode`.
  [[nodiscard]] bool covers(core::lock_mode mode) const noexcept;
  // Why it cannot be shared by one who asks for this.
  [[nodiscard]] std::optional<failure> objection(const core::lock_config& config) const;

  reentrant_session& add(std::unique_ptr<reentrant_session> member);
  [[nodiscard]] std::unique_ptr<reentrant_session> take_out(
      const reentrant_session& member) noexcept;

 private:
  friend class reentrant_session;
  friend class owned_lock;

  [[nodiscard]] bool is_open() const noexcept;

  void move_to(std::list<shared_acquire*>& list) noexcept;

  // Calls f outside of the session's input, if it still waits then.
  void later(void (shared_acquire::*f)(core::time_point));

  // E9: the first of the list acquires. The others start their own timers once it has to wait.
  void proceed(core::time_point now);

  // The idle ones are at the end of the list. A call may take its own hold out.
  template <class F>
  void for_idle_followers(F f);
  void start_followers(core::time_point now);

  void on_waiting() noexcept override;

  // Its try was also that of the followers that came before it began, and that can make no other.
  void share_failure(const failure& why);

  // Of max_locks: the session has one as long as it is not over, and stands for one of them.
  void update_capacity() noexcept;

  void notify_granted(reentrant_session& member) const noexcept;
  void refuse(reentrant_session& member, failure why) noexcept;

  // Whether stop was signalled to all members.
  [[nodiscard]] bool is_signalled() const noexcept {
    return std::ranges::all_of(members_, [](const auto& member) { return member->is_signalled_; });
  }

  // Nobody is left who wants it. Not within the session's input.
  void end_later();

  void on_acquired(const grant& g) noexcept override;

  // Those of the same owner who wait for it, too, have it now.
  void join_grant(shared_acquire& other);

  void on_gave_up(failure why) noexcept override;

  bool is_held() const noexcept override {
    return std::ranges::any_of(members_,
                               [](const auto& member) { return member->observer_->is_held(); });
  }

  // If one has seen the validity end, it has ended for all.
  bool on_renewed(core::time_point valid_until, renewed how) noexcept override;
  void on_renew_failed(failure why) noexcept override {
    for (const auto& member : members_) member->observer_->on_renew_failed(why);
  }
  void on_nodes_held(std::size_t count) noexcept override;
  void on_expiring() noexcept override;

  bool on_lost(failure why) noexcept override;
  bool on_closing() noexcept override;

  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override {
    for (const auto& member : members_) member->observer_->on_released(confirmed, votes);
  }

  void on_destroyed() noexcept override;

  enum class role : std::uint8_t { idle, following, trying, waiting };

  owned_lock& lock_;
  const core::lock_config config_;
  const core::time_point arrived_at_;
  const std::uint64_t arrival_;
  std::uint64_t last_arrival_served_ = 0;  // the last number that had arrived when it began to lead
  role role_ = role::idle;
  std::list<shared_acquire*>* list_;
  const std::list<shared_acquire*>::iterator position_;
  lock_session* session_ = nullptr;
  grant grant_{};
  std::size_t nodes_held_ = 0;
  std::size_t reserved_capacity_ = 0;  // kept, beside the session's own
  bool is_granted_ = false;
  bool is_expiring_ = false;
  std::list<std::unique_ptr<reentrant_session>> members_;
};

// One lock of one owner's name in this process, with all its holds. Lives on the loop thread.
class owned_lock {
 public:
  owned_lock(loop_context& loop, session_table& sessions, std::string key, std::string name)
      : loop_(loop), sessions_(sessions), key_(std::move(key)), owner_name_(std::move(name)) {}

  // The member is to be told acquire(). Errors: lost, if somebody still relies on a hold that was;
  // limit_reached, too_slow, invalid_argument.
  [[nodiscard]] result<reentrant_session*> enter(const core::lock_config& config,
                                                 std::shared_ptr<lock_observer> observer);

  [[nodiscard]] bool is_empty() const noexcept {
    return granted_.empty() && abandoned_.empty() && !has_lost() &&
           std::ranges::all_of(waiting_, &std::list<shared_acquire*>::empty);
  }

 private:
  friend class shared_acquire;
  [[nodiscard]] bool has_lost() const noexcept;
  [[nodiscard]] static failure lost_before();
  [[nodiscard]] std::list<shared_acquire*>& waiting_like(const core::lock_config& config) noexcept {
    return waiting_[(config.mode == core::lock_mode::shared ? 2U : 0U) +
                    (config.wait > core::nanoseconds{0} ? 1U : 0U)];
  }

  loop_context& loop_;
  session_table& sessions_;
  const std::string key_, owner_name_;
  // Each hold is in one of these. An abandoned one is about to end.
  std::list<shared_acquire*> granted_, abandoned_;
  // By mode, with and without a wait. The first of each list leads, and the others follow it.
  std::array<std::list<shared_acquire*>, 4> waiting_;
  std::uint64_t arrivals_ = 0;
  // Of leases that were lost, and may not have been released yet.
  std::vector<std::weak_ptr<lock_observer>> lost_;
};

// All of them in one client. Those that nobody has any more are swept out now and then.
class owned_locks {
 public:
  owned_locks(loop_context& loop, session_table& sessions) noexcept
      : loop_(loop), sessions_(sessions) {}

  [[nodiscard]] owned_lock& of(const std::string& key, const std::string& name);

 private:
  loop_context& loop_;
  session_table& sessions_;
  std::unordered_map<std::string, std::unique_ptr<owned_lock>> all_;
  std::size_t sweep_at_ = 64;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_REENTRANT_SESSION_H
