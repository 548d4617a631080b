// deployment: one entry of the node list. It decides which server and which key each of its nodes
// uses. standalone.cc, sentinel.cc and cluster.cc implement it, and no other class asks which kind
// of deployment it is dealing with.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H

#include <memory>

#include "client/topology/vote_checker.h"
#include "core/safety/node_table.h"

namespace redlock::client {

class master_link;

// The interface through which links and deployments call the node_pool. The pool decides everything
// that concerns more than one server.
class pool_listener {
 public:
  // ---- Called by a master_link ----

  // The server table has changed. The pool carries out the effects `e` of that change.
  virtual void apply(const core::server_table::effects& e, core::time_point now) noexcept = 0;
  // The link's queue_state() has changed.
  virtual void on_queues_changed(core::time_point now) noexcept = 0;
  // The link's status() has changed.
  virtual void publish(const master_link& s) = 0;
  // So has the number of voters in the metrics, although no operation is affected.
  virtual void publish_all() = 0;
  // Decides whether link `s` may use the server that it has reached. The pool may disconnect other
  // links to the same server, so that no server votes twice (D1). `tries` is the number of
  // connections of `s` that have failed in a row.
  virtual core::server_table::registration register_server(core::server_id s, std::uint32_t tries,
                                                           core::time_point now) noexcept = 0;
  [[nodiscard]] virtual const std::string& name_of(core::server_id s) const noexcept = 0;
  // A server of this entry of the node list has published a wake-up.
  virtual void on_wakeup(std::size_t entry, const protocol::wakeup_message& m,
                         core::time_point now) noexcept = 0;

  // ---- Called by a deployment ----

  // Creates a link for one more master of this entry of the node list.
  virtual master_link& add_link(std::size_t entry) = 0;
  // The deployment's route_of() may return something else now.
  virtual void on_routes_changed(core::time_point now) noexcept = 0;

 protected:
  ~pool_listener() = default;
};

// Thread safety: the loop thread. A deployment must live until the loop is closed.
class deployment {
 public:
  struct services {
    loop_context& loop;
    const settings& config;
    const core::server_table& servers;
    pool_listener& pool;
    std::size_t entry;  // The deployment's index in the node list.
  };
  // Where the commands for one voter go.
  struct route {
    master_link* link = nullptr;
    core::voter_id voter = 0;
    std::string_view tag = {};  // The hash tag for its keys; empty outside a cluster (V2).
    // Null for a standalone node, which never changes its server.
    const core::voter_guard* guard = nullptr;
    bool is_discovering = false;  // True while commands must wait for the search for its master.
  };

  virtual ~deployment() = default;

  // Returns the key names of each voter, which never change. A standalone node has no markers, and
  // returns an empty list.
  [[nodiscard]] virtual std::span<const voter_names> names() const noexcept { return {}; }
  [[nodiscard]] bool has_markers() const noexcept { return !names().empty(); }
  [[nodiscard]] bool has_slots() const noexcept { return has_markers() && !names()[0].tag.empty(); }

  // Gives the deployment its first link. This precedes all of the following calls.
  virtual void set_first_link(master_link& s) = 0;
  virtual void start(core::time_point now) noexcept = 0;
  virtual void stop() noexcept {}

  // Returns the route of this entry's `index`-th node in the lane.
  [[nodiscard]] virtual route route_of(core::lane_id lane, std::size_t index) const noexcept = 0;
  // Returns the hashed ID by which witnesses name this server; 0 for a standalone node.
  [[nodiscard]] virtual std::uint64_t id_of(const protocol::identity& server) const noexcept = 0;
  // True if link `s` may stay connected to the server with the ID `server`. This requires that at
  // least one of the link's voters is owned by that server, or has no known owner.
  [[nodiscard]] virtual bool expects(const master_link& /*s*/,
                                     std::uint64_t /*server*/) const noexcept {
    return true;
  }
  // Returns the trouble behind this voter's guard. Most guards have none.
  [[nodiscard]] virtual protocol::trouble explain(core::voter_id v,
                                                  const core::guard::status& status) const = 0;
  // Returns a warning that applies to all masters of this deployment, if there is one.
  [[nodiscard]] virtual std::optional<node_warning> warning() const { return {}; }

  virtual void on_servers_changed(core::time_point /*now*/) noexcept {}
  // A master has answered with MOVED or the like, so an owner may have changed (V8).
  virtual void on_redirected(core::time_point /*now*/) noexcept {}
  // Handles a marker that a link has read. Returns true if the votes that the server gave before
  // this read are valid (V4, V5).
  virtual bool on_marker(const master_link& /*from*/, core::voter_id /*v*/,
                         const std::optional<core::marker>& /*read*/,
                         const core::clock_sample& /*s*/) noexcept {
    return false;
  }
  // The voter's marker could not be read or written.
  virtual void on_marker_error(core::voter_id /*v*/, std::string_view /*text*/,
                               core::time_point /*now*/) noexcept {}
};

std::unique_ptr<deployment> make_standalone();
std::unique_ptr<deployment> make_sentinel(const deployment::services& with);
std::unique_ptr<deployment> make_cluster(const deployment::services& with);

inline std::unique_ptr<deployment> make_deployment(const deployment::services& with) {
  const topology kind = with.config.nodes[with.entry].topology;
  if (kind == topology::standalone) return make_standalone();
  return kind == topology::sentinel ? make_sentinel(with) : make_cluster(with);
}

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H
