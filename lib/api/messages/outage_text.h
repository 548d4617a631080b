// outage_text: tells an operator the quickest safe way out of a failure. It never advises a change
// of the guards, except on a development server, since that can give a lock two holders.

#ifndef REDLOCK_LIB_API_MESSAGES_OUTAGE_TEXT_H
#define REDLOCK_LIB_API_MESSAGES_OUTAGE_TEXT_H

#include <span>
#include <string>
#include <vector>

#include "api/messages/answer_groups.h"

namespace redlock::detail {

// Says when a quorum can vote again. The result is empty unless guards are the only faults, since
// an operator can end any other fault sooner.
[[nodiscard]] std::string describe_guards(std::span<const node_answer> nodes, const votes& all);

// Says what to do about as many of `groups` as stand in the way of a quorum, and removes those. The
// result is empty if no group explains the failure `code`.
[[nodiscard]] std::string take_remedies(errc code, const votes& all,
                                        std::vector<answer_group>& groups);

// Returns a note on the client's own clock if a node's clock seems to have stepped, or else
// nothing. A lease ends at the first such nodes, before the client can know whether all show the
// step.
[[nodiscard]] std::string clock_note(std::span<const answer_group> groups);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_OUTAGE_TEXT_H
