#include "client/topology/marker_watcher.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"

namespace redlock::client {

void marker_watcher::watch(core::vote_id v, const core::marker& valid) {
  if (is_refused_ || votes_[v].requested == valid) return;
  forget(v);
  votes_[v].requested = valid;
  pipeline_.enqueue({.plain = this, .group = group, .step = watch_key});
  keys_.push(v);
}

// A marker that has changed or left would fail the verification of all others.
void marker_watcher::forget(core::vote_id v) {
  if (votes_[v].requested) end_watch(unwatch);
}

void marker_watcher::verify() {
  if (!std::exchange(is_verifying_, true)) end_watch(multi);
}

void marker_watcher::end_watch(step with) {
  for (vote& one : votes_) one.requested.reset();
  pipeline_.enqueue({.plain = this, .group = group, .step = with});
}

void marker_watcher::on_disconnected() noexcept {
  std::ranges::fill(votes_, vote{});
  while (!keys_.empty()) keys_.pop();
  is_verifying_ = is_refused_ = false;
}

void marker_watcher::write(const request& r, core::time_point now) noexcept {
  std::string& out = pipeline_.out();
  if (r.step == watch_key) {
    const core::vote_id v = keys_.pop();
    protocol::append_command(out, {"WATCH", names_[v].marker_key});
    return pipeline_.expect_reply({.plain = this, .group = v, .step = watch_key}, now);
  }
  protocol::append_command(out, {r.step == unwatch ? "UNWATCH" : "MULTI"});
  pipeline_.expect_reply(r, now);
  if (r.step == unwatch) return;
  protocol::append_command(out, {"EXEC"});
  pipeline_.expect_reply({.plain = this, .step = exec}, now);
}

void marker_watcher::on_reply(const request& r, const redisReply& reply, core::time_point sent,
                              core::time_point now) noexcept {
  const bool has_failed = reply.type == REDIS_REPLY_ERROR;
  if (has_failed && !protocol::is_transient(reply) && !protocol::is_redirection(reply)) {
    is_refused_ = true;
  }
  if (r.step == watch_key) {
    votes_[r.group].watch = {.since = has_failed ? core::never : now};
    if (has_failed) votes_[r.group].requested.reset();
  } else if (r.step != multi) {
    // EXEC returns nil instead of an array if a watched key was touched.
    const bool is_untouched = r.step == exec && reply.type == REDIS_REPLY_ARRAY;
    if (r.step == exec) is_verifying_ = false;
    for (vote& one : votes_) {
      if (one.watch.until != core::time_point{}) continue;  // from an earlier verification
      one.watch = is_untouched ? core::marker_watch{one.watch.since, sent} : core::marker_watch{};
    }
  }
}

}  // namespace redlock::client
