// Direct access to markers (rule V5), so that a new deployment can grant locks at once.

#ifndef REDLOCK_SUPPORT_MARKERS_H
#define REDLOCK_SUPPORT_MARKERS_H

#include <cstddef>
#include <string>
#include <vector>

#include "member.h"
#include "redlock/options.h"

namespace redlock::live {

// The keys of the markers on one server.
[[nodiscard]] std::vector<std::string> marker_keys(const member& server);

// Lets a manager write the markers of all `votes` of `uri`, and then makes them an hour older. It
// is safe only while no lock is held. Throws std::runtime_error if the markers do not appear.
void backdate_markers(const std::string& uri, const tls_options& tls,
                      const std::vector<member*>& owners, std::size_t votes);

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_MARKERS_H
