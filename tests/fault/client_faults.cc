// What befalls a client.

#include <cstdio>

#include "faults.h"

namespace redlock::fault {

std::vector<fault_kind> client_faults(ground& where) {
  std::vector<fault_kind> all = {
      {"client stopped", target::client, 6, 3000,
       [&where](std::size_t i) {
         where.clients[i].stop();
         return [&where, i] { where.clients[i].cont(); };
       }},
      {"client killed", target::client, 3, 1000,
       [&where](std::size_t i) {
         where.clients[i].kill();
         return [&where, i] { where.clients[i].restart(); };
       }},
      // The client forks as soon as it holds a lease.
      {"client forked", target::client, 3, 0,
       [&where](std::size_t i) {
         where.clients[i].written().must_fork = true;
         return [] {};
       },
       [&where](std::size_t i) { return !where.clients[i].written().must_fork; }},
  };
  if (!can_fork) {
    std::puts("Skipped: the fault \"client forked\", whose child ThreadSanitizer would abort.");
    all.pop_back();
  }
  return all;
}

}  // namespace redlock::fault
