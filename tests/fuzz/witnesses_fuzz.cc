// witnesses: any reply of a Sentinel or a cluster node is either refused or within the limits, and
// no single reply confirms an owner among several witnesses.

#include <hiredis/hiredis.h>

#include <algorithm>

#include "fuzz/target.h"
#include "protocol/reader.h"
#include "protocol/stored_format.h"
#include "protocol/witnesses.h"

namespace redlock::fuzz {
namespace {

void look_at(protocol::topology_report report, std::size_t votes, bool is_cluster) {
  must(report.reply.terms.size() == votes, "a term for each vote");
  must(report.masters.size() <= protocol::cluster_masters_max, "a limit on masters");
  must(report.replicas.size() <= protocol::cluster_replicas_max, "a limit on replicas");
  for (const protocol::announced_server& m : report.masters) {
    const std::string& host = m.address.host;
    must(host.size() < 256 && host.empty() == (m.address.port == 0), "an address or none");
    must(std::ranges::all_of(host, [](char c) { return c > ' ' && c <= '~'; }), "a plain host");
  }
  if (!is_cluster) report.reply.witnesses = 3;
  const bool is_alone = report.reply.witnesses == 1;
  core::directory owners(votes, std::chrono::seconds{3}, is_cluster);
  owners.on_reply(std::move(report.reply));
  owners.update({});
  for (core::voter_id v = 0; v < votes; ++v) {
    must(is_alone || owners.owner(v).confirmed_until == core::time_point{}, "no majority of one");
  }
}

}  // namespace
}  // namespace redlock::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace redlock;
  static const std::vector<core::hash_slot> slots = core::voting_slots(3);
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (auto report = protocol::read_cluster_nodes(text, slots, {"seed", 1})) {
    fuzz::look_at(*std::move(report), slots.size(), true);
  }
  if (const auto marker = protocol::read_marker(text)) {
    fuzz::must(marker->written >= core::milliseconds{0}, "a time since 1970");
  }
  protocol::reader replies;
  replies.allow_rows();
  replies.feed(text);
  while (const redisReply* const reply = replies.next()) {
    for (const protocol::sentinel_peer& p : protocol::read_sentinel_peers(*reply)) {
      fuzz::must(p.address.host.empty() == (p.address.port == 0), "a peer's address or none");
    }
    if (auto report = protocol::read_sentinel_master(*reply)) {
      fuzz::look_at(*std::move(report), 1, false);
    }
  }
  return 0;
}
