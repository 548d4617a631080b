#include "bench/cluster_pairs.h"

#include "bench/entrant.h"
#include "bench/redlock_client.h"
#include "tests/support/cluster.h"

namespace redlock::bench {

void measure_cluster_pairs(benchmark::State& state, std::size_t in_flight) {
  live::masters standalone(3);
  live::cluster three({.shards = 3});
  live::cluster six({.shards = 6});
  // With one in flight, a single name would use only three of the six shards.
  const errand over_all_lanes{.names = 64};
  std::vector<entrant> all;
  all.emplace_back("standalone", standalone,
                   std::make_unique<loop_client>(standalone.options(), over_all_lanes));
  for (auto [name, shards] : {std::pair("three_shards", &three), std::pair("six_shards", &six)}) {
    shards->skip_guard();
    options o = standalone.options();
    o.nodes = {shards->uri(3)};
    server_list servers;
    for (live::member& master : *shards) servers.push_back(master.operator->());
    all.emplace_back(name, servers, std::make_unique<loop_client>(o, over_all_lanes));
  }
  run_in_turns(state, all, in_flight);
}

}  // namespace redlock::bench
