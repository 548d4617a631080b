// vote_report: builds an operation's failures, with an explanation for each node. For that, it
// remembers the text of each node's last reply.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/topology/lane_nodes.h"
#include "core/lock_operation.h"

namespace redlock::client {

// The token bases of a manager's leases that are lost, but still keep their keys (R5).
using lost_leases = std::set<core::operation_id>;

// Returns the text for a node that has timed out. REQUIRES: `cause` has a limit.
[[nodiscard]] std::string timeout_text(const detail::answer_cause& cause);

class vote_report {
 public:
  void note(const core::command& c, const protocol::node_reply& r) {
    if (!r.text.empty() || said_ != nullptr) remember(c, r);
  }

  // Returns a failure with this code, and with each node's answer in the round that decided it.
  [[nodiscard]] failure explain(errc code, const core::lock_operation& op, const lane_nodes& lane,
                                const lost_leases& lost, core::time_point now) const;

 private:
  // The parts of one node's last reply that a failure can show.
  struct remark {
    std::string text;
    core::milliseconds key_left{0};
    redlock::answer answer = answer::yes;
    std::string permit_holder;
  };
  void remember(const core::command& c, const protocol::node_reply& r);
  // True if a node in `refusing` has named the token of one of the `lost` leases.
  [[nodiscard]] bool names_any(const lost_leases& lost, core::node_set refusing) const;

  // One remark for each node. It is null until a reply has a text, to keep uncontended locks small.
  std::unique_ptr<std::vector<remark>> said_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
