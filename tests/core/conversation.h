// conversation: one operation, a clock, and what its nodes have not answered yet, led by a test
// word by word. What must hold whatever the test says is checked after every word.

#ifndef REDLOCK_TESTS_CORE_CONVERSATION_H
#define REDLOCK_TESTS_CORE_CONVERSATION_H

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/lock_operation.h"
#include "core/words.h"

namespace redlock::core {

using namespace std::chrono_literals;

// Three nodes, a ttl of one second, one try, no renewal: tests change what they are about.
inline lock_config plain_config(std::size_t nodes = 3) {
  lock_config t;
  t.nodes = nodes;
  t.quorum = nodes / 2 + 1;
  t.node_timeout = 50ms;
  t.connect_timeout = 1s;
  t.ttl = 1000ms;
  t.retry = {.policy = retry_policy::fixed, .delay = 20ms, .max = 250ms};
  t.min_validity = 1ms;
  return t;
}

// The same without the retries of a split vote (G7).
inline lock_config one_attempt(lock_config t) {
  t.max_attempts = 1;
  return t;
}

inline node_view all_up(std::size_t nodes) {
  return {{.up = node_set::first(nodes), .connecting = {}, .denied = {}}};
}

// Three nodes, of which that one keeps the queue.
inline node_view led_by(std::optional<node_id> lead) {
  node_view r = all_up(3);
  r.subscribed = r.queues = r.up;
  r.lead = lead;
  return r;
}

class conversation {
 public:
  explicit conversation(const lock_config& t) : conversation(t, all_up(t.nodes)) {}
  conversation(const lock_config& t, const node_view& nodes, operation_id who = {1, 2})
      : kept_config_(std::make_unique<const lock_config>(t)),
        reach_(nodes),
        owned_(std::make_unique<lock_operation>(*kept_config_, who, nodes)) {}
  conversation(const lock_config& t, const node_availability& nodes)
      : conversation(t, node_view{nodes}) {}

  // The user.
  void acquire() {
    say([&] { op_.acquire(now_, out_); });
  }
  void queue() {
    say([&] { op_.queue(now_, out_); });
  }
  void attempt_early() {
    say([&] { op_.attempt_early(early_attempt::reader, now_, out_); });
  }
  void reach_head(nanoseconds pause = 0ns) {
    say([&] { op_.reach_head(now_ + pause, now_, out_); });
  }
  void cancel() {
    say([&] { op_.cancel(now_, out_); });
  }
  void adopt(attempt_id k) {
    say([&] { op_.use_token(lock_purpose::adopt, k, now_, out_); });
  }
  void release_by_value() {
    say([&] { op_.use_token(lock_purpose::release_value, 1, now_, out_); });
  }
  void release_by_token(attempt_id k) {
    say([&] { op_.use_token(lock_purpose::release_token, k, now_, out_); });
  }
  void detach() {
    say([&] { op_.detach(); });
  }
  void renew() {
    say([&] { op_.renew(now_, out_); });
  }
  void renew(std::uint64_t fence) {
    say([&] { op_.renew(now_, out_, fence); });
  }
  void set_config(const lock_config& t) {
    say([&] { op_.set_config(t, now_); });
  }
  void release() {
    say([&] { op_.release(now_, out_); });
  }
  void release_after(milliseconds ttl) {
    say([&] { op_.release_after(ttl, now_, out_); });
  }
  void signalled() {
    say([&] { op_.stop_signalled(now_, out_); });
  }
  void expired() {
    say([&] { op_.holder_saw_expiry(now_, out_); });
  }

