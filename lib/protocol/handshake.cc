// The commands of the handshake, each beside the function that reads its reply.

#include "protocol/handshake.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <utility>

#include "protocol/durability.h"
#include "protocol/errors.h"
#include "protocol/identity.h"
#include "protocol/reader.h"
#include "protocol/replies.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"
#include "util/text.h"

namespace redlock::protocol {
namespace {

constexpr std::string_view not_ready = "the server is not ready";
// Caps the age of a promotion record. Ten years are longer than any guard, and far from an
// overflow.
constexpr core::milliseconds record_age_max = std::chrono::hours{24 * 365 * 10};

// A node counts as distant if loading all scripts would delay the first lock noticeably: TCP's slow
// start needs five round trips for them.
constexpr core::milliseconds distant_round_trip{50};
// A call that carries its script's text is assumed to take this many round trips. That covers
// several such calls in one write, even during TCP's slow start.
constexpr int round_trips_with_texts = 4;

std::string recorded_identity(const identity& who) { return who.run_id + ' ' + who.replid; }

}  // namespace

void append_auth(std::string& out, const credentials& who) {
  if (who.password.empty()) {
    append_command(out, {"PING"});
  } else if (who.username.empty()) {
    append_command(out, {"AUTH", who.password});
  } else {
    append_command(out, {"AUTH", who.username, who.password});
  }
}

void append_login(std::string& out, const credentials& who, std::string_view connection_name) {
  append_auth(out, who);
  append_command(out, {"CLIENT", "SETNAME", connection_name});
}

std::optional<connect_error> read_auth(const redisReply& reply, bool has_password,
                                       std::string_view hint) {
  if (reply.type == REDIS_REPLY_STATUS) return {};
  std::string what = has_password ? "AUTH" : "PING";
  if (reply.type != REDIS_REPLY_ERROR) {
    what = "this is not a Redis server";
  } else if (is_not_ready(reply)) {
    what = not_ready;
  } else if (has_password ? is_denied(reply) : rejects_credentials(text_of(reply))) {
    what = "authentication";
  }
  connect_error why = error_from_reply(what, reply);
  if (has_password) why.message = what + ": " + explain_auth(text_of(reply), hint);
  if (reply.type != REDIS_REPLY_ERROR) why.trouble = node_trouble::not_redis;
  return why;
}

void append_record_promotion(std::string& out, const identity& who) {
  append_command(out, {"EVAL", script_text::record_identity, "1", promotion_record_key(),
                       recorded_identity(who)});
}

connect_error error_from_reply(std::string_view what, const redisReply& reply) {
  return {.message = std::string(what) + ": " + std::string(plain_error(text_of(reply))),
          .down_reason = is_denied(reply) ? answer::denied : answer::unreachable,
          .trouble = trouble_of(text_of(reply)),
          .is_about_credentials = rejects_credentials(text_of(reply))};
}

void handshake::begin(std::string& out, const credentials& who, const endpoint& to,
                      const handshake_options& s, core::time_point now) {
  to_ = to;
  server_ = {};
  server_.clock.sent = now;
  server_.durable = to.durable;
  error_.reset();
  due_.clear();
  read_ = 0;
  next_script_ = 0;
  to_load_.clear();
  node_timeout_ = s.node_timeout;
  is_following_up_ = false;
  has_password_ = !who.password.empty();
  password_hint_ = password_hint(who.password);
  is_read_only_ = s.read_only;
  requires_noeviction_ = s.requires_noeviction;
  was_replica_ = s.was_replica;
  checks_record_ = s.records_promotion;
  record_.clear();
  may_load_ = true;
  reads_stamp_ = s.reads_stamp;
  stamp_commands_.clear();
  stamp_replies_ = 0;

  append_auth(out, who);
  due_.push_back(&handshake::on_auth);
  if (!s.only_observes) ask(out, {"CLIENT", "SETNAME", s.connection_name}, &handshake::on_optional);
  ask(out, {"INFO", "server"}, &handshake::on_server);
  ask(out, {"INFO", "replication"}, &handshake::on_replication);
  ask(out, {"INFO", "memory"}, &handshake::on_memory);
  if (to.topology == topology::cluster) ask(out, {"CLUSTER", "MYID"}, &handshake::on_node_id);
  if (to.topology != topology::standalone) {
    marker_key_ = marker_key(s.tag);
    ask(out, {"GET", marker_key_}, &handshake::on_marker);
  }
  if (to.database != 0) ask(out, {"SELECT", std::to_string(to.database)}, &handshake::on_select);
  if (!to.durable) ask(out, {"INFO", "stats"}, &handshake::on_stats);
  if (!is_read_only_) {
    // SCRIPT EXISTS would need a permission that the documented ACL lacks.
    for (std::size_t i = 0; i < script_cache::size; ++i) {
      ask(out, {"EVALSHA", digest_of(script_cache::text_at(i)), "0"}, &handshake::on_script);
    }
    ask(out, {"SCRIPT", "LOAD", "return 1"}, &handshake::on_trial_load);
  }
  if (reads_stamp_) {
    due_.insert(due_.end(), stamp_.first_round(out, to.database, s.writes_stamp, now),
                &handshake::on_stamp);
  }
  if (checks_record_) ask(out, {"GET", promotion_record_key()}, &handshake::on_record_read);
  // Without a write, only PING shows that the server cannot write to its disk.
  if (is_read_only_ && has_password_) ask(out, {"PING"}, &handshake::on_optional);
  ask(out, {"TIME"}, &handshake::on_time);
  if (!is_read_only_) {
    const std::string queue = queue_key(s.key_prefix).append(s.tag);
    // A release names a lock and its queue, so the server must take keys of different slots.
    const std::string second = s.uses_queues ? queue + "lock" : queue;
    ask(out, {"EVAL", text_of(script::probe), "2", queue, second, s.tag}, &handshake::on_queue);
  }
  if (to.durable) {
    ask(out, {"INFO", "persistence"}, &handshake::on_persistence);
    // The count of the load's errors is complete only once the load is known to be over.
    ask(out, {"INFO", "stats"}, &handshake::on_stats);
    for (const char* const pattern : durability_settings) {
      if (!s.only_observes) ask(out, {"CONFIG", "GET", pattern}, &handshake::on_config);
    }
  }
}

void handshake::follow_up(std::string& out) {
  out += std::exchange(stamp_commands_, {});
  due_.insert(due_.end(), stamp_replies_, &handshake::on_stamp);
  if (std::exchange(is_following_up_, true)) return;
  if (writes_record_) {
    append_record_promotion(out, server_.who);
    due_.push_back(&handshake::on_record);
  }
  next_script_ = 0;
  for (const std::size_t i : to_load_) {
    ask(out, {"SCRIPT", "LOAD", script_cache::text_at(i)}, &handshake::on_loaded);
  }
}

void handshake::ask(std::string& out, std::initializer_list<std::string_view> command,
                    reading then) {
  append_command(out, command);
  due_.push_back(then);
}

handshake::step handshake::on_reply(const redisReply& reply, core::time_point now) {
  is_known_ = false;
  const reading read = due_[read_++];
  // The promotion record keeps ageing while the scripts load (D7).
  const core::time_point before = std::exchange(last_reply_at_, now);
  if (is_following_up_ && server_.record_age) *server_.record_age += now - before;
  if (reply.type == REDIS_REPLY_ERROR && refuses_writes(text_of(reply))) {
    server_.write_error = plain_error(text_of(reply));
  }
  // A server that is loading or busy gives incomplete answers, which must not be kept for the whole
  // connection.
  if (is_not_ready(reply) && read != &handshake::on_auth) {
    error_ = error_from_reply(not_ready, reply);
  } else {
    (this->*read)(reply, now);
  }
  if (error_) return step::failed;
  if (is_known_) return step::known;
  if (read_ < due_.size()) return step::more;
  const bool has_more = !is_following_up_ && plan_follow_up();
  return plan_stamp_round(now) || has_more ? step::follow_up : step::done;
}

bool handshake::plan_stamp_round(core::time_point now) {
  if (reads_stamp_)
    stamp_replies_ = stamp_.next_round(stamp_commands_, server_.who, may_load_, now);
  reads_stamp_ = stamp_replies_ > 0;
  return reads_stamp_;
}

void handshake::on_stamp(const redisReply& reply, core::time_point now) {
  stamp_.on_reply(reply, now);
}

// Returns true if there is anything to send.
bool handshake::plan_follow_up() {
  if (was_replica_) server_.who.promoted = true;  // even if INFO no longer shows it
  writes_record_ = checks_record_ && apply_record() && !is_read_only_;
  // For a distant node, the scripts' texts travel with the first calls instead, if the node timeout
  // allows for that.
  if (server_.round_trip > distant_round_trip &&
      server_.round_trip * round_trips_with_texts <= node_timeout_) {
    std::erase_if(to_load_, [this](std::size_t i) {
      return server_.scripts.at(i) == script_cache::state::missing;
    });
  }
  return writes_record_ || !to_load_.empty();
}

void handshake::on_auth(const redisReply& reply, core::time_point now) {
  server_.round_trip = now - server_.clock.sent;
  error_ = read_auth(reply, has_password_, password_hint_);
}

// An error is ignored, since the connection works without this command.
void handshake::on_optional(const redisReply& /*reply*/, core::time_point /*now*/) {}

// A server that denies INFO can still be a node, but stays unverified.
void handshake::on_info(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type != REDIS_REPLY_ERROR) {
    server_.who.read(text_of(reply));
    check_durable_in(text_of(reply));
  } else if (connect_error r = error_from_reply("INFO", reply); r.down_reason != answer::denied) {
    error_ = std::move(r);
  }
}

