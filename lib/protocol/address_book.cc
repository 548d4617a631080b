#include "protocol/address_book.h"

#include <algorithm>

namespace redlock::protocol {
namespace {

constexpr std::size_t candidates_max = 8;  // The most addresses that are kept for one master.

}  // namespace

void address_book::on_report(const topology_report& report, const server_address& asked,
                             core::time_point now) {
  for (const announced_server& m : report.masters) {
    if (!masters_.contains(m.id) && masters_.size() >= 2 * cluster_masters_max) continue;
    record& known = masters_[m.id];
    known.named_at = now;
    const bool is_own = m.id == report.reply.from;
    add(known, {m.address, is_own ? source::own : source::other, asked, now});
    add(known,
        {m.alternative, is_own ? source::own_alternative : source::other_alternative, asked, now});
    // The listed address at which the master has answered is a candidate too. It is chosen only
    // after a connection has shown that it works.
    if (is_own && report.reply.is_listed) add(known, {asked, source::listed, {}, now, true});
    if (m.address.host.empty()) continue;
    std::erase_if(known.candidates,
                  [&](const candidate& c) { return now >= c.named_at + lifetime_; });
  }
  std::erase_if(masters_, [&](const auto& one) { return now >= one.second.named_at + lifetime_; });
}

void address_book::add(record& to, candidate named) {
  if (named.at.host.empty()) return;
  std::vector<candidate>& all = to.candidates;
  if (const auto known = std::ranges::find(all, named.at, &candidate::at); known != all.end()) {
    known->named_at = named.named_at;
    if (known->from <= named.from) return;
    named.has_failed = known->has_failed && known->from != source::listed;
    named.was_chosen = known->was_chosen;
    all.erase(known);
  }
  const auto position = std::ranges::upper_bound(all, named.from, {}, &candidate::from);
  all.insert(position, std::move(named));
  if (all.size() > candidates_max) all.pop_back();
}

void address_book::choose(const check& reachability_of) {
  using enum reachability;
  for (auto& [id, known] : masters_) {
    candidate* current = nullptr;
    candidate* best = nullptr;
    reachability state_of_best = unknown;
    for (candidate& c : known.candidates) {
      const reachability state = reachability_of(id, c.at);
      if (state != unknown) c.has_failed = state != reachable;
      if (c.at == known.chosen) {
        current = &c;
        known.state = state;
      }
      if (best == nullptr && !c.has_failed) {
        best = &c;
        state_of_best = state;
      }
    }
    if (current == nullptr && best == nullptr && !known.candidates.empty()) {
      best = &known.candidates.front();
    }
    // Changing the address ends the connection. So an address that is being tried is not given up
    // for a better one that was tried before.
    const bool stays = current != nullptr && known.state != failed &&
                       (known.state != unknown || best == nullptr || best->was_chosen);
    if (stays || best == nullptr) continue;
    best->was_chosen = true;
    known.chosen = best->at;
    known.state = state_of_best;
  }
}

void address_book::forget_failures() noexcept {
  for (auto& [id, known] : masters_) {
    const bool has_untried = !std::ranges::all_of(known.candidates, &candidate::has_failed);
    if (known.state != reachability::failed || has_untried) continue;
    for (candidate& c : known.candidates) c.has_failed = c.at == known.chosen;
  }
}

server_address address_book::address_of(std::uint64_t master) const {
  const auto found = masters_.find(master);
  return found != masters_.end() ? found->second.chosen : server_address();
}

server_address address_book::name_of(std::uint64_t master) const {
  const auto found = masters_.find(master);
  if (found == masters_.end() || found->second.candidates.empty()) return {};
  return found->second.candidates.front().at;
}

std::string address_book::host_name_at(const server_address& at) const {
  for (const auto& [id, known] : masters_) {
    if (std::ranges::count(known.candidates, at, &candidate::at) == 0) continue;
    for (const candidate& c : known.candidates) {
      if (!is_numeric_host(c.at.host)) return c.at.host;
    }
  }
  return {};
}

std::vector<server_address> address_book::all_addresses_of(std::uint64_t master) const {
  const auto found = masters_.find(master);
  if (found == masters_.end()) return {};
  std::vector all{found->second.chosen};
  for (const candidate& c : found->second.candidates) {
    if (c.at != all.front()) all.push_back(c.at);
  }
  return all;
}

server_address address_book::announcer_of(const server_address& at) const {
  for (const auto& [id, known] : masters_) {
    const auto found = std::ranges::find(known.candidates, at, &candidate::at);
    if (found != known.candidates.end()) return found->announcer;
  }
  return {};
}

std::vector<server_address> address_book::addresses_to_poll() const {
  std::vector<server_address> all;
  for (const auto& [id, known] : masters_) {
    for (const candidate& c : known.candidates) {
      const bool may_replace = known.state == reachability::unknown
                                   ? c.has_failed
                                   : known.state != reachability::reachable;
      if (c.at == known.chosen || may_replace) all.push_back(c.at);
    }
  }
  return all;
}

bool address_book::is_unexpected(std::uint64_t server, const server_address& at) const noexcept {
  bool is_announced = false;
  for (const auto& [id, known] : masters_) {
    const auto found = std::ranges::find(known.candidates, at, &candidate::at);
    if (found == known.candidates.end() || found->from == source::listed) continue;
    if (id == server) return false;
    is_announced = true;
  }
  return is_announced;
}

}  // namespace redlock::protocol