  // A node answers the oldest command that it has not answered yet.
  void answer(node_id n, redlock::answer a, milliseconds key_left = 0ms) {
    ASSERT_FALSE(unanswered_[n].empty()) << "node " << int{n} << " has not been asked";
    const command c = take_oldest(n);
    const reply r{.to = c,
                  .answer = a,
                  .key_left = key_left,
                  .may_have_forgotten = losing.contains(n),
                  .guard = renewal_guards_[n]};
    say([&] { op_.on_reply(r, now_, out_); });
  }
  void refuse_for(node_id n, holder_id holder) {
    ASSERT_FALSE(unanswered_[n].empty()) << "node " << int{n} << " has not been asked";
    const command c = take_oldest(n);
    say([&] { op_.on_reply({.to = c, .answer = answer::refused, .holder = holder}, now_, out_); });
  }
  // The same with how many wait: before us, to a join; at all, to a release.
  void answer_waiting(node_id n, redlock::answer a, std::uint32_t waiting) {
    ASSERT_FALSE(unanswered_[n].empty()) << "node " << int{n} << " has not been asked";
    const command c = take_oldest(n);
    say([&] { op_.on_reply({.to = c, .answer = a, .waiting = waiting}, now_, out_); });
  }
  // Others have the lock there that may share it, and wait for us, too, if it `would_deadlock`. To
  // a join: so many are before us.
  void refuse_as_shared(node_id n, bool would_deadlock = false, std::uint32_t before = 0) {
    ASSERT_FALSE(unanswered_[n].empty()) << "node " << int{n} << " has not been asked";
    const command c = take_oldest(n);
    say([&] {
      op_.on_reply({.to = c,
                    .answer = answer::refused,
                    .key_left = 900ms,
                    .waiting = before,
                    .is_shared = true,
                    .would_deadlock = would_deadlock},
                   now_, out_);
    });
  }
  // Others have the slot there that it asked for, and these are free.
  void refuse_slot(node_id n, permit_set free) {
    ASSERT_FALSE(unanswered_[n].empty()) << "node " << int{n} << " has not been asked";
    const command c = take_oldest(n);
    say([&] {
      op_.on_reply({.to = c,
                    .answer = answer::refused,
                    .key_left = 900ms,
                    .is_shared = true,
                    .free_permits = free},
                   now_, out_);
    });
  }
  // Answers what came before, and then the join, as refuse_as_shared() does.
  void join_as_shared(node_id n, std::uint32_t before) {
    while (!unanswered_[n].empty() && unanswered_[n].front().what != verb::join) {
      answer(n, answer::absent);
    }
    refuse_as_shared(n, false, before);
  }
  // It has the key, and its counter shows that number.
  void accept(node_id n, std::uint64_t number, std::uint64_t servers_time = 0) {
    ASSERT_FALSE(unanswered_[n].empty()) << "node " << int{n} << " has not been asked";
    const command c = take_oldest(n);
    EXPECT_TRUE(c.fenced);
    say([&] {
      op_.on_reply({.to = c, .answer = answer::yes, .fence = number, .servers_time = servers_time},
                   now_, out_);
    });
  }
  void send_hint(std::uint64_t time) {
    EXPECT_EQ(op_.fence_hint([time] { return time; }), time);
  }
  void expect_others(node_set at) { op_.others().expect_others(at); }
  void call(node_id from, bool handed = true, nanoseconds streak = 0ns, permit_id free = 0) {
    say([&] {
      op_.on_wakeup({.from = from, .has_token = handed, .streak = streak, .free_permit = free},
                    now_, out_);
    });
  }
  // All nodes answer all that they have been asked by now.
  void answer_all(redlock::answer a) {
    std::array<std::size_t, nodes_max> asked{};
    for (std::size_t n = 0; n < nodes_max; ++n) asked[n] = unanswered_[n].size();
    for (node_id n = 0; n < nodes_max; ++n) {
      for (; asked[n] > 0; --asked[n]) answer(n, a);
    }
  }

  // The connection to node n takes no more: what follows waits until write(). What is sent to other
  // nodes that are up is written at once.
  void block(node_id n) { blocked_.insert(n); }

  // Comes to write what waits for node n, and passes over what is not wanted any more (R3).
  void write(node_id n) {
    blocked_.erase(n);
    std::deque<command> kept;
    const std::size_t written = std::exchange(written_[n], 0);
    while (!unanswered_[n].empty()) {
      const command c = unanswered_[n].front();
      unanswered_[n].pop_front();
      if (kept.size() < written) {
        kept.push_back(c);
      } else if (op_.wants(c, now_)) {
        kept.push_back(c);
        op_.on_written(c, now_);
      } else {
        say([&] { op_.on_reply({.to = c, .answer = answer::unsent, .key_left = {}}, now_, out_); });
      }
    }
    written_[n] = kept.size();
    std::ranges::copy(unanswered_[n], std::back_inserter(kept));
    unanswered_[n] = std::move(kept);
  }

  void set_reach(const node_availability& nodes) { set_reach(node_view{nodes}); }
  void set_reach(const node_view& nodes) {
    reach_ = nodes;
    say([&] { op_.on_nodes_changed(nodes, now_, out_); });
  }

