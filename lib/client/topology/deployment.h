// deployment: one entry of the node list. It knows which server and key each of its votes has.
// standalone.cc, sentinel.cc and cluster.cc implement it, and no other class asks which it is.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H

#include <memory>

#include "client/topology/vote_checker.h"
#include "core/safety/node_table.h"

namespace redlock::client {

class node_session;

// Thread safety: the loop thread. It must live until the loop is closed.
class deployment {
 public:
  class host {
   public:
    virtual node_session& add_session(std::size_t entry) = 0;
    virtual void on_votes_changed(core::time_point now) noexcept = 0;  // route_of() may differ

   protected:
    ~host() = default;
  };
  struct services {
    scheduler& loop;
    const settings& config;
    const core::server_table& servers;
    host& pool;
    std::size_t entry;  // in the node list
  };
  struct route {
    node_session* session = nullptr;
    core::vote_id vote = 0;
    std::string_view tag = {};                // the hash tag of its keys (V2)
    const core::vote_guard* guard = nullptr;  // null if the vote cannot move to another server
    bool is_discovering = false;              // commands wait until its server is known
  };

  virtual ~deployment() = default;

  // These never change. The names are indexed by vote, and empty without markers.
  [[nodiscard]] virtual std::span<const vote_names> names() const noexcept { return {}; }
  [[nodiscard]] bool has_markers() const noexcept { return !names().empty(); }
  [[nodiscard]] bool has_slots() const noexcept { return has_markers() && !names()[0].tag.empty(); }

  virtual void set_first_session(node_session& s) = 0;  // before all of the following
  virtual void start(core::time_point now) noexcept = 0;
  virtual void stop() noexcept {}

  // `index` counts this entry's nodes in the lane.
  [[nodiscard]] virtual route route_of(core::lane_id lane, std::size_t index) const noexcept = 0;
  // The ID by which witnesses name this server; 0 without witnesses.
  [[nodiscard]] virtual std::uint64_t id_of(const protocol::identity& server) const noexcept = 0;
  // False if the witnesses name only other servers for the votes of this session.
  [[nodiscard]] virtual bool expects(const node_session& /*s*/,
                                     std::uint64_t /*server*/) const noexcept {
    return true;
  }
  // More about a guard than its reason says; may be empty.
  [[nodiscard]] virtual std::string explain(core::vote_id v,
                                            const core::guard::standing& standing) const = 0;
  // Applies to each of its masters.
  [[nodiscard]] virtual std::optional<node_warning> warning() const { return {}; }

  virtual void on_servers_changed(core::time_point /*now*/) noexcept {}
  virtual void on_redirected(core::time_point /*now*/) noexcept {}  // V8
  // Returns true if the votes that preceded this marker count (V4, V5).
  virtual bool on_marker(const node_session& /*from*/, core::vote_id /*v*/,
                         const std::optional<core::marker>& /*read*/,
                         const core::clock_sample& /*s*/) noexcept {
    return false;
  }
  // The marker could not be read or written.
  virtual void on_marker_error(core::vote_id /*v*/, std::string_view /*text*/,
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
