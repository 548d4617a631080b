// Each command beside what reads its reply.

#include "protocol/handshake.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <utility>

#include "protocol/errors.h"
#include "protocol/reader.h"
#include "protocol/replies.h"
#include "protocol/wire.h"
#include "util/number.h"

namespace redlock::protocol {
namespace {

// The name of the queue of a reserved key: the documented ACL covers it, and no lock can use it.
constexpr std::string_view promotion_record = "redlock-queue:redlock-queue:promotion";
// Longer than any guard, and far from an overflow.
constexpr core::milliseconds record_age_max = std::chrono::hours{24 * 365 * 10};

// Empty if the user may not load scripts, or the server is busy. Every call then sends the text.
std::string_view digest_in(const redisReply& loaded) noexcept {
  return loaded.type != REDIS_REPLY_ERROR && text_of(loaded).size() == 40 ? text_of(loaded) : "";
}

std::string recorded_identity(const identity& who) { return who.run_id + ' ' + who.replid; }

}  // namespace

void server_info::forget_digests() {
  for (const script s : scripts) script_names.at(static_cast<std::size_t>(s)) = name_of(s, {});
  for (const batch_kind k : batch_kinds)
    batch_names.at(static_cast<std::size_t>(k)) = name_of(k, {});
}

void append_auth(std::string& out, const credentials& who) {
  if (who.password.empty()) {
    append_command(out, {"PING"});
  } else if (who.username.empty()) {
    append_command(out, {"AUTH", who.password});
  } else {
    append_command(out, {"AUTH", who.username, who.password});
  }
}

void append_record_promotion(std::string& out, const identity& who) {
  append_command(
      out, {"EVAL", script_text::record_promotion, "1", promotion_record, recorded_identity(who)});
}

refusal refused(std::string_view what, const redisReply& reply) {
  return {.why = std::string(what) + ": " + std::string(text_of(reply)),
          .absence = is_denied(reply) ? answer::denied : answer::unreachable,
          .is_about_credentials = rejects_credentials(text_of(reply))};
}

void handshake::begin(std::string& out, const credentials& who, const endpoint& to,
                      const handshake_options& s, core::time_point now) {
  server_ = {};
  server_.clock.sent = now;
  server_.durable = to.durable;
  why_.reset();
  due_.clear();
  read_ = 0;
  loaded_ = 0;
  has_password_ = !who.password.empty();
  password_hint_ = password_hint(who.password);
  is_read_only_ = s.read_only;
  was_replica_ = s.was_replica;
  checks_record_ = s.records_promotion;
  record_.clear();

  append_auth(out, who);
  due_.push_back(&handshake::on_auth);
  ask(out, {"CLIENT", "SETNAME", s.connection_name}, &handshake::on_name);
  ask(out, {"INFO", "server"}, &handshake::on_server);
  ask(out, {"INFO", "replication"}, &handshake::on_replication);
  ask(out, {"INFO", "memory"}, &handshake::on_info);
  if (to.database != 0) ask(out, {"SELECT", std::to_string(to.database)}, &handshake::on_select);
  if (is_read_only_) {
    server_.forget_digests();
  } else {
    for (const script one : scripts)
      ask(out, {"SCRIPT", "LOAD", text_of(one)}, &handshake::on_script);
    for (const batch_kind one : batch_kinds)
      ask(out, {"SCRIPT", "LOAD", text_of(one)}, &handshake::on_batch_script);
  }
  if (checks_record_) ask(out, {"GET", promotion_record}, &handshake::on_record_read);
  ask(out, {"TIME"}, &handshake::on_time);
  if (!is_read_only_) {
    ask(out, {"EVAL", text_of(script::probe), "1", "redlock-queue:" + s.key_prefix},
        &handshake::on_queue);
  }
  if (to.durable) {
    ask(out, {"INFO", "persistence"}, &handshake::on_persistence);
    ask(out, {"CONFIG", "GET", "*append*"}, &handshake::on_config);
  }
}

void handshake::record_promotion(std::string& out) {
  append_record_promotion(out, server_.who);
  due_.push_back(&handshake::on_record);
}

void handshake::ask(std::string& out, std::initializer_list<std::string_view> command,
                    reading then) {
  append_command(out, command);
  due_.push_back(then);
}

handshake::step handshake::on_reply(const redisReply& reply, core::time_point now) {
  is_known_ = false;
  (this->*due_[read_++])(reply, now);
  if (why_) return step::failed;
  if (is_known_) return step::known;
  if (read_ < due_.size()) return step::more;
  if (was_replica_) server_.who.promoted = true;  // even if INFO no longer shows it
  const bool needs_record = std::exchange(checks_record_, false) && apply_record();
  return needs_record && !is_read_only_ ? step::promoted : step::done;
}

void handshake::on_auth(const redisReply& reply, core::time_point now) {
  server_.round_trip = now - server_.clock.sent;
  if (reply.type == REDIS_REPLY_STATUS) return;
  const bool is_redis = reply.type == REDIS_REPLY_ERROR;
  const std::string what = is_redis ? "authentication" : "this is not a Redis server";
  why_ = refused(what, reply);
  if (has_password_) why_->why = what + ": " + explain_auth(text_of(reply), password_hint_);
}

// Without a name the connection is as good.
void handshake::on_name(const redisReply& /*reply*/, core::time_point /*now*/) {}

// As it is without the right to look at INFO; but then nobody knows who it is.
void handshake::on_info(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type != REDIS_REPLY_ERROR) {
    server_.who.read(text_of(reply));
  } else if (refusal r = refused("INFO", reply); r.absence != answer::denied) {
    why_ = std::move(r);
  }
}