  // The clock of node n goes forward, and it has no vote for a while (D4).
  void step(node_id n) {
    say([&] { op_.on_clock_step(n, now_, out_); });
    guard(n);
  }
  // It has no vote on acquires, or has it again.
  void guard(node_id n) {
    node_view r = reach_;
    r.guarded.insert(n);
    set_reach(r);
  }
  // It has restarted, and its renewal votes count only after `pause` (N9).
  void restart(node_id n, nanoseconds pause) {
    renewal_guards_[n] = {now_ + pause, now_ + pause};
    guard(n);
  }
  // The same for an unverified node, which may have restarted.
  void reconnect_unverified(node_id n, nanoseconds pause) {
    renewal_guards_[n].until = now_ + pause;
    reach_.guarded.insert(n);
    reach_.unverified.insert(n);
    connect(n);
  }
  void trust(node_id n) {
    node_view r = reach_;
    r.guarded.erase(n);
    set_reach(r);
  }

  // The connection breaks: whatever was written may have been executed, or may yet be.
  void cut(node_id n) {
    node_view r = reach_;
    r.up.erase(n);
    r.guarded.erase(n);
    set_reach(r);
    std::size_t written = std::exchange(written_[n], 0);
    for (const command& c : std::exchange(unanswered_[n], {})) {
      const redlock::answer a = written > 0 ? answer::unreachable : answer::unsent;
      if (written > 0) --written;
      say([&] { op_.on_reply({.to = c, .answer = a, .key_left = {}}, now_, out_); });
    }
  }
  // Its server turns out to be another node's.
  void become_duplicate(node_id n) {
    node_view r = reach_;
    r.up.erase(n);
    r.duplicate.insert(n);
    set_reach(r);
  }
  void connect(node_id n) {
    node_view r = reach_;
    r.up.insert(n);
    r.connecting.erase(n);
    op_.on_reconnected(n);
    set_reach(r);
  }

  // It is back, and the operation has not been told yet: it sees that before its next input.
  void connect_unnoticed(node_id n) {
    reach_.up.insert(n);
    op_.set_nodes(reach_);
  }

  void cut_unnoticed(node_id n) {
    for (node_set* const from : {&reach_.up, &reach_.queues, &reach_.subscribed}) from->erase(n);
    op_.set_nodes(reach_);
  }

  // Time passes, with every wake-up on its way.
  void pass(nanoseconds span) {
    const time_point end = now_ + span;
    while (op_.next_timer() != never && op_.next_timer() <= end) {
      now_ = std::max(now_, op_.next_timer());
      wake();
    }
    now_ = end;
  }
  // The process stands still: it wakes late, and only once.
  void stand_still(nanoseconds span) {
    now_ += span;
    if (op_.next_timer() <= now_) wake();
  }
  void skip(nanoseconds span) { now_ += span; }  // and does not even wake
  // A timer, before the replies of the last `unread` have been read.
  void wake_with_unread(nanoseconds unread) {
    say([&] { op_.on_timer(now_ - unread, now_, out_); });
  }
  void set_admission(admission_state room) { op_.set_admission(room); }
  void wake() {
    say([&] { op_.on_timer(now_, now_, out_); });
    EXPECT_TRUE(op_.next_timer() > now_ || out_.has_event() || out_.defers_attempt())
        << "a busy loop";
  }

  [[nodiscard]] const core::lock_operation& op() const { return op_; }
  [[nodiscard]] lock_operation::state where() const { return op_.where(); }
  [[nodiscard]] time_point now() const { return now_; }
  [[nodiscard]] nanoseconds clock() const { return now_ - time_point{}; }
  [[nodiscard]] nanoseconds valid_until() const { return op_.valid_until() - time_point{}; }
  [[nodiscard]] nanoseconds wakes_at() const { return op_.next_timer() - time_point{}; }
  [[nodiscard]] bool held() const {
    return where() == lock_operation::state::held && now_ < op_.valid_until();
  }
  [[nodiscard]] const std::deque<command>& unanswered(node_id n) const { return unanswered_[n]; }
  [[nodiscard]] const core::node_view& nodes() const { return reach_; }

