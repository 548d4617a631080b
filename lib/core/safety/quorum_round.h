// quorum_round: sends one request to all nodes, counts their votes, and decides when the result is
// final (G1 to G5, F2). An operation has one round at a time. The votes of a closed round can still
// be read.

#ifndef REDLOCK_LIB_CORE_SAFETY_QUORUM_ROUND_H
#define REDLOCK_LIB_CORE_SAFETY_QUORUM_ROUND_H

#include <memory>
#include <vector>

#include "core/safety/ballot.h"
#include "core/safety/lock_context.h"
#include "core/safety/types.h"

namespace redlock::core {

// fencing: chooses a fence that is greater than that of every earlier grant (F1, F2).
//
// Each node increases its counter when it grants the lock, and returns the new value. The fence is
// the highest of these values, unless a corrected hint or a set's fence is higher. The fence is
// valid once the counters of a quorum equal it exactly. Every later quorum includes one of those
// nodes, and so gets a greater fence.
class fencing {
 public:
  explicit fencing(std::size_t nodes) : counters_(nodes) {}

  // Forgets everything about the previous attempt.
  void begin() noexcept {
    std::ranges::fill(counters_, 0);
    value_ = hint_ = 0;
    asked_ = {};
  }
  // Returns the attempt's hint, which is the least value that a node may choose as the fence. The
  // first call in an attempt calls read() to get the time. Later calls return the same value
  // until correct_hint() changes it, so that all nodes receive the same hint.
  template <class Clock>
  [[nodiscard]] std::uint64_t hint(Clock read) noexcept {
    if (hint_ == 0) hint_ = read();
    return hint_;
  }

  // `time` is the servers' time at the attempt's start, as the votes have shown it. If the hint was
  // more than `tolerance` below that, the fence becomes at least `time`.
  void correct_hint(std::uint64_t time, std::uint64_t tolerance) noexcept {
    if (hint_ + tolerance >= time) return;
    hint_ = time;
    raise(time);
  }

  void raise(std::uint64_t value) noexcept { value_ = std::max(value_, value); }
  // Forgets which nodes were sent a raise, so that a new round asks them again.
  void ask_again() noexcept { asked_ = {}; }
  // Node n has the key, and its fence counter shows `value`.
  void on_counter(node_id n, std::uint64_t value) noexcept {
    counters_[n] = value;
    raise(value);
    asked_.erase(n);
  }

  [[nodiscard]] std::uint64_t value() const noexcept { return value_; }
  // Returns the nodes whose counter is exactly value().
  [[nodiscard]] node_set agreed() const noexcept {
    node_set nodes;
    for (node_id n = 0; n < counters_.size(); ++n) {
      if (value_ != 0 && counters_[n] == value_) nodes.insert(n);
    }
    return nodes;
  }
  // Returns the members of `nodes` whose counter is below the fence. Nodes that have yet to answer
  // a raise are left out. The caller must send a raise to each node in the result.
  [[nodiscard]] node_set take_behind(node_set nodes) noexcept {
    const node_set behind = nodes - agreed() - asked_;
    asked_ = asked_ | behind;
    return behind;
  }

 private:
  std::vector<std::uint64_t> counters_;  // Each node's fence counter; 0 if unknown.
  std::uint64_t value_ = 0;              // The fence so far.
  std::uint64_t hint_ = 0;               // The hint that this attempt sends to all nodes.
  node_set asked_;                       // The nodes that have yet to answer a raise.
};

enum class round_kind : std::uint8_t { closed, acquire, adopt, renew, release, last_extension };

// How a round treats nodes that are not up. By default each of them is a fault.
struct round_patience {
  node_set hung = {};  // The nodes that get the request although they are hung (D5).
  // True if a reconnecting node stays pending until its reconnect has ended (A7).
  bool awaits_reconnects = false;
};

class quorum_round {
 public:
  explicit quorum_round(lock_context& context);

