// The query of a node URI: our own parameters, and those of other Redis clients.

#ifndef REDLOCK_LIB_API_CONFIG_URI_PARAMETERS_H
#define REDLOCK_LIB_API_CONFIG_URI_PARAMETERS_H

#include <optional>
#include <string_view>

#include "redlock/options.h"

namespace redlock::detail {

// Applies the text after '?' to `e`, which holds the rest of the URI. `database` is the one in the
// path. Throws lock_error(invalid_argument) for an unknown, unsupported or contradictory parameter.
void apply_parameters(endpoint& e, std::string_view query, std::optional<int> database);

// Whether `text` has a '?' followed by any known parameter, or by one that gives the password.
[[nodiscard]] bool has_known_parameter(std::string_view text);
[[nodiscard]] bool has_password_parameter(std::string_view text);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_URI_PARAMETERS_H
