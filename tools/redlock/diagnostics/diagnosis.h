// diagnosis: what speaks against a set of nodes, from what they say of themselves. No I/O.

#ifndef REDLOCK_TOOLS_DIAGNOSIS_H
#define REDLOCK_TOOLS_DIAGNOSIS_H

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "diagnostics/client_view.h"
#include "diagnostics/remedies.h"
#include "platform/certificate_dates.h"

namespace redlock::tool {

// Something that an ACL denies.
struct denial {
  std::string rule;     // what ACL SETUSER has to give: "+get"
  std::string purpose;  // what locks lack without it: "wait in turn"; empty: everything
};

// Purposes for which several commands are needed.
namespace purpose {
inline constexpr const char* share = "share locks";
inline constexpr const char* queue = "wait in turn";
inline constexpr const char* watch = "keep a master's votes when it imports a slot";
inline constexpr const char* name = "name its connections";
}  // namespace purpose

inline constexpr const char* full_coverage_setting = "cluster-require-full-coverage";
inline constexpr const char* no_failover_setting = "cluster-replica-no-failover";

// Empty where the node did not tell, or did not let us ask.
struct node_report {
  std::string node;  // voting_server::name
  redlock::topology topology = redlock::topology::standalone;
  std::string client;    // how to reach it: "redis-cli -h 10.0.0.1 -p 6379"; empty without a master
  std::string host;      // its IP address
  std::string error;     // why it could not be asked
  node_trouble cause{};  // of that error, or of a write without a reply
  std::map<std::string, std::string> info;              // INFO
  std::map<std::string, std::string> config;            // CONFIG GET
  std::optional<std::chrono::nanoseconds> clock_ahead;  // of this machine's
  std::string user = "default";
  std::vector<denial> denials;
  std::vector<std::string> failures;          // errors that no healthy node replies
  std::map<std::string, std::string> limits;  // errors that cost only one purpose (see denial)
  std::vector<std::string> deviations;        // behaviours that the scripts need, and it lacks
  std::string sharding;                       // the evidence that it is sharded
  std::chrono::nanoseconds round_trip{0};
  std::vector<std::string> flushes;  // those of FLUSHALL and FLUSHDB that it has run
  bool is_declared_durable = false;
  platform::tls_dates certificates = {};
};

enum class severity {
  unsafe,  // locks may be lost, or the node cannot be used
  weak,    // safe, but locks may be missing when they are needed
};

struct finding {
  tool::severity severity;
  std::string name;  // "eviction": for programs
  std::string node;  // empty: it is about all together
  std::string what;
  std::string fix;                      // may be empty
  std::vector<std::string> steps = {};  // the node lists that `fix` refers to
};

struct findings_and_notes {
  std::vector<finding> findings;
  std::string notes;  // printable lines, each with its line end; they change no exit code
};

// Rounded up, as findings show a duration.
[[nodiscard]] inline std::int64_t whole_seconds(std::chrono::nanoseconds t) {
  return std::chrono::ceil<std::chrono::seconds>(t).count();
}

// The finding for a node whose URI has restart_guard=0.
[[nodiscard]] finding restart_guard_finding(const std::string& node);

// The finding for a server whose INFO shows another maxmemory-policy than noeviction. `is_guarded`
// is true if clients would notice its evictions.
[[nodiscard]] finding eviction_finding(const std::map<std::string, std::string>& info,
                                       const std::string& client, bool is_guarded);

// The finding for a server that cannot be asked. `announced`: how a witness has named it, or null.
[[nodiscard]] finding connection_finding(const std::string& error, node_trouble cause,
                                         const contact& to, const detail::announcement* announced);

// Those about one node first, in the order of the nodes. A node's findings begin with the reason
// why it has no vote. Which nodes vote, and whether there are new locks, is taken from `client`,
// which has the options `o`. REQUIRES: `all` and `client.nodes` follow `map.servers`.
[[nodiscard]] std::vector<finding> diagnose(const std::vector<node_report>& all,
                                            const vote_map& map, const client_view& client,
                                            const options& o);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_DIAGNOSIS_H
