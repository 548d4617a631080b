// Surveys of Sentinel groups and clusters, without servers.

#ifndef REDLOCK_TESTS_TOOL_FAKE_SURVEY_H
#define REDLOCK_TESTS_TOOL_FAKE_SURVEY_H

#include <string>

#include "core/safety/lanes.h"
#include "diagnostics/topology_poll.h"

namespace redlock::tool {

inline server_address fake_master(std::size_t i) { return {"m" + std::to_string(i), 6379}; }

inline endpoint fake_cluster(std::size_t votes) {
  return "redis+cluster://m0?votes=" + std::to_string(votes);
}

inline endpoint fake_group() { return "redis+sentinel://s0?addr=s1:26379&addr=s2:26379&master=g"; }

// The masters m0, m1 and so on divide the slots evenly.
inline topology_poll cluster_survey(std::size_t masters, std::size_t votes = 3) {
  topology_poll s;
  for (std::size_t i = 0; i < masters; ++i) {
    s.table.masters.push_back(fake_master(i));
    s.witnesses.push_back({fake_master(i)});
  }
  for (const core::hash_slot& slot : core::voting_slots(votes)) {
    s.table.owners.push_back(fake_master(slot.number * masters / 16'384));
  }
  return s;
}

// All listed Sentinels answer, and know no others.
inline topology_poll group_survey(const endpoint& e) {
  topology_poll s;
  s.table.owners = {{"master", 6379}};
  for (const server_address& at : listed_addresses(e)) {
    s.witnesses.push_back(
        {.at = at, .sentinel_id = at.host, .sentinels_known = e.more_addresses.size() + 1});
  }
  return s;
}

}  // namespace redlock::tool

#endif  // REDLOCK_TESTS_TOOL_FAKE_SURVEY_H
