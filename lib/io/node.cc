// A node that has a connection: writing, reading, matching replies to commands. Getting and losing
// the connection is in node_connect.cc.

#include "io/node.h"

#include <hiredis/hiredis.h>

#include "io/driver.h"
#include "io/errors.h"
#include "io/reader.h"

namespace redlock::io {
namespace {

// Bytes in one write.
constexpr std::size_t write_max = std::size_t{64} * 1024;

bool is_denied(const redisReply& reply) noexcept {
  return reply.type == REDIS_REPLY_ERROR && classify_error(text_of(reply)) == answer::denied;
}

rank rank_of(const core::command& c) noexcept {
  switch (c.what) {
    case core::verb::acquire:
      return rank::acquires;
    case core::verb::renew:
    case core::verb::raise:
      return rank::renewals;
    case core::verb::refill:
      return rank::background;
    case core::verb::release:
    case core::verb::join:
    case core::verb::leave:
      break;
  }
  return c.again ? rank::background : rank::urgent;
}

}  // namespace

bool node::is_vote(const queued& q) noexcept {
  return q.command.what == core::verb::acquire || q.command.what == core::verb::renew ||
         q.command.what == core::verb::refill || q.command.what == core::verb::raise;
}

node::node(driver& owner, core::node_id id, endpoint to)
    : driver_(owner),
      id_(id),
      endpoint_(std::move(to)),
      name_(endpoint_.name()),
      listener_(owner, id),
      connection_(owner.loop(), *this),
      window_(owner.config().node_timeout / 4) {}

node::~node() = default;

bool node::is_fresh() const noexcept { return driver_.reach().fresh.contains(id_); }

void node::enqueue(sender& from, const core::command& c) {
  core::check(is_up() || is_fresh());
  queue_.push(rank_of(c), {.from = &from, .command = c, .what = script_of(c)});
  driver_.on_queued();
}

void node::enqueue_inspect(sender& from, const core::command& c) {
  core::check(is_up() || is_fresh());
  queue_.push(rank::acquires, {.from = &from, .command = c, .kind = request::inspect});
  driver_.on_queued();
}

void node::look() noexcept {
  queue_.push(rank::urgent, {.command = {}, .kind = request::clock});
  if (!server_.who.role.empty()) {
    queue_.push(rank::urgent, {.command = {}, .kind = request::role});
  }
  driver_.on_queued();
}

void node::settle(const queued& q, const node_reply& r, core::time_point now) noexcept {
  if (q.from != nullptr) q.from->on_settled(q.command, r, now);
}

void node::flush(core::time_point now) noexcept {
  if (!is_up() || connection_.is_blocked()) return;
  while (!queue_.empty()) {
    const rank r = queue_.next(window_.background_is_due());
    const queued& next = queue_.front(r);
    const bool wanted = next.from == nullptr || next.from->wants(next.command, now);
    if (wanted && window_.is_full_for(r)) break;
    queued q = queue_.pop(r);
    if (!wanted) {
      settle(q, {.answer = answer::unsent}, now);
      continue;
    }
    if (q.command.what == core::verb::release && !driver_.table().allows_queues(id_)) {
      q.command.queue = core::queueing::none;
    }
    append(q, r, false, now);
    if (connection_.out().size() < write_max) continue;
    append_clock(now);
    connection_.write(now);
    if (!is_up() || connection_.is_blocked()) return;
    now = clock::now();  // so much takes its time, and some of the rest may be late by now
  }
  append_clock(now);
  if (connection_.out().empty()) return;
  connection_.write(now);
  publish_load();
}

// `by_text`: the node did not know the script by its digest.
void node::append(const queued& q, rank r, bool by_text, core::time_point now) noexcept {
  if (q.kind == request::clock) {
    append_command(connection_.out(), {"TIME"});
    clock_is_due_ = false;
  } else if (q.kind == request::role) {
    append_command(connection_.out(), {"INFO", "replication"});
  } else if (q.kind == request::inspect) {
    connection_.out() += q.from->on_write(q.command, now).bytes;
    expect_reply({.command = {}, .kind = request::key_left}, r, now);
  } else {
    const call_words& words = q.from->on_write(q.command, now);
    if (by_text) {
      append_call(connection_.out(), name_of(q.what, {}), words);
    } else {
      append_call(connection_.out(), server_.script_names[static_cast<std::size_t>(q.what)], words);
    }
    if (is_vote(q)) clock_is_due_ = driver_.config().guard.clocks;
  }
  expect_reply(q, r, now);
}

// Behind the votes of a write (D4).
void node::append_clock(core::time_point now) noexcept {
  if (clock_is_due_) append({.command = {}, .kind = request::clock}, rank::urgent, false, now);
}

void node::expect_reply(const queued& q, rank r, core::time_point now) noexcept {
  if (pending_.empty()) {
    waiting_since_ = now;
    auto& timers = driver_.loop().timers();
    if (!timers.is_set(*this)) timers.set(*this, now + driver_.config().node_timeout);
  }
  pending_.push({.q = q, .rank = r, .at = now});
  window_.on_written(r);
}

node::sent node::take_answered() noexcept {
  sent oldest = pending_.pop();
  window_.on_answered(oldest.rank, connection_.heard_at() - oldest.at);
  return oldest;
}

void node::on_event_end(core::time_point /*now*/) noexcept {
  if (!queue_.empty() || clock_is_due_) driver_.on_queued();  // there may be room by now
  publish_load();
}

void node::on_reply(const redisReply& reply, core::time_point now) noexcept {
  if (state_ == state::setting_up) return on_setup_reply(reply, clock::now());
  if (pending_.empty()) {
    fail({"the server spoke out of turn: " + std::string(text_of(reply))}, now);
    return;
  }
  const sent& oldest = pending_.front();
  if (oldest.q.kind != request::script) {
    on_look(take_answered(), reply, now);
    return;
  }
  if (reply.type == REDIS_REPLY_ERROR && ask_differently(reply, now)) return;
  if (is_denied(reply) && rejects_credentials(text_of(reply)) && credentials_may_change()) {
    return fail(refused("authentication", reply), now);  // the token expired on an open connection
  }
  const std::optional<node_reply> read = read_reply(oldest.q.what, reply);
  if (!read) {
    fail({"the server's reply does not belong to the command"}, now);
    return;
  }
  const sent answered = take_answered();
  measure(now - answered.at);
  if (read->answer != answer::yes && read->answer != answer::refused &&
      read->answer != answer::absent && read->answer != answer::foreign) {
    last_error_ = read->text;
  }
  rests_.start_anew();  // only now it has shown that it is what it seems
  if (driver_.table().is_silent(id_)) driver_.follow(driver_.table().on_silence(id_, false), now);
  if (read->answer == answer::yes && is_vote(answered.q) && driver_.config().guard.clocks) {
    votes_.push({answered.q, read->fence});
    return;
  }
  const std::uint64_t connection = connection_.number();
  answered.q.from->on_settled(answered.q.command, *read, now);
  if (connection != connection_.number()) return;
  if (read->answer == answer::replica) {
    // It was a master when it was set up: the name may lead to another server by now.
    fail({"not a master any more: " + std::string(read->text), answer::replica}, now);
  }
}

// True if the oldest command can do without what the node has refused: then it is asked so.
bool node::ask_differently(const redisReply& error, core::time_point now) noexcept {
  if (lacks_evalsha(error)) {
    for (const script s : scripts) {
      server_.script_names[static_cast<std::size_t>(s)] = name_of(s, {});
    }
  }
  if (is_unknown_script(error) || lacks_evalsha(error)) {
    ask_again(take_answered(), true, now);
    return true;
  }
  driver_.board().count_error(id_, text_of(error));
  const core::command& oldest = pending_.front().q.command;
  const bool queues = oldest.queue != core::queueing::none;
  if (queues && oldest.what == core::verb::release && is_denied(error)) {
    // A right to the queue, taken away since the set-up, must keep up no release.
    sent denied = take_answered();
    denied.q.command.queue = core::queueing::none;
    ask_again(denied, false, now);
    return true;
  }
  if (oldest.what == core::verb::join && is_denied(error)) {
    last_error_ = "the fair queue: " + std::string(text_of(error));
    driver_.follow(driver_.table().on_queues(id_, false), now);
  }
  return false;
}

void node::measure(core::nanoseconds took) noexcept {
  core::nanoseconds& smoothed = load_.latency;
  smoothed = smoothed == core::nanoseconds{0} ? took : (smoothed * 7 + took) / 8;
  load_.reply_time.add(took);
  if (took > driver_.config().node_timeout) ++load_.timeouts;
}

std::string node::why_timed_out(core::nanoseconds limit) const {
  const auto in_ms = [](core::nanoseconds t) {
    return std::to_string(std::chrono::ceil<core::milliseconds>(t).count()) + " ms";
  };
  const core::nanoseconds timeout = driver_.config().node_timeout;
  if (connects_ == 0) return "not connected yet";
  return "measured round trip " + in_ms(round_trip()) + ", node_timeout " + in_ms(timeout) +
         (limit < timeout ? ", cut to half the ttl: " + in_ms(limit) : "");
}

// Sends a command again that the node did not execute: by its text, or without its queue.
void node::ask_again(const sent& s, bool by_text, core::time_point now) noexcept {
  if (!s.q.from->wants(s.q.command, now)) {
    settle(s.q, {.answer = answer::unsent}, now);
    return;
  }
  append(s.q, s.rank, by_text, now);
  driver_.on_queued();
}

void node::on_look(const sent& asked, const redisReply& reply, core::time_point now) noexcept {
  switch (asked.q.kind) {
    case request::script:
      break;
    case request::clock:
      return on_clock(reply, asked.at, now);
    case request::role:
      return on_role(reply, now);
    case request::key_left:
      key_left_ = reply.type == REDIS_REPLY_INTEGER ? reply.integer : 0;
      break;
    case request::inspect:
      return on_inspected(asked, reply, now);
  }
}

void node::on_inspected(const sent& asked, const redisReply& reply, core::time_point now) noexcept {
  if (const std::optional<node_reply> read = read_inspect(key_left_, reply)) {
    settle(asked.q, *read, now);
  } else {
    settle(asked.q, {.answer = answer::error}, now);
    fail({"the server's reply does not belong to the command"}, now);
  }
}

void node::on_clock(const redisReply& reply, core::time_point asked,
                    core::time_point now) noexcept {
  if (const auto shown = read_time(reply)) {
    const core::node_table::effects seen = driver_.table().on_clock(
        id_, {.shown = *shown, .sent = asked, .received = now}, driver::wall_ahead_of(now), now);
    driver_.follow(seen, now);
    const bool stepped = seen.stepped.contains(id_);
    settle_votes({.answer = stepped ? answer::guarded : answer::yes}, now);
  } else if (reply.type != REDIS_REPLY_ERROR || is_denied(reply)) {
    fail(refused("TIME", reply), now);
  } else {  // one that passes
    driver_.follow(driver_.table().on_no_clock(id_, now), now);
    settle_votes({.answer = answer::error, .text = text_of(reply)}, now);
  }
}

void node::settle_votes(const node_reply& as, core::time_point now) noexcept {
  const std::uint64_t connection = connection_.number();
  while (connection == connection_.number() && !votes_.empty()) {
    const vote next = votes_.pop();
    node_reply r = as;
    r.fence = next.fence;
    settle(next.q, r, now);
  }
}

void node::on_role(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ERROR) {
    // Without the right to ask any more: connect again, as to one that does not tell who it is.
    const std::string said(text_of(reply));
    if (classify_error(said) == answer::denied) fail({"INFO: " + said}, now);
    return;
  }
  identity seen;
  seen.read(text_of(reply));
  if (seen.role.empty()) {
    fail({"the server's reply does not belong to the command"}, now);
    return;
  }
  const bool promoted = server_.who.update_replication(seen);
  if (const auto objection = server_.who.objection()) {
    fail(*objection, now);
  } else if (promoted) {
    driver_.follow(driver_.table().on_promoted(id_, server_.who.replication(), now), now);
  }
}

void node::listen(core::time_point now) noexcept {
  if (is_up() && next_address_ > 0) listener_.start(addresses_[next_address_ - 1], now);
}

void node::publish() const {
  notice n;
  node_status& s = n.status;
  s.node = name_;
  const answer absence = driver_.table().absence(id_);
  s.state = is_up()                                             ? node_state::up
            : absence == answer::denied                         ? node_state::denied
            : absence == answer::duplicate                      ? node_state::duplicate
            : absence == answer::replica                        ? node_state::replica
            : state_ == state::resting || state_ == state::idle ? node_state::down
                                                                : node_state::connecting;
  s.connects = connects_;
  s.verified = server_.who.is_verified();
  s.server = server_.who.server;
  s.eviction = server_.who.eviction;
  s.last_error = last_error_.empty() ? listener_.last_error() : last_error_;
  const core::guard::standing standing = driver_.table().vote(id_);
  s.no_vote = is_up() ? standing.why : no_vote_reason::none;
  n.guarded_until = standing.until;
  n.process = server_.who.process();
  driver_.board().publish(id_, std::move(n));
}

void node::publish_load() noexcept {
  load_.pending = pending_.size();
  driver_.board().publish(id_, load_);
}

}  // namespace redlock::io
