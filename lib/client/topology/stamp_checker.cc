#include "client/topology/stamp_checker.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"

namespace redlock::client {
namespace {

// A vote is reviewed if the last review is older than this. Eviction that is turned on can go
// unnoticed for that long.
constexpr core::nanoseconds review_lasts = std::chrono::seconds{5};
// A server that keeps evicting outdates each stamp at once. Each health check may still write one.
constexpr core::nanoseconds write_pause = core::sample_every / 2;

constexpr std::array<core::voter_id, 1> only_voter{0};

}  // namespace

stamp_checker::stamp_checker(command_pipeline& pipeline, query_listener& l,
                             protocol::server_info& server, const core::guard_config& config,
                             int database, std::span<const voter_names> names,
                             std::optional<std::uint64_t>& last_process)
    : pipeline_(pipeline),
      listener_(l),
      server_(server),
      config_(config),
      database_(database),
      names_(names),
      voters_(std::max<std::size_t>(names.size(), 1), {core::stamp_guard(config, !names.empty())}),
      may_write_(config.writes_markers),
      setup_(server.stamp, last_process) {}

std::string stamp_checker::key_of(core::voter_id v) const {
  return protocol::stamp_key(names_.empty() ? "" : names_[v].tag, database_);
}

// ---- The setup ----

void stamp_checker::on_set_up() {
  reviewed_at_ = server_.clock.sent;
  could_evict_ = protocol::can_evict(server_.who);
  // A marker shows a flush, so its voter needs no trace.
  if (!names_.empty()) server_.stamp.is_set_up = true;
  take_setup();
  if (std::exchange(wants_votes_, false) && !may_vote_) prepare();
}

void stamp_checker::take_setup() {
  const protocol::stamp_access& setup = server_.stamp;
  may_vote_ = !is_on() || (may_write_ && setup.is_set_up);
  if (!is_on() || !names_.empty()) return;
  voters_[0].text = setup.value;
  voters_[0].parsed = protocol::read_stamp(setup.value);
  static_cast<void>(on_read(0, setup.clock));
}

// No command that asks for a vote is written until the setup has ended. After a failure, such as
// OOM, the waiting commands go first, and get the server's own error.
void stamp_checker::prepare() {
  may_write_ = true;
  wants_votes_ = !pipeline_.is_open();
  may_vote_ = !wants_votes_ && (server_.stamp.is_set_up || !is_on());
  if (wants_votes_ || may_vote_ || pipeline_.is_paused() || has_failed_setup_) return;
  pipeline_.set_paused(true);
  setup_replies_ =
      setup_.first_round(setup_commands_, database_, /*may_write=*/true, pipeline_.read_clock());
  pipeline_.enqueue({.plain = this, .step = set_up});
}

void stamp_checker::continue_setup(core::time_point now) {
  setup_replies_ = setup_.next_round(setup_commands_, server_.who, /*may_load=*/true, now);
  if (setup_replies_ > 0) return pipeline_.enqueue({.plain = this, .step = set_up});
  pipeline_.set_paused(false);
  take_setup();
  has_failed_setup_ = !may_vote_;
  listener_.on_stamps_changed(now);
}

void stamp_checker::on_disconnected() noexcept {
  for (voter& one : voters_) {
    one.is_due = false;
    one.next_write = {};
  }
  due_.clear();
  read_.clear();
  setup_commands_.clear();
  may_vote_ = has_failed_setup_ = is_review_due_ = lacks_info_ = false;
}

void stamp_checker::on_moved() noexcept {
  for (voter& one : voters_) one.guard.forget();
}

// ---- Checks ----

void stamp_checker::review(std::span<const core::voter_id> voters) {
  if (!is_on() || voters.empty() || !server_.marker_denial.empty()) return;
  for (const core::voter_id v : voters) require_check(v);
  is_review_due_ = true;
  pipeline_.request_flush();
}

// The voters of one server share its count of evictions, so they are reviewed together.
void stamp_checker::check_health(std::span<const core::voter_id> voters, core::time_point now) {
  if (names_.empty()) voters = only_voter;
  const core::evictions server = server_.who.evictions();
  const auto needs_it = [&](core::voter_id v) { return guard_of(v).needs_review(server, now); };
  if (std::ranges::any_of(voters, needs_it)) review(voters);
}

// The review stays due until it is answered, so no vote in flight can miss a new policy.
void stamp_checker::write_due(core::time_point now) {
  std::string& out = pipeline_.out();
  const protocol::identity& who = server_.who;
  const auto ask_info = [&](std::string_view section, step s) {
    protocol::append_command(out, {"INFO", section});
    pipeline_.expect_reply({.plain = this, .step = s}, now);
  };
  const bool is_review = std::exchange(is_review_due_, false) || now - reviewed_at_ > review_lasts;
  const bool shows_policy = !who.eviction.empty();
  if (is_review && shows_policy) ask_info("memory", memory);
  if (who.evicted_keys &&
      (is_review || !shows_policy || could_evict_ || protocol::can_evict(who))) {
    ask_info("stats", stats);
  }
  for (const core::voter_id v : due_) {
    voter& one = voters_[v];
    if (one.read_command.empty()) protocol::append_command(one.read_command, {"GET", key_of(v)});
    out += one.read_command;
    pipeline_.expect_reply({.plain = this, .voter = v, .step = value}, now);
    one.is_due = false;
  }
  due_.clear();
  has_failed_setup_ = false;
}

void stamp_checker::write(const request& r, core::time_point now) noexcept {
  if (r.step == set_up) {
    pipeline_.out() += std::exchange(setup_commands_, {});
    for (std::size_t i = 0; i < setup_replies_; ++i) pipeline_.expect_reply(r, now);
    return;
  }
  const voter& one = voters_[r.voter];
  if (!one.guard.is_outdated()) return;
  protocol::append_write_stamp(pipeline_.out(), key_of(r.voter), one.text, one.guard.successor(),
                               protocol::stamp_time::now);
  pipeline_.expect_reply(r, now);
  require_check(r.voter);
}

void stamp_checker::on_reply(const request& r, const redisReply& reply, core::time_point sent,
                             core::time_point now) noexcept {
  if (r.step == set_up) {
    setup_.on_reply(reply, now);
    if (--setup_replies_ == 0) continue_setup(now);
    return;
  }
  if (r.step == memory || r.step == stats) return on_info(r, reply, sent);
  if (reply.type == REDIS_REPLY_ERROR && !protocol::is_wrong_type(protocol::text_of(reply)))
    return on_error(reply, now);
  if (r.step == replace) return;
  voter& one = voters_[r.voter];
  const std::string_view text = reply.type == REDIS_REPLY_STRING ? protocol::text_of(reply) : "";
  if (text != one.text) {
    one.text = text;
    one.parsed = protocol::read_stamp(text);
  }
  read_.push_back(r.voter);
}

// After a lasting error, the server counts as one that hides that section.
void stamp_checker::on_info(const request& r, const redisReply& reply, core::time_point sent) {
  if (protocol::is_transient(reply)) {
    lacks_info_ = true;
    return;
  }
  protocol::identity& who = server_.who;
  const std::string_view text = reply.type == REDIS_REPLY_STRING ? protocol::text_of(reply) : "";
  const std::pair before(protocol::can_evict(who), who.has_evicted());
  if (r.step == stats) {
    who.evicted_keys = protocol::read_evicted_keys(text);
  } else {
    who.eviction.clear();
    who.update_eviction(text);
    reviewed_at_ = sent;
    could_evict_ = protocol::can_evict(who);
  }
  if (before != std::pair(protocol::can_evict(who), who.has_evicted()))
    listener_.on_warnings_changed();
}

void stamp_checker::on_error(const redisReply& reply, core::time_point now) {
  if (pipeline_.detect_redirection(reply, now)) return;
  server_.stamp.on_error(reply);
  listener_.on_warnings_changed();
}

void stamp_checker::end_check(const std::optional<core::clock_sample>& sample,
                              core::time_point now) noexcept {
  judged_.reset();
  passed_.reset();
  bool has_changed = false;
  if (std::exchange(lacks_info_, false)) {
    reviewed_at_ = {};
  } else if (sample) {
    for (const core::voter_id v : read_) {
      has_changed = on_read(v, *sample) || has_changed;
      judged_[v] = server_.stamp.is_set_up;
      passed_[v] = judged_[v] && guard_of(v).admits(sample->sent);
    }
  }
  read_.clear();
  if (has_changed) listener_.on_stamps_changed(now);
}

// Returns true if the voter's guard has changed.
bool stamp_checker::on_read(core::voter_id v, const core::clock_sample& s) {
  voter& one = voters_[v];
  const bool is_set_up = server_.stamp.is_set_up;
  // Before the setup has looked for the trace, a missing stamp may just never have been written.
  if (!is_set_up && !one.parsed) return one.guard.forget();
  const bool has_changed = one.guard.on_read(one.parsed, server_.who.evictions(), s);
  if (!one.guard.is_outdated() && is_set_up) server_.stamp.error.clear();
  if (one.guard.is_outdated() && is_set_up && may_write_ && s.received >= one.next_write) {
    one.next_write = s.received + write_pause;
    pipeline_.enqueue({.plain = this, .voter = v, .step = replace});
  }
  return has_changed;
}

void stamp_checker::discount(core::voter_id v, const core::command& c,
                             protocol::node_reply& yes) const noexcept {
  // Without the trace, a later flush could pass for a first use, so no key may be relied on.
  if (server_.stamp.is_set_up && c.what != core::verb::acquire && !c.is_adoption) {
    yes.may_have_forgotten = true;
  } else if (judged_[v]) {
    yes.answer = answer::guarded;
  } else {
    yes.answer = answer::error;
    yes.text = server_.stamp.error;
    if (yes.text.empty()) yes.text = "its stamp could not be read";
  }
}

}  // namespace redlock::client
