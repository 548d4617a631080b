// trouble_table: the advice for each kind of trouble, as failures and `redlock doctor` give it.

#ifndef REDLOCK_LIB_API_MESSAGES_TROUBLE_TABLE_H
#define REDLOCK_LIB_API_MESSAGES_TROUBLE_TABLE_H

#include <string_view>

#include "api/messages/remedies.h"

namespace redlock::detail {

inline constexpr const char* stray_cluster_node_causes =
    "likely causes: redis:// in place of redis+cluster://, a wrong address";

// The few words that follow the evidence in a failure or an event.
[[nodiscard]] advice brief_advice(node_trouble kind);

struct trouble_evidence {
  std::string_view error;  // The words of the server, the operating system or OpenSSL.
  bool has_tls = false;
  bool is_sentinel = false;
};

// The steps that `redlock doctor` gives, or an empty text. It is a format, in which {0} stands for
// the redis-cli command, and {1} for the user.
[[nodiscard]] std::string_view full_advice(node_trouble kind, const trouble_evidence& seen);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_TROUBLE_TABLE_H
