// diagnosis: what speaks against a set of nodes, from what they say of themselves. No I/O.

#ifndef REDLOCK_TOOLS_DIAGNOSIS_H
#define REDLOCK_TOOLS_DIAGNOSIS_H

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redlock::tool {

// Something that an ACL denies.
struct denial {
  std::string rule;     // what ACL SETUSER has to give: "+get"
  std::string purpose;  // what locks lack without it: "wait in turn"; empty: everything
};

// Empty where the node did not tell, or did not let us ask.
struct node_report {
  std::string node;                           // endpoint::name()
  std::string client;                         // how to reach it: "redis-cli -h 10.0.0.1 -p 6379"
  std::string host;                           // its IP address
  std::string error;                          // why it could not be asked
  std::map<std::string, std::string> info;    // INFO
  std::map<std::string, std::string> config;  // CONFIG GET
  std::optional<std::chrono::nanoseconds> clock_ahead;  // of this machine's
  std::string user = "default";
  std::vector<denial> denials;
  std::vector<std::string> failures;  // errors that no healthy node replies
  bool is_declared_durable = false;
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
  std::string fix;  // may be empty
};

// Those about one node first, in the order of the nodes. `max_ttl` is options::max_ttl.
[[nodiscard]] std::vector<finding> diagnose(const std::vector<node_report>& all,
                                            std::chrono::nanoseconds max_ttl = std::chrono::minutes{
                                                1});

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_DIAGNOSIS_H
