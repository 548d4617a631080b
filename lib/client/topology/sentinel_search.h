// sentinel_search: finds the Sentinels of a group that its URI does not list, and decides whose
// replies count (V10). If the client cannot ask the whole group, it supplies a warning.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_SENTINEL_SEARCH_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_SENTINEL_SEARCH_H

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "client/topology/witness_link.h"
#include "protocol/sentinel_members.h"

namespace redlock::client {

// Thread safety: the loop thread. A sentinel_search must live until the loop is closed.
class sentinel_search {
 public:
  sentinel_search(platform::event_loop& loop, const settings& config, std::size_t entry,
                  core::directory& owners) noexcept
      : event_loop_(loop),
        guard_config_(config.guards[entry]),
        entry_(config.nodes[entry]),
        directory_(owners) {}

  // Learns of peers from a Sentinel's reply. Only a `member`'s reply counts towards a majority.
  membership on_report(const witness_link& from, const protocol::topology_report& report);
  // Resolves the URI's host names again, at most once in a witness window.
  void refresh_names(core::time_point now);

  // True while a new client is checking for Sentinels that the URI does not list (V10). The check
  // is needed when the listed Sentinels report no others, since they may have forgotten their
  // peers. No term is confirmed during the check.
  [[nodiscard]] bool is_probing() const noexcept { return is_probing_ && !needs_peers(); }
  // The witness_group calls this once every address in addresses() has replied or failed.
  void end_probe() noexcept { is_probing_ = false; }

  // Returns the addresses to poll besides those in the URI.
  [[nodiscard]] std::vector<server_address> addresses() const;
  // Returns an error text which says that no majority of the group's Sentinels names the owner.
  // Returns an empty string if the client needs no unlisted Sentinels, or if a listed Sentinel has
  // not replied.
  [[nodiscard]] std::string why_no_majority() const;
  [[nodiscard]] bool has_down_peers() const { return needs_peers() && members_.peers_down() > 0; }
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
  // The group's size, as each listed address reports it. The search applies only to a URI with one
  // or two addresses.
  std::array<std::size_t, 2> reported_{};
  bool is_probing_ = false;
  std::size_t lookups_ = 0;  // The number of name lookups in progress.
  core::time_point next_lookup_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_SENTINEL_SEARCH_H
