// Checks the user's options and arguments. Every error is an invalid_argument that names the
// option.

#ifndef REDLOCK_LIB_API_CONFIG_VALIDATE_H
#define REDLOCK_LIB_API_CONFIG_VALIDATE_H

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/config/bounds.h"
#include "core/waiting/lock_config.h"
#include "redlock/options.h"
#include "redlock/result.h"

namespace redlock::detail {

[[nodiscard]] result<void> check_options(const options& o);

// `name` is what the message calls the TTL.
// `max_hold` is the option to suggest instead of a long TTL, if the lock renews itself.
[[nodiscard]] result<void> check_ttl(const options& o, nanoseconds ttl, const subject& name,
                                     std::optional<option_name> max_hold = {});

// Checks each option of one lock by itself. `option` is the struct in which the user has set them.
[[nodiscard]] result<void> check_lock_options(const options& all, const lock_options& one,
                                              core::lock_mode mode, option_scope option);

// Checks that the TTL leaves room for the drift, the margins and renewals. `config` is made from
// `one`.
[[nodiscard]] result<void> check_lease_times(const lock_options& one,
                                             const core::lock_config& config, option_scope option);

[[nodiscard]] result<void> check_resource(std::string_view prefix, std::string_view resource);

// Removes duplicates, and sorts into the order that all clients use (S1).
[[nodiscard]] result<std::vector<std::string>> order_resources(std::string_view prefix,
                                                               std::vector<std::string> all);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_VALIDATE_H
