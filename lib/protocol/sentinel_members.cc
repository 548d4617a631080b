#include "protocol/sentinel_members.h"

#include <algorithm>
#include <utility>

namespace redlock::protocol {
namespace {

// True unless the host is an IP address or a name for loopback. Only the spelling decides, so that
// a name server cannot turn the search off.
bool is_service_name(std::string host) {
  if (host.ends_with('.')) host.pop_back();
  for (char& c : host) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return !is_numeric_host(host) && host != "localhost" && !host.ends_with(".localhost");
}

void add_once(std::vector<server_address>& all, const server_address& at) {
  if (!at.host.empty() && std::ranges::count(all, at) == 0) all.push_back(at);
}

}  // namespace

bool lists_few_sentinels(const endpoint& e) noexcept {
  return e.topology == topology::sentinel && e.more_addresses.size() < 2;
}

bool may_hide_sentinels(const endpoint& e) {
  return lists_few_sentinels(e) &&
         (is_service_name(e.host) ||
          std::ranges::any_of(e.more_addresses, is_service_name, &server_address::host));
}

sentinel_members::source& sentinel_members::source_at(const server_address& listed) {
  const auto found = std::ranges::find(sources_, listed, &source::listed);
  return found != sources_.end() ? *found : sources_.emplace_back(source{listed});
}

void sentinel_members::on_peers(const server_address& listed, std::uint64_t id,
                                std::vector<sentinel_peer> peers, std::size_t group_size) {
  source& s = source_at(listed);
  if (peers.size() + 1 < group_size) {
    for (const sentinel_peer& earlier : s.peers) {
      if (std::ranges::count(peers, earlier.id, &sentinel_peer::id) == 0) peers.push_back(earlier);
    }
  }
  std::ranges::stable_sort(peers, {}, &sentinel_peer::is_down);
  peers.resize(std::min(peers.size(), sentinel_peers_max));
  s.id = id;
  s.peers = std::move(peers);
}

void sentinel_members::on_hosts(const server_address& listed, std::vector<std::string> hosts) {
  hosts.resize(std::min(hosts.size(), sentinel_peers_max));
  source_at(listed).hosts = std::move(hosts);
}

bool sentinel_members::has_heard_from(const server_address& listed) const noexcept {
  return std::ranges::count(sources_, listed, &source::listed) > 0;
}

bool sentinel_members::is_listed(std::uint64_t id) const noexcept {
  return std::ranges::count(sources_, id, &source::id) > 0;
}

bool sentinel_members::is_peer(std::uint64_t id) const noexcept {
  return std::ranges::any_of(sources_, [id](const source& s) {
    return std::ranges::count(s.peers, id, &sentinel_peer::id) > 0;
  });
}

std::size_t sentinel_members::peers_down() const noexcept {
  std::ptrdiff_t most = 0;
  for (const source& s : sources_) {
    most = std::max(most, std::ranges::count(s.peers, true, &sentinel_peer::is_down));
  }
  return static_cast<std::size_t>(most);
}

std::vector<server_address> sentinel_members::announced() const {
  std::vector<server_address> all;
  for (const source& s : sources_) {
    for (const sentinel_peer& p : s.peers) {
      if (!p.is_down && !is_listed(p.id)) add_once(all, p.address);
    }
  }
  return all;
}

std::vector<server_address> sentinel_members::candidates() const {
  std::vector<server_address> all = announced();
  for (const source& s : sources_) {
    if (s.hosts.size() < 2) continue;
    for (const std::string& host : s.hosts) {
      const server_address at{host, s.listed.port};
      const auto is_down_there = [&at](const sentinel_peer& p) {
        return p.is_down && p.address == at;
      };
      if (std::ranges::none_of(s.peers, is_down_there)) add_once(all, at);
    }
  }
  return all;
}

std::string sentinel_members::advice() const {
  std::string others;
  for (const server_address& at : announced()) others += "&addr=" + at.name();
  const std::string text = "list each Sentinel at an address of its own";
  return text +
         (others.empty() ? ", with addr=" : " (the others announce " + others.substr(1) + ")");
}

}  // namespace redlock::protocol
