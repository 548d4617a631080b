// The markers are dated 1970, which is older than any guard.

#include <chrono>

#include "api/deployment_format.h"
#include "diagnostics/each_node.h"
#include "sandbox/deployments.h"

namespace redlock::tool {

void write_old_markers(server_set& servers, const server& master, std::uint64_t epoch,
                       const std::vector<std::string>& tags) {
  servers.await(master, "accept its markers", [&] {
    auto info = fields_of(master.ask({"INFO"}));
    for (const std::string& tag : tags) {
      master.ask(detail::write_marker_command(tag, info["run_id"], info["master_replid"], epoch,
                                              std::chrono::milliseconds{0}));
    }
    return true;
  });
}

}  // namespace redlock::tool
