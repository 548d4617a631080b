#include "client/transport/wakeup_subscriber.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "protocol/handshake.h"
#include "protocol/reader.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"

namespace redlock::client {
namespace {

// The interval between PINGs. A connection that has died silently is noticed within two intervals.
constexpr core::nanoseconds ping_every = core::milliseconds{5000};

}  // namespace

wakeup_subscriber::wakeup_subscriber(loop_context& loop, const settings& config, listener& l,
                                     bool has_slots)
    : loop_(loop),
      settings_(config),
      listener_(l),
      has_slots_(has_slots),
      connection_(loop.event_loop(), *this) {}

wakeup_subscriber::~wakeup_subscriber() { loop_.timers().clear(*this); }

void wakeup_subscriber::listen(const platform::route_request& to, const std::any& address,
                               std::vector<std::string> channels, core::time_point now) noexcept {
  const bool are_new = std::exchange(channels_, std::move(channels)) != channels_;
  if (are_new && (state_ == state::greeting || state_ == state::listening)) {
    append_subscriptions();
    return connection_.write(now);
  }
  if (state_ != state::off) return;
  target_ = to;
  target_.needs_addresses = false;
  target_.progress = nullptr;
  address_ = address;
  setup_time_ = settings_.connect_timeout;
  backoff_.reset();
  connect(now);
}

void wakeup_subscriber::stop() noexcept {
  connection_.close();
  state_ = state::off;
  loop_.timers().clear(*this);
}

void wakeup_subscriber::connect(core::time_point now) noexcept {
  state_ = state::asking;
  loop_.set_timeout(*this, now + settings_.connect_timeout);
  if (auto found = loop_.event_loop().resolve_now(target_)) return open(*std::move(found), now);
  if (std::exchange(asks_, true)) return;
  loop_.event_loop().resolve(target_, [this](platform::route found) {
    asks_ = false;
    // Use the result even if it arrives after the timeout, unless the subscriber has been stopped.
    if (state_ != state::asking && state_ != state::backing_off) return;
    const core::time_point later = loop_.now();
    if (!found.error.empty()) return back_off(std::move(found.error), false, later);
    open(std::move(found), later);
  });
}

void wakeup_subscriber::open(platform::route found, core::time_point now) noexcept {
  state_ = state::connecting;
  loop_.set_timeout(*this, now + setup_time_);
  who_ = std::move(found.login.who);
  file_fault_ = found.login.file_fault.empty() ? found.tls_file_fault : found.login.file_fault;
  std::string why = connection_.open(address_, found.tls);
  if (!why.empty()) back_off(std::move(why), false, now);
}

void wakeup_subscriber::on_connected(core::time_point now) noexcept {
  state_ = state::greeting;
  greeted_ = 0;
  protocol::append_login(connection_.out(), who_, settings_.connection_name);
  append_subscriptions();
  connection_.write(now);
}

void wakeup_subscriber::append_subscriptions() {
  lacks_channel_ = false;
  for (const std::string& channel : channels_) {
    protocol::append_command(connection_.out(), {has_slots_ ? "SSUBSCRIBE" : "SUBSCRIBE",
                                                 std::string(protocol::wakeup_prefix) + channel});
  }
}

// Called when a channel's hash slot has moved, or is not being served. Brings the next ping
// forward, since ping() also repeats the subscriptions.
void wakeup_subscriber::subscribe_again_soon(core::time_point now) noexcept {
  if (!std::exchange(lacks_channel_, true) && is_listening()) {
    loop_.set_timeout(*this, now + settings_.guards.front().poll_every());
  }
}

void wakeup_subscriber::on_broken(protocol::connect_error why, core::time_point now) noexcept {
  back_off(std::move(why.message), false, now);
}

void wakeup_subscriber::on_reply(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ARRAY) {
    on_message(reply, now);
    return;
  }
  if (has_slots_ && protocol::is_redirection(reply)) return subscribe_again_soon(now);
  if (state_ != state::greeting) return;
  const bool to_auth = greeted_ == 0;
  // An error in CLIENT SETNAME is harmless.
  const bool to_name = greeted_ == 1;
  ++greeted_;
  if (reply.type != REDIS_REPLY_ERROR || to_name) return;
  const std::string said(protocol::text_of(reply));
  const bool has_secrets = to_auth && !who_.password.empty();
  const bool may_be_stale = target_.credentials && protocol::rejects_credentials(said);
  back_off(
      has_secrets ? protocol::explain_auth(said, protocol::password_hint(who_.password)) : said,
      protocol::classify_error(said) == answer::denied && !may_be_stale, now);
}

void wakeup_subscriber::on_message(const redisReply& reply, core::time_point now) noexcept {
  // The reply to a PING has two elements, and needs no handling.
  if (reply.elements != 3) return;
  const std::string_view kind = protocol::text_of(*reply.element[0]);
  if ((kind == "subscribe" || kind == "ssubscribe") && state_ == state::greeting) {
    state_ = state::listening;
    is_denied_ = false;
    setup_time_ = settings_.connect_timeout;
    backoff_.reset();
    pinged_at_ = {};
    last_error_.clear();
    file_fault_.clear();
    loop_.set_timeout(*this,
                      now + (lacks_channel_ ? settings_.guards.front().poll_every() : ping_every));
    listener_.on_subscription(now);
  } else if (kind == "sunsubscribe") {
    subscribe_again_soon(now);
  } else if (kind == "message" || kind == "smessage") {
    if (const auto m = protocol::read_wakeup(protocol::text_of(*reply.element[2])))
      listener_.on_wakeup(*m, now);
  }
}

void wakeup_subscriber::back_off(std::string why, bool is_permanent,
                                 core::time_point now) noexcept {
  connection_.close();
  state_ = state::backing_off;
  is_denied_ = is_permanent;
  last_error_ = "wake-ups: " + std::move(why);
  if (!file_fault_.empty()) last_error_ += "; " + std::exchange(file_fault_, {});
  const core::nanoseconds pause = backoff_.next(loop_.jitter());
  loop_.set_timeout(*this, is_permanent ? core::never : now + pause);
  listener_.on_subscription(now);
}

void wakeup_subscriber::on_time(core::time_point now) noexcept {
  if (state_ == state::backing_off) {
    connect(now);
  } else if (state_ != state::listening) {
    // A busy server also does the work of an abandoned set-up. Waiters poll meanwhile, so a longer
    // timeout costs little, and needs no evidence that the server is slow.
    if (state_ != state::asking)
      setup_time_ = std::max(setup_time_, std::min(2 * setup_time_, patience::longest));
    back_off("the server did not answer in time", false, now);
  } else {
    ping(now);
  }
}

void wakeup_subscriber::ping(core::time_point now) noexcept {
  if (connection_.heard_at() < pinged_at_) {
    back_off("its reply is overdue", false, now);
    return;
  }
  pinged_at_ = now;
  loop_.set_timeout(*this, now + ping_every);
  if (lacks_channel_) append_subscriptions();
  protocol::append_command(connection_.out(), {"PING"});
  connection_.write(now);
}

}  // namespace redlock::client