void handshake::on_server(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  is_known_ = true;
}

void handshake::on_replication(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  if (!error_) error_ = server_.who.objection(to_);
}

void handshake::on_memory(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  if (!error_ && requires_noeviction_) error_ = eviction_error(server_.who);
}

// A server may refuse this section with any error. It then contradicts nothing.
void handshake::on_stats(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type != REDIS_REPLY_STRING) return;
  server_.who.update_eviction(text_of(reply));
  check_durable_in(text_of(reply));
}

void handshake::on_node_id(const redisReply& reply, core::time_point /*now*/) {
  server_.who.node_id = text_of(reply);
  if (reply.type != REDIS_REPLY_STRING) error_ = error_from_reply("CLUSTER MYID", reply);
}

// A cluster's master has dozens of markers. Trying one first keeps a user without the right to them
// from filling the ACL log. Such a user can never vote, so no master may seem to be up for it,
// unless it only inspects locks.
void handshake::on_marker(const redisReply& reply, core::time_point /*now*/) {
  if (!is_denied(reply) || is_redirection(reply)) return;
  server_.marker_denial = text_of(reply);
  if (!is_read_only_) error_ = error_from_reply("the marker " + marker_key_, reply);
}

void handshake::on_select(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type != REDIS_REPLY_STATUS) error_ = error_from_reply("SELECT", reply);
}

