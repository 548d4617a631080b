// Rounds: who is asked, and what may follow from what was said. The votes are in
// claim_checker_votes.cc.

#include <algorithm>

#include "sim/claim_checker.h"

namespace redlock::sim {
namespace {

ns length(core::milliseconds d) noexcept { return core::nanoseconds{d}.count(); }

}  // namespace

void claim_checker::judge_commands(const core::claim& c, const core::outbox& out,
                                   const core::reach& nodes, ns now) {
  const state is = c.where();
  for (const core::command& cmd : out.commands()) {
    expect(nodes.up.contains(cmd.node) || nodes.fresh.contains(cmd.node), "R3",
           "a command for a node without a connection");
    judge_queueing(cmd, is);
    if (cmd.what == core::verb::join || cmd.what == core::verb::leave) continue;
    if (cmd.what != core::verb::release) {
      expect(cmd.ttl > core::milliseconds{0}, "G6", "a key without a TTL");
      expect(cmd.ttl <= terms_.ttl, "D6", "a TTL above what was asked for");
      stands_until_[cmd.node] = std::max(stands_until_[cmd.node], now + length(cmd.ttl));
    }
    judge_load(cmd);
    switch (cmd.what) {
      case core::verb::acquire:
        judge_acquire(cmd, nodes, now);
        break;
      case core::verb::raise:
        judge_raise(cmd, is, now);
        break;
      case core::verb::renew:
        judge_renew(cmd, nodes, is, local(c.attempt_start()), now);
        break;
      case core::verb::refill:
        judge_refill(cmd, is, now);
        break;
      case core::verb::release:
        judge_release(cmd, is, now);
        break;
      case core::verb::join:
      case core::verb::leave:
        break;
    }
  }
  // It sends nothing before one of those answers, whoever comes up meanwhile.
  renewal_waits_ = !round_.open && (renewal_waits_ || (asked_to_renew_ && owe_all(nodes.up)));
  expect(!asked_to_renew_ || was_ != state::held || round_.open || is != state::held || expiring_ ||
             out.told() != core::news::none || renew_failed_ || renewal_waits_,
         "N6", "a renewal that was asked for is not begun");
}

// Its first command may come later, if all nodes owe an answer.
void claim_checker::begin_attempt(const core::reach& nodes, ns now) noexcept {
  ++attempts_;
  const bool is_another = !goes_on_ || now >= try_end_;
  if (is_another) try_end_ = now + timeout();
  unsure_ = has_key_ = confirmed_ = {};
  round_ = {.start = now,
            .ttl = length(terms_.ttl),
            .to_ask = (nodes.up | nodes.fresh) - nodes.guarded,
            .open = true};
}

// Whom an attempt has not asked yet owes an answer.
void claim_checker::judge_asked(const core::reach& nodes) {
  if (!round_.open || round_.what != core::verb::acquire) return;
  for (const core::node_id n : (round_.to_ask - round_.gone) & (nodes.up | nodes.fresh)) {
    expect(is_busy(n), "G4", "a node is not asked");
  }
}

void claim_checker::open(const core::command& cmd, const core::reach& nodes, ns now) noexcept {
  round_ = {.what = cmd.what,
            .id = cmd.round,
            .attempt = cmd.attempt,
            .start = now,
            .ttl = length(cmd.ttl),
            .asked = {},
            .answered = {},
            .yes = {},
            .no = {},
            .to_ask = nodes.up | nodes.fresh,
            .open = true,
            .greatest = raises_ ? number_ : 0};
}

void claim_checker::judge_acquire(const core::command& cmd, const core::reach& nodes, ns now) {
  expect(!nodes.guarded.contains(cmd.node), "D3", "a guarded node is asked");
  expect(was_ > state::contacting || (nodes.up - nodes.guarded).size() >= terms_.quorum ||
             nodes.fresh.empty() || now >= contacted_ + terms_.connect_timeout.count(),
         "D1", "nodes are asked before first contact is over");
  if (cmd.round != round_.id) {
    expect(round_.open && round_.id == 0, "G5", "two attempts at a time");
    expect(cmd.attempt > last_attempt_, "T1", "a token is used again");
    round_.id = cmd.round;
    round_.attempt = last_attempt_ = cmd.attempt;
  }
  expect(now < deadline(), "G4", "a node is asked after the deadline");
  expect(length(cmd.ttl) == length(terms_.ttl), "G2", "a TTL that was not asked for");
  expect(!round_.asked.contains(cmd.node), "G5", "a node is asked twice in one round");
  round_.asked.insert(cmd.node);
  round_.to_ask.erase(cmd.node);
}

void claim_checker::judge_raise(const core::command& cmd, state is, ns now) {
  expect(is_numbered() && round_.open && (is == state::acquiring || is == state::held), "F2",
         "a raise outside of what is to give a number");
  expect(round_.yes.contains(cmd.node), "F2", "a raise of who has not the key");
  expect(round_.yes.size() >= terms_.quorum, "F2", "a raise before a quorum has the key");
  expect(cmd.fence == round_.greatest && round_.numbers[cmd.node] < round_.greatest, "F2",
         "a raise to another number than the greatest");
  expect(now < deadline(), "F2", "a raise after the deadline");
}

// A round whose nodes all owed an answer began before its first command.
void claim_checker::judge_renew(const core::command& cmd, const core::reach& nodes, state is,
                                ns start, ns now) {
  const bool adopting = adopts_ && is == state::adopting;
  expect(adopting || (is == state::held && released_at_ == 0), "R5",
         "a renewal of what is not held");
  expect(!expiring_, "N5", "a renewal after the stop signal");
  expect(adopting || now < valid_until_, "N1", "a renewal after the end of validity");
  expect(cmd.attempt == last_attempt_, "T1", "a renewal of another attempt's token");
  if (cmd.round != round_.id) {
    expect(round_.what != core::verb::renew || !round_.open || may_begin_anew(now), "N6",
           "two renewals under way");
    expect(start <= now, "G2", "a renewal that counts from later than it was sent");
    open(cmd, nodes, start);
    if (start < now) round_.gone = round_.to_ask;  // any of them may have been, when it began
  }
  expect(length(cmd.ttl) == renewal_ttl(round_.start), "N1",
         "a renewal for another TTL than is due");
  round_.asked.insert(cmd.node);
  round_.to_ask.erase(cmd.node);
}

void claim_checker::judge_refill(const core::command& cmd, state is, ns now) {
  expect(is == state::held && released_at_ == 0, "R5", "a refill of what is not held");
  expect(!expiring_ && now < signal_at(), "N5", "a refill after the stop signal");
  expect(cmd.attempt == last_attempt_, "T1", "a refill with another attempt's token");
  expect(!round_.open || may_begin_anew(now), "N2", "a refill within a round");
  refill_round_ = cmd.round;
  refill_of_ = success_.id;
  if (cmd.again) return judge_extra_refill(cmd, now);
  expect(!success_.yes.contains(cmd.node), "N2", "a refill of a node that has the key");
  expect(!has_key_.contains(cmd.node), "N2", "a refill of a node that said it has the key");
  expect(!refilled_.contains(cmd.node), "N2", "a node is refilled twice after one success");
  refilled_.insert(cmd.node);
  disowned_by_.erase(cmd.node);
}

void claim_checker::judge_extra_refill(const core::command& cmd, ns now) {
  expect(to_refill_.contains(cmd.node), "N8", "an extra refill without a reason");
  expect(now >= refill_not_before_, "N8", "a refill is repeated without a pause");
  expect(!seen_.guarded.contains(cmd.node), "N8", "an extra refill of a guarded node");
  expect(!renew_failed_, "N8", "an extra refill after a round that failed");
  const ns until = now + length(cmd.ttl) - drift(length(cmd.ttl));
  expect(until >= valid_until_ - us, "N8", "an extra refill that ends before the lease");
  expect(until <= valid_until_ + 2 * ms, "N8", "an extra refill that outlasts the lease");
  const bool is_backed = ((confirmed_ & seen_.up) - to_refill_).size() >= terms_.quorum;
  expect(is_backed || capped_ || !success_confirmed_.contains(cmd.node), "N8",
         "refills hide that a quorum may have lost the key");
}

void claim_checker::judge_extra_refills_due(const core::claim& c, const core::reach& nodes,
                                            ns now) {
  const bool has_later_round = local(c.attempt_start()) != success_.start;
  if (expiring_ || capped_ || has_later_round) return;
  const bool is_backed = ((success_confirmed_ & nodes.up) - to_refill_).size() >= terms_.quorum;
  const ns by = std::max(now, std::ranges::max(refill_by_));  // the nodes share a timer
  for (const core::node_id n : to_refill_&(nodes.up - nodes.guarded)) {
    if (confirmed_.contains(n) && !is_backed) continue;
    expect(pending_[n] > 0 || local(c.wake()) <= by, "N8",
           "a node that lacks the key is not refilled again");
  }
}

// R4: a node that has stopped is left with little to do for each operation.
void claim_checker::judge_load(const core::command& cmd) {
  const core::node_id n = cmd.node;
  if (cmd.what != core::verb::release) {
    expect(pending_[n] == 0, "R4", "a node is asked for more before it has answered");
    ++pending_[n];
  } else {
    ++releases_[n];
    expect(releases_[n] <= (cmd.queue == core::queueing::drop ? 4U : 3U), "R4",
           "a node gets release after release");
  }
}

// Another may begin, whatever the silent would still say; and before it what the nodes missed.
bool claim_checker::may_begin_anew(ns now) const noexcept {
  return renew_failed_ && (may_be_lost() || now >= round_.start + timeout());
}

void claim_checker::judge_release(const core::command& cmd, state is, ns now) {
  // Of an earlier attempt: any time.
  if (cmd.attempt != last_attempt_ || (round_.open && round_.id == 0)) return;
  expect(!detached_, "R5", "a release of what was detached");
  expect(!adopts_ || held_once_, "N3", "an adoption that failed takes keys back");
  expect(is != state::held, "R5", "a release of a held lease");
  expect(is != state::acquiring || !round_.open, "R1", "a release within its attempt");
  // A signal that nobody lets through holds nobody up once the key must have expired.
  const ns expired =
      std::max(lost_at_, valid_until_) + length(terms_.ttl) + drift(length(terms_.ttl));
  expect(!was_lost_ || signalled_ || now >= expired, "N5",
         "a release before the loss was signalled");
}

// What was asked for, or less where max_hold ends it (N7).
ns claim_checker::renewal_ttl(ns now) const noexcept {
  const ns ttl = length(terms_.ttl);
  if (terms_.max_hold == core::nanoseconds{0} || grant_start_ == 0) return ttl;
  const ns left = grant_start_ + terms_.max_hold.count() - now;
  return std::clamp(left / ms * ms, ms, ttl);
}

// R2: a release that was lost with its connection goes out with the next one. Only where no answer
// can have ended the debt, and the key that it was about may still be there.
void claim_checker::judge_owed(const core::outbox& out, const core::reach& nodes, ns now) {
  core::node_set released;
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::release) released.insert(cmd.node);
  }
  for (const core::node_id n : release_lost_ - maybe_free_) {
    if (!nodes.up.contains(n) || nodes_.up.contains(n) || now >= owed_until_[n]) continue;
    expect(released.contains(n), "R2", "an owed release is not sent on the next connection");
  }
}

