#include "client/topology/write_check.h"

#include <hiredis/hiredis.h>

#include <utility>

#include "protocol/errors.h"
#include "protocol/reader.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"

namespace redlock::client {

void write_check::on_set_up() {
  has_refused_ = !server_.write_error.empty();
  refusal_ = has_refused_ ? server_.write_error : protocol::shown_refusal(server_.who);
  is_denied_ = has_denied_ = has_recovered_ = false;
}

void write_check::check(std::string_view tag) {
  tag_ = tag;
  has_recovered_ = has_sample_ = false;
  const bool has_refused = std::exchange(has_refused_, false);
  if (std::exchange(has_denied_, false) || lacks_rights())
    return pipeline_.enqueue({.plain = this, .step = script_probe});
  const std::string_view shown = protocol::shown_refusal(server_.who);
  if (!has_refused && (settings_.read_only_setup || is_denied_)) set_refusal(shown);
  const bool is_suspect = has_refused || !shown.empty() || !refusal_.empty();
  if (is_suspect && !is_denied_) pipeline_.enqueue({.plain = this});
}

bool write_check::lacks_rights() const noexcept {
  return !refusal_.empty() && protocol::trouble_of(refusal_) == protocol::node_trouble::permission;
}

// A server at its memory limit can change its answer with every command. So after a recovery, the
// next refusal waits for the next health check, which limits the rate of events.
void write_check::on_error(std::string_view text) {
  if (!protocol::refuses_writes(text)) return;
  has_refused_ = true;
  if (!has_recovered_) set_refusal(protocol::plain_error(text));
}

void write_check::on_granted(std::string_view key) {
  granted_key_ = key;
  has_sample_ = true;
  if (refusal_.empty()) return;
  has_recovered_ = true;
  set_refusal({});
}

// A server decides whether it accepts a write before it looks for the key. With XX and a random
// key, the probe therefore gets that answer, and changes nothing. A client that only reads sends
// PING, which a server refuses if it cannot write to its disk.
void write_check::write(const request& r, core::time_point now) noexcept {
  if (settings_.read_only_setup) {
    protocol::append_command(pipeline_.out(), {"PING"});
  } else {
    if (probe_name_.empty()) probe_name_ = protocol::hexadecimal(loop_.draw_base());
    const std::string lock = settings_.key_prefix + std::string(tag_) + probe_name_;
    const std::string key = server_.allows_queues ? protocol::queue_key(lock) : lock;
    if (r.step == script_probe) {
      std::string worked = key;
      if (!granted_key_.empty())
        protocol::assign_tagged(worked, granted_key_, settings_.key_prefix.size(), tag_);
      protocol::append_command(
          pipeline_.out(),
          {"EVAL", "return redis.call('SET', KEYS[1], '', 'XX')", "2", key, worked});
    } else {
      protocol::append_command(pipeline_.out(), {"SET", key, "", "XX"});
    }
  }
  pipeline_.expect_reply(r, now);
}

// The link has passed an error to on_error() already.
void write_check::on_reply(const request& r, const redisReply& reply, core::time_point /*sent*/,
                           core::time_point /*now*/) noexcept {
  if (reply.type == REDIS_REPLY_ERROR) {
    const std::string_view text = protocol::text_of(reply);
    listener_.on_probe_error(text);
    if (r.step == plain_probe) {
      is_denied_ = protocol::is_denied(reply) && !protocol::is_redirection(reply);
    } else if (protocol::trouble_of(text) == protocol::node_trouble::permission) {
      set_refusal(protocol::plain_error(text));
    }
  } else if (!settings_.read_only_setup) {
    set_refusal({});
  }
}

void write_check::set_refusal(std::string_view text) {
  if (protocol::trouble_of(text) == protocol::trouble_of(refusal_)) return;
  refusal_ = text;
  listener_.on_writes_changed();
}

}  // namespace redlock::client
