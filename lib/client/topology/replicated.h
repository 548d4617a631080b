// replicated: the common base of a Sentinel group and a cluster. It assigns each voter a link to
// the master that the witnesses name, and tells that link when to read or write the voter's marker.
// core::directory and core::voter_guard decide which votes count (V3 to V15).

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_REPLICATED_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_REPLICATED_H

#include <string>
#include <vector>

#include "client/topology/master_link.h"
#include "client/topology/witness_group.h"

namespace redlock::client {

// Thread safety: the loop thread. The object must live until the loop is closed.
class replicated : public deployment, private timer, private witness_group::listener {
 protected:
  static constexpr const char* no_address = "its master announces no usable address";

  // Creates one voter for each of `slots`. `masters_witness` is true if the masters are themselves
  // the witnesses, as in a cluster.
  replicated(const services& with, std::span<const core::hash_slot> slots, bool masters_witness);

  [[nodiscard]] route route_of_voter(core::voter_id id) const noexcept {
    const voter& v = voters_[id];
    return {v.link, id, names_[id].tag, &v.guard, v.is_discovering};
  }
  [[nodiscard]] witness_group& witnesses() noexcept { return witnesses_; }
  [[nodiscard]] const witness_group& witnesses() const noexcept { return witnesses_; }
  [[nodiscard]] static std::string joined(const std::string& text, const char* separator,
                                          const std::string& more) {
    return more.empty() ? text : text + separator + more;
  }

 private:
  struct voter {
    core::voter_guard guard;
    // The link to the voter's owner. It is never null after the start. While no owner is known, the
    // link has no address.
    master_link* link = nullptr;
    // True while commands wait for the witnesses: at the start, and after a pause of the client.
    bool is_discovering = true;
    bool awaits_marker = false;     // True while a read of the marker is under way.
    std::string marker_error = {};  // The error of the latest read or write of the marker.
  };

  [[nodiscard]] virtual std::string why_no_master(core::voter_id v) const = 0;
  // Explains why no owner is confirmed. `failures` says why witnesses do not reply, and may be
  // empty.
  [[nodiscard]] virtual std::string why_no_majority(const std::string& failures) const = 0;
  // True if witnesses that count are flagged as down, and so are not asked.
  [[nodiscard]] virtual bool has_down_peers() const { return false; }

  void update_soon(core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;
  void assign_links(core::time_point now) noexcept;
  void start_marker_action(core::voter_id v, core::time_point now) noexcept;
  [[nodiscard]] bool is_discovered(const voter& v, core::time_point now) const noexcept;
  [[nodiscard]] protocol::connect_error why_no_address(core::voter_id v) const;
  [[nodiscard]] core::server_identity server_of(const voter& v) const noexcept {
    return servers_.identity(v.link->id());
  }

  void on_witnesses_changed(core::time_point now) noexcept override { update_soon(now); }
  void on_paused(core::time_point now) noexcept override;
  std::optional<std::uint64_t> connected_master_at(
      const server_address& at) const noexcept override;
  bool is_stuck(core::time_point now) const noexcept override;
  bool polls_masters() const noexcept override { return has_slots(); }

  // Overrides of deployment.
  std::span<const voter_names> names() const noexcept override { return names_; }
  void set_first_link(master_link& s) override;
  void start(core::time_point now) noexcept override;
  void stop() noexcept override;
  protocol::trouble explain(core::voter_id v, const core::guard::status& status) const override;
  bool expects(const master_link& s, std::uint64_t server) const noexcept override;
  void on_servers_changed(core::time_point now) noexcept override { update_soon(now); }
  bool on_marker(const master_link& from, core::voter_id v, const std::optional<core::marker>& read,
                 const core::clock_sample& s) noexcept override;
  void on_marker_error(core::voter_id v, std::string_view text,
                       core::time_point now) noexcept override;
  void on_redirected(core::time_point now) noexcept override { witnesses_.poll_soon(now); }

  loop_context& loop_;
  const core::server_table& servers_;
  pool_listener& pool_;
  const std::size_t entry_;
  const core::guard_config& guard_config_;
  witness_group witnesses_;
  std::vector<voter_names> names_;
  std::vector<voter> voters_;
  // All links of this deployment. Unused ones are kept for reuse.
  std::vector<master_link*> links_;
  bool is_running_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_REPLICATED_H
