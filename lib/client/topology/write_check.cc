#include "client/topology/write_check.h"

#include <hiredis/hiredis.h>

#include <utility>

#include "protocol/errors.h"
#include "protocol/reader.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"

namespace redlock::client {
namespace {

// The step of a probe that only names a key that the server has granted. Others have their scope.
constexpr std::uint8_t granted_key_step = 0xff;

trouble_scope scope_of(const core::command& c) noexcept {
  if (c.what == core::verb::join || c.what == core::verb::leave) return trouble_scope::none;
  if (c.what == core::verb::renew) return trouble_scope::renewals;
  if (c.what == core::verb::release) return trouble_scope::releases;
  return c.fenced ? trouble_scope::fences : trouble_scope::acquires;
}

// A server decides whether it accepts a command before it looks for the key. With a random key,
// these therefore get that answer, and change nothing.
std::string_view probe_script(trouble_scope s) noexcept {
  if (s == trouble_scope::acquires) return "return redis.call('SET', KEYS[1], '', 'XX')";
  if (s == trouble_scope::releases) return "redis.call('GET', KEYS[1])\nredis.call('DEL', KEYS[1])";
  return "redis.call('GET', KEYS[1])\nredis.call('PTTL', KEYS[1])\n"
         "redis.call('PEXPIRE', KEYS[1], '1')";
}

}  // namespace

void write_check::on_set_up() {
  is_denied_ = has_recovered_ = false;
  failed_.clear();
  if (!server_.write_error.empty()) failed_.insert(trouble_scope::grants);
  record_.set(protocol::trouble_in(
      trouble_scope::grants, server_.who,
      failed_.empty() ? protocol::shown_refusal(server_.who) : server_.write_error));
}

void write_check::check(std::string_view tag) {
  using enum trouble_scope;
  tag_ = tag;
  has_recovered_ = has_sample_ = false;
  const std::set<trouble_scope> failed = std::exchange(failed_, {});
  const bool may_write = !settings_.read_only_setup;
  for (const trouble_scope s : {acquires, fences, renewals, releases}) {
    if (failed.contains(s)) continue;
    if (may_write && s >= renewals && protocol::is_lack(record_.kind_of(s))) {
      probe(s);
    } else {
      set(s, {});
    }
  }
  const protocol::trouble worst = record_.worst();
  if (may_write && worst.scope >= grants && worst.scope <= fences &&
      (protocol::is_lack(worst.kind) || worst.kind == node_trouble::unknown)) {
    if (granted_key_.empty() || !protocol::denies_key(worst.evidence)) return probe(acquires);
    return pipeline_.enqueue({.plain = this, .step = granted_key_step});
  }
  const std::string_view shown = protocol::shown_refusal(server_.who);
  if (!failed.contains(grants) && (!may_write || is_denied_)) set(grants, shown);
  const bool is_suspect = failed.contains(grants) || !shown.empty() || record_.has(grants);
  if (is_suspect && !is_denied_) probe(grants);
}

// A server at its memory limit can change its answer with every command. So after a recovery, the
// next refusal waits for the next health check, which limits the rate of events.
void write_check::on_error(std::string_view text) {
  if (!protocol::refuses_writes(text)) return;
  failed_.insert(trouble_scope::grants);
  if (!has_recovered_) set(trouble_scope::grants, text);
}

void write_check::on_failed(const core::command& c, std::string_view text) {
  if (protocol::refuses_writes(text)) return on_error(text);  // it may come from inside a batch
  const trouble_scope s = scope_of(c);
  // A rollback that fails as its acquire did says nothing about other releases.
  const bool is_echo = s == trouble_scope::releases && !record_.has(s) &&
                       (protocol::denies_key(text) || record_.worst().evidence == text);
  if (s == trouble_scope::none || is_echo) return;
  failed_.insert(s);
  set(s, text);
}

void write_check::on_yes(const core::command& c, std::string_view key) {
  set(scope_of(c), {});
  if (c.what != core::verb::acquire) return;
  granted_key_ = key;
  has_sample_ = true;
  has_recovered_ = has_recovered_ || record_.has(trouble_scope::grants);
  set(trouble_scope::grants, {});
}

void write_check::probe(trouble_scope s) {
  pipeline_.enqueue({.plain = this, .step = static_cast<std::uint8_t>(s)});
}

// A client that only reads sends PING, which a server refuses if it cannot write to its disk.
void write_check::write(const request& r, core::time_point now) noexcept {
  const auto s = static_cast<trouble_scope>(r.step);
  if (settings_.read_only_setup) {
    protocol::append_command(pipeline_.out(), {"PING"});
    return pipeline_.expect_reply(r, now);
  }
  if (r.step == granted_key_step) {
    std::string key;
    protocol::assign_tagged(key, granted_key_, settings_.key_prefix.size(), tag_);
    protocol::append_command(pipeline_.out(), {"EVAL", "return 1", "1", key});
    return pipeline_.expect_reply(r, now);
  }
  if (probe_name_.empty()) probe_name_ = protocol::hexadecimal(loop_.draw_base());
  const std::string lock = settings_.key_prefix + std::string(tag_) + probe_name_;
  const std::string key = server_.allows_queues ? protocol::queue_key(lock) : lock;
  if (s == trouble_scope::grants) {
    protocol::append_command(pipeline_.out(), {"SET", key, "", "XX"});
  } else {
    protocol::append_command(pipeline_.out(), {"EVAL", probe_script(s), "1", key});
  }
  pipeline_.expect_reply(r, now);
}

// The link has passed an error to on_error() already.
void write_check::on_reply(const request& r, const redisReply& reply, core::time_point /*sent*/,
                           core::time_point /*now*/) noexcept {
  using enum trouble_scope;
  const bool names_granted_key = r.step == granted_key_step;
  const auto s = names_granted_key ? acquires : static_cast<trouble_scope>(r.step);
  const trouble_scope judged = s == acquires ? grants : s;
  if (reply.type != REDIS_REPLY_ERROR) {
    if (!settings_.read_only_setup) set(judged, {});
    return;
  }
  const std::string_view text = protocol::text_of(reply);
  listener_.on_probe_error(text);
  if (protocol::is_redirection(reply) || protocol::refuses_writes(text)) return;
  if (s == grants) {
    is_denied_ = protocol::is_denied(reply);
    return;
  }
  // Another kind of error may concern only the probe, and so does a denial of its own key.
  if (protocol::denies_key(text) && !names_granted_key) return set(judged, {});
  const node_trouble kind = protocol::trouble_of(text);
  const bool confirms = s == acquires
                            ? record_.worst().scope <= fences && kind == record_.worst().kind
                            : kind == record_.kind_of(s);
  set(judged, confirms ? protocol::name_command(text, probe_script(s)) : "");
}

// An empty error ends the trouble.
void write_check::set(trouble_scope s, std::string_view error) {
  if (error.empty() && !record_.has(s)) return;
  if (record_.set(protocol::trouble_in(s, server_.who, protocol::plain_error(error))))
    listener_.on_writes_changed();
}

}  // namespace redlock::client
