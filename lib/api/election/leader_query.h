// Finds out who leads an election, and waits for that to change, by polling inspect.

#ifndef REDLOCK_LIB_API_ELECTION_LEADER_QUERY_H
#define REDLOCK_LIB_API_ELECTION_LEADER_QUERY_H

#include <memory>
#include <optional>
#include <string>

#include "api/runtime/runtime.h"
#include "redlock/election.h"

namespace redlock::detail {

struct leader_question {
  std::string key;
  std::optional<leader_info> known = {};  // waits until the answer differs, also through outages
  nanoseconds poll_interval{0};
  std::stop_token stop = {};
};

// May be called from any thread. Delivers to the recipient exactly once.
void query_leader(const std::shared_ptr<runtime>& rt, leader_question question,
                  recipient<leader_info> w);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_ELECTION_LEADER_QUERY_H
