#include "protocol/witnesses.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <string>

#include "core/safety/types.h"
#include "protocol/reader.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock::protocol {
namespace {

using util::take_word;

// Empty unless both parts are usable. Hosts appear in messages, so they must be plain text.
server_address announced_address(std::string_view host, std::string_view port) {
  constexpr std::size_t host_bytes_max = 255;
  constexpr std::string_view allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:%";
  const std::uint16_t number = util::number_in<std::uint16_t>(port).value_or(0);
  const bool is_plain =
      host.size() <= host_bytes_max && host.find_first_not_of(allowed) == host.npos;
  if (number == 0 || host.empty() || !is_plain) return {};
  return {std::string(host), number};
}

std::vector<std::string_view> words_of(const redisReply& reply) {
  std::vector<std::string_view> words;
  words.reserve(reply.elements);
  for (std::size_t i = 0; i < reply.elements; ++i) words.push_back(text_of(*reply.element[i]));
  return words;
}

std::string_view field_in(std::span<const std::string_view> words, std::string_view name) noexcept {
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    if (words[i] == name) return words[i + 1];
  }
  return {};
}

bool has_flag(std::string_view flags, std::string_view flag) noexcept {
  while (!flags.empty()) {
    if (take_word(flags, ',') == flag) return true;
  }
  return false;
}

// "id ip:port@bus[,hostname[,more]] flags master ping pong epoch link slots…"
struct cluster_line {
  explicit cluster_line(std::string_view line)
      : id(take_word(line, ' ')), where(take_word(line, ' ')), flags(take_word(line, ' ')) {
    for (int skipped = 0; skipped < 3; ++skipped) take_word(line, ' ');
    epoch = util::number_in<std::uint64_t>(take_word(line, ' '));
    take_word(line, ' ');
    slots = line.substr(0, line.find('['));
    is_migrating = slots.size() < line.size();  // the rest is "[slot->-to]" or "[slot-<-from]"
  }

  [[nodiscard]] announced_server server(std::string_view default_host) const {
    std::string_view rest = where;
    std::string_view socket = take_word(rest, ',');
    socket = take_word(socket, '@');
    const std::string_view name = take_word(rest, ',');
    const std::size_t colon = socket.rfind(':');
    if (colon == socket.npos) return {core::hash_of(id), {}};
    const std::string_view port = socket.substr(colon + 1);
    server_address ip =
        announced_address(colon == 0 ? default_host : socket.substr(0, colon), port);
    server_address named = announced_address(name, port);  // a field such as "tls-port=0" is none
    if (named.host.empty()) return {core::hash_of(id), std::move(ip)};
    return {core::hash_of(id), std::move(named), std::move(ip)};
  }

  std::string_view id, where, flags, slots;
  std::optional<std::uint64_t> epoch;
  bool is_migrating = false;
};

// Assigns the owner's term to the voters whose hash slots are in these ranges. Returns false if a
// range is malformed, or if a voter has two owners.
bool assign_slots(std::string_view ranges, core::term owner, std::span<const core::hash_slot> slots,
                  std::vector<core::term>& terms) {
  while (!ranges.empty()) {
    const std::string_view range = take_word(ranges, ' ');
    const std::size_t dash = range.find('-');
    const auto first = util::number_in<std::uint16_t>(range.substr(0, dash));
    const auto last = util::number_in<std::uint16_t>(range.substr(dash + 1));
    if (!first || !last) return false;
    for (std::size_t v = 0; v < slots.size(); ++v) {
      if (slots[v].number < *first || slots[v].number > *last) continue;
      if (terms[v].server != 0) return false;
      terms[v] = owner;
    }
  }
  return true;
}

}  // namespace

bool is_numeric_host(std::string_view host) noexcept {
  return host.contains(':') || host.find_first_not_of("0123456789.") == host.npos;
}

void topology_report::set_sentinel(std::uint64_t id, const server_address& asked,
                                   const endpoint& entry) {
  reply.from = id;
  reply.is_listed = is_listed(asked, entry);
  reply.witnesses = entry.more_addresses.size() + 1;
  if (peers) sentinels = std::max(sentinels, peers->size() + 1);
  if (peers || !reply.is_listed) reply.group_size = sentinels;
}

void topology_report::map_addresses(const endpoint& entry) {
  if (entry.address_map.empty()) return;
  for (std::vector<announced_server>* const all : {&masters, &replicas, &slotless_masters}) {
    for (announced_server& s : *all) {
      const server_address announced = s.alternative;
      s.address = reachable_address(s.address, entry);
      s.alternative = reachable_address(s.alternative, entry);
      if (s.alternative != announced)
        std::swap(s.address, s.alternative);  // the user's choice comes first
    }
  }
  if (!peers) return;
  for (sentinel_peer& p : *peers) p.address = reachable_address(p.address, entry);
}

server_address reachable_address(server_address announced, const endpoint& entry) {
  const server_address* to = nullptr;
  const std::string host = util::lower_case(announced.host);
  for (const auto& [from, reachable] : entry.address_map) {
    const bool fits = from.port == announced.port || (from.port == 0 && to == nullptr);
    if (fits && util::lower_case(from.host) == host) to = &reachable;
  }
  if (to == nullptr) return announced;
  return {to->host, to->port != 0 ? to->port : announced.port};
}

