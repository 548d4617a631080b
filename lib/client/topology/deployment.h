// deployment: one entry of the node list. It knows which server and key each of its votes has.
// standalone.cc, sentinel.cc and cluster.cc implement it, and no other class asks which it is.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H

#include <memory>

#include "client/topology/vote_checker.h"
#include "core/safety/node_table.h"

namespace redlock::client {

class master_link;

// The node_pool, as its links and deployments see it. It decides everything that concerns more than
// one server.
class pool_listener {
 public:
  // ---- Called by a master_link ----

  // Carries out what a change of the server table requires.
  virtual void apply(const core::server_table::effects& e, core::time_point now) noexcept = 0;
  // The link's queue_state() has changed.
  virtual void on_queues_changed(core::time_point now) noexcept = 0;
  // The link's status() has changed.
  virtual void publish(const master_link& s) = 0;
  // Decides whether this link may use the server that it has reached, and disconnects the links
  // that must give way, so that no server votes twice (D1). `tries` counts its failed connections
  // in a row.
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

// Thread safety: the loop thread. It must live until the loop is closed.
class deployment {
 public:
  struct services {
    loop_context& loop;
    const settings& config;
    const core::server_table& servers;
    pool_listener& pool;
    std::size_t entry;  // in the node list
  };
  struct route {
    master_link* link = nullptr;
    core::voter_id voter = 0;
    std::string_view tag = {};                 // the hash tag of its keys (V2)
    const core::voter_guard* guard = nullptr;  // null if the vote cannot move to another server
    bool is_discovering = false;               // commands wait until its server is known
  };

  virtual ~deployment() = default;

  // These never change. The names are indexed by vote, and empty without markers.
  [[nodiscard]] virtual std::span<const voter_names> names() const noexcept { return {}; }
  [[nodiscard]] bool has_markers() const noexcept { return !names().empty(); }
  [[nodiscard]] bool has_slots() const noexcept { return has_markers() && !names()[0].tag.empty(); }

  virtual void set_first_link(master_link& s) = 0;  // before all of the following
  virtual void start(core::time_point now) noexcept = 0;
  virtual void stop() noexcept {}

  // `index` counts this entry's nodes in the lane.
  [[nodiscard]] virtual route route_of(core::lane_id lane, std::size_t index) const noexcept = 0;
  // The ID by which witnesses name this server; 0 without witnesses.
  [[nodiscard]] virtual std::uint64_t id_of(const protocol::identity& server) const noexcept = 0;
  // False if the witnesses name only other servers for the votes of this session.
  [[nodiscard]] virtual bool expects(const master_link& /*s*/,
                                     std::uint64_t /*server*/) const noexcept {
    return true;
  }
  // More about a guard than its reason says; may be empty.
  [[nodiscard]] virtual std::string explain(core::voter_id v,
                                            const core::guard::status& status) const = 0;
  // Applies to each of its masters.
  [[nodiscard]] virtual std::optional<node_warning> warning() const { return {}; }

  virtual void on_servers_changed(core::time_point /*now*/) noexcept {}
  virtual void on_redirected(core::time_point /*now*/) noexcept {}  // V8
  // Returns true if the votes that preceded this marker count (V4, V5).
  virtual bool on_marker(const master_link& /*from*/, core::voter_id /*v*/,
                         const std::optional<core::marker>& /*read*/,
                         const core::clock_sample& /*s*/) noexcept {
    return false;
  }
  // The marker could not be read or written.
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
