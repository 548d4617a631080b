#include "client/topology/limit_notes.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "util/number.h"

namespace redlock::client {
namespace {

// As long as the leases of a client with the largest limit.
constexpr core::milliseconds note_lifetime = std::chrono::seconds{60};

std::string duration_text(core::milliseconds t) {
  return t.count() % 1000 == 0 ? std::to_string(t.count() / 1000) + " s"
                               : std::to_string(t.count()) + " ms";
}

}  // namespace

limit_notes::limit_notes(command_pipeline& pipeline, handler& h, const settings& config,
                         std::size_t entry)
    : pipeline_(pipeline),
      handler_(h),
      has_limit_(config.nodes[entry].ttl_limit.count() != 0),
      may_write_(!config.read_only_setup),
      guard_{config.guards[entry].max_ttl},
      ttl_{config.longest_ttl} {}

void limit_notes::check(std::string_view tag) {
  if (is_denied_) return;
  tag_ = tag;
  pipeline_.enqueue({.plain = this, .step = read_guard});
  if (has_limit_ || is_guard_too_short()) pipeline_.enqueue({.plain = this, .step = read_ttl});
}

// The queue of a reserved key: the documented ACL covers it, and no lock can use it.
void limit_notes::write(const request& r, core::time_point now) noexcept {
  const bool is_guard = r.step == read_guard || r.step == write_guard;
  const std::string key = std::string("redlock-queue:redlock-queue:")
                              .append(tag_)
                              .append(is_guard ? "shortest-guard" : "longest-ttl");
  if (r.step == read_guard || r.step == read_ttl) {
    protocol::append_command(pipeline_.out(), {"GET", key});
  } else {
    protocol::append_command(
        pipeline_.out(), {"SET", key, std::to_string((is_guard ? guard_ : ttl_).own.count()), "PX",
                          std::to_string(note_lifetime.count())});
  }
  pipeline_.expect_reply(r, now);
}

void limit_notes::on_reply(const request& r, const redisReply& reply, core::time_point /*sent*/,
                           core::time_point now) noexcept {
  if (protocol::is_denied(reply)) is_denied_ = true;
  if (reply.type == REDIS_REPLY_ERROR || r.step == write_guard || r.step == write_ttl) return;
  note& n = r.step == read_guard ? guard_ : ttl_;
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
  if (has_changed) handler_.on_warnings_changed();
}

void limit_notes::write_if_due(note& n, step with, core::time_point now) {
  const bool is_needed = has_limit_ || is_guard_too_short();
  if (!may_write_ || !is_needed || (n.stored == n.own && now < n.refresh_at)) return;
  n.refresh_at = now + note_lifetime / 3;
  pipeline_.enqueue({.plain = this, .step = with});
}

std::optional<node_warning> limit_notes::warning() const {
  std::string text;
  if (is_guard_too_short()) {
    text = "another client has a ttl_limit of " + duration_text(*guard_.stored) +
           " for it, but this one can use TTLs up to " + duration_text(ttl_.own);
  } else if (has_limit_ && ttl_.stored > guard_.own) {
    text = "this client has a ttl_limit of " + duration_text(guard_.own) +
           " for it, but another one can use TTLs up to " + duration_text(*ttl_.stored);
  } else {
    return {};
  }
  return node_warning{"ttl_limit", text +
                                       ", so a restart or failover can give a lock two holders: "
                                       "give it the same ttl_limit on all clients"};
}

}  // namespace redlock::client
