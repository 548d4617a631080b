#include "client/topology/health_check.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "protocol/eviction.h"

namespace redlock::client {

void health_check::start() {
  if (!server_.who.role.empty()) enqueue(replication);
  // These replies are long, so a mere warning is refreshed only every 5 s or so.
  constexpr std::uint32_t checks_per_refresh = 6;
  const bool is_due = ++checks_ % checks_per_refresh == 0 || requires_noeviction_;
  if (is_due && !server_.who.eviction.empty()) {
    enqueue(memory);
    if (protocol::can_evict(server_.who) && !server_.who.has_evicted) enqueue(stats);
  }
  if (std::exchange(server_.refused_record, false)) record_promotion();
}

void health_check::write(const request& r, core::time_point now) noexcept {
  constexpr std::array sections{"replication", "memory", "stats"};
  r.step == record ? protocol::append_record_promotion(pipeline_.out(), server_.who)
                   : protocol::append_command(pipeline_.out(), {"INFO", sections[r.step]});
  pipeline_.expect_reply(r, now);
}

void health_check::on_reply(const request& r, const redisReply& reply, core::time_point sent,
                            core::time_point now) noexcept {
  if (r.step == replication) return on_replication(reply, sent, now);
  if (r.step == record) {
    server_.refused_record = protocol::is_transient(reply);
    return;
  }
  if (reply.type == REDIS_REPLY_STRING) server_.who.update_eviction(protocol::text_of(reply));
  if (r.step == memory && protocol::is_denied(reply)) server_.who.eviction.clear();
  if (requires_noeviction_) {
    if (auto why = protocol::eviction_refusal(server_.who))
      return handler_.fail(*std::move(why), now);
  }
  handler_.on_warnings_changed();
}

void health_check::on_replication(const redisReply& reply, core::time_point sent,
                                  core::time_point now) noexcept {
  const std::string_view text = protocol::text_of(reply);
  // The next handshake treats it as a server that does not tell who it is.
  if (protocol::is_denied(reply)) return handler_.fail({"INFO: " + std::string(text)}, now);
  if (reply.type == REDIS_REPLY_ERROR) return;
  protocol::identity seen;
  seen.read(text);
  seen.role.empty() ? pipeline_.on_unexpected_reply(now) : handler_.on_replication(seen, sent, now);
}

}  // namespace redlock::client
