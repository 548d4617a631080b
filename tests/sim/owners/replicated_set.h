// replicated_set: a simulated Sentinel group or cluster. Its configurations form one sequence,
// which each server learns in order and at its own pace. A master that lags keeps serving its old
// slots. The Sentinels do not follow that sequence; class sentinel_group simulates them.

#ifndef REDLOCK_TESTS_SIM_OWNERS_REPLICATED_SET_H
#define REDLOCK_TESTS_SIM_OWNERS_REPLICATED_SET_H

#include <array>
#include <optional>
#include <vector>

#include "core/safety/lanes.h"
#include "sim/machine.h"
#include "sim/owners/sentinel_group.h"

namespace redlock::sim {

class replicated_set {
 public:
  // Appends the set's servers to `servers`. `votes` is a cluster's number of nodes, or 0 for a
  // Sentinel group.
  replicated_set(
      run_state& run, server_list& servers, std::size_t votes, core::node_id first_vote = 0,
      const server::script_observer& on_script = [](const server&, const script_run&) {});
  replicated_set(const replicated_set&) = delete;
  replicated_set& operator=(const replicated_set&) = delete;

  [[nodiscard]] endpoint as_endpoint() const;
  // Returns an endpoint with one host name for all Sentinels (V10). On `client`, that name then
  // resolves to one Sentinel or to all.
  [[nodiscard]] endpoint behind_one_name(machine& client) const;
  [[nodiscard]] bool is_cluster() const noexcept { return votes_ != 0; }
  [[nodiscard]] std::size_t shard_of(std::size_t key, core::node_id vote) const;
  // Returns the shard that a fault on `s` should hit. If `s` is a master with slots, that is its
  // own shard. Otherwise it is a random shard among those that vote on the first resource.
  [[nodiscard]] std::size_t shard_near(const server& s);
  [[nodiscard]] server& draw_member() {
    return members_[static_cast<std::size_t>(run_.random.upto(std::ssize(members_) - 1))].host;
  }
  [[nodiscard]] server& master_of(std::size_t shard) const;
  [[nodiscard]] bool is_replica(const server& s) const { return members_[index_of(s)].is_replica; }
  [[nodiscard]] bool is_sentinel(const server& s) const { return sentinels_ && index_of(s) >= 2; }
  [[nodiscard]] bool leads_failover(const server& s) const {
    return sentinels_ && sentinels_->is_leader(s);
  }
  // True if a new failover or migration would not overlap the previous change. That requires that
  // every witness has seen that change, and that the old master has rejoined.
  [[nodiscard]] bool is_ready_for_change() const;
  // True if `s` is a master with slots whose replica can be promoted. The replica must be running,
  // and must have been a replica for at least a second.
  [[nodiscard]] bool has_heir(const server& s) const;
  // True if all servers have known the latest configuration for a witness window.
  [[nodiscard]] bool is_settled() const;

  // Writes markers that are long past their guard, so that no client has to wait at the start (V7).
  void write_old_markers();

  // Promotes the shard's other server, and returns it. Returns null if that would change the list
  // of masters again before all servers know of the last change.
  server* fail_over(std::size_t shard);
  // Does one maintenance step that loses no key: gives a master its first replica, moves slots to
  // another shard, resets the Sentinels, or raises their epoch.
  void maintain(std::size_t shard);
  // Starts a slot migration that will complete, unless the drawn move is not allowed. REQUIRES: a
  // cluster.
  void migrate();
  // Copies the master's keys. A later failover may promote a replica that has only this copy.
  void replicate(std::size_t shard) { lagging_.at(shard) = master_of(shard).keys(); }
  void on_restarted(const server& s);
  // Makes reads of a marker fail until `until`, while votes still succeed.
  void hide_markers(real until) { hides_markers_until_ = until; }
  // Keeps the leader of the next failover from ending it before `until`. REQUIRES: a Sentinel
  // group.
  void stall_syncs(real until) { sentinels_->stall_syncs(until); }
  // Keeps the server from learning of new configurations until `until`.
  void freeze(const server& s, real until);

 private:
  struct master {
    std::size_t side = 0;  // Which of the shard's two servers is the master.
    std::uint64_t epoch = 0;
  };
  struct configuration {
    std::vector<master> masters;                           // By shard.
    std::array<std::size_t, core::voters_max> shard_of{};  // By slot.
  };
  struct member {
    server& host;
    // The index in `history_` of the latest configuration that this server knows.
    std::size_t view = 0;
    real frozen_until = 0;
    real imports_from = 0;  // This server receives no slot before this time.
    bool is_replica = false;
    real promotable_from = 0;
  };

  [[nodiscard]] std::size_t index_of(std::size_t shard, const configuration& c) const noexcept {
    return 2 * shard + c.masters.at(shard).side;
  }
  [[nodiscard]] std::size_t index_of(const server& s) const noexcept {
    return s.id - members_.front().host.id;
  }
  // Returns the resource's slot for the node at `position` among the nodes of this set.
  [[nodiscard]] std::size_t slot_of(std::size_t key, std::size_t position) const;
  [[nodiscard]] key_names names_of_keys() const;
  [[nodiscard]] ns window() const noexcept {
    return run_.profile.witness_window_ms * ms * 101 / 100;
  }
  [[nodiscard]] std::size_t draw_slot();
  [[nodiscard]] std::vector<std::size_t> masters_with_slots(const configuration& c) const;
  [[nodiscard]] bool keeps_lists_close(const configuration& next) const;
  [[nodiscard]] std::uint64_t highest_epoch() const;
  void publish(configuration next);
  void learn(std::size_t i, std::size_t version);
  // Draws a shard to receive the slot, and returns the new configuration, or nothing if that move
  // is not allowed.
  [[nodiscard]] std::optional<configuration> draw_move(std::size_t slot);
  void move_slots(std::size_t slot, configuration next);

  [[nodiscard]] std::optional<testing::resp_value> answer(std::size_t i,
                                                          testing::command_words words);
  [[nodiscard]] std::optional<testing::resp_value> route(std::size_t i,
                                                         testing::command_words words);
  [[nodiscard]] std::string cluster_nodes(std::size_t i) const;

  run_state& run_;
  const std::size_t votes_;
  const std::vector<core::hash_slot> slots_ = core::voting_slots(core::slots_per_lane);
  std::vector<member> members_;  // Two for each shard, and then the Sentinels.
  std::vector<configuration> history_;
  std::optional<sentinel_group> sentinels_;
  std::vector<testing::keyspace> lagging_;  // By shard: the keys at the last replicate().
  std::optional<std::size_t> migrating_;    // The slot that is being migrated.
  real hides_markers_until_ = 0;
  real settles_at_ = 0;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_REPLICATED_SET_H
