// outage_text: tells an operator what the nodes of a failure have answered. It never advises a
// change of the guards, except on a development server, since that can give a lock two holders.

#ifndef REDLOCK_LIB_API_MESSAGES_OUTAGE_TEXT_H
#define REDLOCK_LIB_API_MESSAGES_OUTAGE_TEXT_H

#include <span>
#include <string>
#include <vector>

#include "api/messages/answer_groups.h"

namespace redlock::detail {

// Says when a quorum can vote again. The result is empty unless guards are the only faults, since
// an operator can end any other fault sooner.
[[nodiscard]] std::string describe_guards(std::span<const node_answer> nodes, const votes& all,
                                          bool is_for_waiter);

// Returns one clause for each group, with advice for those that explain the failure `code`. Likely
// causes are named only if `may_guess`, and if no other group has advice.
[[nodiscard]] std::string describe_groups(errc code, std::vector<answer_group> groups,
                                          bool may_guess, bool is_for_waiter);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_OUTAGE_TEXT_H
