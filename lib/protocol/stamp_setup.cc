#include "protocol/stamp_setup.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "protocol/reader.h"
#include "protocol/replies.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"
#include "util/sha1.h"

namespace redlock::protocol {

void stamp_access::on_error(const redisReply& reply) {
  (is_denied(reply) ? denial : error) = plain_error(text_of(reply));
}

// The probe goes first. If it finds the trace, the stamp has been backdated already.
std::size_t stamp_setup::first_round(std::string& out, int database, bool may_write,
                                     core::time_point now) {
  result_ = {};
  may_write_ = may_backdate_ = may_write;
  key_ = stamp_key({}, database);
  trace_text_ = trace_script(database);
  round_ = round::look;
  trace_ = trace::unknown;
  due_.clear();
  read_ = 0;
  if (may_write) probe(out);
  read_stamp_and_clock(out, now);
  return due_.size();
}

std::size_t stamp_setup::next_round(std::string& out, const identity& server, bool may_load,
                                    core::time_point now) {
  due_.clear();
  read_ = 0;
  if (!may_write_ || !result_.denial.empty() || !result_.error.empty()) return 0;
  result_.is_set_up =
      round_ == round::finish || !may_load || (round_ == round::look && trace_ == trace::loaded);
  if (result_.is_set_up) {
    last_process_ = server.process();
    return 0;
  }

  const std::optional<core::stamp> seen = read_stamp(result_.value);
  const bool is_current = core::is_current(seen, server.evictions(), result_.clock.shown);
  const bool is_unused =
      may_backdate_ && trace_ == trace::missing && last_process_ != server.process();
  const bool is_candidate = is_current && is_candidate_stamp(result_.value);
  const auto write = [&](stamp_time when) {
    const std::uint64_t evicted = server.evicted_keys.value_or(seen ? seen->evicted : 0);
    append_write_stamp(out, key_, result_.value, {.evicted = evicted}, when);
    due_.push_back(step::write);
  };
  if (round_ == round::look && is_unused && (is_candidate || !is_current)) {
    round_ = round::propose;
    if (!is_candidate) write(stamp_time::candidate);
    read_stamp_and_clock(out, now);
    // Only a probe behind the read shows that this stamp is older than any vote. A missing trace
    // proves nothing after SCRIPT FLUSH, or if no client with this user's rights could load it.
    probe(out);
    ask(out, {"INFO", "commandstats"}, step::flushes);
    ask(out, {"SCRIPT", "LOAD", "return 1"}, step::trial_load);
  } else {
    if (round_ == round::propose && is_unused && is_candidate) write(stamp_time::backdated);
    round_ = round::finish;
    ask(out, {"SCRIPT", "LOAD", trace_text_}, step::load);
    read_stamp_and_clock(out, now);
  }
  return due_.size();
}

void stamp_setup::ask(std::string& out, std::initializer_list<std::string_view> command, step s) {
  append_command(out, command);
  due_.push_back(s);
}

void stamp_setup::probe(std::string& out) {
  ask(out, {"EVALSHA", util::sha1_of(trace_text_), "0"}, step::probe);
}

void stamp_setup::read_stamp_and_clock(std::string& out, core::time_point now) {
  ask(out, {"GET", key_}, step::read);
  ask(out, {"TIME"}, step::time);
  result_.clock.sent = now;
}

void stamp_setup::on_reply(const redisReply& reply, core::time_point now) {
  const step s = due_[read_++];
  const std::string_view text = text_of(reply);
  const bool is_error = reply.type == REDIS_REPLY_ERROR;
  if (is_transient(reply)) return result_.on_error(reply);
  switch (s) {
    case step::probe:
      trace_ = !is_error                  ? trace::loaded
               : is_unknown_script(reply) ? trace::missing
                                          : trace::unknown;
      return;
    case step::read:
      result_.value = reply.type == REDIS_REPLY_STRING ? text : "";
      if (is_error && !is_wrong_type(text)) result_.on_error(reply);
      return;
    case step::time:
      result_.clock.shown = read_time(reply).value_or(core::nanoseconds{0});
      result_.clock.received = now;
      return;
    case step::write:
      if (is_error) result_.on_error(reply);
      return;
    case step::flushes:
      if (!is_error && text.contains("script|flush")) may_backdate_ = false;
      return;
    case step::trial_load:
      if (is_error) may_backdate_ = false;
      return;
    case step::load:
      return;
  }
}

}  // namespace redlock::protocol
