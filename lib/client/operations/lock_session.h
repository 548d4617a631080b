// lock_session: runs a lock_operation. It carries the commands to the nodes, the replies back, and
// the events to the observer. The core and the waiter_link make the decisions.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_LOCK_SESSION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_LOCK_SESSION_H

#include <memory>
#include <string>

#include "client/operations/admission_queue.h"
#include "client/operations/candidacy.h"
#include "client/operations/command_encoder.h"
#include "client/operations/config_cache.h"
#include "client/operations/lease_notifier.h"
#include "client/operations/operation_tracer.h"
#include "client/operations/round_timeout.h"
#include "client/operations/session.h"
#include "client/operations/vote_report.h"
#include "client/operations/waiter_link.h"
#include "client/operations/watchers.h"
#include "client/timer_queue.h"
#include "client/transport/sender.h"
#include "core/lock_operation.h"
#include "protocol/queue_entry.h"
#include "util/rare_text.h"

namespace redlock::client {

// Keeps track of the sessions, and owns them.
class session_registry {
 public:
  virtual void watch_nodes(lock_session& s, core::lock_operation::interest in) noexcept = 0;
  virtual void on_over() noexcept = 0;                  // a session neither waits nor holds
  virtual void on_ended(lock_session& s) noexcept = 0;  // only releases are left of it
  virtual void retire(lock_session& s) noexcept = 0;    // destroys it at the end of the iteration

 protected:
  ~session_registry() = default;
};

// The collaborators of all sessions of a client. Each session has only one pointer to them, since
// there may be a million sessions.
struct session_services {
  scheduler& loop;
  node_pool& nodes;
  status_cache& status;
  session_registry& registry;
  operation_tracer* tracer;  // may be null
  command_encoder encoder;
  admission_queue admission;
  key_table keys = {};
  config_cache config = {};
  core::outbox outbox = {};
};

// Lives on the loop thread, owned by the registry, which retires it once it is finished and every
// command it sent is settled.
class lock_session final : public session, public sender, public core::local_queue::place {
 public:
  // `token`: one that came from elsewhere, for adopt() and release_by_token(); else empty.
  // `name`: lock_options::owner; may be empty.
  lock_session(session_services& services, std::shared_ptr<const core::lock_config> config,
               const core::operation_id& id, std::string&& key, std::string&& token,
               std::shared_ptr<lock_observer> observer, std::string&& name);
  lock_session(const lock_session&) = delete;
  lock_session& operator=(const lock_session&) = delete;
  ~lock_session();

  // Makes the acquire a campaign. REQUIRES: before acquire().
  void set_candidacy(std::string label) {
    candidacy_ = std::make_unique<candidacy>(std::move(label));
  }

  // Call one of these three, once.
  void acquire(core::time_point now) noexcept;
  void adopt(core::attempt_id k, core::time_point now) noexcept;
  void release_by_token(core::time_point now) noexcept;

  // For an acquire that another of its owner may serve (E9). Its wait counts from `since`. After
  // follow(), it only waits for the end of that wait, until acquire() is called.
  void set_start(core::time_point since) noexcept { op_.set_start(since); }
  void follow(core::time_point now) noexcept;

  void on_admitted(core::time_point now) noexcept;  // by the admission queue
  void reach_head(core::time_point not_before,
                  core::time_point now) noexcept;  // REQUIRES: it queues
  // Does nothing during another early attempt. REQUIRES: it queues.
  void attempt_early(core::early_attempt how, core::time_point now) noexcept;
  void cancel(core::time_point now) noexcept override;
  void renew(core::time_point now) noexcept override { renew(now, 0); }
  void renew_for(core::milliseconds ttl, core::time_point now) noexcept override;
  void release(core::time_point now) noexcept override;
  void release_after(core::milliseconds ttl, core::time_point now) noexcept override;
  void stop_signalled(core::time_point now) noexcept override;
  void notice_detached(core::time_point now) noexcept override;
  // REQUIRES for both: is_held(). lock_fsm.h describes them.
  void renew(core::time_point now, std::uint64_t fence) noexcept;
  void set_config(const core::lock_config& t, core::time_point now) noexcept;
  void on_nodes_changed(core::time_point now) noexcept;
  void on_clock_step(core::node_id n, core::time_point now) noexcept;
  void on_reconnected(core::node_id n) noexcept;  // takes effect with the next on_nodes_changed()
  void on_wakeup(core::node_id from, const protocol::call_message& m,
                 core::time_point now) noexcept;

  // Gives up the releases that wait for a node to come back. REQUIRES: ended.
  void forget_releases() noexcept;

  // Ends whatever is under way: the waiting with errc::shut_down, a lease with on_closing().
  void close(core::time_point now) noexcept;