// A proxy may refuse any call without keys. Only SCRIPT LOAD can then show that digests work.
void handshake::on_script(const redisReply& reply, core::time_point /*now*/) {
  const std::size_t which = next_script_++;
  if (reply.type == REDIS_REPLY_INTEGER) {
    server_.scripts.set(which, script_cache::state::cached);
  } else if (!lacks_evalsha(reply)) {
    to_load_.push_back(which);
    if (is_unknown_script(reply) || is_transient(reply)) {
      server_.scripts.set(which, script_cache::state::missing);
    }
  }
}

// A user that may not load scripts would send their texts in vain, on every connection.
void handshake::on_trial_load(const redisReply& reply, core::time_point /*now*/) {
  may_load_ = reply.type != REDIS_REPLY_ERROR;
  if (!may_load_) to_load_.clear();
}

// After an error, the script's first call carries the text.
void handshake::on_loaded(const redisReply& reply, core::time_point /*now*/) {
  const std::size_t which = to_load_[next_script_++];
  if (reply.type == REDIS_REPLY_ERROR) return;
  const bool is_ours = text_of(reply) == digest_of(script_cache::text_at(which));
  server_.scripts.set(which,
                      is_ours ? script_cache::state::cached : script_cache::state::text_only);
}

// No node comes up without a first sample of its clock, which the clock guard starts from (D4).
void handshake::on_time(const redisReply& reply, core::time_point now) {
  if (const auto shown = read_time(reply)) {
    server_.clock.shown = *shown;
    server_.clock.received = now;
  } else {
    error_ = error_from_reply("TIME", reply);
    // A Sentinel has no TIME, and its users may lack the right to INFO.
    if (server_.who.mode.empty() && text_of(reply).starts_with("ERR unknown command")) {
      error_->trouble = node_trouble::wrong_uri;
      error_->message += "; if it is a Sentinel, write redis+sentinel://HOST:PORT?master=GROUP";
    }
  }
}

