// vote_report: builds an operation's failures, with an explanation for each node. For that, it
// remembers the texts of the nodes' replies.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/topology/lane_nodes.h"
#include "core/lock_operation.h"
#include "core/waiting/lateness.h"

namespace redlock::client {

// The token bases of a manager's leases that are lost, but still keep their keys (R5).
using lost_leases = std::set<core::operation_id>;

// Returns the text for a node that has timed out. REQUIRES: `cause` has a limit.
[[nodiscard]] std::string timeout_text(const detail::answer_cause& cause);

// The failure of an acquire that has waited behind others of its manager, and asked no node.
[[nodiscard]] failure behind_own_manager();
// The failure of an acquire that has waited in a node's queue, and made no attempt.
[[nodiscard]] failure behind_other_clients();
// The failure of an acquire that has run out of time although the nodes answer.
[[nodiscard]] failure too_slow_for(const core::time_limit& limit);

// Returns the votes on the open attempt, if there is one. Of the other nodes, those that cannot
// vote now have a fault.
[[nodiscard]] core::ballot votes_so_far(const core::lock_operation& op, const lane_nodes& lane);
// Returns the same for an acquire that has no operation yet.
[[nodiscard]] core::ballot votes_so_far(const core::lease_config& config, const lane_nodes& lane);

class vote_report {
 public:
  void note(const core::command& c, const protocol::node_reply& r) {
    if (!r.text.empty() || said_ != nullptr) remember(c, r);
  }

  // Returns a failure with this code, and with each node's answer in the round that decided it.
  [[nodiscard]] failure explain(errc code, const core::lock_operation& op, const lane_nodes& lane,
                                const lost_leases& lost, core::time_point now) const;
  // Returns a failure with this code and these votes, for an acquire that `limit` has ended.
  [[nodiscard]] failure explain_limit(errc code, const core::ballot& b,
                                      const core::time_limit& limit, const core::lock_operation& op,
                                      const lane_nodes& lane, core::time_point now) const;

 private:
  // The parts of a reply that a failure can show.
  struct remark {
    std::string text;
    core::milliseconds key_left{0};
    core::node_id node = 0;
    redlock::answer answer = answer::yes;
    std::string permit_holder;
  };
  // Returns each node's answer. It sets `detail` if an answer needs an explanation.
  [[nodiscard]] std::vector<node_answer> answers(errc code, const core::ballot& b,
                                                 const core::lock_operation& op,
                                                 const lane_nodes& lane, core::time_point now,
                                                 std::string& detail) const;
  void remember(const core::command& c, const protocol::node_reply& r);
  // Returns the node's last reply with this answer, or null.
  [[nodiscard]] const remark* find(core::node_id n, answer a) const;
  // True if a node that voted no has named the token of one of the `lost` leases.
  [[nodiscard]] bool names_any(const lost_leases& lost, const core::ballot& b) const;

  // The last remark for each node and answer, oldest first. One for each node would not do, since a
  // failure can rest on an attempt before the last (G4). It is null until a reply has a text, to
  // keep uncontended locks small.
  std::unique_ptr<std::vector<remark>> said_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
