// trouble_record: what is wrong with one server at present. Every report about the server reads it,
// and no decision about a lock may.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_TROUBLE_RECORD_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_TROUBLE_RECORD_H

#include <map>

#include "protocol/errors.h"

namespace redlock::client {

using protocol::node_trouble;
using protocol::trouble_scope;

// It has one trouble for each scope, since each ends by itself: a server that has free memory again
// may still deny releases. Thread safety: the loop thread.
class trouble_record {
 public:
  // Replaces the trouble of that scope, or ends it if `t` has no evidence. True for a change.
  bool set(const protocol::trouble& t) {
    if (t.evidence.empty()) return by_scope_.erase(t.scope) > 0;
    const bool is_new = by_scope_[t.scope].evidence != t.evidence;
    by_scope_[t.scope] = t;
    return is_new;
  }
  [[nodiscard]] bool empty() const noexcept { return by_scope_.empty(); }
  [[nodiscard]] bool has(trouble_scope s) const { return by_scope_.contains(s); }
  [[nodiscard]] node_trouble kind_of(trouble_scope s) const {
    return has(s) ? by_scope_.at(s).kind : node_trouble::unknown;
  }
  // Returns the trouble that matters most. Its scope is `none` if the server works.
  [[nodiscard]] protocol::trouble worst() const {
    return empty() ? protocol::trouble{} : by_scope_.begin()->second;
  }

 private:
  std::map<trouble_scope, protocol::trouble> by_scope_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_TROUBLE_RECORD_H
