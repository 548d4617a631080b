// Suggests the URI of a Sentinel group or a cluster that was written in another way.

#ifndef REDLOCK_LIB_API_CONFIG_DEPLOYMENT_URI_H
#define REDLOCK_LIB_API_CONFIG_DEPLOYMENT_URI_H

#include <string>
#include <string_view>
#include <vector>

#include "redlock/options.h"

namespace redlock::detail {

// The masked URI of one deployment with the addresses of all these nodes. Empty if they cannot be
// one of that kind, or if there is only one.
[[nodiscard]] std::string joined_uri(const std::vector<endpoint>& nodes, topology kind);

// Throws lock_error(invalid_argument) with the equivalent URI for Celery's sentinel:// lists, and
// for a redis:// URI with the parameters of a deployment. Else it returns. Call it if parsing
// fails.
void reject_foreign_deployment(std::string_view text);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_DEPLOYMENT_URI_H
