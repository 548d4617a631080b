// The credentials and TLS settings of masters and of Sentinels.

#ifndef REDLOCK_LIB_API_CONFIG_ACCESS_H
#define REDLOCK_LIB_API_CONFIG_ACCESS_H

#include "client/settings.h"
#include "redlock/result.h"

namespace redlock::detail {

[[nodiscard]] result<void> check_access(const options& o);

// REQUIRES: check_access() has passed.
[[nodiscard]] client::access_settings access_to_masters(const options& o);
[[nodiscard]] client::access_settings access_to_sentinels(const options& o);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_ACCESS_H
