// deployment: one Sentinel group or cluster of the node list. It points each vote at the session of
// its owner, and has the markers read and written. core::directory and core::vote_guard decide
// which votes count (rules V).

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H

#include <string>
#include <vector>

#include "client/topology/witness_group.h"
#include "client/transport/node_session.h"

namespace redlock::client {

// Thread safety: the loop thread. It must live until the loop is closed.
class deployment final : public vote_owner, private timer, private witness_group::listener {
 public:
  class host {
   public:
    virtual node_session& add_session(std::size_t entry, vote_owner& owner) = 0;
    virtual void on_votes_changed(core::time_point now) noexcept = 0;

   protected:
    ~host() = default;
  };

  struct vote {
    core::vote_guard guard;
    node_session* session = nullptr;  // without an address, if no owner is known
    bool is_discovering = true;       // commands wait: at the start, and after a pause
    bool awaits_marker = false;
    std::string marker_error = {};  // of the latest task
  };

  deployment(scheduler& loop, const settings& config, const core::server_table& servers, host& h,
             std::size_t entry);

  void set_first_session(node_session& s);  // before any other call but names()
  void start(core::time_point now) noexcept;
  void stop() noexcept;
  void on_servers_changed(core::time_point now) noexcept { update_soon(now); }

  [[nodiscard]] std::span<const vote_names> names() const noexcept override { return names_; }
  [[nodiscard]] const vote& vote_at(core::vote_id v) const noexcept { return votes_[v]; }
  // More about a guard than its reason says; may be empty.
  [[nodiscard]] std::string explain(core::vote_id v, owner_guard why) const;

 private:
  void update_soon(core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;
  void assign_sessions(core::time_point now) noexcept;
  void start_task(core::vote_id v, core::time_point now) noexcept;
  [[nodiscard]] bool is_discovered(const vote& v, core::time_point now) const noexcept;
  [[nodiscard]] protocol::refusal why_no_address(core::vote_id v) const;
  [[nodiscard]] core::server_identity server_of(const vote& v) const noexcept {
    return servers_.identity(v.session->id());
  }

  void on_witnesses_changed(core::time_point now) noexcept override { update_soon(now); }
  void on_paused(core::time_point now) noexcept override;

  // vote_owner
  [[nodiscard]] std::optional<node_warning> warning() const override {
    return witnesses_.search().warning();
  }
  bool on_marker(const node_session& from, core::vote_id v, const std::optional<core::marker>& read,
                 const core::clock_sample& s) noexcept override;
  void on_marker_error(core::vote_id v, std::string_view text,
                       core::time_point now) noexcept override;
  void on_redirected(core::time_point now) noexcept override { witnesses_.poll_soon(now); }

  scheduler& scheduler_;
  const settings& settings_;
  const core::server_table& servers_;
  host& host_;
  const std::size_t entry_;
  witness_group witnesses_{scheduler_, settings_, entry_, *this};
  std::vector<vote_names> names_;
  std::vector<vote> votes_;
  std::vector<node_session*> sessions_;  // unused ones are kept for reuse
  bool is_running_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_DEPLOYMENT_H
