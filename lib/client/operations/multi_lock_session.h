// multi_lock_session: several resources for one observer, with a session for each. The plan decides
// whom to ask and when all are won; from then on they are one lease, which ends with the first of
// them that ends.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_MULTI_LOCK_SESSION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_MULTI_LOCK_SESSION_H

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/operations/session.h"
#include "client/timer_queue.h"
#include "core/multi_lock_fsm.h"

namespace redlock::client {

class node_pool;
class loop_context;
class session_table;
class lock_session;

// Lives on the loop thread, for as long as any of its sessions, which own it.
class multi_lock_session final : public session,
                                 private timer,
                                 public std::enable_shared_from_this<multi_lock_session> {
 public:
  // `keys`: in the order that all clients agree on. `prefix_size`: that of options::key_prefix.
  multi_lock_session(loop_context& loop, session_table& sessions, const node_pool& nodes,
                     std::size_t prefix_size, const core::lock_config& config,
                     std::vector<std::string> keys, std::shared_ptr<lock_observer> observer);
  multi_lock_session(const multi_lock_session&) = delete;
  multi_lock_session& operator=(const multi_lock_session&) = delete;
  ~multi_lock_session();

  void acquire() noexcept { act(); }  // once

  void cancel(core::time_point now) noexcept override;
  void renew(core::time_point now) noexcept override;
  void release(core::time_point now) noexcept override;
  void stop_signalled(core::time_point now) noexcept override;
  void notice_detached(core::time_point) noexcept override {}  // it cannot be

  [[nodiscard]] failure why_waiting() const override;
  [[nodiscard]] bool is_held() const noexcept override;
  [[nodiscard]] bool is_lost() const noexcept override { return is_lost_; }
  [[nodiscard]] bool is_ended() const noexcept override;

 private:
  class member_observer;
  struct member {
    member_observer* observer = nullptr;  // null: not asked for, or let go
    lock_session* its_session = nullptr;
    grant granted = {};
    std::size_t nodes_held = 0;
    bool is_unrenewed = false;           // the last renewal failed, or is awaited
    bool has_reserved_capacity = false;  // among max_locks, while it has no session
  };

  // While they are acquired.
  void on_time(core::time_point) noexcept override { act(); }
  void act() noexcept;
  void act_later() noexcept;
  void carry_out(const core::multi_lock_fsm::step& s, core::time_point now);
  void ask(const core::multi_lock_fsm::step& s, core::time_point now);
  void follow_plan() noexcept;
  lock_session* drop_member(std::size_t i) noexcept;
  void return_capacity(std::size_t i) noexcept;
  void fail(failure why) noexcept;
  [[nodiscard]] core::lock_config config_to_ask(const core::multi_lock_fsm::step& s) const noexcept;

  [[nodiscard]] failure named(std::size_t i, const failure& why) const;
  [[nodiscard]] core::time_point valid_until() const noexcept;
  [[nodiscard]] std::size_t nodes_held() const noexcept;

  loop_context& loop_;
  session_table& sessions_;
  const node_pool& nodes_;
  const std::size_t prefix_size_;
  const core::lock_config config_;
  const std::vector<std::string> keys_;
  const std::shared_ptr<lock_observer> observer_;
  core::multi_lock_fsm plan_;
  std::vector<member> members_;
  failure why_ = errc::too_slow;  // the last refusal, if there was any
  std::size_t released_ = 0;      // how many releases have ended
  std::optional<failure> unconfirmed_;
  bool has_reported_ = false;  // the observer knows whether they were acquired
  bool is_expiring_ = false;
  bool is_lost_ = false;
  bool is_closing_ = false;
  bool may_release_ = false;  // after a loss or a close: stop was signalled, or nobody listens
  bool will_act_ = false;     // act() is running or posted
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_MULTI_LOCK_SESSION_H
