// Turns the user's options into the settings of the client and of each operation, with all defaults
// filled in. The functions that return a result first run the checks of validate.h.

#ifndef REDLOCK_LIB_API_CONFIG_SETTINGS_H
#define REDLOCK_LIB_API_CONFIG_SETTINGS_H

#include "client/option_name.h"
#include "client/settings.h"
#include "core/lock_operation.h"
#include "redlock/options.h"
#include "redlock/result.h"

namespace redlock::detail {

inline constexpr nanoseconds default_max_ttl = std::chrono::seconds{60};  // as in options.h

// The number of nodes that vote on a lock, the smallest allowed quorum, and the quorum in use.
[[nodiscard]] std::size_t node_count_of(const options& o);
[[nodiscard]] std::size_t majority_of(const options& o);
[[nodiscard]] std::size_t quorum_of(const options& o);

// The settings of the driver. Error: invalid_argument.
[[nodiscard]] result<client::settings> settings_of(const options& o,
                                                   const client::internal_limits& limits = {});

// The config of an operation. Error: invalid_argument, which names a field of the struct `option`.
[[nodiscard]] result<core::lock_config> config_of(const options& all, const lock_options& one,
                                                  core::lock_mode mode = core::lock_mode::exclusive,
                                                  const client::internal_limits& limits = {},
                                                  option_scope option = lock_option);

// For lease::renew(ttl). Error: invalid_argument.
[[nodiscard]] result<core::milliseconds> renewal_ttl_of(const options& all, nanoseconds ttl);

// The config for releasing a token whose ttl is unknown. REQUIRES: settings_of(all) succeeds.
[[nodiscard]] core::lock_config release_config_of(const options& all,
                                                  const client::internal_limits& limits = {});

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_SETTINGS_H
