#include "client/transport/node_session.h"

#include <hiredis/hiredis.h>

#include "core/safety/ballot.h"
#include "core/safety/hash.h"
#include "protocol/errors.h"
#include "protocol/eviction.h"

namespace redlock::client {

node_session::node_session(const services& with, core::server_id id, std::size_t entry,
                           vote_owner* owner)
    : scheduler_(with.loop),
      settings_(with.config),
      status_(with.status),
      servers_(with.servers),
      pool_(with.pool),
      owner_(owner),
      id_(id),
      entry_(entry),
      pipeline_(scheduler_, settings_, connector_.link(), server_, *this,
                owner != nullptr ? owner->names() : std::span<const vote_names>()) {}

// ---- The address ----

void node_session::connect(core::time_point now) noexcept {
  connector_.start(settings_.route_to(entry_), now);
}

void node_session::serve(const server_address& at, std::vector<core::vote_id> votes,
                         core::time_point now) noexcept {
  const bool has_new_votes = std::exchange(votes_, std::move(votes)) != votes_;
  if (at != address_) {
    move_to(at, is_fresh() ? "" : "connecting to the new master at " + at.name(),
            is_fresh() ? std::nullopt : std::optional(answer::unreachable), now);
    connector_.start(settings_.route_to_master(entry_, at), now);
  } else if (has_new_votes) {
    start_subscriber(now);
  }
}

void node_session::stay_down(const protocol::refusal& why, std::vector<core::vote_id> votes,
                             core::time_point now) noexcept {
  const bool is_same = std::exchange(votes_, std::move(votes)) == votes_ && !is_fresh() &&
                       address_.host.empty() && last_error_ == why.why &&
                       servers_.absence(id_) == why.absence;
  if (is_same) return;
  is_denied_for_now_ = may_pass(why);
  move_to({}, why.why, why.absence, now);
}

void node_session::move_to(const server_address& at, std::string why, std::optional<answer> absence,
                           core::time_point now) noexcept {
  connector_.stop();
  address_ = at;
  name_ = is_in_cluster() && !at.host.empty() ? at.name() : listed().name();
  was_replica_ = false;
  disconnect(std::move(why), absence, now);
  servers_.on_moved(id_, !at.host.empty());
}

// ---- The handshake ----

void node_session::on_connected(core::time_point now) noexcept {
  handshake_.begin(connector_.link().out(), connector_.login(), connector_.target().to,
                   {.connection_name = settings_.connection_name,
                    .key_prefix = settings_.key_prefix,
                    .node_timeout = settings_.node_timeout,
                    .read_only = settings_.read_only_setup,
                    .requires_noeviction = settings_.require_noeviction,
                    .records_promotion = settings_.guard.restarts && owner_ == nullptr,
                    .was_replica = was_replica_,
                    .tag = votes_.empty() ? "" : owner_->names()[votes_.front()].tag},
                   now);
  connector_.link().write(now);
}

void node_session::on_reply(const redisReply& reply, core::time_point now) noexcept {
  is_up_ ? pipeline_.on_reply(reply, now) : on_setup_reply(reply, scheduler_.now());
}

void node_session::on_setup_reply(const redisReply& reply, core::time_point now) noexcept {
  switch (handshake_.on_reply(reply, now)) {
    case protocol::handshake::step::more:
      if (handshake_.is_following_up()) extend_setup(now);
      break;
    case protocol::handshake::step::known:
      servers_.on_introduced(id_, server_.who.process());
      break;
    case protocol::handshake::step::follow_up:
      extend_setup(now);
      if (is_fresh() && handshake_.loads_scripts()) mark(queues_.is_loading_scripts, true, now);
      handshake_.follow_up(connector_.link().out());
      connector_.link().write(now);
      break;
    case protocol::handshake::step::failed:
      on_failed(handshake_.why(), now);
      break;
    case protocol::handshake::step::done:
      if (admit(now)) come_up(now);
      break;
  }
}

// A distant node may have used up connect_timeout before the follow-up, and scripts take several
// round trips more. So each of its few commands gets that time anew.
void node_session::extend_setup(core::time_point now) noexcept {
  connector_.set_deadline(now + settings_.connect_timeout);
}

// Takes this server for this entry, and for no other (D1), or fails. Whether it has it.
bool node_session::admit(core::time_point now) noexcept {
  if (servers_.may_have_voted_behind(id_)) {
    // A round that had to wait for this node asks once more.
    while (pipeline_.has_queued()) pipeline_.fail_queued(last_error_, now);
  }
  const core::server_table::admission a = pool_.admit(id_, connector_.backoff().failures(), now);
  if (a.duplicate_of) {
    become_duplicate_of(*a.duplicate_of, now);
  } else if (a.still) {
    rest("it was connected to as " + pool_.name_of(*a.still) + ": connecting again",
         is_fresh() ? std::nullopt : std::optional(answer::unreachable), now);
  }
  return a.is_granted();
}

void node_session::become_duplicate_of(core::server_id first, core::time_point now) noexcept {
  fail({"the same server as " + pool_.name_of(first) +
            ": it has one vote; every node needs its own server",
        answer::duplicate},
       now);
}

void node_session::come_up(core::time_point now) noexcept {
  is_up_ = true;
  ++connects_;
  was_replica_ = false;
  if (!server_.complaint.empty()) last_error_ = server_.complaint;
  connector_.set_deadline(core::never);
  queues_ = {.is_forbidden = !server_.allows_queues};
  const std::string& named_as = is_in_cluster() ? server_.who.node_id : server_.who.run_id;
  const core::server_table::effects e =
      servers_.on_set_up(id_,
                         {.replication = server_.who.replication(),
                          .promoted = server_.who.promoted,
                          .uptime = server_.who.is_verified() ? server_.who.uptime : std::nullopt,
                          .durable = server_.durable,
                          .record_age = server_.record_age,
                          .id = owner_ != nullptr ? core::hash_of(named_as) : 0},
                         server_.clock, scheduler_.wall_ahead_of(now), now);
  pipeline_.open();  // first, so that the latency is published before the state
  start_subscriber(now);
  pool_.apply(e, now);
}

// ---- The end of a connection ----

void node_session::on_failed(protocol::refusal why, core::time_point now) noexcept {
  if (owner_ != nullptr && !is_up_) {
    why.why = "the master announced as " + address_.name() + ": " + why.why;
  }
  fail(std::move(why), now);
}

// D8. A callback may return a stale token at any time. A file that has never worked is taken to be
// wrong, and one that has worked to be in the middle of a rotation.
bool node_session::may_pass(const protocol::refusal& why) const noexcept {
  if (why.is_about_file) return connects_ > 0;
  return why.is_about_credentials &&
         (settings_.has_credentials_callback ||
          (settings_.credentials && listed().password.empty() && connects_ > 0));
}

// Every way in which a connection ends, or does not come about.
void node_session::fail(protocol::refusal why, core::time_point now) noexcept {
  is_denied_for_now_ = may_pass(why);
  was_replica_ = was_replica_ || why.absence == answer::replica;
  rest(std::move(why.why), why.absence, now);
}

void node_session::rest(std::string why, std::optional<answer> absence,
                        core::time_point now) noexcept {
  connector_.rest(now);
  disconnect(std::move(why), absence, now);
}

void node_session::stop(core::time_point now) noexcept {
  connector_.stop();
  disconnect("the lock_manager was closed", answer::unreachable, now);
}

// Without an absence, the server keeps its state in the table.
void node_session::disconnect(std::string why, std::optional<answer> absence,
                              core::time_point now) noexcept {
  is_up_ = false;
  pipeline_.close();
  subscriber_.stop();
  last_error_ = std::move(why);
  queues_ = {.is_forbidden = queues_.is_forbidden};
  // In this order: the sender of a lost command must already know that the node is down.
  pool_.apply(
      absence ? servers_.on_down(id_, *absence) : core::server_table::effects{.has_changed = true},
      now);
  pipeline_.fail_all(last_error_, now);
}

// ---- Replies ----

void node_session::on_script_error(const core::command& c, const redisReply& error,
                                   core::time_point now) noexcept {
  const std::string_view text = protocol::text_of(error);
  status_.count_error(id_, text);
  if (!protocol::is_denied(error)) return;
  if (protocol::refusal why = protocol::refused("authentication", error); may_pass(why)) {
    fail(std::move(why), now);  // the credentials expired on an open connection
  } else if (c.what == core::verb::join) {
    last_error_ = "the fair queue: " + std::string(text);
    server_.allows_queues = false;
    mark(queues_.is_forbidden, true, now);
  }
}

void node_session::on_script_reply(const protocol::node_reply& r, core::time_point now) noexcept {
  if (r.answer != answer::yes && core::vote_of(r.answer) == core::vote::fault) last_error_ = r.text;
  has_voted_ = has_voted_ || r.answer == answer::yes || r.answer == answer::refused;
  connector_.backoff().reset();  // a handshake alone does not prove that the server works
  if (queues_.is_silent) mark(queues_.is_silent, false, now);
}

bool node_session::on_clock(const std::optional<core::clock_sample>& sample,
                            core::time_point now) noexcept {
  if (!sample) servers_.on_no_clock(id_);
  const core::server_table::effects seen =
      sample ? servers_.on_clock(id_, *sample, scheduler_.wall_ahead_of(now), now)
             : core::server_table::effects{};
  pool_.apply(seen, now);
  return std::ranges::count(seen.stepped, id_) > 0;
}

void node_session::on_marker_error(core::vote_id v, const redisReply& error,
                                   core::time_point now) noexcept {
  const std::string_view text = protocol::text_of(error);
  owner_->on_marker_error(v, text, now);
  if (is_in_cluster() && protocol::is_redirection(error)) return on_redirected(error, now);
  status_.count_error(id_, text);
  // A monitoring user can inspect locks without it.
  if (protocol::is_denied(error) && !settings_.read_only_setup) {
    fail(protocol::refused("the marker " + owner_->names()[v].marker_key, error), now);
  }
}

void node_session::on_redirected(const redisReply& error, core::time_point now) noexcept {
  status_.count_error(id_, protocol::text_of(error));
  owner_->on_redirected(now);
}

void node_session::on_role(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ERROR) {
    // Without the right to ask any more: connect again, as to one that does not tell who it is.
    const std::string said(protocol::text_of(reply));
    if (protocol::classify_error(said) == answer::denied) fail({"INFO: " + said}, now);
    return;
  }
  protocol::identity seen;
  seen.read(protocol::text_of(reply));
  if (seen.role.empty()) {
    fail({"the server's reply does not belong to the command"}, now);
    return;
  }
  const bool outdates_markers = owner_ != nullptr && seen.replid != server_.who.replid;  // V5
  const bool promoted = server_.who.update_replication(seen);
  if (const auto objection = server_.who.objection(connector_.target().to)) {
    fail(*objection, now);
  } else if (promoted || outdates_markers) {
    // Later clients may find no trace of it in INFO (D7).
    if (settings_.guard.restarts && !settings_.read_only_setup && server_.who.has_ids() &&
        owner_ == nullptr) {
      pipeline_.enqueue_promotion_record();
    }
    pool_.apply(servers_.on_promoted(id_, server_.who.replication(), now), now);
  }
}

