#include "partition.h"

#include <limits>
#include <sstream>
#include <string>

namespace redlock::fault {

partition::partition(side one, side other) {
  for (const side* part : {&one, &other}) {
    std::set<live::loopback_host> outsiders;
    for (unsigned host = 0; host <= std::numeric_limits<live::loopback_host>::max(); ++host) {
      outsiders.insert(static_cast<live::loopback_host>(host));
    }
    for (const live::loopback_host host : part->clients) outsiders.erase(host);
    for (const live::member* server : part->servers) outsiders.erase(server->host());
    for (live::member* server : part->servers) {
      server->block(outsiders);
      servers_.push_back(server);
    }
  }
}

partition::~partition() {
  for (live::member* server : servers_) server->block({});
}

// Proxies connect from 127.0.0.1, and all other processes from addresses of their own.
testing::AssertionResult partition::is_tight() const {
  for (const live::member* server : servers_) {
    std::istringstream connections((*server)->require({"CLIENT", "LIST"}).text);
    for (std::string line; std::getline(connections, line);) {
      const bool is_tcp = line.find(" addr=127.") != std::string::npos;
      if (is_tcp && line.find(" addr=127.0.0.1:") == std::string::npos) {
        return testing::AssertionFailure() << server->address() << " is reached by " << line;
      }
    }
  }
  return testing::AssertionSuccess();
}

}  // namespace redlock::fault
