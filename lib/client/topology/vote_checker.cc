#include "client/topology/vote_checker.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"

namespace redlock::client {

// Returns the callback through which the gate delivers held votes. `fault` is the error text for
// any result but yes and guarded.
auto vote_checker::to_sender(std::string_view fault, core::time_point now) noexcept {
  return [this, fault, now, r = protocol::node_reply{}](const vote& held, answer verdict) mutable {
    if (held.is_refusal) return deliver_refusal(held, now);
    r.answer = verdict;
    r.fence = held.fence;
    r.text = verdict == answer::yes || verdict == answer::guarded ? std::string_view() : fault;
    r.may_have_forgotten = false;
    if (verdict == answer::yes) stamps_.judge(held.voter, held.command, r);
    held.from->on_result(held.command, r, now);
  };
}

// A guard that the check has found has already voided this voter's part in the round.
void vote_checker::deliver_refusal(const vote& held, core::time_point now) noexcept {
  refusals_.pop().with_reply(
      [&](const protocol::node_reply& r) { held.from->on_result(held.command, r, now); });
}

void vote_checker::write_marker(core::voter_id v, std::uint64_t epoch, core::milliseconds wait) {
  writes_[v].clear();
  protocol::append_write_marker(writes_[v], names_[v].marker_key, server_, epoch, wait);
  send_write(v);
}

// The command is encoded now and not when it is written, since the server's identity could change
// in between.
void vote_checker::carry_marker(core::voter_id v, std::uint64_t epoch, const core::marker& old,
                                core::milliseconds deadline) {
  writes_[v].clear();
  protocol::append_carry_marker(writes_[v], names_[v].marker_key, server_, epoch, old, deadline);
  send_write(v);
}

void vote_checker::send_write(core::voter_id v) {
  pipeline_.enqueue({.plain = this, .voter = v, .step = marker_write});
  read_marker(v);
}

void vote_checker::write(const request& r, core::time_point now) noexcept {
  if (r.step == marker_read) return gate_.require_check(r.voter);
  std::string& out = pipeline_.out();
  if (r.step == marker_write) {
    // Several requests to write this voter's marker can be queued, but writes_ keeps only the
    // latest command. An empty string means that an earlier request has already sent that command.
    if (writes_[r.voter].empty()) return;
    out += std::exchange(writes_[r.voter], {});
  } else {
    gate_.begin_check([&](core::voter_id v) {
      out += names_[v].read_marker;
      pipeline_.expect_reply({.plain = this, .voter = v, .step = marker_read}, now);
    });
    stamps_.write_check(now);
    out += protocol::time_command;
    // `now` can be from before a pause, after which the attempt began. The sample would then look
    // too imprecise to keep, and an older one could leave the fence too low (F1).
    if (std::exchange(has_fenced_write_, false)) {
      fenced_sent_.push(pipeline_.read_clock());
      return pipeline_.expect_reply({.plain = this, .step = fenced_clock_read}, now);
    }
  }
  pipeline_.expect_reply(r, now);
}

// A marker key of the wrong type counts as missing, so that it is overwritten.
void vote_checker::on_reply(const request& r, const redisReply& reply, core::time_point sent,
                            core::time_point now) noexcept {
  if (r.step == clock_read) return on_clock(reply, sent, now);
  if (r.step == fenced_clock_read) return on_clock(reply, fenced_sent_.pop(), now);
  const std::string_view text = protocol::text_of(reply);
  if (reply.type == REDIS_REPLY_ERROR && !protocol::is_wrong_type(text)) {
    listener_.on_marker_error(r.voter, reply, now);
  } else if (r.step == marker_read) {
    gate_.on_marker(r.voter,
                    reply.type == REDIS_REPLY_STRING ? protocol::read_marker(text) : std::nullopt);
  }
}

void vote_checker::on_clock(const redisReply& reply, core::time_point sent,
                            core::time_point now) noexcept {
  if (const auto shown = protocol::read_time(reply)) {
    const core::clock_sample sample{.shown = *shown, .sent = sent, .received = now};
    const auto is_valid = [&](core::voter_id v, const std::optional<core::marker>& read) {
      return listener_.on_marker(v, read, sample);
    };
    const bool has_stepped = listener_.on_clock(sample, now);
    stamps_.end_check(sample, now);
    gate_.on_clock(has_stepped, is_valid, to_sender("its marker could not be read", now));
  } else if (reply.type != REDIS_REPLY_ERROR || protocol::is_denied(reply)) {
    listener_.fail(protocol::error_from_reply("TIME", reply), now);
  } else {
    listener_.on_clock({}, now);
    stamps_.end_check({}, now);
    gate_.on_clock_error(to_sender(protocol::text_of(reply), now));
  }
}

void vote_checker::on_disconnected(std::string_view why, core::time_point now) noexcept {
  fenced_sent_ = {};
  stamps_.on_disconnected();
  gate_.on_disconnected(to_sender(why, now));
}

}  // namespace redlock::client
