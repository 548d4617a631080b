// vote_report: remembers the text of each node's last reply to an operation, and builds its
// failures.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H

#include <memory>
#include <string>
#include <vector>

#include "client/topology/lane_nodes.h"
#include "core/lock_operation.h"

namespace redlock::client {

class vote_report {
 public:
  void note(const core::command& c, const protocol::node_reply& r) {
    if (!r.text.empty() || said_ != nullptr) remember(c, r);
  }

  // The code, with the answers in the vote that decided it.
  [[nodiscard]] failure explain(errc code, const core::lock_operation& op, const lane_nodes& lane,
                                core::time_point now) const;

 private:
  struct remark {
    std::string text;
    core::milliseconds key_left{0};
    redlock::answer answer = answer::yes;
  };
  void remember(const core::command& c, const protocol::node_reply& r);

  std::unique_ptr<std::vector<remark>> said_;  // by node; null until a reply has a text
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_VOTE_REPORT_H
