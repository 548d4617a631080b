// What an endpoint must and must not have for its kind of deployment.

#ifndef REDLOCK_LIB_API_CONFIG_TOPOLOGY_H
#define REDLOCK_LIB_API_CONFIG_TOPOLOGY_H

#include <string>
#include <string_view>

#include "redlock/options.h"

namespace redlock::detail {

inline constexpr std::string_view topology_forms =
    "Sentinel needs redis+sentinel://S1:26379?addr=S2:26379&addr=S3:26379&master=GROUP, and a "
    "Cluster needs redis+cluster://SEED:6379?addr=SEED2:6379&votes=3";
inline constexpr std::string_view votes_rule =
    "a Cluster needs votes=3 if it is the whole node list, or else votes=1";

// These return what is wrong, without any password; empty if nothing is.
[[nodiscard]] std::string topology_error(const endpoint& e);
[[nodiscard]] std::string topology_error(const options& o);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_TOPOLOGY_H
