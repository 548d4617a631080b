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
  // Its position in that object's list of members.
  std::list<std::unique_ptr<reentrant_session>>::iterator position_;
  std::shared_ptr<lock_observer> observer_;
  bool is_signalled_ = false;  // True once its stop signal has fired, after a loss or a shutdown.
};

// shared_acquire: one lock_session, together with the reentrant_sessions that use it (its members).
// It has one member while it waits. Once granted, it takes in the owner's other acquires that the
// grant satisfies, and passes all events on to every member. The lock_session owns it.
class shared_acquire final : public lock_observer,
                             public std::enable_shared_from_this<shared_acquire> {
 public:
  shared_acquire(owned_lock& lock, const core::lock_config& config);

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

  // Calls f after the session's current input, if this acquire is still waiting by then.
  void later(void (shared_acquire::*f)(core::time_point));

  // Starts this acquire if it leads its group. Otherwise it follows the leader, and makes no
  // attempts of its own (E9).
  void proceed(core::time_point now);

  // Calls f on each acquire of this group whose role is still `idle`. Such acquires are always at
  // the tail of the list. f may remove its argument from the list.
  template <class F>
  void for_idle_followers(F f);
  // Starts the followers' own waits, once the leader's first try has failed.
  void start_followers(core::time_point now);

  void on_waiting() noexcept override;

  // Passes the leader's failure on to the followers that cannot make a try of their own, for lack
  // of time or attempts. This skips followers that arrived after the leader's try began, and errors
  // that concern only the leader, such as `cancelled`.
  void share_failure(const failure& why);

  // Makes each member count towards max_locks. The lock_session already counts for one of them.
  void update_capacity() noexcept;

  void notify_granted(reentrant_session& member) const noexcept;
  void refuse(reentrant_session& member, failure why) noexcept;

  // True if the stop signal has fired for all members.
  [[nodiscard]] bool is_signalled() const noexcept {
    return std::ranges::all_of(members_, [](const auto& member) { return member->is_signalled_; });
  }

  // Cancels or releases the lock_session after its current input, because no member needs it any
  // more.
  void end_later();

  void on_acquired(const grant& g) noexcept override;

  // Lets `other`, a waiting acquire of the same owner, share this acquire's grant if the two are
  // compatible. The session of `other` then becomes a member of this acquire.
  void join_grant(shared_acquire& other);

  void on_gave_up(failure why) noexcept override;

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

  bool on_lost(failure why) noexcept override;
  bool on_closing() noexcept override;

  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override {
    for (const auto& member : members_) member->observer_->on_released(confirmed, votes);
  }

  void on_destroyed() noexcept override;

  // The acquire's role in its group: the owner's waiting acquires, of which the first is the leader
  // (E9). `idle`: the acquire has not started. `following`: its wait has started, but it leaves the
  // attempts to the leader. `trying`: it is in its first try. `waiting`: its first try has failed.
  enum class role : std::uint8_t { idle, following, trying, waiting };

  owned_lock& lock_;
  const core::lock_config config_;
  const core::time_point arrived_at_;
  const std::uint64_t arrival_;  // Numbers the owner's acquires in the order of their arrival.
  // The `arrival_` of the owner's newest acquire, saved when this acquire begins its first try.
  // Followers up to this number arrived before the try, so a failure of the try also counts for
  // them.
  std::uint64_t last_arrival_served_ = 0;
  role role_ = role::idle;
  std::list<shared_acquire*>* list_;  // The list of its owned_lock that this object is in.
  const std::list<shared_acquire*>::iterator position_;
  lock_session* session_ = nullptr;
  grant grant_{};
  std::size_t nodes_held_ = 0;
  // How many of members_ count towards options::max_locks through this object. The first one counts
  // through its lock_session.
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

  // Creates the session for a new acquire; the caller must then call its acquire(). It fails with
  // `lost` while the owner still uses a lost lease of this lock, and can also fail with
  // limit_reached, too_slow or invalid_argument.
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
  // The acquires that hold the lock, and those that are about to end.
  std::list<shared_acquire*> granted_, abandoned_;
  // The waiting acquires, in four groups: shared or not, and with or without a wait. The first
  // acquire of each group is its leader, and the others follow it.
  std::array<std::list<shared_acquire*>, 4> waiting_;
  std::uint64_t arrivals_ = 0;  // The number of acquires so far.
  // The observers of lost leases that their holders may not have released yet.
  std::vector<std::weak_ptr<lock_observer>> lost_;
};

// owned_locks: all owned_lock objects of one client. Whenever their total number has doubled, the
// unused ones are removed.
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