// The attempt was under way before this input: is it still, and should it be?
void claim_checker::judge_attempt(const core::claim& c, const core::outbox& out,
                                  const core::reach& nodes, ns now) {
  const bool won = backers().size() >= terms_.quorum;
  const bool late = now >= deadline();
  bool newer = false;
  for (const core::command& cmd : out.commands()) {
    const bool of_another = round_.id != 0 && cmd.round != round_.id;
    newer = newer || (cmd.what == core::verb::acquire && of_another);
  }
  if (c.where() == state::acquiring && !newer) {
    expect(!won, "G4", "a quorum said yes, and it is not granted");
    expect(!is_surely_lost(), "G4", "waits for what cannot change the outcome");
    expect(!late, "G4", "an attempt outlives its deadline");
    return;
  }
  round_.open = false;
  if (c.where() == state::held || c.where() == state::releasing || c.where() == state::lost) return;
  expect(won || may_be_lost() || late || cancelled_, "G4", "gives up while a quorum is possible");
  const ns left = round_.start + round_.ttl - drift(round_.ttl) - now;
  expect(!won || cancelled_ || left <= std::max(terms_.min_validity, terms_.stop_margin).count(),
         "G3", "gives up what a quorum granted in time");
  judge_rollback(out, nodes);
}

// One renewal round under a token that came from elsewhere. If it fails, nothing is taken back.
void claim_checker::judge_adoption(state is, ns now) {
  const bool won = round_.yes.size() >= terms_.quorum;
  const bool late = now >= deadline();
  if (is == state::adopting) {
    expect(!won, "G4", "a quorum said yes, and it is not adopted");
    expect(!is_surely_lost(), "G4", "waits for what cannot change the outcome");
    expect(!late, "G4", "an adoption outlives its deadline");
    return;
  }
  round_.open = false;
  const ns left = round_.start + round_.ttl - drift(round_.ttl) - now;
  const bool too_slow = left <= std::max(terms_.min_validity, terms_.stop_margin).count();
  expect(may_be_lost() || late || cancelled_ || (won && too_slow), "G4",
         "gives up an adoption while a quorum is possible");
}

