// session_table: owns the lock sessions of a client, limits their number, and tells them about
// changes of the nodes.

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

// watchers: sessions that are to be told when something changes. Thousands are told in slices, one
// in each iteration of the loop, so that other work does not wait for all of them.
class watchers {
 public:
  explicit watchers(std::size_t work_limit) noexcept : work_limit_(work_limit) {}

  // Moves a session from the list where it stands to this one.
  void enter(lock_session& s);
  static void leave(lock_session& s) noexcept;

  // All sessions that are here now are to be told again.
  void mark_all() noexcept { unnotified_ = all_.size(); }
  // Tells a slice of them.
  void notify_some(core::time_point now) noexcept;
  [[nodiscard]] bool has_unnotified() const noexcept { return unnotified_ > 0; }

 private:
  const std::size_t work_limit_;
  std::vector<lock_session*> all_;
  std::size_t unnotified_ = 0;  // how many, from the front
};

// Thread safety: the loop thread.
class session_table final : public node_pool::listener, private session_listener {
 public:
  session_table(loop_context& loop, const settings& config, node_pool& nodes, status_cache& status,
                operation_tracer* tracer);

  // Arguments as for lock_session. Null if there are max_locks already: too_many() says so.
  // REQUIRES: not is_closing().
  [[nodiscard]] lock_session* open(const core::lock_config& config, const core::operation_id& id,
                                   std::string key, std::string token,
                                   std::shared_ptr<lock_observer> its_observer,
                                   std::string name = {});
  [[nodiscard]] static failure too_many();
  [[nodiscard]] bool has_capacity() const noexcept { return active_ + reserved_ < max_locks_; }
  // One place less for open(), until it is given up.
  void reserve_capacity() noexcept { ++reserved_; }
  void return_capacity() noexcept { --reserved_; }

  // The work at the end of an iteration, in this order. admit() may be repeated, and
  // end_iteration() returns true if work is left for the next one.
  void notify_watchers(core::time_point now) noexcept;
  void admit(core::time_point now) noexcept;
  [[nodiscard]] bool end_iteration(core::time_point now) noexcept;

  // The steps of a shutdown. close() ends all waits, and signals all leases.
  void close(core::time_point now) noexcept;
  [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }
  void release_unsignalled(core::time_point now) noexcept;
  [[nodiscard]] bool can_close() const noexcept;  // no reply is worth waiting for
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
  std::size_t admitted_ = 0;  // in this iteration
  session_services services_;
  watchers node_watchers_;    // told when a node connects or disconnects
  watchers lead_watchers_;    // told of that, and when a node falls silent
  std::size_t active_ = 0;    // sessions that wait or hold
  std::size_t reserved_ = 0;  // places for sessions to come
  bool is_closing_ = false;
  owning_list<lock_session> sessions_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H
