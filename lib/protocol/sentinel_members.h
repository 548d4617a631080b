// sentinel_members: the members of a Sentinel group that its URI does not list, and where to find
// them (V10). No I/O.

#ifndef REDLOCK_LIB_PROTOCOL_SENTINEL_MEMBERS_H
#define REDLOCK_LIB_PROTOCOL_SENTINEL_MEMBERS_H

#include <string>
#include <vector>

#include "protocol/witnesses.h"

namespace redlock::protocol {

// The most peers, and the most IP addresses, that are kept for each listed address.
inline constexpr std::size_t sentinel_peers_max = 32;

// True for a Sentinel group with one or two listed addresses.
[[nodiscard]] bool lists_few_sentinels(const endpoint& e) noexcept;
// True if, in addition, one of them is neither numeric nor a name for the loopback interface.
[[nodiscard]] bool may_hide_sentinels(const endpoint& e);

class sentinel_members {
 public:
  // The Sentinel `id` at a listed address has named its peers. If they are too few for a group of
  // `group_size`, it may have forgotten some, and the earlier ones stay.
  void on_peers(const server_address& listed, std::uint64_t id, std::vector<sentinel_peer> peers,
                std::size_t group_size);
  // The listed name has resolved to these hosts.
  void on_hosts(const server_address& listed, std::vector<std::string> hosts);

  [[nodiscard]] bool has_heard_from(const server_address& listed) const noexcept;
  // True if this Sentinel is the one that last answered at a listed address.
  [[nodiscard]] bool is_listed(std::uint64_t id) const noexcept;
  [[nodiscard]] bool is_peer(std::uint64_t id) const noexcept;
  [[nodiscard]] std::size_t peers_down() const noexcept;

  // The announced addresses of the unlisted peers that are not flagged down.
  [[nodiscard]] std::vector<server_address> announced() const;
  // Returns announced(), and the addresses of each listed name that has several, except where a
  // peer is flagged down.
  [[nodiscard]] std::vector<server_address> candidates() const;
  // Returns a message that tells the user which Sentinels to list.
  [[nodiscard]] std::string advice() const;

 private:
  struct source {
    server_address listed;
    std::uint64_t id = 0;
    std::vector<sentinel_peer> peers = {};
    std::vector<std::string> hosts = {};
  };
  source& source_at(const server_address& listed);

  std::vector<source> sources_;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_SENTINEL_MEMBERS_H