void node_session::on_memory(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_STRING) server_.who.update_eviction(protocol::text_of(reply));
  if (protocol::is_denied(reply)) server_.who.eviction.clear();
  if (settings_.require_noeviction) {
    if (auto why = protocol::eviction_refusal(server_.who)) return fail(*std::move(why), now);
  }
  pool_.publish(*this);
}

void node_session::on_stats(const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_STRING) server_.who.update_eviction(protocol::text_of(reply));
  pool_.publish(*this);
}

// ---- Waiters ----

void node_session::mark(bool& flag, bool is_set, core::time_point now) noexcept {
  if (std::exchange(flag, is_set) != is_set) pool_.on_queues_changed(now);
}

void node_session::subscribe(const std::string& channel, core::time_point now) noexcept {
  channel_ = channel;
  start_subscriber(now);
}

void node_session::start_subscriber(core::time_point now) noexcept {
  if (!is_up() || channel_.empty()) return;
  std::vector<std::string> channels;
  for (const core::vote_id v : votes_) {
    channels.push_back(std::string(owner_->names()[v].tag) + channel_);
  }
  if (owner_ == nullptr) channels.push_back(channel_);
  subscriber_.listen(connector_.target(), connector_.address(), std::move(channels), now);
}

void node_session::on_subscription(core::time_point now) noexcept {
  pool_.publish(*this);
  mark(queues_.is_subscribed, subscriber_.is_listening(), now);
}

