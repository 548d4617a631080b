// master_link: the connection that carries lock commands to one Redis master. It decides when the
// connection has failed, and reports the master's identity, clock and health to the server table.
//
// Each connection begins with a handshake, which also checks who the server is (D1 to D3). A link
// of a Sentinel group or a cluster has no address at first, and gets a new one when its master
// changes.
//
// A hung connection stays open while a new connection is set up (D5). If the hung connection
// answers first, the link keeps it. If the new handshake finishes first, the link switches over.
// Before the switch, the new connection carries no lock command, and does not change what the link
// knows about the server.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_MASTER_LINK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_MASTER_LINK_H

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/topology/clock_rate_check.h"
#include "client/topology/deployment.h"
#include "client/topology/marker_watcher.h"
#include "client/topology/node_queries.h"
#include "client/topology/recent_warnings.h"
#include "client/topology/write_check.h"
#include "client/transport/connector.h"
#include "client/transport/wakeup_subscriber.h"
#include "core/safety/server_table.h"

namespace redlock::client {

// Thread safety: the loop thread.
class master_link final : private connector::listener,
                          private command_pipeline::listener,
                          private query_listener,
                          private wakeup_subscriber::listener {
 public:
  struct services {
    loop_context& loop;
    const settings& config;
    status_cache& status;
    core::server_table& servers;
    pool_listener& pool;
  };

  // What waiters need to know about this server.
  struct queue_support {
    bool is_silent = false;           // True if it is late with a reply, or suspected (A6).
    bool is_forbidden = false;        // True if its ACL denies the list commands.
    bool is_subscribed = false;       // True if its wake-ups reach this client.
    bool is_loading_scripts = false;  // True while its first handshake is loading the scripts.
  };

  // The location of a master of a Sentinel group or a cluster. Only `address` is required.
  struct location {
    server_address address;
    server_address name = {};       // The address to show in messages and metrics.
    server_address announcer = {};  // The witness that announced `address`.
    std::string host_name = {};     // A host name that its certificate may be issued for.
  };

  // `entry` is the index of the link's deployment in the node list.
  master_link(const services& with, core::server_id id, std::size_t entry, deployment& of);

  // Connects to a standalone node. Call it once; the link reconnects by itself.
  void connect(core::time_point now) noexcept;
  // Assigns an address and its voters to this link. The link reconnects if the address has changed.
  // It also reconnects if the connected server has owned none of the voters for a whole witness
  // window.
  void serve(const location& at, std::vector<core::voter_id> voters, core::time_point now) noexcept;
  // Disconnects, and forgets the address. `why` explains why no master is known for these voters.
  void stay_down(const protocol::connect_error& why, std::vector<core::voter_id> voters,
                 core::time_point now) noexcept;
  // Closes the connection for good, and fails all commands.
  void stop(core::time_point now) noexcept;
  // From now on, the link keeps a second connection, to receive wake-ups on this channel.
  void subscribe(const std::string& channel, core::time_point now) noexcept;
  // Disconnects, because an earlier entry of the node list leads to the same server (D1).
  void become_duplicate_of(core::server_id first, core::time_point now) noexcept;
  // Reconnects if the link's host name now resolves to another server that is running.
  void check_name() { name_check_.start(); }

  void send(sender& from, const core::command& c, core::voter_id v);
  void inspect(sender& from, core::node_id n, inspect_kind kind, core::voter_id v) {
    inspector_.enqueue(from, n, kind, v);
  }
  void check_health(core::time_point now);
  // Reads the replication ID now, ahead of the next health check. Several calls with the same `now`
  // send one command.
  void read_role(core::time_point now) {
    if (std::exchange(role_asked_, now) != now) health_.read_role();
  }
  void on_lost_key(std::string_view resource, core::time_point now) {
    if (recent_.on_lost_key(resource, now)) on_warnings_changed();
  }

  [[nodiscard]] vote_checker& checker() noexcept { return checker_; }
  [[nodiscard]] const stamp_checker& stamps() const noexcept { return stamps_; }
  [[nodiscard]] marker_watcher& watcher() noexcept { return watcher_; }
  [[nodiscard]] command_pipeline& commands() noexcept { return pipeline_; }
  [[nodiscard]] const command_pipeline& commands() const noexcept { return pipeline_; }

  [[nodiscard]] core::server_id id() const noexcept { return id_; }
  [[nodiscard]] std::size_t entry() const noexcept { return entry_; }
  [[nodiscard]] const server_address& address() const noexcept { return address_; }
  [[nodiscard]] const std::vector<core::voter_id>& voters() const noexcept { return voters_; }
  [[nodiscard]] bool is_up() const noexcept { return is_up_; }
  // True if the link is up, but its server is known to refuse writes. Only reports may use this.
  [[nodiscard]] bool refuses_writes() const noexcept {
    return is_up_ && troubles_.has(trouble_scope::grants);
  }
  // True until the link's very first handshake has succeeded or failed.
  [[nodiscard]] bool is_connecting() const noexcept {
    return servers_.state(id_) == core::server_state::connecting;
  }
  // True while the first reconnect after a healthy connection is under way (A7).
  [[nodiscard]] bool is_reconnecting() const noexcept {
    return servers_.state(id_) == core::server_state::reconnecting;
  }
  // True if the connection is open, but the server has been silent for hung_timeout (D5).
  [[nodiscard]] bool is_hung() const noexcept {
    return servers_.state(id_) == core::server_state::hung;
  }
  // True until a handshake at the link's current address has succeeded or failed.
  [[nodiscard]] bool awaits_first_handshake() const noexcept { return awaits_first_handshake_; }
  // True if the server has ever voted. Also true if the server now denies the login, but has
  // accepted it before.
  [[nodiscard]] bool has_worked() const noexcept {
    return has_voted_ || (connects_ > 0 && servers_.down_reason(id_) == answer::denied && !is_up());
  }
  // True if the server may have replaced another master after `t`, without a guard that shows it.
  [[nodiscard]] bool may_be_unguarded_successor(core::time_point t) const noexcept {
    return deployment_.has_markers() && !settings_.guards[entry_].restarts &&
           servers_.identity(id_).master_since > t;
  }
  // For a link that is denied: true if the server may accept the next credentials (D8).
  [[nodiscard]] bool is_denial_transient() const noexcept { return is_denial_transient_; }
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const trouble_record& troubles() const noexcept { return troubles_; }
  [[nodiscard]] const protocol::identity& server() const noexcept { return server_.who; }
  [[nodiscard]] const queue_support& queue_state() const noexcept { return queues_; }
  [[nodiscard]] core::nanoseconds round_trip() const noexcept {
    return pipeline_.current_load().latency;
  }
  // Explains why a request got the fault `a`. `reply` is the text of its own result, if it had one,
  // and `limit` how long it waited.
  [[nodiscard]] node_answer explain(answer a, std::string_view reply = {},
                                    core::nanoseconds limit = {}) const;
  // Returns the trouble behind a guard that a stamp has caused. Most have none.
  [[nodiscard]] protocol::trouble explain_stamp() const;
  [[nodiscard]] const protocol::server_info& setup() const noexcept { return server_; }
  // Returns the server's error if this connection may not read markers; otherwise empty.
  [[nodiscard]] const std::string& marker_denial() const noexcept { return server_.marker_denial; }
  [[nodiscard]] const inspect_reader& inspector() const noexcept { return inspector_; }
  [[nodiscard]] bool may_subscribe() const noexcept {
    return settings_.wakeups && !subscriber_.is_denied();
  }
  // Returns the server's status without the guard fields. The node_pool fills those in from the
  // guards of the nodes that this link serves.
  [[nodiscard]] node_snapshot status() const;

 private:
  [[nodiscard]] const endpoint& listed() const noexcept { return settings_.nodes[entry_]; }
  // Returns the hash tag of a slot that the server owns; empty outside a cluster.
  [[nodiscard]] std::string_view own_tag() const noexcept {
    return voters_.empty() ? "" : deployment_.names()[voters_.front()].tag;
  }
  void move_to(const server_address& at, const protocol::connect_error& why,
               std::optional<answer> down_reason, core::time_point now) noexcept;
  [[nodiscard]] bool is_expected(const protocol::server_info& server) const noexcept {
    return deployment_.expects(*this, deployment_.id_of(server.who));
  }
  [[nodiscard]] bool uses_promotion_record() const noexcept {
    return settings_.guards[entry_].restarts && !deployment_.has_markers();
  }
  void switch_connection(core::time_point now) noexcept;
  [[nodiscard]] bool register_server(core::time_point now) noexcept;
  void finish_setup(core::time_point now) noexcept;
  void start_subscriber(core::time_point now) noexcept;
  [[nodiscard]] bool is_transient(const protocol::connect_error& why) const noexcept;
  void back_off(const protocol::connect_error& why, std::optional<answer> down_reason,
                core::time_point now) noexcept;
  void disconnect(const protocol::connect_error& why, const core::server_table::effects& e,
                  core::time_point now) noexcept;
  [[nodiscard]] core::server_table::effects take_down(std::optional<answer> reason) noexcept;
  void record(const protocol::connect_error& why);
  void resume(core::time_point now) noexcept;
  [[nodiscard]] std::vector<node_warning> warnings() const;
  void set_queue_state(bool& flag, bool is_set, core::time_point now) noexcept;

  // Overrides of connector::listener.
  void on_connecting() noexcept override { pool_.publish(*this); }
  void on_connected(core::time_point now) noexcept override;
  void on_setup_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_setup_failed(protocol::connect_error why, core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_event_end() noexcept override { pipeline_.on_event_end(); }
  void on_broken(protocol::connect_error why, core::time_point now) noexcept override {
    if (why.trouble == node_trouble::unknown) why.trouble = node_trouble::closed;
    fail(std::move(why), now);
  }

  // Overrides of command_pipeline::listener.
  void on_script_write(request& r, core::time_point now) noexcept override;
  void on_write_end(core::time_point now) noexcept override { checker_.on_write_end(now); }
  bool on_script_error(request& r, const redisReply& error, core::time_point now) noexcept override;
  void on_script_reply(const request& to, const protocol::node_reply& r, core::time_point sent,
                       core::time_point now) noexcept override;
  void on_redirected(const redisReply& error, core::time_point now) noexcept override;
  void on_silence(core::time_point now) noexcept override {
    set_queue_state(queues_.is_silent, true, now);
  }
  void on_hung(core::time_point now) noexcept override;
  void on_load_changed() noexcept override { status_.publish(id_, pipeline_.current_load()); }
  void on_pending_changed(std::size_t commands) noexcept override {
    status_.publish_pending(id_, commands);
  }
  void fail(protocol::connect_error why, core::time_point now) noexcept override;

  // Overrides of query_listener.
  bool on_clock(const std::optional<core::clock_sample>& sample,
                core::time_point now) noexcept override;
  bool on_marker(core::voter_id v, const std::optional<core::marker>& read,
                 const core::clock_sample& s) noexcept override {
    return deployment_.on_marker(*this, v, read, s);
  }
  void on_marker_error(core::voter_id v, const redisReply& error,
                       core::time_point now) noexcept override;

  void on_replication(const protocol::identity& seen, core::time_point sent,
                      core::time_point now) noexcept override;
  void on_promotion_record(core::milliseconds recorded, core::time_point now) noexcept override {
    pool_.apply(servers_.on_record(id_, recorded, now), now);
  }
  void on_stamps_changed(core::time_point now) noexcept override {
    pool_.apply({.has_changed = true}, now);
  }
  void on_warnings_changed() noexcept override { pool_.publish(*this); }
  void on_writes_changed() noexcept override { pool_.publish_all(); }
  void on_probe_error(std::string_view text) noexcept override { status_.count_error(id_, text); }

  // Overrides of wakeup_subscriber::listener.
  void on_subscription(core::time_point now) noexcept override;
  void on_wakeup(const protocol::wakeup_message& m, core::time_point now) noexcept override {
    pool_.on_wakeup(entry_, m, now);
  }

  loop_context& loop_;
  const settings& settings_;
  status_cache& status_;
  core::server_table& servers_;
  pool_listener& pool_;
  deployment& deployment_;
  const core::server_id id_;
  const std::size_t entry_;

  server_address address_;  // The master's announced address; empty for a standalone node.
  server_address announcer_;
  std::string announced_host_;
  // The voters that this link serves; empty for a standalone node.
  std::vector<core::voter_id> voters_;
  std::string name_ = listed().name();
  trouble_record troubles_;
  recent_warnings recent_;
  queue_support queues_;
  bool is_up_ = false;
  bool awaits_first_handshake_ = true;
  bool has_voted_ = false;
  bool is_denial_transient_ = false;
  // True if the server has been seen as a replica since the link was last up.
  bool was_replica_ = false;
  std::uint64_t connects_ = 0;     // The number of successful handshakes.
  core::time_point role_asked_{};  // When read_role() last sent a command.
  // The time since which the link has been connected to a server other than the owner that the
  // witnesses name; `never` while there is no such mismatch.
  core::time_point unexpected_since_ = core::never;

  connector connector_{loop_, settings_, *this};
  name_check name_check_{loop_, connector_, [this](core::time_point now) {
                           fail({"its name leads to another address now"}, now);
                         }};
  protocol::server_info server_;      // What is known about the server of the connection in use.
  protocol::server_info new_server_;  // What the handshake on the new connection has shown so far.
  protocol::handshake handshake_{new_server_};
  command_pipeline pipeline_{loop_,   settings_, connector_.connection(),
                             server_, *this,     deployment_.has_slots()};
  stamp_checker stamps_{pipeline_,
                        *this,
                        server_,
                        settings_.guards[entry_],
                        listed().database,
                        deployment_.names(),
                        handshake_.last_process()};
  vote_checker checker_{
      pipeline_, *this, server_.who, stamps_, settings_.guards[entry_].clocks, deployment_.names()};
  health_check health_{pipeline_, *this, server_, settings_.require_noeviction};
  write_check writes_{loop_, pipeline_, *this, server_, settings_, troubles_};
  marker_watcher watcher_{pipeline_, deployment_.names()};
  limit_mismatch_check limit_check_{pipeline_, *this, settings_, entry_};
  clock_rate_check rate_check_{settings_.guards[entry_].drift_factor};
  inspect_reader inspector_{pipeline_};

  std::string channel_;  // The channel for wake-ups; empty until an acquire has waited.
  wakeup_subscriber subscriber_{loop_, settings_, *this, deployment_.has_slots()};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_MASTER_LINK_H
