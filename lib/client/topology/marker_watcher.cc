#include "client/topology/marker_watcher.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"

namespace redlock::client {

void marker_watcher::watch(core::voter_id v, const core::marker& valid) {
  if (is_denied_ || voters_[v].requested == valid) return;
  forget(v);
  voters_[v].requested = valid;
  if (trial_ == trial::sent) return postponed_.push_back(v);
  if (trial_ == trial::none) trial_ = trial::sent;
  send_watch(v);
}

void marker_watcher::send_watch(core::voter_id v) {
  pipeline_.enqueue({.plain = this, .voter = first_voter, .step = watch_key});
  keys_.push(v);
}

void marker_watcher::end_trial() {
  trial_ = trial::answered;
  for (const core::voter_id v : std::exchange(postponed_, {})) {
    if (is_denied_) {
      voters_[v].requested.reset();
    } else {
      send_watch(v);
    }
  }
}

// Redis cannot unwatch a single key, so this ends the watch for all voters. The marker of v must
// not stay watched: if it changed or moved, verify() would fail for all the other markers too.
void marker_watcher::forget(core::voter_id v) {
  if (voters_[v].requested) end_watch(unwatch);
}

void marker_watcher::verify() {
  if (!std::exchange(is_verifying_, true)) end_watch(multi);
}

void marker_watcher::end_watch(step with) {
  for (voter& one : voters_) one.requested.reset();
  postponed_.clear();
  pipeline_.enqueue({.plain = this, .voter = first_voter, .step = with});
}

void marker_watcher::on_disconnected() noexcept {
  std::ranges::fill(voters_, voter{});
  while (!keys_.empty()) keys_.pop();
  postponed_.clear();
  trial_ = trial::none;
  is_verifying_ = is_denied_ = false;
}

void marker_watcher::write(const request& r, core::time_point now) noexcept {
  std::string& out = pipeline_.out();
  if (r.step == watch_key) {
    const core::voter_id v = keys_.pop();
    protocol::append_command(out, {"WATCH", names_[v].marker_key});
    return pipeline_.expect_reply({.plain = this, .voter = v, .step = watch_key}, now);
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
    is_denied_ = true;
  }
  if (r.step == watch_key) {
    voters_[r.voter].watch = {.since = has_failed ? core::never : now};
    if (has_failed) voters_[r.voter].requested.reset();
    end_trial();
  } else if (r.step != multi) {
    // EXEC returns nil instead of an array if a watched key was touched.
    const bool is_untouched = r.step == exec && reply.type == REDIS_REPLY_ARRAY;
    if (r.step == exec) is_verifying_ = false;
    for (voter& one : voters_) {
      // Keep the result of a watch that an earlier EXEC has already verified.
      if (one.watch.until != core::time_point{}) continue;
      one.watch = is_untouched ? core::marker_watch{one.watch.since, sent} : core::marker_watch{};
    }
  }
}

}  // namespace redlock::client