// R1: at once, everywhere the acquire may have gone.
void claim_checker::judge_rollback(const core::outbox& out, const core::reach& nodes) {
  core::node_set released;
  for (const core::command& cmd : out.commands()) {
    if (cmd.what == core::verb::release && cmd.attempt == round_.attempt) released.insert(cmd.node);
  }
  // Where the connection is new, what is owed is asked for in order (R2).
  const core::node_set due = unsure_ & (nodes.up | nodes.fresh) & (nodes_.up | nodes_.fresh);
  expect((due - released).empty(), "R1", "a failed attempt is not taken back everywhere");
}

void claim_checker::judge_grant(const core::claim& c, ns now) {
  const ns until = local(c.valid_until());
  expect(backers().size() >= terms_.quorum, "G1", "a grant without a quorum of yes");
  expect(until == round_.start + round_.ttl - drift(round_.ttl), "G2",
         "a validity that is not start + ttl - drift");
  expect(until - now > std::max(terms_.min_validity, terms_.stop_margin).count(), "G3",
         "a grant that came too late");
  expect(!cancelled_, "G3", "a grant after it was cancelled");
  number_ = c.fence();
  confirmed_ = confirmed_ | round_.yes;
  has_key_ = has_key_ - (round_.yes - backers());  // they have missed the number (F2)
  round_.yes = backers();
  success_ = round_;
  success_confirmed_ = success_.yes;
  grant_start_ = round_.start;
  // Also who says so with this very input, after the deadline at which it was granted.
  has_key_ = has_key_ | success_.yes;
  confirmed_ = confirmed_ | success_.yes;
  refilled_ = {};
  round_.open = false;
  valid_until_ = until;
}

