// session_table: owns the lock sessions of a client, enforces max_locks, and tells the sessions
// about changes of the nodes.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "client/operations/lock_session.h"
#include "client/operations/owning_list.h"
#include "core/safety/messages.h"

namespace redlock::client {

// watchers: a list of sessions that must be told when the nodes change. Only a limited number are
// told in each loop iteration, so that thousands of waiters do not delay other work (A5).
class watchers {
 public:
  explicit watchers(std::size_t work_limit) noexcept : work_limit_(work_limit) {}

  // Adds a session, and removes it from any other list of watchers.
  void enter(lock_session& s);
  static void leave(lock_session& s) noexcept;

  // Marks every session in the list as needing to be told that the nodes have changed.
  void mark_all() noexcept { unnotified_ = all_.size(); }
  // Tells as many marked sessions as the work limit allows.
  void notify_some(core::time_point now) noexcept;
  [[nodiscard]] bool has_unnotified() const noexcept { return unnotified_ > 0; }

 private:
  const std::size_t work_limit_;
  std::vector<lock_session*> all_;
  std::size_t unnotified_ = 0;  // The sessions below this index do not know of the last change yet.
};

// Thread safety: the loop thread.
class session_table final : public node_pool::listener, private session_listener {
 public:
  session_table(loop_context& loop, const settings& config, node_pool& nodes, status_cache& status,
                operation_tracer* tracer);

  // Creates a session; lock_session describes the arguments. Returns null if max_locks is reached,
  // and too_many() is then the failure to report. REQUIRES: the table is not closing.
  [[nodiscard]] lock_session* open(const core::lock_config& config, const core::operation_id& id,
                                   std::string key, std::string token,
                                   std::shared_ptr<lock_observer> its_observer,
                                   std::string name = {});
  [[nodiscard]] static failure too_many();
  // Returns the error of a call that has waited so long for the loop that it needs no session, or
  // null. Under overload, most calls end here, so this must cost far less than a session (A9).
  [[nodiscard]] const failure* reject_if_late(core::time_limit limit,
                                              const core::lock_config& config,
                                              const std::string& key, core::time_point now);
  [[nodiscard]] bool has_capacity() const noexcept { return active_ + reserved_ < max_locks_; }
  // Counts one more lock towards max_locks, until return_capacity() is called. This is for an
  // acquire or lease that has no lock_session of its own.
  void reserve_capacity() noexcept { ++reserved_; }
  void return_capacity() noexcept { --reserved_; }

  // Tells a limited number of sessions that the nodes have changed; the rest follow in later loop
  // iterations. The driver calls this at the end of each iteration.
  void notify_watchers(core::time_point now) noexcept;
  // Starts the local waiters that are due, and admits queued attempts. The driver calls this after
  // notify_watchers(), once or several times.
  void admit(core::time_point now) noexcept;
  // Destroys the removed sessions. Returns true if work is left for the next loop iteration. The
  // driver calls this after the last admit().
  [[nodiscard]] bool end_iteration(core::time_point now) noexcept;

  // The next functions are the steps of a shutdown. close() ends all waits, and fires the stop
  // signals of all leases.
  void close(core::time_point now) noexcept;
  [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }
  // Releases the leases whose stop signal is still pending.
  void release_unsignalled(core::time_point now) noexcept;
  // True if no outstanding reply is worth waiting for.
  [[nodiscard]] bool can_close() const noexcept;
  void clear() noexcept { sessions_.clear(); }

 private:
  void on_nodes_changed(std::span<const core::node_table::effects> by_lane,
                        core::time_point now) noexcept override;
  void on_queues_changed(core::time_point now) noexcept override;
  void on_wakeup(core::node_id from, const protocol::wakeup_message& m,
                 core::time_point now) noexcept override;
  void watch_nodes(lock_session& s, core::lock_operation::interest in) noexcept override;
  void on_stalled(core::time_point now) noexcept override { on_queues_changed(now); }
  void on_over() noexcept override { --active_; }
  void on_ended(lock_session& s) noexcept override;
  void remove_later(lock_session& s) noexcept override { sessions_.remove_later(s); }

  const std::size_t max_locks_;
  const std::size_t work_limit_;
  std::size_t admitted_ = 0;  // The number of attempts admitted in this iteration.
  session_services services_;
  // The results of reject_if_late(), which are made once, and the limit that the second names.
  const failure behind_own_lease_ = behind_own_manager();
  failure rejection_ = errc::too_slow;
  core::milliseconds rejected_limit_{0};
  watchers node_watchers_;  // The sessions to tell when a node connects or disconnects.
  // The sessions to tell when a node connects or disconnects, or the lead may change.
  watchers lead_watchers_;
  std::size_t active_ = 0;    // The number of sessions that wait for a lock or hold one.
  std::size_t reserved_ = 0;  // The units of max_locks taken by reserve_capacity().
  bool is_closing_ = false;
  owning_list<lock_session> sessions_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H
