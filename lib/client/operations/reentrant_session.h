// Locks with an owner (lock_options::owner). The owner's first acquire takes the lock with a
// lock_session. Its later acquires share that lock without asking the nodes, and its last lease
// releases it (E6). If several acquires of one owner wait at the same time, only the first one
// contacts the nodes (E9).
//
//     reentrant_session ──┐
//     reentrant_session ──┼── shared_acquire ── lock_session      for one owner, key and mode
//     reentrant_session ──┘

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
#include "util/text.h"

namespace redlock::client {

class loop_context;
class session_table;
class shared_acquire;
class owned_lock;
class lock_session;

// reentrant_session: one acquire call of an owner, and the lease that it gets.
//
// Thread safety: the loop thread. The shared_acquire destroys this object after on_destroyed().
class reentrant_session final : public session {
 public:
  explicit reentrant_session(std::shared_ptr<lock_observer> observer) noexcept
      : observer_(std::move(observer)) {}

  // Starts the session. Call it once.
  void acquire(core::time_point now) noexcept;

  void cancel(core::time_point now) noexcept override;
  void give_up(core::time_point now) noexcept override;
  void renew(core::time_point now) noexcept override;
  void release(core::time_point now) noexcept override;
  void stop_signalled(core::time_point now) noexcept override;
  // Does nothing, since a lease with an owner cannot be detached.
  void notice_detached(core::time_point) noexcept override {}

  [[nodiscard]] failure why_waiting() const override;
  [[nodiscard]] bool is_held() const noexcept override;
  [[nodiscard]] bool is_lost() const noexcept override;
  [[nodiscard]] bool is_ended() const noexcept override;

 private:
  friend class shared_acquire;
  shared_acquire* acquire_ = nullptr;  // The shared_acquire that this session is a member of.
  // This session's position in acquire_->members_.
  std::list<std::unique_ptr<reentrant_session>>::iterator position_;
  std::shared_ptr<lock_observer> observer_;
};

// shared_acquire: one lock_session, together with the reentrant_sessions that use it (its members).
// There is only one member until the lock is granted. The owner's other acquires then become
// members too, if the grant satisfies them. Every member receives all events of the lock_session.
// The lock_session owns this object.
class shared_acquire final : public lock_observer,
                             public std::enable_shared_from_this<shared_acquire> {
 public:
  shared_acquire(owned_lock& lock, const core::lock_config& config, std::string_view label);

  // True if the lock is held in a mode that satisfies an acquire in `mode`.
  [[nodiscard]] bool covers(core::lock_mode mode) const noexcept;
  // Returns why an acquire with these settings cannot share this lock, or nothing if it can.
  [[nodiscard]] std::optional<failure> objection(const core::lock_config& config) const;

  reentrant_session& add(std::unique_ptr<reentrant_session> member);
  [[nodiscard]] std::unique_ptr<reentrant_session> take_out(
      const reentrant_session& member) noexcept;

 private:
  friend class reentrant_session;
  friend class owned_lock;

  [[nodiscard]] bool is_open() const noexcept;

  // Moves this acquire to another list of its owned_lock. If it was leading a group of waiting
  // acquires, the next acquire in that group becomes the leader.
  void move_to(std::list<shared_acquire*>& list) noexcept;

  // Posts a call of f, to run after the lock_session has handled its current input. The call is
  // skipped if this acquire has stopped waiting by then.
  void later(void (shared_acquire::*f)(core::time_point));

  // Starts this acquire if it is the leader: the first in its group of the owner's waiting
  // acquires. Otherwise this acquire becomes a follower, which leaves the attempts to the
  // leader (E9).
  void proceed(core::time_point now);

  // Calls f on each acquire of this group that has not started yet (role::idle). Such acquires are
  // always at the tail of the list. f may remove its argument from the list.
  template <class F>
  void for_idle_followers(F f);
  // Starts the wait of each follower that is still idle, so that it can give up when its own wait
  // ends. Does nothing until the leader's first try has failed.
  void start_followers(core::time_point now);

  std::string_view label() const noexcept override { return label_.view(); }
  core::time_limit limit() const noexcept override {
    return members_.empty() ? core::time_limit{} : members_.front()->observer_->limit();
  }
  void on_waiting() noexcept override;

  // Fails the followers that have no time or attempts left for a try of their own, with the
  // leader's error `why`. A follower is spared if it arrived after the leader's try began. Errors
  // that concern only the leader, such as `cancelled`, are not passed on.
  void share_failure(const failure& why);

  // Makes each member count towards max_locks. The lock_session already counts for one of them.
  void update_capacity() noexcept;

  void notify_granted(reentrant_session& member) const noexcept;
  void refuse(reentrant_session& member, failure why) noexcept;

  // Posts a job that cancels or releases the lock_session. Call this when no member needs the lock
  // any more.
  void end_later();

  void on_acquired(const grant& g) noexcept override;

  // Lets `other`, a waiting acquire of the same owner, share this acquire's grant if the two are
  // compatible. The session of `other` then becomes a member of this acquire.
  void join_grant(shared_acquire& other);

  void on_gave_up(failure why) noexcept override;
  void on_out_of_time(failure why) noexcept override;
  void fail(const failure& why) noexcept;

  bool is_held() const noexcept override {
    return std::ranges::any_of(members_,
                               [](const auto& member) { return member->observer_->is_held(); });
  }

  // Returns false if any member has already seen the lease expire. The lease has then ended for all
  // members.
  bool on_renewed(core::time_point valid_until, renewed how) noexcept override;
  void on_renew_failed(failure why) noexcept override {
    for (const auto& member : members_) member->observer_->on_renew_failed(why);
  }
  void on_nodes_held(std::size_t count) noexcept override;
  void on_expiring() noexcept override;
  void on_overdue() noexcept override;

  // The stop signals fire in the order of the members, so the search starts with the last one.
  bool has_stopped() const noexcept override {
    return std::all_of(members_.rbegin(), members_.rend(),
                       [](const auto& member) { return member->observer_->has_stopped(); });
  }

  void on_lost(failure why) noexcept override;
  bool on_closing() noexcept override;
  bool is_abandoned() const noexcept override { return members_.empty(); }

  void on_released(release_outcome how, const std::function<failure()>& votes) noexcept override {
    for (const auto& member : members_) member->observer_->on_released(how, votes);
  }

  void on_destroyed() noexcept override;

  // The acquire's role in its group. A group is a list of the owner's waiting acquires, and its
  // first acquire is the leader (E9).
  // - `idle`: the acquire has not started.
  // - `following`: its wait has started, but it leaves the attempts to the leader.
  // - `trying`: it is in its first try.
  // - `waiting`: its first try has failed.
  enum class role : std::uint8_t { idle, following, trying, waiting };

  owned_lock& lock_;
  const core::lock_config config_;
  // A copy of the first member's label, since the token can outlive that member.
  const util::compact_string label_;
  const core::time_point arrived_at_;
  const std::uint64_t arrival_;  // Numbers the owner's acquires in the order of their arrival.
  // The highest `arrival_` among the owner's acquires when this acquire began its first try. If the
  // try fails, only followers up to this number can share the failure.
  std::uint64_t last_arrival_served_ = 0;
  role role_ = role::idle;
  std::list<shared_acquire*>* list_;  // The list of its owned_lock that this object is in.
  const std::list<shared_acquire*>::iterator position_;
  lock_session* session_ = nullptr;
  grant grant_{};
  std::size_t nodes_held_ = 0;
  // The units of options::max_locks that this object has reserved: one for each member except the
  // first. The lock_session already counts for the first member.
  std::size_t reserved_capacity_ = 0;
  bool is_granted_ = false;
  bool is_expiring_ = false;
  std::list<std::unique_ptr<reentrant_session>> members_;
};

// owned_lock: all acquires and leases of one owner for one key, within a manager. It decides
// whether a new acquire shares an existing lease. Thread safety: the loop thread.
class owned_lock {
 public:
  owned_lock(loop_context& loop, session_table& sessions, std::string key, std::string name)
      : loop_(loop), sessions_(sessions), key_(std::move(key)), owner_name_(std::move(name)) {}

