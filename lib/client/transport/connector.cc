#include "client/transport/connector.h"

#include <algorithm>
#include <utility>

namespace redlock::client {
namespace {

const char* why_slow(platform::lookup_step step) noexcept {
  if (step == platform::lookup_step::credentials) return "the credentials did not come in time";
  return step == platform::lookup_step::name ? "the name was not resolved in time"
                                             : "the TLS certificates were not read in time";
}

}  // namespace

void connector::start(platform::route_request to, core::time_point now) noexcept {
  core::check(state_ == state::idle);
  // A lookup for the previous target may still be running, and the new lookup has to wait for it.
  // Keep its `progress`, so that a timeout can report which step is slow.
  to.progress = target_.progress;
  target_ = std::move(to);
  ++starts_;
  backoff_.reset();
  connect(now);
}

void connector::back_off(core::time_point now) noexcept {
  state_ = state::backing_off;
  loop_.set_timeout(*this, now + backoff_.next(loop_.jitter()));
  connection_.close();
}

void connector::stop() noexcept {
  state_ = state::idle;
  loop_.timers().clear(*this);
  connection_.close();
}

void connector::connect(core::time_point now) noexcept {
  state_ = state::resolving;
  loop_.set_timeout(*this, now + settings_.connect_timeout);
  listener_.on_connecting();
  if (auto found = loop_.event_loop().resolve_now(target_)) return on_route(*std::move(found), now);
  // Run only one lookup at a time, and use its result even if it is late. Otherwise a slow name
  // server would never allow a connection.
  if (std::exchange(is_resolving_, true)) return;
  using enum platform::lookup_step;
  target_.progress =
      std::make_shared<std::atomic<platform::lookup_step>>(target_.credentials ? credentials
                                                           : target_.to.tls    ? certificates
                                                                               : name);
  loop_.event_loop().resolve(target_, [this, start = starts_](platform::route found) {
    is_resolving_ = false;
    if (state_ != state::resolving && state_ != state::backing_off) return;
    const core::time_point later = loop_.now();
    if (start == starts_) {
      on_route(std::move(found), later);
    } else {
      connect(later);
    }
    if (is_trying()) listener_.on_connecting();
  });
}

void connector::on_route(platform::route found, core::time_point now) noexcept {
  route_ = std::move(found);
  next_address_ = 0;
  first_error_.reset();
  deadline_ = now + settings_.connect_timeout;
  if (route_.error.empty()) return try_next_address(now);
  listener_.on_failed(
      {.message = route_.error,
       .down_reason = route_.is_misconfigured ? answer::denied : answer::unreachable,
       .is_about_file = route_.is_misconfigured},
      now);
}

void connector::try_next_address(core::time_point now) noexcept {
  state_ = state::connecting;
  std::string why = "no address to connect to";
  while (next_address_ < route_.addresses.size()) {
    // Each address gets a share of the time, so that one that never answers cannot use all of it.
    const auto left = static_cast<std::int64_t>(route_.addresses.size() - next_address_);
    loop_.set_timeout(*this, now + (deadline_ - now) / left);
    connection_.close();
    why = connection_.open(route_.addresses[next_address_++], route_.tls);
    if (why.empty()) return;
  }
  on_no_address_left({std::move(why)}, now);
}

void connector::on_no_address_left(protocol::connect_error why, core::time_point now) noexcept {
  listener_.on_failed(first_error_.value_or(std::move(why)), now);
}

bool connector::try_elsewhere(const protocol::connect_error& why, core::time_point now) noexcept {
  if (state_ != state::connected || next_address_ == route_.addresses.size()) return false;
  if (!first_error_) first_error_ = why;
  deadline_ = now + settings_.connect_timeout;
  try_next_address(now);
  return true;
}

void connector::look_up_again(std::function<void(const platform::route&, core::time_point)> then) {
  if (!is_connected() || std::exchange(is_looking_up_again_, true)) return;
  platform::route_request name{.to = target_.to};
  name.to.tls = false;
  loop_.event_loop().resolve(std::move(name), [this, then = std::move(then), number = connections_](
                                                  const platform::route& found) {
    is_looking_up_again_ = false;
    if (!found.error.empty() || !is_connected() || number != connections_) return;
    then(found, loop_.now());
  });
}

void connector::on_connected(core::time_point now) noexcept {
  state_ = state::connected;
  ++connections_;
  has_reply_ = false;
  // If a pause of the client has used up the time, the handshake gets a new connect_timeout (A4).
  set_deadline(now < deadline_ ? deadline_ : now + settings_.connect_timeout);
  listener_.on_connected(now);
}

void connector::on_broken(protocol::connect_error why, core::time_point now) noexcept {
  if (state_ == state::connecting) {
    if (!first_error_ && why.down_reason == answer::denied) first_error_ = why;
    return next_address_ < route_.addresses.size() ? try_next_address(now)
                                                   : on_no_address_left(std::move(why), now);
  }
  if (!has_reply_ && !target_.to.tls) {
    why.message += ", before any answer; if it speaks only TLS, write rediss";
    why.message += protocol::scheme_suffix(target_.to.topology);
  }
  listener_.on_failed(std::move(why), now);
}

void connector::on_time(core::time_point now) noexcept {
  switch (state_) {
    case state::idle:
      break;
    case state::resolving:
      listener_.on_failed({why_slow(*target_.progress)}, now);
      break;
    case state::connecting:
      on_broken({connection_.why_not_connected()}, now);
      break;
    case state::connected:
      listener_.on_failed({"the server did not answer in time: connect_timeout is over"}, now);
      break;
    case state::backing_off:
      connect(now);
      break;
  }
}

}  // namespace redlock::client