  // What the last word led to, and what was ever told.
  [[nodiscard]] event emitted() const { return out_.emitted(); }
  [[nodiscard]] std::span<const command> sent() const { return out_.commands(); }
  [[nodiscard]] std::vector<node_id> sent(verb v) const {
    std::vector<node_id> to;
    for (const command& c : sent()) {
      if (c.what == v) to.push_back(c.node);
    }
    return to;
  }
  [[nodiscard]] int times(event n) const { return told_.at(static_cast<std::size_t>(n)); }

  node_set losing;                       // The nodes whose stamps show a flush or an eviction.
  std::function<void()> listen = [] {};  // called after every word

 private:
  template <class Word>
  void say(Word word) {
    out_.clear();
    word();
    ++told_.at(static_cast<std::size_t>(out_.emitted()));
    for (const command& c : out_.commands()) {
      check_command(c);
      unanswered_[c.node].push_back(c);
      if (written_[c.node] + 1 < unanswered_[c.node].size()) continue;  // behind others
      if (!reach_.up.contains(c.node) || blocked_.contains(c.node)) continue;
      op_.on_written(c, now_);
      ++written_[c.node];
    }
    check_news();
    listen();
  }

  command take_oldest(node_id n) {
    const command c = unanswered_[n].front();
    unanswered_[n].pop_front();
    if (written_[n] > 0) {
      --written_[n];
    } else {
      op_.on_written(c, now_);
    }
    return c;
  }

  void check_command(const command& c) {
    const bool is_held = op_.where() == lock_operation::state::held;
    EXPECT_TRUE(reach_.up.contains(c.node) || reach_.connecting.contains(c.node)) << "node is down";
    if (c.what == verb::join || c.what == verb::leave) return;
    EXPECT_FALSE(c.what == verb::acquire && reach_.guarded.contains(c.node)) << "D3, D4";
    if (c.what == verb::release) {
      EXPECT_FALSE(is_held && c.attempt == op_.attempt()) << "release of a held lease (R5)";
      released_.insert(c.attempt);
    } else {
      EXPECT_FALSE(released_.contains(c.attempt)) << word(c.what) << " after release (R5)";
      EXPECT_EQ(c.attempt, op_.attempt());
      EXPECT_GT(c.ttl, 0ms) << "a key without a TTL (G6)";
      EXPECT_LE(c.ttl, config_.ttl);
    }
    const bool needs_no_lease = op_.where() == lock_operation::state::adopting ||
                                op_.where() == lock_operation::state::releasing;
    if ((c.what == verb::renew && !needs_no_lease) || c.what == verb::refill) {
      EXPECT_TRUE(is_held && now_ < op_.valid_until() - config_.stop_margin) << "N1, N2, N5";
    }
  }

  void check_news() {
    for (const event n : {event::acquired, event::gave_up, event::expiring, event::lost}) {
      EXPECT_LE(times(n), 1) << word(n) << " was told twice (N4, N5)";
    }
    EXPECT_LE(times(event::released) + times(event::unconfirmed), 1);
    EXPECT_LE(times(event::acquired) + times(event::gave_up), 1);
    EXPECT_FALSE(op_.where() == lock_operation::state::held && times(event::lost) > 0) << "N4";
    EXPECT_LE(op_.nodes_held(), config_.nodes);
  }

  // On the heap, since an operation does not move.
  std::unique_ptr<const lock_config> kept_config_;
  const lock_config& config_ = *kept_config_;
  node_view reach_;
  std::unique_ptr<lock_operation> owned_;
  lock_operation& op_ = *owned_;
  time_point now_{};
  outbox out_;
  std::array<std::deque<command>, nodes_max> unanswered_;
  std::array<std::size_t, nodes_max> written_{};  // the first so many of these
  std::array<renewal_guard, nodes_max> renewal_guards_{};
  node_set blocked_;
  std::array<int, event_words.size()> told_{};
  std::set<attempt_id> released_;
};

inline lock_config renewing(nanoseconds every = 333ms) {
  lock_config t = plain_config();
  t.renew_every = every;
  return t;
}

// All nodes have granted it.
inline conversation held(const lock_config& t) {
  conversation c(t);
  c.acquire();
  c.answer_all(answer::yes);
  EXPECT_EQ(c.where(), lock_operation::state::held);
  return c;
}

}  // namespace redlock::core

#endif  // REDLOCK_TESTS_CORE_CONVERSATION_H
