#include "client/waiting/wakeup_subscriber.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "protocol/handshake.h"
#include "protocol/reader.h"
#include "protocol/wire.h"

namespace redlock::client {
namespace {

// A connection that has died without a sign is found out within two of these.
constexpr core::nanoseconds ping_every = core::milliseconds{5000};

}  // namespace

wakeup_subscriber::wakeup_subscriber(scheduler& loop, const settings& config, core::node_id of,
                                     handler& h)
    : scheduler_(loop),
      settings_(config),
      handler_(h),
      node_(of),
      connection_(loop.loop(), *this) {}

wakeup_subscriber::~wakeup_subscriber() { scheduler_.timers().clear(*this); }

void wakeup_subscriber::start(const std::any& to, const std::string& channel,
                              core::time_point now) noexcept {
  if (state_ != state::off) return;
  address_ = to;
  channel_ = channel;
  backoff_.reset();
  connect(now);
}

void wakeup_subscriber::stop() noexcept {
  connection_.close();
  state_ = state::off;
  scheduler_.timers().clear(*this);
}

void wakeup_subscriber::connect(core::time_point now) noexcept {
  state_ = state::asking;
  scheduler_.set_timeout(*this, now + settings_.connect_timeout);
  platform::route_request what = settings_.route_to(node_);
  what.needs_addresses = false;
  if (auto found = scheduler_.loop().resolve_now(what)) return open(*std::move(found), now);
  if (std::exchange(asks_, true)) return;
  scheduler_.loop().resolve(std::move(what), [this](platform::route found) {
    asks_ = false;
    if (state_ != state::asking && state_ != state::resting) return;  // a late result counts
    const core::time_point later = scheduler_.now();
    scheduler_.set_timeout(*this, later + settings_.connect_timeout);
    if (!found.error.empty()) return rest(std::move(found.error), false, later);
    open(std::move(found), later);
  });
}

void wakeup_subscriber::open(platform::route found, core::time_point now) noexcept {
  state_ = state::connecting;
  who_ = std::move(found.who);
  std::string why = connection_.open(address_, found.tls);
  if (!why.empty()) rest(std::move(why), false, now);
}

void wakeup_subscriber::on_connected(core::time_point now) noexcept {
  state_ = state::greeting;
  greeted_ = 0;
  std::string& out = connection_.out();
  protocol::append_auth(out, who_);
  protocol::append_command(out, {"CLIENT", "SETNAME", settings_.connection_name});
  protocol::append_command(out, {"SUBSCRIBE", "redlock-wake:" + channel_});
  connection_.write(now);
}

void wakeup_subscriber::on_broken(protocol::refusal why, core::time_point now) noexcept {
  rest(std::move(why.why), false, now);
}

void wakeup_subscriber::on_reply(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ARRAY) {
    on_message(reply, now);
    return;
  }
  if (state_ != state::greeting) return;
  const bool to_auth = greeted_ == 0;
  const bool to_name = greeted_ == 1;  // without one, it is as good
  ++greeted_;
  if (reply.type != REDIS_REPLY_ERROR || to_name) return;
  const std::string said(protocol::text_of(reply));
  const bool has_secrets = to_auth && !who_.password.empty();
  const bool may_be_stale = settings_.credentials && protocol::rejects_credentials(said);
  rest(has_secrets ? protocol::explain_auth(said, protocol::password_hint(who_.password)) : said,
       protocol::classify_error(said) == answer::denied && !may_be_stale, now);
}

void wakeup_subscriber::on_message(const redisReply& reply, core::time_point now) noexcept {
  if (reply.elements != 3) return;  // to a PING
  const std::string_view kind = protocol::text_of(*reply.element[0]);
  if (kind == "subscribe" && state_ == state::greeting) {
    state_ = state::listening;
    is_denied_ = false;
    backoff_.reset();
    pinged_at_ = {};
    last_error_.clear();
    scheduler_.set_timeout(*this, now + ping_every);
    handler_.on_subscription(false, now);
  } else if (kind == "message") {
    if (const auto m = protocol::read_call(protocol::text_of(*reply.element[2])))
      handler_.on_wakeup(*m, now);
  }
}

void wakeup_subscriber::rest(std::string why, bool for_good, core::time_point now) noexcept {
  const bool listened = is_listening();
  connection_.close();
  state_ = state::resting;
  is_denied_ = for_good;
  last_error_ = "wake-ups: " + std::move(why);
  const core::nanoseconds pause = backoff_.next(scheduler_.jitter());
  scheduler_.set_timeout(*this, for_good ? core::never : now + pause);
  handler_.on_subscription(listened, now);
}

void wakeup_subscriber::on_time(core::time_point now) noexcept {
  if (state_ == state::resting) {
    connect(now);
  } else if (state_ != state::listening) {
    rest("the server did not answer in time", false, now);
  } else {
    ping(now);
  }
}

void wakeup_subscriber::ping(core::time_point now) noexcept {
  if (connection_.heard_at() < pinged_at_) {
    rest("the server has stopped answering", false, now);
    return;
  }
  pinged_at_ = now;
  scheduler_.set_timeout(*this, now + ping_every);
  protocol::append_command(connection_.out(), {"PING"});
  connection_.write(now);
}

}  // namespace redlock::client
