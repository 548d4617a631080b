// answer_cause: the facts from which the library wrote a node_answer's text. Messages choose their
// wording by these, and never by that text. It is not a part of the library's interface.

#ifndef REDLOCK_DETAIL_ANSWER_CAUSE_H
#define REDLOCK_DETAIL_ANSWER_CAUSE_H

#include <chrono>
#include <cstdint>
#include <optional>

namespace redlock {

enum class no_vote_reason : std::uint8_t;
enum class owner_guard : std::uint8_t;

namespace detail {

// How long the client waited for a reply that did not come.
struct reply_limit {
  std::chrono::nanoseconds node_timeout{0};
  std::chrono::nanoseconds effective{0};  // The node timeout, or half the TTL if that is less.
  bool ends_early = false;  // True if the client waited even less, because a quorum had replied.

  friend bool operator==(const reply_limit&, const reply_limit&) = default;
};

struct answer_cause {
  // For `guarded`: the guard that the text names. At most one of the two is set.
  no_vote_reason no_vote{};
  owner_guard ownership{};
  bool has_remark = false;  // True if the text says more than the name of the guard.

  // For `timed_out`. The limit is empty if the node has never been connected, so that it has no
  // round trip either.
  std::optional<reply_limit> limit = {};
  std::chrono::nanoseconds round_trip{0};
};

}  // namespace detail
}  // namespace redlock

#endif  // REDLOCK_DETAIL_ANSWER_CAUSE_H
