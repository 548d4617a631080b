#include "client/transport/connector.h"

#include <utility>

namespace redlock::client {

void connector::start(platform::route_request to, core::time_point now) noexcept {
  core::check(state_ == state::idle);
  target_ = std::move(to);
  ++starts_;
  backoff_.reset();
  connect(now);
}

void connector::rest(core::time_point now) noexcept {
  state_ = state::resting;
  scheduler_.set_timeout(*this, now + backoff_.next(scheduler_.jitter()));
  connection_.close();
}

void connector::stop() noexcept {
  state_ = state::idle;
  scheduler_.timers().clear(*this);
  connection_.close();
}

void connector::connect(core::time_point now) noexcept {
  state_ = state::resolving;
  scheduler_.set_timeout(*this, now + settings_.connect_timeout);
  handler_.on_connecting();
  if (auto found = scheduler_.loop().resolve_now(target_)) return on_route(*std::move(found), now);
  // One lookup at a time. A late result is still used, or a slow name server would never do.
  if (std::exchange(is_resolving_, true)) return;
  scheduler_.loop().resolve(target_, [this, start = starts_](platform::route found) {
    is_resolving_ = false;
    if (state_ != state::resolving && state_ != state::resting) return;
    const core::time_point later = scheduler_.now();
    start == starts_ ? on_route(std::move(found), later) : connect(later);
    if (is_trying()) handler_.on_connecting();
  });
}

void connector::on_route(platform::route found, core::time_point now) noexcept {
  route_ = std::move(found);
  next_address_ = 0;
  deadline_ = now + settings_.connect_timeout;
  if (route_.error.empty()) return try_next_address(now);
  handler_.on_failed({.why = route_.error,
                      .absence = route_.is_misconfigured ? answer::denied : answer::unreachable,
                      .is_about_file = route_.is_misconfigured},
                     now);
}

void connector::try_next_address(core::time_point now) noexcept {
  state_ = state::connecting;
  std::string why = "no address to connect to";
  while (next_address_ < route_.addresses.size()) {
    // Each address gets its share of the time: one that swallows everything must not take it all.
    const auto left = static_cast<std::int64_t>(route_.addresses.size() - next_address_);
    scheduler_.set_timeout(*this, now + (deadline_ - now) / left);
    connection_.close();
    why = connection_.open(route_.addresses[next_address_++], route_.tls);
    if (why.empty()) return;
  }
  handler_.on_failed({std::move(why)}, now);
}

void connector::on_connected(core::time_point now) noexcept {
  state_ = state::connected;
  has_reply_ = false;
  // The client's own pause may have used the time up (A4).
  set_deadline(now < deadline_ ? deadline_ : now + settings_.connect_timeout);
  handler_.on_connected(now);
}

void connector::on_broken(protocol::refusal why, core::time_point now) noexcept {
  const bool may_be_elsewhere =
      why.absence != answer::denied && next_address_ < route_.addresses.size();
  if (state_ == state::connecting && may_be_elsewhere) return try_next_address(now);
  if (state_ == state::connected && !has_reply_ && !target_.to.tls) {
    why.why += ", before any answer; if it speaks only TLS, write rediss";
    why.why += protocol::scheme_suffix(target_.to.topology);
  }
  handler_.on_failed(std::move(why), now);
}

void connector::on_time(core::time_point now) noexcept {
  switch (state_) {
    case state::idle:
      break;
    case state::resolving:
      handler_.on_failed({target_.credentials ? "the credentials did not come in time"
                                              : "the name was not resolved in time"},
                         now);
      break;
    case state::connecting:
      on_broken({connection_.why_not_connected()}, now);
      break;
    case state::connected:
      handler_.on_failed({"the server did not answer in time: connect_timeout is over"}, now);
      break;
    case state::resting:
      connect(now);
      break;
  }
}

}  // namespace redlock::client
