// multi_lock_session: acquires several resources as one lease, with a lock_session for each. Its
// multi_lock_fsm decides which resource to request, and when the set is granted. From then on, the
// lease ends as soon as any one resource is lost. All resources then keep their keys until the
// set's validity has ended (R5).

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

// The lock_sessions of the set share the ownership of this object, so it lives as long as any of
// them. Thread safety: the loop thread.
class multi_lock_session final : public session,
                                 private timer,
                                 public std::enable_shared_from_this<multi_lock_session> {
 public:
  // `keys` must be in the order that all clients agree on. `prefix_size` is the length of
  // options::key_prefix.
  multi_lock_session(loop_context& loop, session_table& sessions, const node_pool& nodes,
                     std::size_t prefix_size, const core::lock_config& config,
                     std::vector<std::string> keys, std::shared_ptr<lock_observer> observer);
  multi_lock_session(const multi_lock_session&) = delete;
  multi_lock_session& operator=(const multi_lock_session&) = delete;
  ~multi_lock_session();

  // Starts the session. Call it once.
  void acquire() noexcept { act(); }

  void cancel(core::time_point now) noexcept override;
  void give_up(core::time_point now) noexcept override;
  void renew(core::time_point now) noexcept override;
  void release(core::time_point now) noexcept override;
  void stop_signalled(core::time_point now) noexcept override;
  // Does nothing, since the lease of a set cannot be detached.
  void notice_detached(core::time_point) noexcept override {}

  [[nodiscard]] failure why_waiting() const override;
  [[nodiscard]] bool is_held() const noexcept override;
  [[nodiscard]] bool is_lost() const noexcept override { return is_lost_; }
  [[nodiscard]] bool is_ended() const noexcept override;

 private:
  class member_observer;
  // The state of one resource of the set.
  struct member {
    member_observer* observer = nullptr;  // Null while the resource is not requested or held.
    lock_session* its_session = nullptr;
    grant granted = {};
    std::size_t nodes_held = 0;
    bool is_unrenewed = false;  // True if its last renewal failed, or has no result yet.
    // True if the resource counts towards max_locks although it has no session.
    bool has_reserved_capacity = false;
  };

  // ---- Acquiring the set ----
  void on_time(core::time_point) noexcept override { act(); }
  // Carries out the steps that the state machine plan_ asks for. Once the set is granted, this also
  // applies the set's settings to each resource's session, or calls wind_down() after a loss.
  void act() noexcept;
  void wind_down(core::time_point now) noexcept;
  void act_later() noexcept;
  void carry_out(const core::multi_lock_fsm::step& s, core::time_point now);
  void ask(const core::multi_lock_fsm::step& s, core::time_point now);
  void follow_plan() noexcept;
  lock_session* drop_member(std::size_t i) noexcept;
  void return_capacity(std::size_t i) noexcept;
  void fail(failure why) noexcept;
  [[nodiscard]] core::lock_config config_to_ask(const core::multi_lock_fsm::step& s) const noexcept;

  [[nodiscard]] core::set_progress progress() const noexcept;
  // Returns the resource that the set waits for: the first that is requested, or else the first
  // that is held, since all are then being renewed. Empty if no resource has a session.
  [[nodiscard]] std::optional<std::size_t> awaited() const noexcept;
  // Returns the last refusal or failed renewal, unless the awaited resource has a newer one.
  [[nodiscard]] std::optional<failure> last_setback() const;

  [[nodiscard]] failure named(std::size_t i, const failure& why) const;
  [[nodiscard]] core::time_point valid_until() const noexcept;
  [[nodiscard]] std::size_t nodes_held() const noexcept;

  loop_context& loop_;
  const std::uint64_t jitter_seed_;  // Shared by all resources, so that one batch renews them.
  session_table& sessions_;
  const node_pool& nodes_;
  const std::size_t prefix_size_;
  const core::lock_config config_;
  const std::vector<std::string> keys_;
  const std::shared_ptr<lock_observer> observer_;
  core::multi_lock_fsm plan_;
  std::vector<member> members_;
  failure why_ = errc::too_slow;  // The error to report if the set fails: the last refusal, if any.
  std::optional<failure> setback_;          // The last refusal or failed renewal before the grant.
  std::size_t released_ = 0;                // The number of resources whose release has ended.
  release_outcome release_outcome_;         // Of those resources together.
  std::optional<failure> release_failure_;  // The first loss among them, or else the first failure.
  bool has_reported_ = false;  // True once the observer knows whether the set was acquired.
  bool is_expiring_ = false;
  bool is_lost_ = false;
  bool will_act_ = false;  // True while act() is running or posted.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_MULTI_LOCK_SESSION_H
