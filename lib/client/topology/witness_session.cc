#include "client/topology/witness_session.h"

#include <hiredis/hiredis.h>

#include "core/safety/hash.h"
#include "protocol/errors.h"
#include "protocol/handshake.h"
#include "protocol/sentinel_roster.h"
#include "protocol/wire.h"

namespace redlock::client {

void witness_session::start(const server_address& at, core::time_point now) noexcept {
  address_ = at;
  is_fresh_ = true;
  connector_.start(settings_.route_to_witness(entry_, at), now);
}

void witness_session::stop() noexcept {
  connector_.stop();
  address_ = {};
  expects_ = step::none;
  is_fresh_ = false;
  failure_.reset();
}

void witness_session::on_connected(core::time_point now) noexcept {
  std::string& out = connector_.link().out();
  protocol::append_auth(out, connector_.login());
  protocol::append_command(out, {"CLIENT", "SETNAME", settings_.connection_name});
  // Unlike its run ID, this ID survives a restart, so a Sentinel with two addresses counts once.
  if (is_sentinel()) protocol::append_command(out, {"SENTINEL", "MYID"});
  asks_for_peers_ = settings_.guard.restarts && protocol::may_hide_sentinels(listed()) &&
                    protocol::is_listed(address_, listed());
  if (asks_for_peers_) connector_.link().allow_rows();
  append_poll(now);
  expects_ = step::login;
  connector_.link().write(now);
}

void witness_session::poll(core::time_point now) noexcept {
  if (expects_ != step::idle) return;
  append_poll(now);
  expects_ = first_step_of_poll();
  connector_.set_deadline(now + settings_.hung_timeout);
  connector_.link().write(now);
}

void witness_session::refresh(core::time_point now) noexcept {
  if (expects_ == step::none) return;
  is_fresh_ = true;
  refreshed_at_ = now;
}

void witness_session::append_poll(core::time_point now) {
  std::string& out = connector_.link().out();
  peers_.reset();
  if (asks_for_peers_)
    protocol::append_command(out, {"SENTINEL", "SENTINELS", listed().master_name});
  is_sentinel() ? protocol::append_command(out, {"SENTINEL", "MASTER", listed().master_name})
                : protocol::append_command(out, {"CLUSTER", "NODES"});
  polled_at_ = now;
}

void witness_session::on_reply(const redisReply& reply, core::time_point now) noexcept {
  switch (expects_) {
    case step::none:
    case step::idle:
      return on_failed({"the server spoke out of turn"}, now);
    case step::login:
      return on_login(reply, now);
    case step::name:  // the connection is as good without one
      expects_ = is_sentinel() ? step::id : step::report;
      return;
    case step::id:
      if (reply.type != REDIS_REPLY_STRING) return on_failed(explain(reply), now);
      sentinel_id_ = core::hash_of(protocol::text_of(reply));
      expects_ = first_step_of_poll();
      return;
    case step::peers:
      return on_peers(reply, now);
    case step::report:
      return on_report(reply, now);
  }
}

void witness_session::on_login(const redisReply& reply, core::time_point now) noexcept {
  const std::string& password = connector_.login().password;
  std::optional<protocol::refusal> why =
      protocol::read_auth(reply, !password.empty(), protocol::password_hint(password));
  expects_ = step::name;
  if (!why) return;
  if (is_sentinel() && why->absence == answer::denied) {
    why->why += "; Sentinels take the parameters sentinel_username and sentinel_password";
    why->is_about_credentials = false;  // no callback or file can change them
  }
  on_failed(*std::move(why), now);
}

// Only a lasting refusal exempts the group from V10. Asking again would fill the ACL log.
void witness_session::on_peers(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ARRAY) {
    peers_ = protocol::read_sentinel_peers(reply);
  } else if (protocol::is_denied(reply) ||
             protocol::text_of(reply).find("subcommand") != std::string_view::npos) {
    asks_for_peers_ = false;
  } else {
    return on_failed(explain(reply), now);
  }
  expects_ = step::report;
}

void witness_session::on_report(const redisReply& reply, core::time_point now) noexcept {
  std::optional<protocol::topology_report> report;
  if (is_sentinel()) {
    report = protocol::read_sentinel_master(reply);
  } else if (reply.type == REDIS_REPLY_STRING) {
    report = protocol::read_cluster_nodes(protocol::text_of(reply), slots_, address_);
  }
  if (!report) return on_failed(explain(reply), now);
  report->reply.sent = polled_at_;
  report->reply.is_listed = protocol::is_listed(address_, listed());
  if (is_sentinel()) {
    report->peers = std::move(peers_);
    report->set_sentinel(sentinel_id_, address_, listed());
  }
  expects_ = step::idle;
  is_fresh_ = polled_at_ < refreshed_at_;
  failure_.reset();
  connector_.set_deadline(core::never);
  connector_.backoff().reset();
  if (!listener_.on_report(*this, *std::move(report), now)) {
    failure_ = protocol::refusal{"Sentinel " + address_.name() +
                                 ": its ID is unknown to the listed Sentinels"};
  }
  if (is_fresh_) poll(now);
}

protocol::refusal witness_session::explain(const redisReply& error) const {
  const std::string command = !is_sentinel()            ? "CLUSTER NODES"
                              : expects_ == step::id    ? "SENTINEL MYID"
                              : expects_ == step::peers ? "SENTINEL SENTINELS"
                                                        : "SENTINEL MASTER";
  if (error.type != REDIS_REPLY_ERROR) return {"its reply to " + command + " is malformed"};
  const auto says = [text = protocol::text_of(error)](std::string_view part) {
    return text.find(part) != text.npos;
  };
  if (says("No such master")) {
    return {"it monitors no group named '" + listed().master_name + "'", answer::denied};
  }
  if (says("nknown") && says("subcommand")) {
    return {"it is too old for " + command + ": Sentinels need Redis 6.2 or later", answer::denied};
  }
  if (says("unknown command") || says("cluster support disabled")) {
    const std::string kind = is_sentinel() ? "a Sentinel" : "a cluster node";
    return {"it is not " + kind + ", or hides " + command + ": for a single master, write " +
                (listed().tls ? "rediss://" : "redis://") + address_.name(),
            answer::denied};
  }
  return protocol::refused(command, error);
}

void witness_session::on_failed(protocol::refusal why, core::time_point now) noexcept {
  connector_.rest(now);
  expects_ = step::none;
  is_fresh_ = false;
  why.why = (is_sentinel() ? "Sentinel " : "cluster node ") + address_.name() + ": " + why.why;
  failure_ = std::move(why);
  listener_.on_witness_failed(now);
}

}  // namespace redlock::client