// ---- Reports ----

std::string node_session::why_timed_out(core::nanoseconds limit) const {
  const auto in_ms = [](core::nanoseconds t) {
    return std::to_string(std::chrono::ceil<core::milliseconds>(t).count()) + " ms";
  };
  const core::nanoseconds timeout = settings_.node_timeout;
  if (connects_ == 0) return "not connected yet";
  return "measured round trip " + in_ms(round_trip()) + ", node_timeout " + in_ms(timeout) +
         (limit < timeout ? ", cut to half the ttl: " + in_ms(limit) : "");
}

std::vector<node_warning> node_session::warnings() const {
  std::vector<node_warning> all;
  if (auto eviction = protocol::eviction_warning(server_.who)) all.push_back(*std::move(eviction));
  if (auto more = owner_ != nullptr ? owner_->warning() : std::nullopt) {
    all.push_back(*std::move(more));
  }
  return all;
}

notice node_session::status() const {
  notice n;
  node_status& s = n.status;
  s.node = name_;
  const answer absence = servers_.absence(id_);
  const bool is_trying = connector_.is_trying() || (is_fresh() && owner_ != nullptr);
  s.state = is_up()                        ? node_state::up
            : absence == answer::denied    ? node_state::denied
            : absence == answer::duplicate ? node_state::duplicate
            : absence == answer::replica   ? node_state::replica
            : is_trying                    ? node_state::connecting
                                           : node_state::down;
  s.connects = connects_;
  s.verified = server_.who.is_verified();
  s.server = server_.who.server;
  s.eviction = server_.who.eviction;
  s.last_error = last_error_.empty() ? subscriber_.last_error() : last_error_;
  s.entry = entry_;
  s.warnings = warnings();
  if (!address_.host.empty()) s.address = address_.name();
  n.process = server_.who.process();
  n.is_listed = owner_ == nullptr || !votes_.empty() || (is_fresh() && id_ == entry_);
  return n;
}

}  // namespace redlock::client
