// How a listener gets its connection, and what comes on it.

#include "io/listener.h"

#include <hiredis/hiredis.h>

#include "io/driver.h"
#include "io/errors.h"
#include "io/reader.h"
#include "io/resolver.h"
#include "io/setup.h"

namespace redlock::io {
namespace {

// A connection that has died without a sign is found out within two of these.
constexpr core::nanoseconds ping_every = core::milliseconds{5000};

}  // namespace

listener::listener(driver& d, core::node_id of) noexcept
    : driver_(d), node_(of), connection_(d.loop(), *this) {}

listener::~listener() { driver_.loop().timers().clear(*this); }

void listener::start(const address& to, core::time_point now) noexcept {
  if (state_ != state::off) return;
  address_ = to;
  rests_.start_anew();
  connect(now);
}

void listener::stop() noexcept {
  connection_.close();
  state_ = state::off;
  driver_.loop().timers().clear(*this);
}

void listener::connect(core::time_point now) noexcept {
  state_ = state::asking;
  driver_.loop().timers().set(*this, now + driver_.config().connect_timeout);
  inquiry what = inquiry_of(driver_.config().nodes[node_], driver_.config());
  if (what.is_empty()) return open(std::move(what.who), {}, now);
  if (std::exchange(asks_, true)) return;
  look_up(std::move(what), driver_.loop().mail(), [this](lookup found) {
    asks_ = false;
    if (state_ != state::asking && state_ != state::resting) return;  // a late result counts
    const core::time_point later = clock::now();
    driver_.loop().timers().set(*this, later + driver_.config().connect_timeout);
    if (!found.error.empty()) return rest(std::move(found.error), false, later);
    open(std::move(found.who), std::move(found.security), later);
  });
}

void listener::open(credentials who, security s, core::time_point now) noexcept {
  state_ = state::connecting;
  who_ = std::move(who);
  std::string why = connection_.open(address_, std::move(s));
  if (!why.empty()) rest(std::move(why), false, now);
}

void listener::on_connected(core::time_point now) noexcept {
  state_ = state::greeting;
  greeted_ = 0;
  std::string& out = connection_.out();
  append_auth(out, who_);
  append_command(out, {"CLIENT", "SETNAME", driver_.config().connection_name});
  append_command(out, {"SUBSCRIBE", "redlock-wake:" + driver_.channel()});
  connection_.write(now);
}

void listener::on_broken(refusal why, core::time_point now) noexcept {
  rest(std::move(why.why), false, now);
}

void listener::on_reply(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ARRAY) {
    on_message(reply, now);
    return;
  }
  if (state_ != state::greeting) return;
  const bool to_auth = greeted_ == 0;
  const bool to_name = greeted_ == 1;  // without one, it is as good
  ++greeted_;
  if (reply.type != REDIS_REPLY_ERROR || to_name) return;
  const std::string said(text_of(reply));
  const bool has_secrets = to_auth && !who_.password.empty();
  const bool may_be_stale = driver_.config().credentials && rejects_credentials(said);
  rest(has_secrets ? explain_auth(said, password_hint(who_.password)) : said,
       classify_error(said) == answer::denied && !may_be_stale, now);
}

void listener::on_message(const redisReply& reply, core::time_point now) noexcept {
  if (reply.elements != 3) return;  // to a PING
  const std::string_view kind = text_of(*reply.element[0]);
  if (kind == "subscribe" && state_ == state::greeting) {
    state_ = state::listening;
    rests_.start_anew();
    pinged_at_ = {};
    last_error_.clear();
    driver_.loop().timers().set(*this, now + ping_every);
    driver_.node_at(node_).publish();
    driver_.follow(driver_.table().on_listening(node_, true), now);
  } else if (kind == "message") {
    if (const auto m = read_call(text_of(*reply.element[2]))) driver_.on_call(node_, *m, now);
  }
}

void listener::rest(std::string why, bool for_good, core::time_point now) noexcept {
  const bool listened = is_listening();
  connection_.close();
  state_ = state::resting;
  last_error_ = "wake-ups: " + std::move(why);
  const core::nanoseconds pause = rests_.next(driver_.loop().random());
  driver_.loop().timers().set(*this, for_good ? core::never : now + pause);
  driver_.node_at(node_).publish();
  if (listened) driver_.follow(driver_.table().on_listening(node_, false), now);
}

void listener::on_time(core::time_point now) noexcept {
  if (state_ == state::resting) {
    connect(now);
  } else if (state_ != state::listening) {
    rest("the server did not answer in time", false, now);
  } else {
    ping(now);
  }
}

void listener::ping(core::time_point now) noexcept {
  if (connection_.heard_at() < pinged_at_) {
    rest("the server has stopped answering", false, now);
    return;
  }
  pinged_at_ = now;
  driver_.loop().timers().set(*this, now + ping_every);
  append_command(connection_.out(), {"PING"});
  connection_.write(now);
}

}  // namespace redlock::io
