// sentinel_search: finds the Sentinels that a URI does not list, and decides whose replies reach
// the directory (V10). Where the rule cannot apply, it supplies the warning.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_SENTINEL_SEARCH_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_SENTINEL_SEARCH_H

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "client/topology/witness_link.h"
#include "protocol/sentinel_members.h"

namespace redlock::client {

// Thread safety: the loop thread. It must live until the loop is closed.
class sentinel_search {
 public:
  sentinel_search(platform::event_loop& loop, const settings& config, std::size_t entry,
                  core::directory& owners) noexcept
      : event_loop_(loop),
        guard_config_(config.guards[entry]),
        entry_(config.nodes[entry]),
        directory_(owners) {}

  membership on_report(const witness_link& from, const protocol::topology_report& report);
  // Resolves the listed names again, at most once in a witness window.
  void refresh_names(core::time_point now);

  // A Sentinel that seems to have no unlisted peers may have forgotten them. So a new client
  // confirms no term until all addresses() have replied or failed, and then calls end_probe().
  [[nodiscard]] bool is_probing() const noexcept { return is_probing_ && !needs_peers(); }
  void end_probe() noexcept { is_probing_ = false; }

  // The addresses to poll besides the listed ones.
  [[nodiscard]] std::vector<server_address> addresses() const;
  // Empty unless a term needs unlisted Sentinels, and the listed ones have replied.
  [[nodiscard]] std::string why_no_majority() const;
  [[nodiscard]] std::optional<node_warning> warning() const;

 private:
  [[nodiscard]] std::size_t listed() const noexcept { return entry_.more_addresses.size() + 1; }
  [[nodiscard]] bool needs_peers() const noexcept { return directory_.group_size() > listed(); }
  void resolve(const server_address& name);

  platform::event_loop& event_loop_;
  const core::guard_config& guard_config_;
  const endpoint& entry_;
  core::directory& directory_;
  protocol::sentinel_members members_;
  std::array<std::size_t, 2> reported_{};  // the group's size, by listed address
  bool is_probing_ = false;
  std::size_t lookups_ = 0;  // in progress
  core::time_point next_lookup_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_SENTINEL_SEARCH_H
