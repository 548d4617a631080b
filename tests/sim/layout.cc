// Builds the servers of each topology.

#include "sim/layout.h"

#include <numeric>

namespace redlock::sim {

void layout::add_servers(const server::script_observer& on_script) {
  using enum deployment_kind;
  const deployment_kind kind = run_.profile.deployment();
  if (kind == whole_cluster) {
    sets_.emplace_back(run_, servers_, core::slots_per_lane, 0, on_script);
  }
  for (core::node_id vote = 0; vote < votes() && kind != whole_cluster; ++vote) {
    if (kind == standalone) {
      servers_.emplace_back(run_, vote, on_script);
    } else {
      const bool is_cluster = vote == 0 && (kind == cluster_as_node || kind == mixed);
      sets_.emplace_back(run_, servers_, is_cluster ? 1 : 0, vote, on_script);
    }
  }
  for (replicated_set& set : sets_) {
    if (!run_.random.of_1000(run_.profile.young)) set.write_old_markers();
  }
}

std::size_t layout::votes() const noexcept {
  return static_cast<std::size_t>(run_.profile.nodes + (run_.profile.rollouts != 0 ? 2 : 0));
}

node_list layout::draw_node_list() {
  const knob_value count = run_.profile.nodes;
  node_list nodes(static_cast<std::size_t>(count));
  std::iota(nodes.begin(), nodes.end(), core::node_id{0});
  if (!run_.profile.has_duplicate_node()) return nodes;
  const knob_value twin = run_.random.upto(count - 1);
  nodes[static_cast<std::size_t>(twin)] =
      static_cast<core::node_id>((twin + 1 + run_.random.upto(count - 2)) % count);
  return nodes;
}

std::vector<endpoint> layout::endpoints(const node_list& nodes, machine& client) const {
  const fault_profile& p = run_.profile;
  if (p.deployment() == deployment_kind::whole_cluster) return {sets_.front().as_endpoint()};
  std::vector<endpoint> all;
  for (const core::node_id vote : nodes) {
    if (sets_.empty()) {
      all.push_back(endpoint_of(vote, all.size()));
      all.back().durable = p.durable != 0;
    } else if (p.one_name != 0 && !sets_[vote].is_cluster()) {
      all.push_back(sets_[vote].behind_one_name(client));
    } else {
      all.push_back(sets_[vote].as_endpoint());
    }
  }
  return all;
}

core::node_id layout::master_of(std::size_t key, core::node_id vote) const {
  if (sets_.empty()) return vote;
  const replicated_set& set = sets_[set_index(vote)];
  return set.master_of(set.shard_of(key, vote)).id;
}

bool layout::is_settled(core::node_id vote) const {
  return sets_.empty() || sets_[set_index(vote)].is_settled();
}

replicated_set* layout::set_of(const server& s) {
  return sets_.empty() ? nullptr : &sets_[set_index(s.first_vote())];
}

server& layout::draw_server() {
  if (sets_.empty() || run_.random.of_1000(300)) {
    return servers_[static_cast<std::size_t>(run_.random.upto(std::ssize(servers_) - 1))];
  }
  const knob_value vote = run_.random.upto(static_cast<knob_value>(votes()) - 1);
  return servers_[master_of(0, static_cast<core::node_id>(vote))];
}

}  // namespace redlock::sim
