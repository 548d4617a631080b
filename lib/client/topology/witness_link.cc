#include "client/topology/witness_link.h"

#include <hiredis/hiredis.h>

#include "client/topology/witness_group.h"
#include "protocol/errors.h"
#include "protocol/handshake.h"

namespace redlock::client {

void witness_link::start(const server_address& at, const std::string& name,
                         core::time_point now) noexcept {
  address_ = at;
  name_ = name;
  awaits_first_reply_ = true;
  slow_at_ = now + settings_.connect_timeout / 2;
  connector_.start(settings_.route_to_witness(entry_, at, name), now);
}

void witness_link::rename(const std::string& name) {
  if (name == name_) return;
  name_ = name;
  connector_.set_server_names(settings_.route_to_witness(entry_, address_, name).server_names);
}

void witness_link::stop() noexcept {
  connector_.stop();
  forget_polls();
  address_ = {};
  awaits_first_reply_ = false;
  slow_at_ = core::never;
  failure_.reset();
}

// ---- New connections ----

// The host name may lead to several Sentinels, and the connected Sentinel may be cut off from its
// peers. So the new connection tries the name's next address, if may_change_witness() allows
// that (V10).
void witness_link::reconnect(core::time_point now) noexcept {
  if (!connector_.has_connection()) return;
  if (may_change_witness()) connector_.set_first_address(first_address::next);
  connector_.replace(now);
}

// Sends the first poll on the new connection. If an old connection is still open, this sends only a
// trial login, and the old connection stays until that login succeeds. The link cannot poll on
// both, since it keeps the state of the polls for only one connection.
void witness_link::on_connected(core::time_point now) noexcept {
  if (!connector_.has_connection()) return send_first_poll(now);
  protocol::append_auth(connector_.new_connection().out(), connector_.login());
  connector_.new_connection().write(now);
}

void witness_link::on_setup_reply(const redisReply& reply, core::time_point now) noexcept {
  connector_.has_connection() ? on_trial_reply(reply, now) : on_reply(reply, now);
}

void witness_link::on_trial_reply(const redisReply& reply, core::time_point now) noexcept {
  const std::string& password = connector_.login().password;
  if (auto why = protocol::read_auth(reply, !password.empty(), protocol::password_hint(password)))
    return on_replacement_failed(*why, now);
  connector_.close_connection();
  forget_polls();
  connector_.extend_setup(now);
  send_first_poll(now);
}

void witness_link::on_setup_failed(protocol::connect_error why, core::time_point now) noexcept {
  connector_.has_connection() ? on_replacement_failed(why, now) : fail(std::move(why), now);
}

void witness_link::on_replacement_failed(const protocol::connect_error& why,
                                         core::time_point now) noexcept {
  if (connector_.try_elsewhere(why, now)) return;
  if (is_hung()) return connector_.retry_later(now);
  connector_.stop_replacing();
  refuses_connections_ = true;
}

// ---- Polls ----

void witness_link::send_first_poll(core::time_point now) noexcept {
  slow_at_ = core::never;
  refuses_connections_ = false;
  connection& to = connector_.new_connection();
  if (settings_.only_observes) {
    protocol::append_auth(to.out(), connector_.login());
  } else {
    protocol::append_login(to.out(), connector_.login(), settings_.connection_name);
  }
  send_poll(to, step::login, now);
}

void witness_link::poll(core::time_point now) noexcept {
  if (expects_ != step::idle) return;
  loop_.set_timeout(*this, now + settings_.hung_timeout);
  send_poll(connector_.connection(), step::poll, now);
}

void witness_link::refresh(core::time_point now) noexcept {
  if (address_.host.empty() || (failure_ && (expects_ == step::none || is_hung()))) return;
  awaits_first_reply_ = true;
  refreshed_at_ = now;
}

void witness_link::send_poll(connection& to, step first_reply, core::time_point now) noexcept {
  append_poll(to, first_reply == step::login);
  polls_.push_back(now);
  expects_ = first_reply;
  if (may_overlap_polls())
    loop_.timers().set(overlap_timer_, now + settings_.guards[entry_].poll_every() / 2);
  to.write(now);
}

// Sends another poll while earlier polls are unanswered, unless the oldest is already too old to
// confirm an owner. A confirmation lasts for one witness window from when its poll was sent (V4).
// Without overlapping polls, a master that takes half a window to reply would leave gaps between
// the confirmations.
void witness_link::poll_again(core::time_point now) noexcept {
  if (connector_.has_connection() && now - polled_at() < settings_.guards[entry_].witness_window)
    send_poll(connector_.connection(), step::poll, now);
}

void witness_link::on_reply(const redisReply& reply, core::time_point now) noexcept {
  switch (expects_) {
    case step::none:
    case step::idle:
      return fail({"the server spoke out of turn"}, now);
    case step::login:
      return on_login(reply, now);
    case step::name:
      // An error in CLIENT SETNAME is harmless, so the reply is ignored.
      expects_ = step::poll;
      return;
    case step::poll:
      return on_poll_reply(reply, now);
  }
}

void witness_link::on_login(const redisReply& reply, core::time_point now) noexcept {
  const std::string& password = connector_.login().password;
  std::optional<protocol::connect_error> why =
      protocol::read_auth(reply, !password.empty(), protocol::password_hint(password));
  expects_ = settings_.only_observes ? step::poll : step::name;
  if (!why) return;
  if (why->down_reason == answer::denied) explain_denied_login(*why);
  fail(*std::move(why), now);
}

void witness_link::on_report(protocol::topology_report report, core::time_point now) noexcept {
  const core::time_point sent = polled_at();
  report.reply.sent = sent;
  report.reply.is_listed = protocol::is_listed(address_, listed());
  report.map_addresses(listed());
  const std::uint64_t id = report.reply.from;
  leads_failover_ = report.reply.is_failing_over;
  unseen_master_.reset();
  if (report.is_master_unseen) unseen_master_ = report.masters.front().address;
  if (const char* const why = group_.on_report(*this, std::move(report), now)) {
    return fail({why}, now);
  }
  is_hung() ? connector_.keep_hung(now) : connector_.on_answer(sent, now);
  if (!connector_.has_connection()) connector_.use_new_connection(now);
  // Choose where to reconnect if this connection breaks. A link that may change its witness returns
  // to the current address, since the host name's first address may lead to a useless witness.
  if (!connector_.is_trying()) {
    connector_.set_first_address(may_change_witness() ? first_address::same
                                                      : first_address::as_resolved);
  }
  polls_.pop_front();
  expects_ = polls_.empty() ? step::idle : step::poll;
  awaits_first_reply_ = sent < refreshed_at_;
  has_replied_ = true;
  server_ = id;
  failure_.reset();
  loop_.set_timeout(*this, polls_.empty() ? core::never : now + settings_.hung_timeout);
  if (polls_.empty()) loop_.timers().clear(overlap_timer_);
  connector_.backoff().reset();
  // A switch drops the polls in flight, so probe only if they are too slow to keep an owner
  // confirmed anyway (A8).
  const auto too_slow = settings_.guards[entry_].witness_window / (may_overlap_polls() ? 1 : 2);
  connector_.probe_if_late(sent, std::max<nanoseconds>(too_slow, settings_.hung_timeout), now);
  if (awaits_first_reply_) poll(now);
}

protocol::connect_error witness_link::explain(const std::string& command,
                                              const redisReply& error) const {
  if (error.type != REDIS_REPLY_ERROR) return {"its reply to " + command + " is malformed"};
  const auto says = [text = protocol::text_of(error)](std::string_view part) {
    return text.contains(part);
  };
  if (says("No such master")) {
    return {"it monitors no group named '" + listed().master_name + "'", answer::denied,
            protocol::node_trouble::wrong_uri};
  }
  if (says("nknown") && says("subcommand")) {
    return {"it is too old for " + command + ": Sentinels need Redis 6.2 or later", answer::denied,
            protocol::node_trouble::too_old};
  }
  if (says("unknown command") || says("cluster support disabled")) {
    return {"it is not a " + kind_ + ", or hides " + command + ": for a single master, write " +
                (connector_.target().to.tls ? "rediss://" : "redis://") + address_.name(),
            answer::denied, protocol::node_trouble::wrong_uri};
  }
  return protocol::error_from_reply(command, error);
}

// ---- Failures ----

// Call this when the connection that carries the polls ends.
void witness_link::forget_polls() noexcept {
  expects_ = step::none;
  server_ = 0;
  polls_.clear();
  loop_.timers().clear(*this);
  loop_.timers().clear(overlap_timer_);
}

void witness_link::on_time(core::time_point now) noexcept {
  server_ = 0;
  const protocol::connect_error why{.message = "its reply is overdue",
                                    .trouble = protocol::node_trouble::silent};
  report_failure(why, now);
  connector_.replace_hung(now);
}

// If a healthy connection breaks, the link reconnects without reporting a failure. The witness
// counts as failed only if that reconnect fails too (A7).
void witness_link::on_broken(protocol::connect_error why, core::time_point now) noexcept {
  if (failure_ || !connector_.is_healthy(now)) return fail(std::move(why), now);
  forget_polls();
  connector_.back_off(now);
}

// Ends the connection on which the latest poll was sent.
void witness_link::fail(protocol::connect_error why, core::time_point now) noexcept {
  forget_polls();
  if (!connector_.has_connection() && connector_.try_elsewhere(why, now)) return;
  connector_.blame_unreadable_file(why);
  connector_.back_off(now);
  report_failure(std::move(why), now);
}

void witness_link::report_failure(protocol::connect_error why, core::time_point now) noexcept {
  awaits_first_reply_ = false;
  slow_at_ = core::never;
  failure_ = std::move(why);
  group_.on_witness_failed(now);
}

}  // namespace redlock::client
