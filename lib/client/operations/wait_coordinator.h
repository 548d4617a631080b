// wait_coordinator: connects one operation with the other waiters of its manager, and with what the
// manager knows about the queues on the nodes (D8, E6, W6, W10, W12, W13, W15).

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_WAIT_COORDINATOR_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_WAIT_COORDINATOR_H

#include "client/operations/key_table.h"
#include "client/topology/node_pool.h"
#include "core/lock_operation.h"

namespace redlock::client {

class wait_coordinator {
 public:
  // The collaborators. They are passed to each call, since there may be a million sessions.
  struct context {
    core::lock_operation& op;
    key_table& keys;
    key_table::key_state& key_state;
    const lane_nodes& nodes;
  };

  // To a waiting operation, a node that may accept the next credentials is only unreachable (D8).
  [[nodiscard]] static core::node_view nodes_for(const context& c) noexcept {
    core::node_view view = c.nodes.view();
    if (!view.denied.empty() && c.op.config().wait > core::nanoseconds{0} &&
        !c.op.lock().is_held()) {
      view.denied = view.denied - c.nodes.transiently_denied();
    }
    return view;
  }
  // The same with the lead, after the nodes have changed.
  [[nodiscard]] core::node_view changed_nodes_for(const context& c) noexcept;

  // Each of these comes before the operation's input of that name.
  void before_acquire(const context& c) noexcept;  // also before reach_head()
  void before_early_attempt(core::early_attempt how, const context& c) const noexcept;
  void before_release(const context& c) noexcept;
  void before_reply(const core::reply& r, std::span<const redisReply* const> owners,
                    std::string_view owner, const context& c);
  void find_lead(const context& c) noexcept { c.op.set_lead(lead_ = choose_lead(c)); }

  void after_reply(const core::reply& r, const context& c) const;
  static void after_failed_attempt(const context& c) noexcept;
  // Shows the manager's other permits which slot this one holds or asks for (E7).
  void publish_permit(const context& c);
  // What keeps the operation out, as far as the manager knows (W15).
  [[nodiscard]] static core::blocker blocker(const key_table::key_state& e,
                                             const core::lock_config& config,
                                             const node_pool& pool) noexcept;
  // The readers behind the first share its wake-up, or follow its grant (W12).
  static void invite_readers(const context& c) noexcept;
  // Tells the manager's next operation where others wait.
  void note_others(const context& c) const;

  // Completes a join or leave. Returns a command that must be sent first, if any (W6).
  [[nodiscard]] std::optional<core::command> set_queue_entry(core::command& c,
                                                             const lane_nodes& nodes) noexcept;

 private:
  [[nodiscard]] std::optional<core::node_id> choose_lead(const context& c) const noexcept;
  [[nodiscard]] bool knew_of_others(const context& c) const noexcept {
    return !others_at_.empty() || c.op.others().has_met_others;
  }

  core::node_set others_at_;  // when it began to compete
  core::node_set joined_at_;  // it has sent a join there
  core::node_set polls_at_;   // the last of them had `is_polling`
  std::optional<core::node_id> lead_;
  core::permit_id permit_ = 0;  // as published
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_WAIT_COORDINATOR_H
