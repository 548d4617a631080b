// The ACLs that the manual gives for Sentinel groups and clusters, applied to a test's servers.

#ifndef REDLOCK_LIVE_DEPLOYMENT_ACL_H
#define REDLOCK_LIVE_DEPLOYMENT_ACL_H

#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "redlock/options.h"
#include "support/cluster.h"
#include "support/documented_rights.h"
#include "support/locations.h"
#include "support/sentinel_group.h"

namespace redlock::live {

// The words of the first code block after the line that contains `introduction`, without quotes.
inline std::vector<std::string> documented_block(const std::string& introduction) {
  std::ifstream manual(source_path("docs/access.md"));
  std::string line;
  while (std::getline(manual, line) && line.find(introduction) == std::string::npos) {
  }
  while (std::getline(manual, line) && !line.starts_with("    ")) {
  }
  std::vector<std::string> words;
  do {
    std::erase_if(line, [](char c) { return c == '\'' || c == '\\'; });
    std::istringstream in(line);
    for (std::string word; in >> word;) words.push_back(word);
  } while (std::getline(manual, line) && line.starts_with("    "));
  if (words.empty()) throw std::runtime_error("the manual lacks: " + introduction);
  return words;
}

// Creates or resets the user "locker", with the password "secret".
inline void add_locker(const redis_server& server, const std::vector<std::string>& more = {}) {
  std::vector<std::string> words = documented_rights();
  words.insert(words.begin(), {"ACL", "SETUSER", "locker", "reset"});
  words.insert(words.end(), more.begin(), more.end());
  server.require(words);
}

inline endpoint as_locker(const std::string& uri) {
  endpoint node(uri);
  node.username = "locker";
  node.password = "secret";
  return node;
}

// These create the documented users, and return an endpoint that logs in with them.
inline endpoint with_documented_acl(cluster& nodes, int votes) {
  for (member& node : nodes) add_locker(*node, documented_block("In a cluster, add these"));
  return as_locker(nodes.uri(votes));
}

inline endpoint with_documented_acl(sentinel_group& group) {
  for (member& server : group.servers()) add_locker(*server);
  std::vector<std::string> words = documented_block("on each Sentinel:");
  words.erase(words.begin(), words.begin() + 3);  // redis-cli -p PORT
  for (const member& sentinel : group.sentinels()) sentinel->require(words);
  endpoint node = as_locker(group.uri());
  node.sentinel_username = "observer";
  node.sentinel_password = "secret";
  return node;
}

}  // namespace redlock::live

#endif  // REDLOCK_LIVE_DEPLOYMENT_ACL_H
