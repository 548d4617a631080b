// quorum_round: sends one request to all nodes and counts their votes (G1 to G5, F2). An operation
// has one round at a time. The votes of a closed round can still be read.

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
// Each node increases its counter when it grants the lock, and returns the value. The fence is the
// highest of these, and counts once a quorum has accepted exactly that value. Every later quorum
// then includes a node that returns a greater one.
class fencing {
 public:
  explicit fencing(std::size_t nodes) : counters_(nodes) {}

  // An attempt begins.
  void begin() noexcept {
    std::ranges::fill(counters_, 0);
    value_ = hint_ = 0;
    asked_ = {};
  }
  // All nodes get the hint that `read` returned when the attempt was first written.
  template <class Clock>
  [[nodiscard]] std::uint64_t hint(Clock read) noexcept {
    if (hint_ == 0) hint_ = read();
    return hint_;
  }

  void raise(std::uint64_t value) noexcept { value_ = std::max(value_, value); }
  void ask_again() noexcept { asked_ = {}; }  // forgets the raises that have no reply
  // The node has the key, and its counter shows `number`.
  void on_counter(node_id n, std::uint64_t value) noexcept {
    counters_[n] = value;
    raise(value);
    asked_.erase(n);
  }

  [[nodiscard]] std::uint64_t value() const noexcept { return value_; }
  // The nodes that have accepted exactly number().
  [[nodiscard]] node_set agreed() const noexcept {
    node_set nodes;
    for (node_id n = 0; n < counters_.size(); ++n) {
      if (value_ != 0 && counters_[n] == value_) nodes.insert(n);
    }
    return nodes;
  }
  // Returns those of `nodes` that need a raise now, and notes that they were asked.
  [[nodiscard]] node_set take_behind(node_set nodes) noexcept {
    const node_set behind = nodes - agreed() - asked_;
    asked_ = asked_ | behind;
    return behind;
  }

 private:
  std::vector<std::uint64_t> counters_;  // 0: unknown
  std::uint64_t value_ = 0;
  std::uint64_t hint_ = 0;
  node_set asked_;
};

enum class round_kind : std::uint8_t { closed, acquire, adopt, renew, release, last_extension };

class quorum_round {
 public:
  explicit quorum_round(lock_context& context);

  // Opens a round of any kind but a release, and asks the nodes. It ends after a node timeout or at
  // `deadline`, whichever comes first.
  void open(round_kind kind, milliseconds ttl, time_point deadline, time_point now,
            outbox& out) noexcept;
  // The caller sends the releases. The round also waits for the replies of `awaited`.
  void open_release(node_set awaited, time_point now) noexcept;
  void close() noexcept { kind_ = round_kind::closed; }
  // Closes a round that has won. Returns a round id for its refills.
  [[nodiscard]] round_id close_as_success() noexcept;

  // Applies a timeout, and changes of the nodes.
  void advance(outbox& out) noexcept {
    if (fence_ || has_timed_out_ || !(context_.nodes.guarded | unasked_).empty())
      apply_changes(out);
  }
  // The client has passed on all replies that arrived before `read_until`. Only this call times a
  // round out, so a reply that waits in a socket is no timeout (G4).
  void on_timer(time_point read_until) noexcept {
    if (read_until >= deadline_) has_timed_out_ = true;
  }
  [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }
  void on_vote(const reply& r) noexcept;  // REQUIRES: includes(r.to)
  void on_release_reply(const reply& r) noexcept;
  void on_renewal_reply(const reply& r) noexcept;  // of any round
  void on_refilled(node_set nodes) noexcept { without_key_ = without_key_ - nodes; }
  void retract(node_id n) noexcept { votes_.retract(n, answer::guarded); }
  // Sends the request to a node that owed an earlier reply when the round opened (R4).
  void ask_when_free(node_id n, outbox& out) noexcept;
  // Makes renewals carry this fence, and succeed only once a quorum has accepted it (S3).
  void raise_fence(std::uint64_t fence) noexcept;

  // A renewal stays open after its deadline, which only says when to look at it again (N3).
  void set_deadline(time_point at) noexcept {
    deadline_ = at;
    has_timed_out_ = false;
  }
  void set_late(bool late) noexcept { is_late_ = late; }
  [[nodiscard]] bool is_late() const noexcept { return is_late_; }  // its timeout was reported

  // Whether the open round's result is final.
  [[nodiscard]] bool is_decided() const noexcept;
  [[nodiscard]] bool has_won() const noexcept { return votes_.result() == verdict::won; }
  // The nodes whose replies it still waits for.
  [[nodiscard]] node_set awaited() const noexcept {
    return has_won() ? awaited_ & votes_.pending() : votes_.pending();
  }
  // The nodes that said yes and, if the round assigns a fence, have accepted it.
  [[nodiscard]] node_set acks() const noexcept;
  // The nodes whose last reply to a renewal was that they lack the key, unless refilled since.
  [[nodiscard]] node_set without_key() const noexcept { return without_key_; }
  [[nodiscard]] bool is_key_lost() const noexcept;
  [[nodiscard]] errc renewal_error() const noexcept;
  // Whether an acquire, raise or renewal is still worth writing (R3).
  [[nodiscard]] bool wants(const command& c, time_point now) const noexcept;
  [[nodiscard]] command command_for(node_id n, verb what) const noexcept;
  // The nodes that have no vote in a round of this kind (D3, D4, T3).
  [[nodiscard]] node_set guarded_nodes(round_kind kind) const noexcept;

  [[nodiscard]] round_kind kind() const noexcept { return kind_; }
  [[nodiscard]] bool is_open() const noexcept { return kind_ != round_kind::closed; }
  [[nodiscard]] bool includes(const command& c) const noexcept {
    return is_open() && c.round == id_;
  }
  [[nodiscard]] round_id id() const noexcept { return id_; }
  [[nodiscard]] const ballot& votes() const noexcept { return votes_; }
  [[nodiscard]] milliseconds ttl() const noexcept { return ttl_; }
  [[nodiscard]] time_point start() const noexcept { return start_; }  // before any write (G2)
  [[nodiscard]] time_point deadline() const noexcept { return deadline_; }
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
  void reset(round_kind kind, milliseconds ttl, time_point deadline, time_point now) noexcept;
  void send(const command& c, outbox& out) noexcept;
  void void_guarded_votes() noexcept;
  void time_out() noexcept;
  [[nodiscard]] verb request() const noexcept {
    return kind_ == round_kind::acquire ? verb::acquire : verb::renew;
  }
  [[nodiscard]] bool assigns_fence() const noexcept;
  [[nodiscard]] bool may_prove_loss() const noexcept;
  [[nodiscard]] bool may_prove_outage() const noexcept;
  [[nodiscard]] answer why_not_asked(node_id n) const noexcept;

  lock_context& context_;
  std::unique_ptr<fencing> fence_;  // null without fencing
  [[no_unique_address]] ballot votes_;
  round_kind kind_ = round_kind::closed;
  bool has_timed_out_ = false;
  bool is_late_ = false;
  bool is_raising_ = false;  // no quorum has accepted the fence of raise_fence() yet
  round_id id_ = 0;
  round_id last_id_ = 0;  // given to a round or to refills
  node_set unasked_;
  node_set awaited_;
  node_set without_key_;
  milliseconds ttl_{0};
  time_point start_{};
  time_point deadline_{};
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_QUORUM_ROUND_H
