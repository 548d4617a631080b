#include "fuzz/world.h"

#include <algorithm>
#include <span>
#include <utility>

namespace redlock::fuzz {

using core::command;
using core::event;
using core::lock_operation;
using core::milliseconds;
using core::node_id;
using core::verb;

namespace {

// What a node may say to a command; the wire lets nothing else through.
std::span<const answer> answers_to(verb v) {
  static constexpr std::array takes{answer::yes,     answer::refused, answer::foreign,
                                    answer::replica, answer::denied,  answer::error};
  static constexpr std::array keeps{answer::yes,     answer::absent, answer::foreign,
                                    answer::replica, answer::denied, answer::error};
  static constexpr std::array looks{answer::refused, answer::absent, answer::foreign,
                                    answer::replica, answer::denied, answer::error};
  if (v == verb::join) return looks;
  return v == verb::acquire || v == verb::refill ? std::span(takes) : std::span(keeps);
}

// The first node that is up leads, and tells whoever waits of its turn.
core::node_view led(core::node_view r) {
  r.subscribed = r.up;
  r.lead.reset();
  if (!r.up.empty()) r.lead = *r.up.begin();
  return r;
}

}  // namespace

world::world(const core::lock_config& t, const core::node_view& nodes)
    : config_(t), reach_(led(nodes)), op_(config_, {1, 2}, reach_) {}

template <class Input>
void world::say(Input input) {
  out_.clear();
  input();
  for (const command& c : out_.commands()) {
    check_command(c);
    unanswered_[c.node].push_back(c);
  }
  ++told_[out_.emitted()];
  check_news();
}

void world::check_command(const command& c) {
  must(reach_.up.contains(c.node) || reach_.connecting.contains(c.node), "the node takes commands");
  if (c.what == verb::join || c.what == verb::leave) return;
  const bool held = is_in(lock_operation::state::held);
  if (c.what == verb::release) {
    must(!held || c.attempt != op_.attempt(), "no release of a lease that is held (R5)");
    released_.insert(c.attempt);
    return;
  }
  must(!released_.contains(c.attempt), "nothing is set after its release (R5)");
  must(c.attempt == op_.attempt(), "one attempt at a time");
  must(c.ttl > milliseconds{0} && c.ttl <= config_.ttl, "a key with an expiry (G6)");
  if (c.what == verb::refill) {
    must(held && now_ < op_.valid_until(), "only a lease that is held is filled up (N2)");
  } else {
    // A node that owes an answer, or comes after the lead, is asked later than the round begins.
    const auto [it, first] = rounds_.try_emplace(c.round, round{op_.attempt_start(), c.ttl, {}});
    must(it->second.start <= now_, "nobody is asked before the round begins");
  }
}

void world::check_news() {
  for (const event n : {event::acquired, event::gave_up, event::expiring, event::lost}) {
    must(told_[n] <= 1, "once");
  }
  must(told_[event::acquired] + told_[event::gave_up] <= 1, "one end of an acquire");
  must(told_[event::released] + told_[event::unconfirmed] <= 1, "one end of a release");
  must(!is_in(lock_operation::state::held) || told_[event::lost] == 0,
       "a lost lease stays lost (N4)");
  if (out_.emitted() != event::acquired && out_.emitted() != event::renewed) return;
  // Some round was confirmed by a quorum, and the validity is not counted from later (G2, N1).
  const bool confirmed = std::ranges::any_of(rounds_, [&](const auto& r) {
    const auto end = r.second.start + r.second.ttl - config_.drift(r.second.ttl);
    return r.second.yes.size() >= config_.quorum && op_.valid_until() <= end;
  });
  must(confirmed, "validity that a quorum confirmed");
  must(now_ < op_.valid_until(), "validity that is not over");
}

void world::acquire() {
  say([&] { op_.acquire(now_, out_); });
}
void world::adopt() {
  say([&] { op_.use_token(core::lock_purpose::adopt, 1, now_, out_); });
}
void world::release_by_token() {
  say([&] { op_.use_token(core::lock_purpose::release_token, 1, now_, out_); });
}

bool world::may_release() const {
  return is_in(lock_operation::state::held) || is_in(lock_operation::state::lost);
}

void world::cancel() {
  say([&] { op_.cancel(now_, out_); });
}
void world::call(node_id from, bool handed, milliseconds streak) {
  say([&] { op_.on_wakeup({.from = from, .has_token = handed, .streak = streak}, now_, out_); });
}
void world::renew() {
  if (is_in(lock_operation::state::held)) say([&] { op_.renew(now_, out_); });
}
void world::release() {
  if (may_release()) say([&] { op_.release(now_, out_); });
}
void world::detach() {
  if (may_release()) say([&] { op_.detach(); });
}
void world::see_expiry() {
  if (!is_in(lock_operation::state::held) || now_ < op_.valid_until()) return;
  say([&] { op_.holder_saw_expiry(now_, out_); });
}
void world::signal_stop() {
  if (is_in(lock_operation::state::lost)) say([&] { op_.stop_signalled(now_, out_); });
}
void world::forget_releases() {
  if (is_in(lock_operation::state::ended)) say([&] { op_.forget_releases(); });
}

void world::settle(node_id n, answer a, milliseconds key_left) {
  const command c = unanswered_[n].front();
  unanswered_[n].pop_front();
  if (written_[n] > 0) --written_[n];
  const auto r = rounds_.find(c.round);
  if (a == answer::yes && r != rounds_.end() && c.what != verb::release) {
    r->second.yes.insert(n);
  }
  say([&] {
    op_.on_reply({.to = c, .answer = a, .key_left = key_left, .waiting = waiting_++ % 3}, now_,
                 out_);
  });
}

void world::respond(node_id n, std::size_t which, milliseconds key_left) {
  if (!reach_.up.contains(n)) return;
  if (written_[n] == 0) write(n);
  if (written_[n] == 0) return;
  const auto possible = answers_to(unanswered_[n].front().what);
  const answer a = possible[which % possible.size()];
  settle(n, a, a == answer::refused ? key_left : milliseconds{0});
}

void world::write(node_id n) {
  if (unanswered_[n].size() <= written_[n]) return;
  const command next = unanswered_[n][written_[n]];
  if (op_.wants(next, now_)) {
    op_.on_written(next, now_);
    ++written_[n];
  } else if (written_[n] == 0) {
    settle(n, answer::unsent, {});
  }
}

void world::cut(node_id n, bool written, std::size_t down_reason) {
  reach_.up.erase(n);
  reach_.connecting.erase(n);
  const std::array lasting{&reach_.denied, &reach_.duplicate, &reach_.replica};
  if (down_reason % 4 < lasting.size()) lasting[down_reason % 4]->insert(n);
  reach_ = led(reach_);
  say([&] { op_.on_nodes_changed(reach_, now_, out_); });
  if (written) write(n);
  for (std::size_t left = unanswered_[n].size(); left > 0; --left) {
    settle(n, written_[n] > 0 ? answer::unreachable : answer::unsent, {});
  }
}

void world::connect(node_id n) {
  if (reach_.up.contains(n)) return;
  reach_.up.insert(n);
  for (core::node_set* s :
       {&reach_.connecting, &reach_.denied, &reach_.duplicate, &reach_.replica}) {
    s->erase(n);
  }
  reach_ = led(reach_);
  say([&] { op_.on_nodes_changed(reach_, now_, out_); });
}

void world::pass(core::nanoseconds span, bool awake) {
  now_ += span;
  if (!awake || op_.next_timer() > now_) return;
  say([&] { op_.on_timer(now_, now_, out_); });
  must(op_.next_timer() > now_ || out_.has_event() || out_.defers_attempt(), "no busy loop");
  must(!is_in(lock_operation::state::held) || now_ < op_.valid_until(),
       "not held past its validity");
}

bool world::comes_to_an_end() {
  constexpr int turns = 10'000;
  for (int turn = 0; turn < turns; ++turn) {
    for (node_id n = 0; n < config_.nodes; ++n) {
      connect(n);
      while (!unanswered_[n].empty()) {
        write(n);
        if (written_[n] > 0) settle(n, answer::yes, {});
      }
    }
    if (op_.finished()) return true;
    if (turn == 0) cancel();
    release();
    if (op_.next_timer() != core::never)
      pass(std::max(op_.next_timer() - now_, core::nanoseconds{0}), true);
  }
  return false;
}

}  // namespace redlock::fuzz