  // Opens a round of any kind but a release, and sends its request. The round times out after the
  // node timeout or at `deadline`, whichever comes first.
  void open(round_kind kind, milliseconds ttl, time_point deadline, time_point now, outbox& out,
            round_patience patience = {}) noexcept;
  // Opens a round for releases that the caller sends itself. Even after a quorum has replied, the
  // round waits for the nodes in `awaited`.
  void open_release(node_set awaited, time_point now, round_patience patience) noexcept;
  void close() noexcept { kind_ = round_kind::closed; }
  // Closes a round that has won. Returns a new round ID, for the refills that follow it.
  [[nodiscard]] round_id close_as_success() noexcept;

  // Updates the votes after a timeout or a change of the nodes, and sends any raises that are due.
  void advance(outbox& out) noexcept {
    const node_set special = context_.nodes.guarded | context_.nodes.reconnecting;
    if (fence_ || has_timed_out_ || !(special | unasked_ | cut_off_).empty()) apply_changes(out);
  }
  // `read_until` is the time up to which the client has read all replies. Only this call times a
  // round out, so a reply that is waiting in a socket never causes a timeout (G4).
  void on_timer(time_point read_until) noexcept {
    if (read_until >= deadline_) has_timed_out_ = true;
  }
  [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }
  // Counts a reply to this round. REQUIRES: includes(r.to).
  void on_vote(const reply& r) noexcept;
  // Checks the hint of a fenced attempt that has its quorum. `servers_time` is the servers' time at
  // `now`, in microseconds (F1).
  void check_hint(std::uint64_t servers_time, time_point now) noexcept;
  // `is_valid`: the lease's validity has not passed yet, so its keys cannot have expired.
  void on_release_reply(const reply& r, bool is_valid) noexcept;
  // Notes whether the node has the key, from its reply to a renewal of any round.
  void on_renewal_reply(const reply& r) noexcept;
  void on_refilled(node_set nodes) noexcept { without_key_ = without_key_ - nodes; }
  // Voids the yes of node n.
  void retract(node_id n) noexcept { votes_.retract(n, answer::guarded); }
  // The round skips a node that still owes a reply to an earlier command (R4). If node n was
  // skipped and has replied since, this sends it the round's request.
  void ask_when_free(node_id n, outbox& out) noexcept;
  // Makes the following renewals carry this fence. They succeed only once a quorum has accepted it,
  // so that no later grant can get a lower fence (S3).
  void raise_fence(std::uint64_t fence) noexcept;

  // Moves the round's deadline. For a renewal that has timed out but is still open, `at` is the
  // time at which the lease checks the round again (N3).
  void set_deadline(time_point at) noexcept {
    deadline_ = at;
    has_timed_out_ = false;
  }
  void set_late(bool late) noexcept { is_late_ = late; }
  // True for a renewal that is still open, although its timeout has been reported.
  [[nodiscard]] bool is_late() const noexcept { return is_late_; }

  // Returns the nodes whose reconnect the open round waits for.
  [[nodiscard]] node_set cut_off() const noexcept { return is_open() ? cut_off_ : node_set{}; }
  // True if a node in cut_off() has reconnected. The caller then opens a new round to ask that
  // node. The current round must not ask it: the new connection may lead to a server that has
  // already voted in this round as another node (D1).
  [[nodiscard]] bool has_reconnected() const noexcept {
    return !is_late_ && !(cut_off() & context_.nodes.up).empty();
  }