bool is_listed(const server_address& at, const endpoint& entry) {
  return at == server_address{entry.host, entry.port} ||
         std::ranges::count(entry.more_addresses, at) > 0;
}

std::optional<topology_report> read_sentinel_master(const redisReply& reply) {
  return read_sentinel_master(words_of(reply));
}

std::optional<topology_report> read_sentinel_master(std::span<const std::string_view> words) {
  const auto field = [words](std::string_view name) { return field_in(words, name); };
  const auto epoch = util::number_in<std::uint64_t>(field("config-epoch"));
  if (!epoch) return {};
  const std::string_view run_id = field("runid");
  const std::uint64_t master = run_id.empty() ? 0 : core::hash_of(run_id);
  topology_report report;
  // Until its failover is over, a Sentinel shows the old master under an epoch that may belong to
  // another server, and may fall again. Such a reply names nobody (V15).
  report.reply.is_failing_over = has_flag(field("flags"), "failover_in_progress");
  report.reply.terms = {report.reply.is_failing_over ? core::term{} : core::term{master, *epoch}};
  report.sentinels =
      std::size_t{1} + util::number_in<std::uint16_t>(field("num-other-sentinels")).value_or(0);
  report.masters = {{master, announced_address(field("ip"), field("port"))}};
  if (const auto age = util::number_in<std::uint32_t>(field("info-refresh"))) {
    report.info_age = core::milliseconds{*age};
  }
  report.is_master_down = has_flag(field("flags"), "o_down");
  // A failover or reset clears the run ID only until the next INFO, which comes every 10 s. A
  // Sentinel that has never had one shows an age of 0, or before Redis 7.0 the time since 1970.
  const core::milliseconds age = report.info_age.value_or(core::milliseconds{0});
  const bool lacks_info = age.count() == 0 || age > std::chrono::seconds{11};
  report.is_master_unseen = has_flag(field("flags"), "s_down") || (run_id.empty() && lacks_info);
  return report;
}

std::vector<sentinel_peer> read_sentinel_peers(const redisReply& reply) {
  std::vector<sentinel_peer> peers;
  peers.reserve(reply.elements);
  for (std::size_t i = 0; i < reply.elements; ++i) {
    peers.push_back(read_sentinel_peer(words_of(*reply.element[i])));
  }
  return peers;
}

sentinel_peer read_sentinel_peer(std::span<const std::string_view> words) {
  const std::string_view id = field_in(words, "runid");  // the same as its SENTINEL MYID
  if (id.empty()) return {};
  return {.id = core::hash_of(id),
          .address = announced_address(field_in(words, "ip"), field_in(words, "port")),
          .is_down = has_flag(field_in(words, "flags"), "s_down")};
}

announced_server read_sentinel_replica(std::span<const std::string_view> words) {
  server_address at = announced_address(field_in(words, "ip"), field_in(words, "port"));
  const std::string_view run_id = field_in(words, "runid");
  return {run_id.empty() ? core::hash_of(at.name()) : core::hash_of(run_id), std::move(at)};
}

std::optional<topology_report> read_cluster_nodes(std::string_view text,
                                                  std::span<const core::hash_slot> slots,
                                                  const server_address& asked) {
  topology_report report;
  core::witness_reply& reply = report.reply;
  reply.terms.resize(slots.size());
  std::vector<std::string_view> masters;
  while (!text.empty()) {
    std::string_view row = take_word(text, '\n');
    if (row.ends_with('\r')) row.remove_suffix(1);
    if (row.empty()) continue;
    const cluster_line line(row);
    const bool is_self = has_flag(line.flags, "myself");
    if (line.id.empty() || !line.epoch || (is_self && reply.from != 0)) return {};
    const bool has_slots = has_flag(line.flags, "master") && !line.slots.empty();

    announced_server server = line.server(is_self ? std::string_view(asked.host) : "");
    const core::term owner{server.id, *line.epoch};
    reply.node_ids.push_back(owner.server);
    if (is_self) {
      reply.from = owner.server;
      reply.is_witness = has_slots;
      report.is_migrating = line.is_migrating;
    }
    if (has_slots) {
      if (masters.size() == cluster_masters_max) return {};
      if (!assign_slots(line.slots, owner, slots, reply.terms)) return {};
      masters.push_back(line.id);
      reply.master_ids.push_back(owner.server);
      report.masters.push_back(std::move(server));
    } else if (!server.address.host.empty()) {
      auto& others = has_flag(line.flags, "slave") ? report.replicas : report.slotless_masters;
      if (others.size() < cluster_replicas_max) others.push_back(std::move(server));
    }
  }
  std::ranges::sort(reply.node_ids);
  std::ranges::sort(masters);
  if (reply.from == 0 || std::ranges::adjacent_find(masters) != masters.end()) return {};
  std::string list;
  for (const std::string_view id : masters) list.append(id).append(1, ' ');
  reply.masters = core::hash_of(list);
  reply.witnesses = masters.size();
  return report;
}

}  // namespace redlock::protocol