  [[nodiscard]] const std::string& key() const noexcept { return *entry_.key; }
  [[nodiscard]] core::lane_id lane() const noexcept { return entry_.lane; }
  [[nodiscard]] std::string_view owner() const noexcept { return owner_name_.view(); }
  [[nodiscard]] const core::operation_id& base() const noexcept { return op_.id(); }
  [[nodiscard]] const core::lock_config& config() const noexcept { return *config_; }
  [[nodiscard]] bool is_pausing() const noexcept {
    return op_.where() == core::lock_operation::state::pausing;
  }
  [[nodiscard]] failure why_waiting() const override;
  [[nodiscard]] bool is_held() const noexcept override { return op_.lock().is_held(); }
  [[nodiscard]] bool is_lost() const noexcept override {
    return op_.lock().state() == core::lock_state::lost;
  }
  // Neither under way nor held: it is over for its observer.
  [[nodiscard]] bool is_over() const noexcept {
    return op_.lock().state() >= core::lock_state::lost;
  }
  [[nodiscard]] std::uint64_t fence() const noexcept { return op_.fence(); }
  [[nodiscard]] core::attempt_id attempts() const noexcept { return op_.attempt(); }
  [[nodiscard]] bool is_ended() const noexcept override { return op_.lock().is_over(); }
  [[nodiscard]] bool is_finished() const noexcept { return op_.finished() && pending_ == 0; }

  // Whether closing need not wait for it: it was detached, or only waits for nodes that are away.
  [[nodiscard]] bool is_quiet(bool connected_nodes_are_idle) const noexcept;

  // For the registry: its places in the registry's lists, and whether to remove it.
  watchers::position watches;
  [[no_unique_address]] admission_queue::ticket admission;
  std::uint32_t index = 0;
  bool retired = false;

 private:
  // What the registry has been told.
  enum class stage : std::uint8_t { active, over, ended };

  bool wants(const core::command& c, core::time_point now) noexcept override;
  const protocol::call_words& on_write(const core::command& c,
                                       core::time_point now) noexcept override;
  void on_settled(const core::command& c, const protocol::node_reply& r,
                  core::time_point now) noexcept override;
  core::time_point renewal_due() const noexcept override { return last_useful_time(op_.lock()); }
  std::string_view changed_key() const noexcept override { return key(); }

  using input_kind = operation_input::kind;
  template <class Input>
  void step(operation_input traced, core::time_point now, Input input) noexcept;
  void prepare_input(core::time_point now) noexcept;
  void dispatch(core::lock_operation::state before, core::time_point now) noexcept;
  void send_commands(core::lock_operation::state before, core::time_point now) noexcept;
  void date_wait(core::time_point now) noexcept;
  void track_attempt(core::time_point now) noexcept;
  void notify(core::event e, core::time_point now) noexcept;
  void on_new_state(core::lock_operation::state before, core::time_point now) noexcept;
  void watch_nodes() noexcept;
  void trace(const operation_input& input) const noexcept;
  void on_deadline(core::time_point now) noexcept;
  void on_round_timeout(core::time_point now) noexcept;
  void apply_time(core::time_point read_until, core::time_point now) noexcept;
  const protocol::call_words& encode(const core::command& c, std::string_view tag,
                                     core::time_point now) noexcept;
  [[nodiscard]] core::node_view for_campaign(core::node_view view, core::time_point now) noexcept;
  [[nodiscard]] failure why(errc code) const;

  [[nodiscard]] const lane_nodes& nodes() const noexcept { return services_.nodes.lane(lane()); }
  [[nodiscard]] std::string_view label() const noexcept {
    return candidacy_ != nullptr ? candidacy_->label() : std::string_view();
  }
  [[nodiscard]] waiter_link::context link() noexcept {
    return {op_, services_.keys, entry_, nodes()};
  }

  // For its queue entry, whose text must not change: when the wait began, in ms on the nodes'
  // clocks. It is 0 before the first join, and fills the padding behind `retired`.
  std::uint64_t waiting_since_ : protocol::since_bits = 0;
  session_services& services_;
  std::shared_ptr<const core::lock_config> config_;
  key_table::entry& entry_;
  core::lock_operation op_;
  const util::rare_text given_token_;  // of adopt() or release_by_token()
  const util::rare_text owner_name_;
  std::unique_ptr<candidacy> candidacy_;  // null but for an election
  member_timer<lock_session, &lock_session::on_deadline> deadline_timer_{*this};
  member_timer<lock_session, &lock_session::on_round_timeout> round_timer_{*this};
  std::unique_ptr<encoded_command> encoded_;  // null while idle, to save memory
  vote_report report_;
  [[no_unique_address]] lease_notifier notifier_;
  stage stage_ = stage::active;
  core::lock_operation::interest interest_{};  // as told to the registry
  std::uint32_t pending_ = 0;                  // commands not yet settled
  [[no_unique_address]] round_timeout timeout_;
  core::attempt_id attempts_ = 0;  // counted in the metrics
  waiter_link waiter_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_LOCK_SESSION_H
