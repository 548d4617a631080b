#include "client/topology/node_queries.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "protocol/identity.h"
#include "protocol/stored_format.h"
#include "util/text.h"

namespace redlock::client {
namespace {

// The TTL of the notes, the two keys that limit_mismatch_check writes. It equals the largest
// allowed ttl_limit, so a note lasts as long as any lease of a client with a limit.
constexpr core::milliseconds note_lifetime = std::chrono::seconds{60};

// How long inspections skip a command after the server has denied it. If an operator then allows
// the command, the client uses it again within this time.
constexpr core::nanoseconds denial_pause = std::chrono::minutes{1};

std::string duration_text(core::milliseconds t) {
  return t.count() % 1000 == 0 ? std::to_string(t.count() / 1000) + " s" : util::in_ms(t);
}

}  // namespace

// ---- health_check ----

void health_check::start(bool refuses_writes) {
  if (!server_.who.role.empty()) enqueue(replication);
  // The replies to INFO memory are long. Unless a change of them matters at once, ask for them only
  // about every 5 s.
  constexpr std::uint32_t checks_per_refresh = 6;
  const bool is_due = ++checks_ % checks_per_refresh == 0 || requires_noeviction_ || refuses_writes;
  if (is_due && !server_.who.eviction.empty()) {
    enqueue(memory);
    if (protocol::can_evict(server_.who) && !server_.who.has_evicted()) enqueue(stats);
  }
  if (std::exchange(server_.must_rewrite_record, false)) record_promotion();
  if (role_.awaits_record()) enqueue(record_read);
}

void health_check::read_record() {
  role_.await_record();
  enqueue(record_read);
}

void health_check::write(const request& r, core::time_point now) noexcept {
  constexpr std::array sections{"replication", "memory", "stats"};
  if (r.step == replication) role_.on_written(now);
  if (r.step == record_write) {
    protocol::append_record_promotion(pipeline_.out(), server_.who);
  } else if (r.step == record_read) {
    protocol::append_command(pipeline_.out(), {"GET", protocol::promotion_record_key()});
  } else {
    protocol::append_command(pipeline_.out(), {"INFO", sections[r.step]});
  }
  pipeline_.expect_reply(r, now);
}

void health_check::on_reply(const request& r, const redisReply& reply, core::time_point sent,
                            core::time_point now) noexcept {
  if (r.step == replication) return on_replication(reply, sent, now);
  if (r.step == record_read) return on_record(reply, now);
  if (r.step == record_write) {
    server_.must_rewrite_record = protocol::is_transient(reply);
    return;
  }
  if (reply.type == REDIS_REPLY_STRING) server_.who.update_eviction(protocol::text_of(reply));
  if (r.step == memory && protocol::is_denied(reply)) server_.who.eviction.clear();
  if (requires_noeviction_) {
    if (auto why = protocol::eviction_error(server_.who))
      return listener_.fail(*std::move(why), now);
  }
  listener_.on_warnings_changed();
}

void health_check::on_replication(const redisReply& reply, core::time_point sent,
                                  core::time_point now) noexcept {
  const std::string_view text = protocol::text_of(reply);
  // The right to INFO was revoked. Reconnect, so that the handshake treats the server as
  // unverified.
  if (protocol::is_denied(reply))
    return listener_.fail(
        {.message = "INFO: " + std::string(text), .trouble = protocol::trouble_of(text)}, now);
  if (reply.type == REDIS_REPLY_ERROR) return role_.on_failed();
  protocol::identity seen;
  seen.read(text);
  if (seen.role.empty()) {
    pipeline_.on_unexpected_reply(now);
  } else {
    role_.on_answered(sent);
    listener_.on_replication(seen, sent, now);
  }
}

// As in the handshake, a record that the user may not read counts as missing.
void health_check::on_record(const redisReply& reply, core::time_point now) noexcept {
  if (protocol::is_transient(reply)) return;
  role_.on_record_read();
  if (reply.type != REDIS_REPLY_STRING) return;
  if (const auto recorded = protocol::read_promotion_time(protocol::text_of(reply))) {
    listener_.on_promotion_record(*recorded, now);
  }
}

// ---- limit_mismatch_check ----

limit_mismatch_check::limit_mismatch_check(command_pipeline& pipeline, query_listener& l,
                                           const settings& config, std::size_t entry)
    : pipeline_(pipeline),
      listener_(l),
      has_limit_(config.nodes[entry].ttl_limit.count() != 0),
      may_write_(!config.read_only_setup),
      shortest_guard_{config.guards[entry].max_ttl},
      longest_ttl_{config.longest_ttl} {}

void limit_mismatch_check::check(std::string_view tag) {
  if (is_denied_) return;
  tag_ = tag;
  pipeline_.enqueue({.plain = this, .step = read_guard});
  if (has_limit_ || is_guard_too_short()) pipeline_.enqueue({.plain = this, .step = read_ttl});
}

void limit_mismatch_check::write(const request& r, core::time_point now) noexcept {
  const bool is_guard = r.step == read_guard || r.step == write_guard;
  const std::string key =
      is_guard ? protocol::shortest_guard_key(tag_) : protocol::longest_ttl_key(tag_);
  if (r.step == read_guard || r.step == read_ttl) {
    protocol::append_command(pipeline_.out(), {"GET", key});
  } else {
    protocol::append_command(
        pipeline_.out(),
        {"SET", key, std::to_string((is_guard ? shortest_guard_ : longest_ttl_).own.count()), "PX",
         std::to_string(note_lifetime.count())});
  }
  pipeline_.expect_reply(r, now);
}

void limit_mismatch_check::on_reply(const request& r, const redisReply& reply,
                                    core::time_point /*sent*/, core::time_point now) noexcept {
  if (protocol::is_denied(reply)) is_denied_ = true;
  if (reply.type == REDIS_REPLY_ERROR || r.step == write_guard || r.step == write_ttl) return;
  note& n = r.step == read_guard ? shortest_guard_ : longest_ttl_;
  const bool was_too_short = is_guard_too_short();
  const auto number = util::number_in<std::int64_t>(protocol::text_of(reply));
  const auto stored = number ? std::optional(core::milliseconds{*number}) : std::nullopt;
  const bool has_changed = std::exchange(n.stored, stored) != stored;
  if (r.step == read_ttl) {
    if (!stored || *stored <= n.own) write_if_due(n, write_ttl, now);
  } else if (has_limit_) {
    if (!stored || *stored >= n.own) write_if_due(n, write_guard, now);
  } else if (is_guard_too_short() && !was_too_short) {
    pipeline_.enqueue({.plain = this, .step = read_ttl});
  }
  if (has_changed) listener_.on_warnings_changed();
}

void limit_mismatch_check::write_if_due(note& n, step with, core::time_point now) {
  const bool is_needed = has_limit_ || is_guard_too_short();
  if (!may_write_ || !is_needed || (n.stored == n.own && now < n.refresh_at)) return;
  n.refresh_at = now + note_lifetime / 3;
  pipeline_.enqueue({.plain = this, .step = with});
}

std::optional<node_warning> limit_mismatch_check::warning() const {
  std::string text;
  if (is_guard_too_short()) {
    text = "another client has a ttl_limit of " + duration_text(*shortest_guard_.stored) +
           " for it, but this one can use TTLs up to " + duration_text(longest_ttl_.own);
  } else if (has_limit_ && longest_ttl_.stored > shortest_guard_.own) {
    text = "this client has a ttl_limit of " + duration_text(shortest_guard_.own) +
           " for it, but another one can use TTLs up to " + duration_text(*longest_ttl_.stored);
  } else {
    return {};
  }
  return node_warning{"ttl_limit", text +
                                       ", so a restart or failover can give a lock two holders: "
                                       "give it the same ttl_limit on all clients"};
}

// ---- inspect_reader ----

void inspect_reader::enqueue(sender& from, core::node_id n, inspect_kind kind, core::voter_id v) {
  const step last = kind == inspect_kind::key            ? value_again
                    : kind == inspect_kind::hash         ? hash_fields
                    : kind == inspect_kind::queue_length ? queue_length
                                                         : queue_entry;
  pipeline_.enqueue({.from = &from,
                     .plain = this,
                     .command = {.node = n},
                     .priority = send_priority::acquires,
                     .voter = v,
                     .step = last});
}

void inspect_reader::write(const request& r, core::time_point now) noexcept {
  pipeline_.out() += r.from->on_write(r.command, now).bytes;
  const auto expect = [&](step s) {
    pipeline_.expect_reply({.plain = this, .priority = r.priority, .step = s}, now);
  };
  if (r.step == value_again || r.step == hash_fields) expect(key_left);
  if (r.step == value_again) {
    expect(value);
    expect(counter);
  }
  pipeline_.expect_reply(r, now);
}

void inspect_reader::on_reply(const request& r, const redisReply& reply, core::time_point /*sent*/,
                              core::time_point now) noexcept {
  if (protocol::is_denied(reply) && !protocol::is_redirection(reply)) {
    if (r.step == counter) counter_denied_until_ = now + denial_pause;
    if (r.step == queue_length) length_denied_until_ = now + denial_pause;
    if (r.step == queue_entry) entries_denied_until_ = now + denial_pause;
  }
  if (r.step == queue_length || r.step == queue_entry) {
    return r.from->on_result(r.command, protocol::read_queue(reply), now);
  }
  if (r.step == key_left) return prelude_.on_key_left(reply);
  if (r.step == value) return prelude_.on_value(reply);
  if (r.step == counter) return prelude_.on_counter(reply);
  if (pipeline_.detect_redirection(reply, now)) {
    return r.from->on_result(r.command, {.answer = answer::error, .text = protocol::text_of(reply)},
                             now);
  }
  const std::optional<protocol::node_reply> read = prelude_.read(reply);
  r.from->on_result(r.command, read.value_or(protocol::node_reply{.answer = answer::error}), now);
  if (!read) pipeline_.on_unexpected_reply(now);
}

}  // namespace redlock::client
