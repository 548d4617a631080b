// remedies: what may be said about each kind of fault of a node, beyond what was seen.

#ifndef REDLOCK_LIB_API_MESSAGES_REMEDIES_H
#define REDLOCK_LIB_API_MESSAGES_REMEDIES_H

#include <string>
#include <string_view>

#include "redlock/failure.h"
#include "redlock/status.h"

namespace redlock::detail {

// What a report may add to the evidence about a node. It is empty if there is nothing to do.
struct advice {
  std::string text = {};
  bool is_order = false;      // True if the evidence singles out the cause, and `text` removes it.
  bool needs_doctor = false;  // True if `redlock doctor` may find out more.

  [[nodiscard]] std::string words() const {
    return needs_doctor ? text + (text.empty() ? "" : "; ") + "run `redlock doctor`" : text;
  }
  // The same, with the punctuation that joins them to the evidence.
  [[nodiscard]] std::string suffix() const {
    return words().empty() ? "" : (is_order ? ", so " : "; ") + words();
  }
  friend bool operator==(const advice&, const advice&) = default;
};

// Returns the advice for a node that gave this answer in a failure with this `code`.
[[nodiscard]] advice advice_for(errc code, answer a, const answer_cause& cause,
                                std::string_view text);
[[nodiscard]] advice advice_for(const node_status& n);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_REMEDIES_H