void handshake::on_server(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  is_known_ = true;
}

void handshake::on_replication(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  if (!why_) why_ = server_.who.objection();
}

void handshake::on_select(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type != REDIS_REPLY_STATUS) why_ = refused("SELECT", reply);
}

void handshake::on_script(const redisReply& reply, core::time_point /*now*/) {
  const std::size_t which = loaded_++;
  server_.script_names.at(which) = name_of(scripts.at(which), digest_in(reply));
}

void handshake::on_batch_script(const redisReply& reply, core::time_point /*now*/) {
  const std::size_t which = loaded_++ - scripts.size();
  server_.batch_names.at(which) = name_of(batch_kinds.at(which), digest_in(reply));
}

// None comes up without a first look at its clock (D4).
void handshake::on_time(const redisReply& reply, core::time_point now) {
  if (const auto shown = read_time(reply)) {
    server_.clock.shown = *shown;
    server_.clock.received = now;
  } else {
    why_ = refused("TIME", reply);
  }
}

// Where the user has no right to them, there is no order among those who wait. An error that passes
// costs turns while it lasts.
void handshake::on_queue(const redisReply& reply, core::time_point /*now*/) {
  const std::optional<node_reply> read = read_reply(script::probe, reply);
  if (!read || read->answer != answer::denied) return;
  server_.allows_queues = false;
  server_.complaint = "the fair queue: " + std::string(text_of(reply));
}

// The operator's word counts, unless the server says otherwise (D3); one that does not let us ask
// says nothing.
void handshake::on_config(const redisReply& reply, core::time_point /*now*/) {
  for (std::size_t i = 0; i + 1 < reply.elements; i += 2) {
    const std::string_view name = text_of(*reply.element[i]);
    const std::string_view value = text_of(*reply.element[i + 1]);
    const bool loses = (name == "appendonly" && value != "yes") ||
                       (name == "appendfsync" && value != "always") ||
                       (name == "no-appendfsync-on-rewrite" && value != "no");
    if (loses) disregard_durable(name, value);
  }
}

// Managed services deny CONFIG, but INFO still shows whether there is an append-only file.
void handshake::on_persistence(const redisReply& reply, core::time_point now) {
  on_info(reply, now);
  const std::string& aof = server_.who.aof;
  if (!aof.empty() && aof != "1") disregard_durable("aof_enabled", aof);
}

void handshake::disregard_durable(std::string_view setting, std::string_view value) {
  server_.durable = false;
  server_.not_durable = std::string(setting) + " is " + std::string(value);
  server_.complaint = "it is not durable, as declared: " + server_.not_durable;
}

// A user without the right to read the record sees none. But a busy server may be hiding one.
void handshake::on_record_read(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type == REDIS_REPLY_STRING) record_ = text_of(reply);
  if (is_transient(reply)) why_ = refused("GET", reply);
}

// D7. Returns true if the record must be written. A server can forget its promotion, and changes
// its replication id when it does, so the run_id alone then identifies the record.
bool handshake::apply_record() {
  const identity& who = server_.who;
  if (!who.has_ids()) return false;
  const std::size_t time_at = record_.rfind(' ');
  const auto since = util::number_in<std::uint64_t>(std::string_view(record_).substr(time_at + 1));
  const bool is_ours = who.promoted ? record_.substr(0, time_at) == recorded_identity(who)
                                    : record_.starts_with(who.run_id + ' ');
  if (!is_ours || !since) return who.promoted;
  const auto shown = static_cast<std::uint64_t>(server_.clock.shown / core::milliseconds{1});
  const core::milliseconds age{shown > *since ? static_cast<std::int64_t>(shown - *since - 1) : 0};
  server_.record_age = std::min(age, record_age_max);
  return *since > shown;  // the clock went back, and the record would stay young for that long
}

// Without a record, the guard counts from now.
void handshake::on_record(const redisReply& reply, core::time_point /*now*/) {
  if (reply.type == REDIS_REPLY_INTEGER) {
    server_.record_age = std::clamp(core::milliseconds{reply.integer}, {}, record_age_max);
  } else if (server_.complaint.empty()) {
    server_.complaint = "the promotion record: " + std::string(text_of(reply));
  }
}

}  // namespace redlock::protocol
