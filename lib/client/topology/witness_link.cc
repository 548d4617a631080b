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
  address_ = {};
  expects_ = step::none;
  awaits_first_reply_ = false;
  server_ = 0;
  slow_at_ = core::never;
  failure_.reset();
}

void witness_link::reconnect() {
  connector_.look_up_again([this](const platform::route& /*found*/, core::time_point now) {
    // Keep a connection on which a reply is due, since that reply may be needed.
    if (expects_ != step::idle) return;
    connector_.back_off(now);
    expects_ = step::none;
    server_ = 0;
  });
}

void witness_link::on_connected(core::time_point now) noexcept {
  slow_at_ = core::never;
  protocol::append_login(connector_.connection().out(), connector_.login(),
                         settings_.connection_name);
  send_poll(step::login, now);
}

void witness_link::poll(core::time_point now) noexcept {
  if (expects_ != step::idle) return;
  connector_.set_deadline(now + settings_.hung_timeout);
  send_poll(step::poll, now);
}

void witness_link::refresh(core::time_point now) noexcept {
  if (expects_ == step::none) return;
  awaits_first_reply_ = true;
  refreshed_at_ = now;
}

void witness_link::send_poll(step first_reply, core::time_point now) noexcept {
  append_poll(connector_.connection(), first_reply == step::login);
  polled_at_ = now;
  expects_ = first_reply;
  connector_.connection().write(now);
}

void witness_link::on_reply(const redisReply& reply, core::time_point now) noexcept {
  switch (expects_) {
    case step::none:
    case step::idle:
      return on_failed({"the server spoke out of turn"}, now);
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
  expects_ = step::name;
  if (!why) return;
  if (why->down_reason == answer::denied) explain_denied_login(*why);
  on_failed(*std::move(why), now);
}

void witness_link::on_report(protocol::topology_report report, core::time_point now) noexcept {
  report.reply.sent = polled_at_;
  report.reply.is_listed = protocol::is_listed(address_, listed());
  report.map_addresses(listed());
  const std::uint64_t id = report.reply.from;
  leads_failover_ = report.reply.is_failing_over;
  if (const char* const why = group_.on_report(*this, std::move(report), now)) {
    return on_failed({why}, now);
  }
  expects_ = step::idle;
  awaits_first_reply_ = polled_at_ < refreshed_at_;
  has_replied_ = true;
  server_ = id;
  failure_.reset();
  connector_.set_deadline(core::never);
  connector_.backoff().reset();
  if (awaits_first_reply_) poll(now);
}

protocol::connect_error witness_link::explain(const std::string& command,
                                              const redisReply& error) const {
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
    return {"it is not a " + kind_ + ", or hides " + command + ": for a single master, write " +
                (connector_.target().to.tls ? "rediss://" : "redis://") + address_.name(),
            answer::denied};
  }
  return protocol::error_from_reply(command, error);
}

void witness_link::on_failed(protocol::connect_error why, core::time_point now) noexcept {
  expects_ = step::none;
  if (std::exchange(server_, 0) == 0 && connector_.try_elsewhere(why, now)) return;
  connector_.back_off(now);
  awaits_first_reply_ = false;
  slow_at_ = core::never;
  why.message = kind_ + ' ' + address_.name() + ": " + why.message;
  failure_ = std::move(why);
  group_.on_witness_failed(now);
}

}  // namespace redlock::client