void claim_checker::judge_renewed(const core::claim& c, ns now) {
  expect(round_.what == core::verb::renew && round_.open, "N1", "renewed, and no round under way");
  expect(backers().size() >= terms_.quorum, "N1", "renewed without a quorum of yes");
  expect(c.fence() == number_, "F3", "a renewal changes the number");
  expect(now < deadline(), "N1", "renewed after the stop signal, or the round's deadline");
  const ns until = round_.start + round_.ttl - drift(round_.ttl);
  expect(local(c.valid_until()) == std::max(valid_until_, until), "N1",
         "a validity that is not start + ttl - drift of the renewal");
  if (terms_.max_hold > core::nanoseconds{0}) {
    expect(until <= grant_start_ + terms_.max_hold.count(), "N7", "held beyond max_hold");
  }
  capped_ = round_.ttl < length(terms_.ttl);
  confirmed_ = round_.yes;
  round_.yes = backers();
  success_ = round_;
  success_confirmed_ = success_.yes;
  has_key_ = success_.yes;
  raises_ = false;
  refilled_ = {};
  round_.open = false;
  renew_failed_ = false;
  valid_until_ = local(c.valid_until());
}

void claim_checker::judge_renew_failed(const core::claim& c, ns now) {
  expect(c.where() == state::held, "N3", "a failed renewal ends the lease");
  const bool late = now >= round_.start + timeout();
  const bool asked = round_.what == core::verb::renew && round_.open;
  expect(!asked || may_be_lost() || late, "N3", "a renewal fails while a quorum is possible");
  expect(!asked || late || !is_disowned(), "N3", "a renewal fails that is a loss");
  renew_failed_ = true;
}

// N2: after a success every node that is not known to have the key gets it, once it can.
void claim_checker::judge_refilled(const core::reach& nodes, ns now) {
  // After a failure another round may be open, and all its nodes owe an answer.
  if (expiring_ || now >= signal_at() || round_.open || renew_failed_ || raises_) return;
  for (const core::node_id n : nodes.up) {
    if (n >= terms_.nodes || has_key_.contains(n) || refilled_.contains(n)) continue;
    expect(pending_[n] > 0, "N2", "a node that misses the key stays so");
  }
}

}  // namespace redlock::sim
