// How a node gets its connection, who is taken for it (D1), and what becomes of everything when it
// loses the connection.

#include <algorithm>

#include "io/driver.h"
#include "io/node.h"

namespace redlock::io {
void node::start(core::time_point now) noexcept { connect(now); }

void node::connect(core::time_point now) noexcept {
  state_ = state::resolving;
  deadline_ = now + driver_.config().connect_timeout;
  driver_.loop().timers().set(*this, deadline_);
  publish();
  next_address_ = 0;
  addresses_ = endpoint_.unix_path.empty() ? numeric_addresses(endpoint_.host, endpoint_.port)
                                           : unix_addresses(endpoint_.unix_path);
  inquiry what = inquiry_of(endpoint_, driver_.config());
  if (addresses_.empty() && endpoint_.unix_path.empty()) what.host = endpoint_.host;
  if (!what.is_empty()) return look_around(std::move(what));
  who_ = std::move(what.who);
  try_next_address(now);
}

// What may block. One at a time, however long it takes; the result is used when it arrives, with a
// full connect_timeout for the connection. Otherwise a lookup that is always slow would never do.
void node::look_around(inquiry what) noexcept {
  if (std::exchange(looking_up_, true)) return;
  const bool for_addresses = !what.host.empty();
  look_up(std::move(what), driver_.loop().mail(), [this, for_addresses](lookup found) {
    looking_up_ = false;
    if (state_ != state::resolving && state_ != state::resting) return;
    const core::time_point later = clock::now();
    deadline_ = later + driver_.config().connect_timeout;
    who_ = std::move(found.who);
    security_ = std::move(found.security);
    if (for_addresses) addresses_ = std::move(found.addresses);
    if (!found.error.empty()) {
      // A file that was usable before is probably being replaced.
      driver_.set_denied_for_now(id_, found.is_misconfigured && connects_ > 0);
      rest(std::move(found.error), found.is_misconfigured ? answer::denied : answer::unreachable,
           later);
    } else {
      try_next_address(later);
      publish();
    }
  });
}

void node::try_next_address(core::time_point now) noexcept {
  state_ = state::connecting;
  std::string why = "no address to connect to";
  while (next_address_ < addresses_.size()) {
    // Each address gets its share of the time: one that swallows everything must not take it all.
    const auto left = static_cast<std::int64_t>(addresses_.size() - next_address_);
    driver_.loop().timers().set(*this, now + (deadline_ - now) / left);
    connection_.close();
    why = connection_.open(addresses_[next_address_++], security_);
    if (why.empty()) return;
  }
  fail({std::move(why)}, now);
}

void node::on_connected(core::time_point now) noexcept {
  state_ = state::setting_up;
  driver_.loop().timers().set(*this, deadline_);
  setup_.begin(connection_.out(), who_, endpoint_, driver_.config(), now);
  connection_.write(now);
}

void node::on_setup_reply(const redisReply& reply, core::time_point now) noexcept {
  switch (setup_.on_reply(reply, now)) {
    case setup::step::more:
      break;
    case setup::step::known:
      driver_.table().on_introduced(id_, server_.who.process());
      break;
    case setup::step::promoted:
      // A distant node may have used up connect_timeout before this extra round trip.
      driver_.loop().timers().set(*this, now + driver_.config().connect_timeout);
      setup_.record_promotion(connection_.out());
      connection_.write(now);
      break;
    case setup::step::failed:
      fail(setup_.why(), now);
      break;
    case setup::step::done:
      if (admit(now)) come_up(now);
      break;
  }
}

// Takes this server for this node, and for no other (D1), or fails. Whether it has it.
bool node::admit(core::time_point now) noexcept {
  if (driver_.table().may_have_voted_behind(id_)) {
    while (!queue_.empty()) settle_queued(now);  // a round that had to wait for it asks once more
  }
  const core::node_table::admission a =
      driver_.table().admit(id_, driver_.busy_nodes(), rests_.failures());
  for (const core::node_id other : a.displaced) {
    driver_.node_at(other).become_duplicate_of(*this, now);
  }
  if (a.duplicate_of) {
    become_duplicate_of(driver_.node_at(*a.duplicate_of), now);
  } else if (a.still) {
    rest("it was connected to as " + driver_.node_at(*a.still).name_ + ": connecting again",
         is_fresh() ? std::nullopt : std::optional(answer::unreachable), now);
  }
  return a.is_granted();
}

void node::become_duplicate_of(const node& first, core::time_point now) noexcept {
  fail({"the same server as " + first.name_ + ": it has one vote; every node needs its own server",
        answer::duplicate},
       now);
}

void node::come_up(core::time_point now) noexcept {
  state_ = state::up;
  ++connects_;
  measure(server_.round_trip);
  if (!server_.complaint.empty()) last_error_ = server_.complaint;
  driver_.loop().timers().clear(*this);
  driver_.table().on_queues(id_, server_.allows_queues);  // nothing follows before it is up
  const core::node_table::effects e = driver_.table().on_set_up(
      id_,
      {.replication = server_.who.replication(),
       .promoted = server_.who.promoted,
       .uptime = server_.who.is_verified() ? server_.who.uptime : std::nullopt,
       .durable = server_.durable,
       .promoted_for = server_.promoted_for},
      server_.clock, driver::wall_ahead_of(now), now);
  publish_load();  // whoever sees it up sees its latency, too
  publish();
  driver_.on_queued();  // what waited for the first set-up
  if (driver_.listens()) listen(now);
  driver_.follow(e, now);
}

void node::on_broken(refusal why, core::time_point now) noexcept {
  const bool may_be_elsewhere = why.absence != answer::denied && next_address_ < addresses_.size();
  if (state_ == state::connecting && may_be_elsewhere) {
    return try_next_address(now);
  }
  if (state_ == state::setting_up && !setup_.has_answer() && !endpoint_.tls) {
    why.why += ", before any answer; if it speaks only TLS, write rediss://";
  }
  fail(std::move(why), now);
}

// A callback may return a stale token at any time. A password file that has never worked is taken
// to be wrong, and one that has worked to be in the middle of a rotation.
bool node::credentials_may_change() const noexcept {
  const settings& s = driver_.config();
  return s.has_credentials_callback ||
         (s.credentials && endpoint_.password.empty() && connects_ > 0);
}

// Every way in which a connection ends, or does not come about.
void node::fail(refusal why, core::time_point now) noexcept {
  driver_.set_denied_for_now(id_, why.is_about_credentials && credentials_may_change());
  rest(std::move(why.why), why.absence, now);
}

// Without an absence it stays what it is to the claims.
void node::rest(std::string why, std::optional<answer> absence, core::time_point now) noexcept {
  connection_.close();
  listener_.stop();
  state_ = state::resting;
  last_error_ = std::move(why);
  driver_.loop().timers().set(*this, now + rests_.next(driver_.loop().random()));
  core::node_table::effects gone;
  if (absence) gone = driver_.table().on_down(id_, *absence);
  publish();
  // In this order: whoever reacts to a lost command must know already that the node is gone.
  driver_.follow(gone, now);
  settle_all(now);
}

void node::settle_all(core::time_point now) noexcept {
  clock_is_due_ = false;
  while (!votes_.empty()) {
    settle(votes_.pop().q, {.answer = answer::unreachable, .text = last_error_}, now);
  }
  while (!pending_.empty()) {
    const sent lost = pending_.pop();
    window_.on_lost(lost.rank);
    if (now - lost.at > driver_.config().node_timeout) ++load_.timeouts;
    settle(lost.q, {.answer = answer::unreachable, .text = last_error_}, now);
  }
  window_.start_anew();
  publish_load();
  settle_queued(now);
}

// Only what is there now: a node that is still fresh may be asked for more.
void node::settle_queued(core::time_point now) noexcept {
  for (backlog<queued> old = std::exchange(queue_, {}); !old.empty();) {
    settle(old.pop(old.next(false)), {.answer = answer::unsent, .text = last_error_}, now);
  }
}

void node::stop(core::time_point now) noexcept {
  connection_.close();
  listener_.stop();
  state_ = state::idle;
  last_error_ = "the lock_manager was closed";
  driver_.loop().timers().clear(*this);
  const core::node_table::effects gone = driver_.table().on_down(id_, answer::unreachable);
  publish();
  driver_.follow(gone, now);
  settle_all(now);
}

void node::on_time(core::time_point now) noexcept {
  switch (state_) {
    case state::idle:
      break;
    case state::resolving:
      fail({driver_.config().credentials ? "the credentials did not come in time"
                                         : "the name was not resolved in time"},
           now);
      break;
    case state::connecting:
      on_broken({connection_.awaited()}, now);
      break;
    case state::setting_up:
      fail({"the server did not answer in time: connect_timeout is over"}, now);
      break;
    case state::resting:
      connect(now);
      break;
    case state::up:
      if (!pending_.empty()) watch_silence(now);
      break;
  }
}

// One that does not answer for a node time-out leads nobody any more (G3); one that is hung gets a
// new connection (D5).
void node::watch_silence(core::time_point now) noexcept {
  const core::time_point hung =
      std::max(waiting_since_, connection_.heard_at()) + driver_.config().hung_timeout;
  const core::time_point late = pending_.front().at + driver_.config().node_timeout;
  if (now >= hung) {
    fail({"the server has stopped answering"}, now);
    return;
  }
  // Also while it is silent: it may answer, and then fall silent again.
  const core::time_point next = now >= late ? now + driver_.config().node_timeout : late;
  driver_.loop().timers().set(*this, std::min(hung, next));
  if (now >= late) driver_.follow(driver_.table().on_silence(id_, true), now);
}

}  // namespace redlock::io