  // Creates the session for a new acquire. The caller must then call the session's acquire().
  // Returns the error `lost` if the owner has lost this lock and has not yet released or destroyed
  // the lost leases. Other possible errors are limit_reached, too_slow and invalid_argument.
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
  // Returns the group of waiting acquires to which an acquire with these settings belongs.
  [[nodiscard]] std::list<shared_acquire*>& waiting_like(const core::lock_config& config) noexcept {
    return waiting_[(config.mode == core::lock_mode::shared ? 2U : 0U) +
                    (config.wait > core::nanoseconds{0} ? 1U : 0U)];
  }

  loop_context& loop_;
  session_table& sessions_;
  const std::string key_, owner_name_;
  // granted_ has the acquires that hold the lock. abandoned_ has the acquires that have given up or
  // are no longer needed, until their lock_session is destroyed.
  std::list<shared_acquire*> granted_, abandoned_;
  // The waiting acquires, in four groups: shared or not, and with or without a wait. The first
  // acquire of each group is its leader, and the others follow it.
  std::array<std::list<shared_acquire*>, 4> waiting_;
  std::uint64_t arrivals_ = 0;  // The number of acquires so far.
  // One observer for each lease that this owner has lost. The owner cannot acquire the lock again
  // until the user has released or destroyed all of these leases (E6).
  std::vector<std::weak_ptr<lock_observer>> lost_;
};

// owned_locks: holds all owned_lock objects of one client. It removes the unused objects each time
// the number of objects has doubled.
class owned_locks {
 public:
  owned_locks(loop_context& loop, session_table& sessions) noexcept
      : loop_(loop), sessions_(sessions) {}

  [[nodiscard]] owned_lock& of(const std::string& key, const std::string& name);

 private:
  loop_context& loop_;
  session_table& sessions_;
  std::unordered_map<std::string, std::unique_ptr<owned_lock>> all_;
  std::size_t sweep_at_ = 64;  // When all_ reaches this size, of() removes the unused locks.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_REENTRANT_SESSION_H
