// node_pool: owns the links to all masters. It routes each command to a link by its lane and node,
// and keeps the server table and the lanes up to date.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_NODE_POOL_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_NODE_POOL_H

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "client/topology/deployment.h"
#include "client/topology/lane_nodes.h"

namespace redlock::client {

// Thread safety: the loop thread.
class node_pool final : private timer, private pool_listener {
 public:
  // Receives the changes that operations must know about.
  class listener {
   public:
    virtual void on_nodes_changed(std::span<const core::node_table::effects> by_lane,
                                  core::time_point now) noexcept = 0;
    virtual void on_queues_changed(core::time_point now) noexcept = 0;
    virtual void on_wakeup(core::node_id from, const protocol::wakeup_message& m,
                           core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  node_pool(loop_context& loop, const settings& config, status_cache& status);

  // The listener must live until stop().
  void start(listener& o, core::time_point now) noexcept;
  void on_closing() noexcept;
  void stop(core::time_point now) noexcept;

  // There is one lane, unless the node list has a cluster (V1).
  [[nodiscard]] std::size_t lane_count() const noexcept { return lanes_.size(); }
  // `key` includes the key prefix.
  [[nodiscard]] core::lane_id lane_of(std::string_view key) const noexcept {
    return lanes_.size() == 1 ? 0 : core::lane_of(key.substr(settings_.key_prefix.size()));
  }
  [[nodiscard]] const lane_nodes& lane(core::lane_id l) const noexcept { return lanes_[l]; }
  [[nodiscard]] const core::far_nodes& find_far_nodes(core::lane_id l,
                                                      core::time_point now) noexcept {
    return lanes_[l].find_far_nodes(now);
  }

  // send() and send_inspect() queue a command until the next flush(). REQUIRES: the node is up or
  // connecting. send() also accepts a hung node, and send_inspect() a reconnecting node.
  void send(core::lane_id l, sender& from, const core::command& c, core::time_point now);
  void send_inspect(core::lane_id l, sender& from, core::node_id n, inspect_kind kind,
                    core::time_point now);
  // Writes the queued commands of all links. Returns false if there was nothing to write.
  bool flush(core::time_point now) noexcept;

  // Gives these nodes of the key's lane the warning `lost_keys`.
  void on_lost_key(std::string_view key, core::node_set nodes, core::time_point now);

  // True if no connected server has commands left to answer. If suspects_early() is true, it is
  // enough that all busy servers are suspected and each lane has a quorum of idle nodes (A6).
  [[nodiscard]] bool is_idle() const noexcept;
  [[nodiscard]] bool suspects_early() const noexcept { return settings_.suspects_early(); }
  // Returns when all of `nodes` will be suspected, unless one answers first (A6). A node that is
  // still connecting counts as silent since `asked`.
  [[nodiscard]] core::time_point suspected_at(core::lane_id l, core::node_set nodes,
                                              core::time_point asked) const noexcept;
  // Returns the nodes of a lane that are up, except those that have owed a reply and sent nothing
  // for a node timeout.
  [[nodiscard]] core::node_set answering_nodes(core::lane_id l) const noexcept {
    return lanes_[l].answering(loop_.timeouts().now() - settings_.node_timeout);
  }
  // Returns the random ID that is part of the name of this client's wake-up channel.
  [[nodiscard]] const std::string& channel() const noexcept { return channel_; }

  // Returns the time on the servers' wall clocks, in microseconds since 1970 (F1). The result is
  // cached for one value of `now`, so that locks that are taken together get the same fence.
  [[nodiscard]] std::uint64_t servers_time(core::time_point now) noexcept;
  // Returns the estimated wall clock of one server, since 1970.
  [[nodiscard]] core::nanoseconds time_on(const master_link& s,
                                          core::time_point now) const noexcept {
    return now.time_since_epoch() + servers_.wall_ahead(s.id(), loop_.wall_ahead_of(now), now);
  }

 private:
  // A command that waits until the master of its node has been found, or has reconnected.
  struct deferred_command {
    sender* from;
    core::command command;
    core::lane_id lane;
    std::optional<inspect_kind> inspection = {};  // Empty for a lock command.
  };

  [[nodiscard]] bool may_wait(const deferred_command& p) const noexcept;
  void enqueue(const deferred_command& p);
  [[nodiscard]] std::vector<deferred_command> send_deferred();
  void update(const core::server_table::effects& e, core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;

  // Overrides of pool_listener.
  void apply(const core::server_table::effects& e, core::time_point now) noexcept override;
  void on_queues_changed(core::time_point now) noexcept override;
  void publish(const master_link& s) override;
  void publish_all() override;
  core::server_table::registration register_server(core::server_id s, std::uint32_t tries,
                                                   core::time_point now) noexcept override;
  const std::string& name_of(core::server_id s) const noexcept override {
    return links_[s]->name();
  }
  void on_wakeup(std::size_t entry, const protocol::wakeup_message& m,
                 core::time_point now) noexcept override;
  master_link& add_link(std::size_t entry) override;
  void on_routes_changed(core::time_point now) noexcept override { update({}, now); }

  loop_context& loop_;
  const settings& settings_;
  status_cache& status_;
  listener* listener_ = nullptr;
  core::server_table servers_;
  const master_link::services services_{loop_, settings_, status_, servers_, *this};
  std::vector<std::unique_ptr<deployment>> deployments_;  // One for each entry of the node list.
  // One for each server_id. Links are reused, but never removed.
  std::vector<std::unique_ptr<master_link>> links_;
  std::vector<lane_nodes> lanes_;
  // The next time at which a guard ends or an owner's confirmation expires, in any lane.
  core::time_point update_at_ = core::never;
  std::vector<deferred_command> deferred_;
  const std::string channel_;
  // True once any acquire has joined a queue, so that the links subscribe.
  bool has_waited_ = false;
  core::server_id write_first_ = 0;  // The link that the next flush() writes first.
  // When the first command after the last flush() was queued; `never` if none has been queued.
  core::time_point queued_since_ = core::never;
  core::time_point servers_time_at_{};  // The `now` for which servers_time_ was computed.
  std::uint64_t servers_time_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_NODE_POOL_H
