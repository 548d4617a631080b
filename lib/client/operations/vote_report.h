// vote_report: builds an operation's failures, with an explanation for each node. For that, it
// remembers the text of each node's last reply.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H

#include <memory>
#include <string>
#include <vector>

#include "client/topology/lane_nodes.h"
#include "core/lock_operation.h"

namespace redlock::client {

// Returns the text for nodes that have timed out under the same limit. `fastest` and `slowest` are
// the extremes of their measured round trips.
[[nodiscard]] std::string timeout_text(const detail::reply_limit& limit, core::nanoseconds fastest,
                                       core::nanoseconds slowest);
// Returns the text for one node that has timed out.
[[nodiscard]] std::string timeout_text(const detail::answer_cause& cause);

class vote_report {
 public:
  void note(const core::command& c, const protocol::node_reply& r) {
    if (!r.text.empty() || said_ != nullptr) remember(c, r);
  }

  // Returns a failure with this code, and with each node's answer in the round that decided it.
  // `has_lost_lease` is true if a lost lease of this manager still keeps keys of the same lock.
  [[nodiscard]] failure explain(errc code, const core::lock_operation& op, const lane_nodes& lane,
                                bool has_lost_lease, core::time_point now) const;

 private:
  // The parts of one node's last reply that a failure can show.
  struct remark {
    std::string text;
    core::milliseconds key_left{0};
    redlock::answer answer = answer::yes;
  };
  void remember(const core::command& c, const protocol::node_reply& r);

  // One remark for each node. It is null until a reply has a text, to keep uncontended locks small.
  std::unique_ptr<std::vector<remark>> said_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
