// The deployment for a Sentinel group. It has one voter, which belongs to the master that the
// Sentinels name (V3, V10, V13, V15).

#include <hiredis/hiredis.h>

#include "client/option_name.h"
#include "client/topology/replicated.h"
#include "client/topology/sentinel_search.h"
#include "core/safety/types.h"
#include "protocol/errors.h"
#include "protocol/sentinel_memory.h"

namespace redlock::client {
namespace {

// True if the Sentinel denies or lacks the command. Asking again would only fill its ACL log.
bool is_permanent_denial(const redisReply& reply) noexcept {
  return protocol::is_denied(reply) || protocol::text_of(reply).contains("subcommand");
}

class sentinel_witness final : public witness_link {
 public:
  explicit sentinel_witness(const services& with)
      : witness_link(with, "Sentinel"),
        guard_config_(with.config.guards[with.entry]),
        needs_peers_(guard_config_.restarts && protocol::may_hide_sentinels(listed())) {}

 private:
  void stop() noexcept override {
    loop().timers().clear(info_timer_);
    witness_link::stop();
  }

  void append_poll(connection& to, bool is_first) override {
    if (is_first) {
      // Ask for the Sentinel's ID, so that a Sentinel with two addresses counts only once. Unlike
      // the run ID, this ID survives a restart.
      protocol::append_command(to.out(), {"SENTINEL", "MYID"});
      id_.reset();
      memory_ = protocol::sentinel_memory(guard_config_.witness_window);
      asks_for_peers_ = needs_peers_ && protocol::is_listed(address(), listed());
      to.allow_rows();
    }
    peers_.reset();
    const std::string& group = listed().master_name;
    if (asks_for_peers_) protocol::append_command(to.out(), {"SENTINEL", "SENTINELS", group});
    protocol::append_command(to.out(), {"SENTINEL", "MASTER", group});
  }

  void on_poll_reply(const redisReply& reply, core::time_point now) noexcept override {
    if (!id_) {
      if (reply.type != REDIS_REPLY_STRING) return on_bad_reply("SENTINEL MYID", reply, now);
      id_ = core::hash_of(protocol::text_of(reply));
    } else if (asks_for_peers_ && !peers_) {
      on_peers(reply, now);
    } else if (auto report = protocol::read_sentinel_master(reply)) {
      report->peers = std::move(peers_);
      report->set_sentinel(*id_, address(), listed());
      memory_.complete(*report, polled_at(), now);
      loop().timers().set(info_timer_, memory_.next_info());
      on_report(*std::move(report), now);
    } else {
      on_bad_reply("SENTINEL MASTER", reply, now);
    }
  }

  // Handles the reply to SENTINEL SENTINELS, which lists the Sentinel's peers. After a permanent
  // denial, the client goes on without the peers (V10). Any other error fails the poll.
  void on_peers(const redisReply& reply, core::time_point now) noexcept {
    if (reply.type == REDIS_REPLY_ARRAY) {
      peers_ = protocol::read_sentinel_peers(reply);
    } else if (is_permanent_denial(reply)) {
      asks_for_peers_ = false;
    } else {
      on_bad_reply("SENTINEL SENTINELS", reply, now);
    }
  }

  void explain_denied_login(protocol::connect_error& why) const override {
    if (why.message.ends_with('.')) why.message.pop_back();
    why.message += "; see " + detail::bare_option("sentinel_password_file").text();
    why.is_transient = std::exchange(why.is_about_credentials, false) &&
                       config().sentinels.may_change(listed().sentinel_password, has_replied());
  }

  // The link may switch to another Sentinel behind the same host name only if it asks for the
  // peers. A majority of the whole group must then agree with whichever Sentinel it reaches (V10).
  bool may_change_witness() const noexcept override { return asks_for_peers_; }

  const core::guard_config& guard_config_;
  const bool needs_peers_;
  member_timer<witness_link, &witness_link::poll> info_timer_{*this};

  // These three are reset for each connection.
  bool asks_for_peers_ = false;
  std::optional<std::uint64_t> id_;
  protocol::sentinel_memory memory_{guard_config_.witness_window};

  // The peers that the Sentinel has listed in the current poll.
  std::optional<std::vector<protocol::sentinel_peer>> peers_;
};

class sentinel final : public replicated {
 public:
  explicit sentinel(const services& with)
      : replicated(with, std::array{core::hash_slot{}}, /*masters_witness=*/false),
        search_(with.loop.event_loop(), with.config, with.entry, witnesses().directory()) {}

 private:
  route route_of(core::lane_id /*lane*/, std::size_t /*index*/) const noexcept override {
    return route_of_voter(0);
  }
  std::uint64_t id_of(const protocol::identity& server) const noexcept override {
    return core::hash_of(server.run_id);
  }
  std::optional<node_warning> warning() const override { return search_.warning(); }
  std::unique_ptr<witness_link> make_witness(const witness_link::services& with) override {
    return std::make_unique<sentinel_witness>(with);
  }
  std::vector<server_address> unlisted_witnesses() const override { return search_.addresses(); }
  membership on_report(const witness_link& from, const protocol::topology_report& report) override {
    return search_.on_report(from, report);
  }
  void on_replies_missing(core::time_point now) override { search_.refresh_names(now); }
  bool is_probing() const noexcept override { return search_.is_probing(); }
  void end_probe() noexcept override { search_.end_probe(); }
  std::string why_no_master(core::voter_id /*v*/) const override { return no_address; }
  std::string why_no_majority(const std::string& failures) const override {
    const std::string lack = search_.why_no_majority();
    if (!lack.empty()) return joined(lack, "; ", failures);
    return joined("no majority of the listed Sentinels names it", ": ", failures);
  }
  bool has_down_peers() const override { return search_.has_down_peers(); }

  sentinel_search search_;
};

}  // namespace

std::unique_ptr<deployment> make_sentinel(const deployment::services& with) {
  return std::make_unique<sentinel>(with);
}

}  // namespace redlock::client