  // True if the open round's result is final.
  [[nodiscard]] bool is_decided() const noexcept;
  [[nodiscard]] bool has_won() const noexcept { return votes_.result() == verdict::won; }
  // Returns the nodes whose replies the round is still waiting for.
  [[nodiscard]] node_set awaited() const noexcept {
    if (!has_won()) return votes_.pending();
    return (awaited_ | (without_key_.empty() ? node_set{} : may_prove_release_lost())) &
           votes_.pending();
  }
  // Returns the nodes that said yes and, if this round assigns a fence, have accepted that fence.
  [[nodiscard]] node_set acks() const noexcept;
  // Returns the nodes that lacked the key at their last renewal, and have not been refilled since.
  // From the start of a release, they are those that lacked it at that release.
  [[nodiscard]] node_set without_key() const noexcept { return without_key_; }
  // True if so many nodes lack the key that no quorum can have it.
  [[nodiscard]] bool is_key_lost() const noexcept;
  // If the replies to a release have proved that the lease had lost its quorum of keys, returns the
  // nodes that certainly lacked the key before the release. Otherwise the set is empty (R7).
  [[nodiscard]] node_set lost_before_release() const noexcept;
  // The error to report for a renewal or adoption that has failed.
  [[nodiscard]] errc renewal_error() const noexcept;
  // True if a queued acquire, raise or renewal is still worth writing (R3).
  [[nodiscard]] bool wants(const command& c, time_point now) const noexcept;
  [[nodiscard]] command command_for(node_id n, verb what) const noexcept;
  // Returns the nodes whose guard denies them a vote in a round of this kind (D3, D4, T3).
  [[nodiscard]] node_set guarded_nodes(round_kind kind) const noexcept;

  [[nodiscard]] round_kind kind() const noexcept { return kind_; }
  [[nodiscard]] bool is_open() const noexcept { return kind_ != round_kind::closed; }
  [[nodiscard]] bool includes(const command& c) const noexcept {
    return is_open() && c.round == id_;
  }
  [[nodiscard]] round_id id() const noexcept { return id_; }
  [[nodiscard]] const ballot& votes() const noexcept { return votes_; }
  [[nodiscard]] milliseconds ttl() const noexcept { return ttl_; }
  // When the round was opened. This precedes every write, so validity can count from it (G2).
  [[nodiscard]] time_point start() const noexcept { return start_; }
  [[nodiscard]] time_point deadline() const noexcept { return deadline_; }
  // The start of the last quarter of the round's time.
  [[nodiscard]] time_point last_quarter() const noexcept {
    return deadline_ - (deadline_ - start_) / 4;
  }
  [[nodiscard]] std::uint64_t fence() const noexcept { return fence_ ? fence_->value() : 0; }
  template <class Clock>
  [[nodiscard]] std::uint64_t fence_hint(Clock read) noexcept {
    return fence_->hint(read);
  }

 private:
  void apply_changes(outbox& out) noexcept;
  void reset(round_kind kind, milliseconds ttl, time_point deadline, time_point now,
             round_patience patience) noexcept;
  void cast(node_id n, answer a, vote (*classify)(answer) noexcept) noexcept;
  void follow_reconnects() noexcept;
  void send(const command& c, outbox& out) noexcept;
  void void_guarded_votes() noexcept;
  void time_out() noexcept;
  [[nodiscard]] verb request() const noexcept {
    return kind_ == round_kind::acquire ? verb::acquire : verb::renew;
  }
  [[nodiscard]] bool assigns_fence() const noexcept;
  [[nodiscard]] bool may_prove_loss() const noexcept;
  [[nodiscard]] bool release_shows_loss(node_set unanswered) const noexcept;
  [[nodiscard]] node_set may_prove_release_lost() const noexcept;
  [[nodiscard]] bool may_prove_outage() const noexcept;
  [[nodiscard]] answer why_not_asked(node_id n) const noexcept;

  lock_context& context_;
  std::unique_ptr<fencing> fence_;  // Null unless the lock is fenced.
  [[no_unique_address]] ballot votes_;
  round_kind kind_ : 3 = round_kind::closed;
  bool has_timed_out_ : 1 = false;
  bool is_late_ : 1 = false;
  bool is_raising_ : 1 = false;  // True until a quorum has accepted the fence of raise_fence().
  bool may_await_reconnects_ : 1 = false;  // See round_patience.
  round_id id_ = 0;
  round_id last_id_ = 0;  // The last ID given to a round or to a series of refills.
  node_set unasked_;  // The nodes that get the request once they have answered an earlier command.
  node_set awaited_;  // The nodes to wait for even after a quorum has said yes.
  node_set cut_off_;  // The nodes that stay pending, although their connection has broken (A7).
  node_set without_key_;
  milliseconds ttl_{0};
  time_point start_{};
  time_point deadline_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_QUORUM_ROUND_H
