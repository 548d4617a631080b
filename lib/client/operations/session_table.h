// session_table: owns the lock sessions of a client, limits their number, and tells them about
// changes of the nodes.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H

#include <memory>
#include <string>

#include "client/operations/lock_session.h"
#include "client/operations/retiring_list.h"

namespace redlock::client {

// Thread safety: the loop thread.
class session_table final : public node_pool::observer,
                            private session_registry,
                            private admission_queue::handler {
 public:
  session_table(scheduler& loop, const settings& config, node_pool& nodes, status_cache& status,
                operation_tracer* tracer);

  // Arguments as for lock_session. Null if there are max_locks already: too_many() says so.
  // REQUIRES: not is_closing().
  [[nodiscard]] lock_session* open(const core::lock_config& t, const core::operation_id& id,
                                   std::string key, std::string token,
                                   std::shared_ptr<lock_observer> its_observer,
                                   std::string name = {});
  [[nodiscard]] static failure too_many();
  [[nodiscard]] bool has_place() const noexcept { return active_ + kept_ < max_locks_; }
  // One place less for open(), until it is given up.
  void keep_place() noexcept { ++kept_; }
  void give_up_place() noexcept { --kept_; }

  // The work at the end of an iteration, in this order. admit() may be repeated, and
  // end_iteration() returns true if work is left for the next one.
  void notify_watchers(core::time_point now) noexcept;
  void admit(core::time_point now) noexcept;
  [[nodiscard]] bool end_iteration(core::time_point now) noexcept;

  // The steps of a shutdown. close() ends all waits, and signals all leases.
  void close(core::time_point now) noexcept;
  [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }
  void release_unsignalled(core::time_point now) noexcept;
  [[nodiscard]] bool is_quiet() const noexcept;  // no reply is worth waiting for
  void clear() noexcept { sessions_.clear(); }

 private:
  void on_nodes_changed(std::span<const core::node_table::effects> by_lane,
                        core::time_point now) noexcept override;
  void on_queues_changed(core::time_point now) noexcept override;
  void on_wakeup(core::node_id from, const protocol::call_message& m,
                 core::time_point now) noexcept override;
  void watch_nodes(lock_session& s, core::lock_operation::interest in) noexcept override;
  void on_stalled(core::time_point now) noexcept override { on_queues_changed(now); }
  void on_over() noexcept override { --active_; }
  void on_ended(lock_session& s) noexcept override;
  void retire(lock_session& s) noexcept override { sessions_.retire(s); }

  const std::size_t max_locks_;
  const std::size_t slice_;
  std::size_t admitted_ = 0;  // in this iteration
  session_services services_;
  watchers node_watchers_;  // told when a node connects or disconnects
  watchers lead_watchers_;  // told of that, and when a node falls silent
  std::size_t active_ = 0;  // sessions that wait or hold
  std::size_t kept_ = 0;    // places for sessions to come
  bool is_closing_ = false;
  retiring_list<lock_session> sessions_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_SESSION_TABLE_H
