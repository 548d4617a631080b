// A Sentinel goes back if it restarts from an outdated file. Most cluster nodes go back if a
// PONG that a replica sent before its promotion arrives after it.

#include "diagnostics/witness_memory.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <stdexcept>

#include "diagnostics/deployment_diagnosis.h"
#include "diagnostics/each_node.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

struct save_attempt {
  bool has_failed = false;
  std::string doubt = {};  // why the attempt shows nothing
};

// HELLO needs no permission, unlike INFO.
save_attempt try_to_save(const options& o, std::size_t entry, const server_address& at) {
  try {
    detail::node_connection to(o, entry, detail::server_role::witness, at);
    const reply hello = to.ask({words{"HELLO", "2"}}).front();
    if (hello.is == reply::type::error) return {.doubt = hello.text};
    if (version_in(pairs_of(hello)["version"]) < std::pair{7, 0})
      return {.doubt = "before Redis 7.0, only the log shows a failed write"};
    const reply said = to.ask({words{"SENTINEL", "FLUSHCONFIG"}}).front();
    if (said.is != reply::type::error) return {};
    if (said.text.contains("Failed to save")) return {.has_failed = true};
    return {.doubt = said.text.starts_with("NOPERM")
                         ? "to check that, the user needs +sentinel|flushconfig"
                         : said.text};
  } catch (const std::runtime_error& why) {
    return {.doubt = why.what()};
  }
}

findings_and_notes check_sentinels(const options& o, std::size_t entry, const topology_poll& s,
                                   bool may_rewrite) {
  std::vector<server_address> all;
  for (const auto* const some : {&s.witnesses, &s.discovered}) {
    for (const witness_report& w : *some) {
      if (w.error.empty()) all.push_back(w.at);
    }
  }
  std::vector<save_attempt> attempts(
      all.size(), {.doubt = "--rewrite-sentinel-files checks it; see docs/access.md"});
  if (may_rewrite) {
    in_parallel(all.size(), [&](std::size_t i) { attempts[i] = try_to_save(o, entry, all[i]); });
  }

  findings_and_notes result;
  std::map<std::string, std::vector<std::string>> by_doubt;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!attempts[i].doubt.empty()) by_doubt[attempts[i].doubt].push_back(all[i].name());
    if (!attempts[i].has_failed) continue;
    result.findings.push_back(
        {severity::unsafe, "sentinel_file", all[i].name(),
         "cannot save its configuration file: after a restart, it can name a replaced master",
         "likely causes: a directory that it may not write to, a file that is mounted without its "
         "directory, a full disk"});
  }
  for (const auto& [doubt, names] : by_doubt) {
    result.notes += printable(fmt::format(
        "Note: each Sentinel must be able to save its configuration file. That is unknown for {}: "
        "{}.",
        fmt::join(names, ", "), doubt));
    result.notes += '\n';
  }
  return result;
}

bool may_heed_late_pong(const options& o, std::size_t entry, const server_address& at,
                        const std::string& name) {
  try {
    detail::node_connection to(o, entry, detail::server_role::witness, at, name);
    return heeds_late_pong(fields_of(to.ask({words{"INFO", "server"}}).front()));
  } catch (const std::runtime_error&) {
    return false;
  }
}

// A replica is a witness after the next failover.
findings_and_notes check_cluster(const options& o, std::size_t entry, const topology_poll& s) {
  std::vector<server_address> all;
  for (const witness_report& w : s.witnesses) {
    if (w.error.empty()) all.push_back(w.at);
  }
  for (const detail::announcement& r : s.table.replicas) {
    if (std::ranges::count(all, r.addresses.front()) == 0) all.push_back(r.addresses.front());
  }
  std::vector<std::string> old(all.size());
  in_parallel(all.size(), [&](std::size_t i) {
    const detail::announcement* const known = announcement_at(s, all[i]);
    const std::string name = known != nullptr ? known->name.host : "";
    if (may_heed_late_pong(o, entry, all[i], name)) old[i] = all[i].name();
  });
  std::erase(old, "");
  if (old.empty()) return {};
  const std::string note = fmt::format(
      "Note: in {}, a late message can undo a failover, and give a lock two holders. Only Valkey "
      "9.1 or later is known to prevent that. Other versions run on {}.",
      o.nodes[entry].name(), fmt::join(old, ", "));
  return {{}, printable(note) + '\n'};
}

}  // namespace

findings_and_notes diagnose_witness_memory(const options& o, std::size_t entry,
                                           const topology_poll& s, bool may_rewrite) {
  if (o.nodes[entry].topology == topology::standalone) return {};
  const bool is_cluster = o.nodes[entry].topology == topology::cluster;
  return is_cluster ? check_cluster(o, entry, s) : check_sentinels(o, entry, s, may_rewrite);
}

}  // namespace redlock::tool