// A node that refuses the probe with any error keeps no queues. A transient error is the exception,
// since it disturbs the queues only while it lasts.
void handshake::on_queue(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type != REDIS_REPLY_ERROR || is_transient(reply)) return;
  if (classify_error(text_of(reply)) == answer::replica) return;
  if (to_.topology == topology::cluster && is_redirection(reply)) return;
  server_.allows_queues = false;
  if (!server_.not_durable.empty()) return;  // That warning matters more.
  server_.warning = "the fair queue: ";
  server_.warning += plain_error(name_command(text_of(reply), text_of(script::probe)));
  if (to_.topology == topology::cluster) server_.warning += "; a cluster also needs +spublish";
}

// `durable=1` is believed unless the server's settings contradict it (D3). A server that denies
// CONFIG contradicts nothing.
void handshake::on_config(const redisReply& reply, core::time_point /*now*/) {
  for (std::size_t i = 0; i + 1 < reply.elements; i += 2) {
    check_durable(text_of(*reply.element[i]), text_of(*reply.element[i + 1]));
  }
}

// Managed services deny CONFIG, but INFO still shows whether there is an append-only file.
void handshake::on_persistence(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  if (server_.who.is_loading) {
    error_ = {.message = std::string(not_ready) + ": it is LOADING data",
              .trouble = node_trouble::loading};
  }
}

void handshake::check_durable_in(std::string_view info) {
  while (to_.durable && !info.empty()) {
    const auto [name, value] = take_info_field(info);
    check_durable(name, value);
  }
}

void handshake::check_durable(std::string_view name, std::string_view value) {
  if (!contradicts_durable(name, value)) return;
  server_.durable = false;
  server_.not_durable = std::string(name) + " is " + std::string(value);
  server_.warning =
      "it is not durable, as declared: " + server_.not_durable + "; " + durable_remedy;
}

// If the user may not read the record, it counts as missing. A busy server may be hiding one,
// however, so that fails the handshake.
void handshake::on_record_read(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type == REDIS_REPLY_STRING) record_ = text_of(reply);
  if (is_transient(reply)) error_ = error_from_reply("GET", reply);
}

// Applies the promotion record, and returns true if it must be written (D7). If INFO shows no
// promotion, any record applies: a server that forgets its promotion changes its replication ID,
// and a durable one that forgets it in a restart changes its run ID too.
bool handshake::apply_record() {
  const identity& who = server_.who;
  if (!who.has_ids()) return false;
  const std::optional<core::milliseconds> since = read_promotion_time(record_);
  const bool applies =
      !who.promoted || record_.substr(0, record_.rfind(' ')) == recorded_identity(who);
  if (!applies || !since) return who.promoted;
  const auto shown = std::chrono::floor<core::milliseconds>(server_.clock.shown);
  const core::milliseconds age{shown > *since ? (shown - *since).count() - 1 : 0};
  server_.record_age = std::min(age, record_age_max);
  // Rewrite a record from the future. The clock has gone back, and the guard would last that much
  // longer.
  return *since > shown;
}

// Without a record, the guard counts from now.
void handshake::on_record(const redisReply& reply, core::time_point /*now*/) {
  server_.must_rewrite_record = is_transient(reply);
  if (reply.type == REDIS_REPLY_INTEGER) {
    server_.record_age = std::clamp(core::milliseconds{reply.integer}, {}, record_age_max);
  } else if (!server_.must_rewrite_record) {
    server_.record_error = plain_error(text_of(reply));
  }
}

}  // namespace redlock::protocol
