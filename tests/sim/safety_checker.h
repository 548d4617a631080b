// safety_checker: checks the safety rules of one operation. It compares what the operation claims
// and sends with the replies that it received, with what the servers did, and with the clocks.
//
// It has no access to the operation, its guards or its view of the nodes, so the code under test
// cannot excuse itself. Its checks hold for any options and any scheduler.

#ifndef REDLOCK_TESTS_SIM_SAFETY_CHECKER_H
#define REDLOCK_TESTS_SIM_SAFETY_CHECKER_H

#include <array>
#include <optional>
#include <set>
#include <vector>

#include "client/operations/operation_tracer.h"
#include "sim/server.h"

namespace redlock::sim {

// What an operation reports and sends after one input. Times are on the client's clock.
struct operation_output {
  core::event told = core::event::none;
  std::vector<core::command> commands = {};
  bool is_held = false;
  ns valid_until = 0;
  std::uint64_t fence = 0;
  // The start of the round, as the operation claims it. The checker uses the earlier of this time
  // and the time of the round's first command, since an earlier start makes the checks stricter.
  ns round_start = no_time;
};

// A yes that the client received, and that a server really gave.
struct cast_vote {
  core::node_id node = 0;
  core::node_id vote = 0;      // The node's number in the world; see layout.h.
  const server* by = nullptr;  // The server that voted, or null if several set the key.
  std::uint64_t run_id = 0;
  real at = 0;  // When the server set or extended the key.
  // When the server last ran an acquire or refill, which may have created the key.
  real key_created = 0;
  real confirmed_since = 0;  // Since when the node's confirmations of the key have had no gap.
  std::uint64_t fence = 0;
};

// A grant or a renewal.
struct success {
  real start = 0;  // When the round began; no later than `asked`.
  real asked = 0;  // When the round's first command was issued.
  // All votes that could have counted. The operation may have disregarded some.
  std::vector<cast_vote> votes = {};
  std::size_t keys = 0;  // The number of nodes that have set or extended the key since `asked`.
};

class safety_checker {
 public:
  // `terms` has the options of the acquire. The other references must outlive the checker.
  safety_checker(run_state& run, const skewed_clock& clock, const node_list& nodes,
                 const core::lease_config& terms) noexcept
      : run_(run), clock_(clock), nodes_(nodes), terms_(terms) {}

  // Call when a server has set or extended the key with the operation's token.
  void on_key_set(const server& on, core::node_id vote, bool may_create);
  void on_new_terms(const core::lease_config& terms) noexcept;
  void judge(const client::operation_input& input, const operation_output& out);
  void judge_write(const core::command& cmd);

  [[nodiscard]] const success& last_success() const noexcept { return success_; }
  // Returns the node's yes in the latest round, or null if it has given none.
  [[nodiscard]] const cast_vote* vote_of(core::node_id n) const noexcept;
  [[nodiscard]] bool is_adoption() const noexcept { return adopts_; }
  [[nodiscard]] std::size_t quorum() const noexcept;

 private:
  struct round {
    core::round_id id = 0;
    ns start = 0, ttl = 0;
    real asked = 0;
    std::vector<cast_vote> votes = {};
  };
  struct node_record {
    ns written = 0;  // When the client last wrote a command that sets or extends the key.
    // The servers that have set the key since `written`, and the run ID of the last of them.
    std::set<const server*> set_by;
    std::uint64_t run_id = 0;
    // The key's expiry that the node has confirmed, minus the drift, on the client's clock. A step
    // of the node's clock resets this to 0.
    ns confirmed_until = 0;
    real confirmed_since = 0;
  };

  void on_input(const client::operation_input& input);
  void on_reply(const core::reply& r);
  void on_clock_step(core::node_id n);
  void judge_success(const operation_output& out);
  void judge_quorum(check which, const std::vector<cast_vote>& votes);
  void judge_fence(const operation_output& out);
  void judge_step();
  void judge_token(const core::command& cmd, ns round_start);
  void judge_permission(const core::command& cmd);

  [[nodiscard]] ns now() const noexcept { return clock_.at(run_.now()); }
  [[nodiscard]] ns drift_of(ns ttl) const noexcept;
  [[nodiscard]] bool may_extend() const noexcept;
  [[nodiscard]] bool may_release() const noexcept;

  run_state& run_;
  const skewed_clock& clock_;
  const node_list& nodes_;
  core::lease_config terms_;

  std::array<node_record, nodes_max> at_node_{};
  // By node number in the world (see layout.h): when the key was last set or extended, and when it
  // may last have been created.
  std::array<real, nodes_max> key_set_{}, key_created_{};
  core::attempt_id attempt_ = 0;
  round round_;  // The latest acquire or renewal.
  success success_;
  ns valid_until_ = 0;
  ns hold_start_ = 0;  // The time from which max_hold counts.
  std::uint64_t fence_ = 0, requested_fence_ = 0;
  core::milliseconds longest_ttl_ = terms_.ttl;
  std::optional<core::milliseconds> last_extension_;
  // When the lease was lost, if the holder has not been told yet.
  std::optional<ns> unsignalled_loss_;
  bool is_kept_ = false;  // True if the lease is lost, and its holder has not released it.
  bool adopts_ = false;
  bool was_granted_ = false;
  bool is_stopped_ = false;  // True once the stop signal has fired.
  bool has_ended_ = false;   // True if the lease must never be held again.
  bool keeps_keys_ = false;  // True after a detach or a last extension.
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_SAFETY_CHECKER_H
