// Follows the states and rounds of an operation, and passes the rest on to the other checkers.

#include "sim/timing_checker.h"

#include <algorithm>

namespace redlock::sim {

timing_checker::timing_checker(run_state& run, const core::lock_config& t) noexcept
    : run_(run), config_(t), ties_(t), refills_(t) {}

ns timing_checker::timeout() const noexcept {
  return std::min<ns>(config_.node_timeout.count(), core::nanoseconds{config_.ttl}.count() / 2);
}

ns timing_checker::budget_end() const noexcept {
  if (ties_.is_active()) return ties_.deadline();
  return std::max(started_ + config_.wait.count(), repeats_until_);
}

bool timing_checker::limited() const noexcept {
  if (ties_.is_active()) return true;
  if (is_ending_) return false;
  return config_.wait > core::nanoseconds{0} && config_.wait != wait_forever && !adopts_ &&
         !takes_back_;
}

ns timing_checker::signal_at() const noexcept {
  return hold_.valid_until - config_.stop_margin.count();
}

// Inputs.

void timing_checker::on_acquire(ns now) noexcept { started_ = contacted_ = now; }

void timing_checker::on_queue(ns now) noexcept { started_ = now; }

void timing_checker::on_early_attempt(ns now) noexcept {
  if (was_ == state::idle) started_ = now;
  contacted_ = now;
  is_early_ = true;
}

void timing_checker::on_admit(ns now) noexcept {
  if (was_ == state::queued) contacted_ = now;
  is_early_ = is_ending_;
}

void timing_checker::on_adopt(core::attempt_id k, ns now) noexcept {
  started_ = contacted_ = now;
  last_attempt_ = k;
  adopts_ = true;
}

void timing_checker::on_take_back(core::attempt_id k, ns now) noexcept {
  started_ = contacted_ = now;
  last_attempt_ = k;
  takes_back_ = true;
}

void timing_checker::on_renew_for(core::milliseconds ttl) noexcept {
  asked_to_renew_ = true;
  longest_ttl_ = std::max(longest_ttl_, ttl);
  if (std::exchange(renewal_ttl_, ttl) == ttl) return;
  round_.open = false;  // N1: its votes are for another TTL
  round_.id = 0;
  renewal_waits_ = false;
}

void timing_checker::on_detach() noexcept {
  detached_ = true;
  round_.open = false;
}

// D4: what the node said before is void.
void timing_checker::on_clock_step(core::node_id n) noexcept {
  stepped_ = true;
  round_.yes.erase(n);
  hold_.confirmed.erase(n);
  hold_.success_confirmed.erase(n);
}

void timing_checker::on_release(ns now) noexcept {
  released_at_ = now;
  round_.open = false;
}

void timing_checker::on_timer(ns read_until) noexcept {
  read_until_ = read_until;
  if (read_until >= deadline()) round_.timed_out = true;
  if (read_until >= round_.start + timeout()) round_.is_late = true;
}

// States, news and timers.

void timing_checker::judge(const core::lock_operation& c, const core::outbox& out,
                           const core::node_view& nodes, ns now) {
  if (last_extension_) return last_extension_->judge(c, out, read_until_, found_);
  const std::size_t replies = std::max((round_.yes | round_.no).size(), release_answered_.size());
  expect(read_until_ <= now || replies >= config_.quorum, "A6",
         "a round times out early although no quorum has replied");
  const state is = c.where();
  seen_ = nodes;
  follow_hint(c);
  started_ = std::min(started_, local(c.scheduler().started()));  // E9
  if (c.scheduler().is_ending() && !std::exchange(is_ending_, true)) {
    is_early_ = true;
    contacted_ = now;
  }
  // From then on it counts under the other name (D1).
  hold_.confirmed = hold_.confirmed - nodes.duplicate;
  hold_.success_confirmed = hold_.success_confirmed - nodes.duplicate;
  expect(!disowned_before_ || is != state::held, "N3",
         "so many nodes disown the lease that no quorum can be, and it is not lost");
  if (lost_before_ && round_.what == core::verb::renew) round_.open = false;
  if (is == state::acquiring && was_ != state::acquiring) begin_attempt(c.attempt(), nodes, now);
  if (is == state::adopting && was_ != state::adopting) try_end_ = now + timeout();
  if (!held_once_ && round_.open) {  // D3, D4, T3
    round_.yes = round_.yes - guarded_nodes(nodes);
    hold_.has_key = hold_.has_key - guarded_nodes(nodes);
    round_.answered = round_.answered | (round_.asked & guarded_nodes(nodes));
    round_.to_ask = round_.to_ask - guarded_nodes(nodes);
  }
  follow_reconnects(c, nodes, now);
  round_.gone = round_.gone | (round_.to_ask - (nodes.up | nodes.connecting));
  const bool releases = is == state::releasing || is == state::ended;
  if (takes_back_ && releases && released_at_ == 0) released_at_ = now;
  const auto is_release = [](const core::command& one) { return one.what == core::verb::release; };
  expect(is != state::queued || std::ranges::all_of(out.commands(), is_release), "W12",
         "asks before its turn");
  judge_state(is);
  if (std::exchange(to_raise_to_, 0) > number_ && is == state::held && !expiring_) {
    raises_ = true;
    number_ = c.fence();
    round_.open = false;  // another begins, and what this one still hears is too late
    round_.id = 0;
  }
  judge_news(c, out.emitted(), now);
  if (out.emitted() == core::event::acquired || out.emitted() == core::event::renewed) {
    refills_.on_success(now);
  }
  if (was_ == state::acquiring && round_.what == core::verb::acquire && round_.open) {
    judge_attempt(c, out, nodes, now);
  }
  if (was_ == state::adopting && round_.open) judge_adoption(is, now);
  // An operation that sees a node back before it is told leaves the release to its timer.
  if (local(c.next_deadline()) > now) releases_.judge_owed(out, load_, nodes_, nodes, now, found_);
  judge_commands(c, out, nodes, now);
  judge_asked(nodes);
  places_.judge(is, out, nodes, found_);
  judge_validity(c, out.emitted());
  held_once_ = held_once_ || is == state::held;
  if (is == state::held) {
    expect(now < hold_.valid_until, "C4", "held past the end of its validity");
    expect(expiring_ || now < signal_at(), "N5", "the stop signal is late");
    // A round has sent nothing so far if all its nodes were reconnecting (A7).
    if (c.lock().round().cut_off().empty()) judge_refilled(nodes, now);
    if (!expiring_) refills_.judge_extra_due(c, hold_, load_, nodes, now, found_);
  }
  if (is == state::lost) {
    expect(released_at_ == 0, "R5", "a lost lease keeps its keys after its holder has let go");
    expect(!is_signalled_ || now < hold_.valid_until, "R5",
           "a lost lease keeps its keys beyond its validity");
  }
  if (is == state::releasing) {
    expect(read_until_ < released_at_ + timeout() + reconnect_time(released_at_) ||
               found_.exempts(exemption::clock_step, stepped_),
           "R4", "a release outlives its time-out");
  }
  if (c.scheduler().is_reopening() && std::exchange(last_reopened_, c.attempt()) != c.attempt())
    ++reopened_;
  const bool expects_votes = load_.any_owes_vote();
  if (const char* wrong = ties_.check(c, out.emitted(), expects_votes, now))
    expect(false, "G7", wrong);
  judge_patience(c, now);
  judge_timer(c, now);
  read_until_ = std::min(read_until_, now);  // an early timeout concerns only its own round (A6)
  was_ = is;
  goes_on_ = is == state::pausing && c.scheduler().continues_try();

  nodes_ = nodes;
  owner_saw_expiry_ = false;
  asked_to_renew_ = false;
  stepped_ = false;
  won_before_ = round_.open && acks().size() >= config_.quorum;
  disowned_before_ = is == state::held && is_key_lost();
  lost_before_ = hold_.renew_failed && round_.open && is_surely_lost() && !may_prove_loss();
}

// A7: a renewal or adoption waits for reconnects, and is then replaced by a round that does not.
void timing_checker::follow_reconnects(const core::lock_operation& c, const core::node_view& nodes,
                                       ns now) {
  if (!nodes.reconnecting.empty()) saw_reconnect_at_ = now;
  if (round_.what == core::verb::renew)
    round_.cut_off = round_.cut_off | (round_.to_ask & nodes.reconnecting);
  round_.cut_off = round_.cut_off & (nodes.up | nodes.expected());
  const ns start = local(c.attempt_start());
  const ns before = std::exchange(round_start_, start);
  if (start != before) cut_off_since_start_ = {};
  cut_off_since_start_ =
      (cut_off_since_start_ | nodes.reconnecting) & (nodes.up | nodes.expected());
  if (c.where() != state::adopting) return;
  if (was_ == state::adopting && start > before && saw_reconnect_at_ >= before &&
      round_.yes.size() < config_.quorum) {
    expect(!std::exchange(follows_reconnect_, true), "A7", "an adoption is repeated twice");
    try_end_ = now + timeout();
    hold_.has_key = {};
    round_ = {};
  } else if (!follows_reconnect_ && reconnect_time(start) != 0 &&
             local(c.next_timeout()) == start + timeout() + reconnect_time(start)) {
    try_end_ = local(c.next_timeout());
    round_.timed_out = read_until_ >= try_end_;
  }
}

// No path leads back (N4), and nothing but the picture of lock_operation.h.
void timing_checker::judge_state(state is) {
  const auto rank = [](state s) { return s == state::pausing ? state::acquiring : s; };
  switch (was_) {
    case state::idle:
    case state::queued:
    case state::contacting:
    case state::acquiring:
    case state::adopting:
    case state::pausing:
      expect(rank(is) >= rank(was_) || is == state::ended || (is_early_ && is == state::queued) ||
                 (is_ending_ && is == state::contacting),
             "N4", "an operation goes back");
      expect(
          (is == state::releasing && takes_back_) || (is != state::releasing && is != state::lost),
          "N4", "an end of what never was held");
      expect(is != state::adopting || adopts_, "T1", "an acquire adopts");
      expect(is != state::acquiring || !(adopts_ || takes_back_), "T1",
             "an attempt under a token that came from elsewhere");
      break;
    case state::held:
      expect(is == state::held || is == state::releasing || is == state::lost ||
                 (is == state::ended && (released_at_ != 0 || detached_)),
             "N4", "a holder becomes something else");
      break;
    case state::releasing:
      expect(is == state::releasing || is == state::ended, "N4", "released, and back");
      break;
    case state::lost:
      expect(is == state::lost || is == state::ended, "N4", "lost, and back");
      break;
    case state::ended:
      expect(is == state::ended, "N4", "ended, and back");
      break;
  }
}

void timing_checker::judge_news(const core::lock_operation& c, core::event told, ns now) {
  switch (told) {
    case core::event::none:
      break;
    case core::event::acquired:
      expect(!ended_acquire_, "H1", "an acquire ends twice");
      ended_acquire_ = true;
      judge_grant(c);
      break;
    case core::event::gave_up:
      expect(!ended_acquire_, "H1", "an acquire ends twice");
      ended_acquire_ = true;
      judge_giving_up(c, now);
      break;
    case core::event::renewed:
      judge_renewed(c);
      break;
    case core::event::renew_failed:
      judge_renew_failed(c, now);
      break;
    case core::event::expiring:
      expect(!expiring_, "N5", "the stop signal fires twice");
      expect(now >= signal_at(), "N5", "the stop signal is early");
      expiring_ = true;
      round_.open = false;
      break;
    case core::event::lost:
      judge_loss(c, now);
      break;
    case core::event::released:
    case core::event::unconfirmed:
      expect(!ended_release_, "H1", "a release ends twice");
      ended_release_ = true;
      expect(told != core::event::released || release_answered_.size() >= config_.quorum, "R4",
             "a release counts as confirmed without a quorum of answers");
      break;
  }
  expect(c.where() != state::held || told == core::event::acquired || ended_acquire_, "H1",
         "a grant that nobody was told of");
}

void timing_checker::judge_giving_up(const core::lock_operation& c, ns now) {
  const bool may_pass = c.error() == errc::held_by_other || c.error() == errc::no_quorum;
  const bool counts_attempts =
      config_.max_attempts != 0 || config_.retry.policy == retry_policy::spin;
  if (!may_pass || counts_attempts || adopts_ || takes_back_) return;
  expect(now - started_ >= config_.wait.count(), "G4", "a wait ends early");
}

void timing_checker::judge_loss(const core::lock_operation& c, ns now) {
  expect(!was_lost_, "N5", "loss is signalled twice");
  was_lost_ = true;
  const bool in_time = now >= hold_.valid_until;
  const bool voided = stepped_ && (hold_.capped || hold_.success_confirmed.size() < config_.quorum);
  expect(in_time || disowned_before_ || is_key_lost() || owner_saw_expiry_ || voided, "N3",
         "lost while it is valid, and a quorum of keys possible");
  expect(c.where() == state::lost, "N4", "lost, and not in that state");
  round_.open = false;
}

// The end of validity moves by a grant or a renewal only, and never back (N3).
void timing_checker::judge_validity(const core::lock_operation& c, core::event told) {
  const ns until = local(c.valid_until());
  if (told != core::event::acquired && told != core::event::renewed) {
    expect(until == hold_.valid_until, "N3", "the validity changes by itself");
  }
  expect(until >= hold_.valid_until, "N1", "the validity is shortened");
  hold_.valid_until = until;
}

// The first contact has a whole node timeout, and so has the reconnect after a first attempt (A7).
ns timing_checker::least_end(const core::lock_operation& c) const noexcept {
  return c.where() == state::contacting || repeats_first(c) ? started_ + timeout() : 0;
}

// Deadlines that no peer can put off. A client that stood still settles with its first input.
void timing_checker::judge_patience(const core::lock_operation& c, ns now) {
  const state is = c.where();
  if (is != state::queued && is != state::contacting && is != state::acquiring &&
      is != state::pausing) {
    return;
  }
  expect(!cancelled_, "G4", "an acquire outlives its cancellation");
  if (is == state::acquiring) return;  // it has a timeout of its own
  if (c.scheduler().awaits_admission()) {
    expect(c.attempt() == reopened_ || !limited() || now < budget_end(), "A1",
           "a retry waits for admission beyond its budget");
    return;
  }
  // A reopened first attempt is made in any case, but not in the input that has rolled it back.
  const bool is_due = repeats_first(c) && local(c.next_timer()) <= now;
  expect(!limited() || is_due || now < std::max(budget_end(), least_end(c)), "G4",
         "an acquire outlives its budget");
  expect(is != state::contacting || now < contact_end(), "G4",
         "first contact outlives its time-out");
}

void timing_checker::judge_timer(const core::lock_operation& c, ns now) {
  const core::time_point wake = c.next_timer();
  const ns at = wake == core::never ? no_time : local(wake);
  if (c.scheduler().awaits_admission()) {
    return expect(c.attempt() == reopened_ || !limited() || at <= std::max(now, budget_end()), "G4",
                  "no timer for its budget");
  }
  switch (c.where()) {
    case state::idle:
      break;
    case state::queued:
      expect(!limited() || at <= budget_end(), "G4", "no timer for its budget");
      break;
    case state::contacting:
      expect(at <= contact_end(), "G4", "no timer for first contact");
      break;
    case state::acquiring:
      expect(at <= round_.start + timeout(), "G4", "no timer for an attempt");
      break;
    case state::adopting:
      expect(at <= try_end_, "G4", "no timer for an adoption");
      break;
    case state::pausing:
      expect(!limited() || at <= std::max({budget_end(), least_end(c), repeats_first(c) ? now : 0}),
             "G4", "no timer for its budget");
      [[fallthrough]];
    case state::lost:
      expect(at != no_time, "G4", "waits, and no timer would end it");
      expect(!is_signalled_ || at <= hold_.valid_until, "R5", "no timer for the kept keys");
      break;
    case state::held: {
      const bool renews = config_.renew_every > core::nanoseconds{0} && !expiring_ && !hold_.capped;
      const ns round_time = timeout() + reconnect_time(round_start_);
      const bool in_round = round_.what == core::verb::renew && round_.open;
      expect(at <= (expiring_ ? hold_.valid_until : signal_at()), "N5",
             "no timer for the stop signal");
      if (renews && !in_round && hold_.renew_failed) {
        // Or it has been, and all nodes owe an answer: they are asked when they give it.
        const ns pause = std::max({(signal_at() - now) / 4, ms, round_time});
        expect(at <= now + pause, "N3", "a renewal that failed is not tried again");
      }
      // A round sends nothing while all nodes owe the answer to a refill.
      const bool has_begun = local(c.attempt_start()) > hold_.success.start;
      if (renews && !in_round && !hold_.renew_failed) {
        // It may be early by a tenth. From then on it may have found nobody to ask.
        const ns due = hold_.success.start + config_.renew_every.count();
        const ns early = config_.renew_every.count() / 10;
        expect(
            at <= (now < due - early && !raises_ && !has_begun ? due
                                                               : std::max(due, now + round_time)),
            "N6", "a renewal is due later than its interval after the confirmed start");
      }
      break;
    }
    case state::releasing:
      expect(at <= released_at_ + timeout() + reconnect_time(released_at_), "R4",
             "no timer for a release");
      break;
    case state::ended:
      expect(c.finished() || at != no_time, "R2", "owes a release, and no timer ends that");
      break;
  }
}

void timing_checker::judge_wake(const core::lock_operation& c, ns now) {
  expect(local(c.next_deadline()) > now && local(c.next_timeout()) > read_until_, "H1",
         "a busy loop");
}

void timing_checker::judge_write(const core::command& cmd, ns now) {
  if (last_extension_) return last_extension_->judge_write(cmd, found_);
  const bool current = cmd.round == round_.id && round_.open && was_ != state::ended;
  switch (cmd.what) {
    case core::verb::acquire:
      expect(!nodes_.guarded.contains(cmd.node), "D3", "an acquire is written to a guarded node");
      expect(current && was_ == state::acquiring, "R3", "an acquire is written after its round");
      expect(now < round_.start + timeout(), "R3", "an acquire is written after its deadline");
      releases_.on_acquire_written(cmd.node);
      break;
    case core::verb::raise:
      expect(current && is_numbered() && now < deadline(), "R3",
             "a raise is written after its round");
      break;
    case core::verb::renew:
      expect(current && (was_ == state::held || was_ == state::adopting), "R3",
             "a renewal is written after its round");
      expect(!is_past(now), "R3", "a renewal is written after its deadline, or the stop signal");
      expect(held_once_ || !guarded_nodes(nodes_).contains(cmd.node), "T3",
             "an adoption is written to a guarded node");
      break;
    case core::verb::refill:
      refills_.judge_write(cmd, hold_, found_);
      break;
    case core::verb::release:
    case core::verb::join:
    case core::verb::leave:
      break;
  }
}

// Votes.

void timing_checker::on_reply(const core::reply& r, core::node_set guarded,
                              core::node_set reconnecting, ns now) noexcept {
  if (last_extension_) return last_extension_->on_reply(r);
  const core::node_id n = r.to.node;
  if (r.to.what == core::verb::join) places_.on_join_reply(r);
  if (r.to.what == core::verb::join || r.to.what == core::verb::leave) return;
  load_.on_reply(r);
  const bool is_current = r.to.attempt == last_attempt_;
  if (r.to.what == core::verb::release) {
    releases_.on_release_reply(r, is_current, held_once_ || takes_back_, nodes_.up);
    const bool final = r.answer == answer::yes || is_no(r.answer);
    if (final && released_at_ != 0 && is_current) release_answered_.insert(n);
    return;
  }
  if (r.to.what == core::verb::acquire) ties_.on_vote(r);
  releases_.on_vote(r, is_current);
  if (!is_current) return;
  const bool no_vote = r.to.what == core::verb::acquire && guarded.contains(n);  // D3, D4
  const bool since_success = held_once_ && r.to.round >= hold_.success.id;
  if (r.answer == answer::yes && !no_vote && (since_success || r.to.round == round_.id)) {
    // A node with a lower number has missed the grant (F2). A guard voids a vote for its whole
    // attempt, even if it ends before the reply, as it does when a marker arrives (V5).
    const bool was_voided = !held_once_ && r.to.what == round_.what && round_.answered.contains(n);
    if (held_once_ ? r.fence >= number_ : !was_voided) hold_.has_key.insert(n);
    hold_.confirmed.insert(n);
  }
  if (since_success) refills_.on_reply(r, !no_vote, now);
  if (r.to.what == core::verb::raise && r.to.round == round_.id && !is_past(now)) {
    if (r.answer != answer::yes) {
      round_.yes.erase(n);
      hold_.has_key.erase(n);
      if (!held_once_) hold_.confirmed.erase(n);  // else it has the key of the last success
    }
    if (r.answer == answer::yes) note_number(n, r.fence);
  }
  if (r.to.what == core::verb::renew && (!held_once_ || now < signal_at())) {
    if (is_no(r.answer)) disowned_by_.insert(n);
    if (r.answer == answer::yes) disowned_by_.erase(n);
  }
  if (r.to.what != round_.what || r.to.round != round_.id) return;  // G5
  if (round_.answered.contains(n) || is_past(now)) return;
  const bool was_lost = r.answer == answer::unreachable || r.answer == answer::unsent;
  if (was_lost && round_.what == core::verb::renew && reconnecting.contains(n))
    round_.cut_off.insert(n);
  round_.answered.insert(n);
  if (r.answer == answer::yes) round_.yes.insert(n);
  if (r.answer == answer::yes) note_number(n, r.fence);
  if (is_no(r.answer) && !no_vote) round_.no.insert(n);
  note_servers_time(r, now);
}

void timing_checker::note_servers_time(const core::reply& r, ns now) noexcept {
  if (r.servers_time == 0 || !round_.open || won_before_ || round_.yes.size() < config_.quorum)
    return;
  servers_time_ = r.servers_time - static_cast<std::uint64_t>((now - round_.start + us - 1) / us);
}

// F1: the fence must rise to the servers' time if the hint was too low. A plain lock's counters
// are never below the hint, so low ones prove that. An entry may inherit an older fence (E4).
void timing_checker::follow_hint(const core::lock_operation& c) noexcept {
  const std::uint64_t time = std::exchange(servers_time_, 0);
  const auto tolerance = static_cast<std::uint64_t>(length(config_.attempt_limit) / us / 5);
  const bool must_rise =
      config_.mode == core::lock_mode::exclusive && time > round_.greatest + tolerance;
  if (must_rise || time == c.lock().round().fence()) {
    round_.greatest = std::max(round_.greatest, time);
  }
}

void timing_checker::note_number(core::node_id n, std::uint64_t number) noexcept {
  // It had something else to tell when a quorum had accepted its number: a greater one is too late.
  if (won_before_) number = std::min(number, round_.greatest);
  round_.numbers[n] = number;
  round_.greatest = std::max(round_.greatest, number);
  if (raises_ && round_.open) number_ = round_.greatest;  // else it is heard of too late
}

bool timing_checker::is_numbered() const noexcept {
  return config_.fenced && (round_.what == core::verb::acquire || raises_);
}

core::node_set timing_checker::acks() const noexcept {
  if (!is_numbered()) return round_.yes;
  core::node_set who;
  for (const core::node_id n : round_.yes) {
    if (round_.numbers[n] == round_.greatest) who.insert(n);
  }
  return who;
}

// From then on what a node says changes nothing (G4, D5, N1).
ns timing_checker::deadline() const noexcept {
  const ns late = round_.start + timeout();
  if (adopts_ && !held_once_) return try_end_;
  if (round_.what == core::verb::renew) return signal_at();  // while a quorum may still answer
  const bool first = attempts_ <= reopened_ + 1;
  const ns last = round_.what == core::verb::acquire ? std::min(late, try_end_) : late;
  return limited() && !first ? std::min(last, budget_end()) : last;
}

bool timing_checker::is_past(ns now) const noexcept {
  return held_once_ ? now >= deadline() : round_.timed_out;
}

// So many nodes have not said yes that no quorum can (G4).
bool timing_checker::is_lost(core::node_set to_ask) const noexcept {
  const core::node_set open = (round_.asked - round_.answered) | to_ask;
  return round_.yes.size() + open.size() < config_.quorum;
}

// So many do not have the key that no quorum can, in whichever renewal they said so.
bool timing_checker::is_key_lost() const noexcept {
  return disowned_by_.size() > config_.nodes - config_.quorum;
}

// The replies that a renewal or adoption lacks could still show that it is disowned.
bool timing_checker::may_prove_loss() const noexcept {
  const core::node_set open = (round_.asked - round_.answered) | round_.to_ask;
  return !is_key_lost() && (disowned_by_ | open).size() > config_.nodes - config_.quorum;
}

// The replies that a failed attempt lacks decide between contention and an outage.
bool timing_checker::may_prove_outage() const noexcept {
  const core::node_set replied = round_.yes | round_.no;
  const core::node_set open = (round_.asked - round_.answered) | round_.to_ask;
  return round_.no.size() <= config_.nodes - config_.quorum && replied.size() < config_.quorum &&
         (replied | open).size() >= config_.quorum;
}

// A node that has not been asked yet does not count once it is disconnected.
bool timing_checker::is_surely_lost() const noexcept {
  const core::node_set hung = held_once_ ? seen_.hung : core::node_set{};  // D5
  return is_lost((round_.to_ask & (seen_.up | seen_.connecting | hung)) | round_.cut_off);
}

// Commands.

void timing_checker::judge_commands(const core::lock_operation& c, const core::outbox& out,
                                    const core::node_view& nodes, ns now) {
  const state is = c.where();
  const bool may_join = is == state::pausing && config_.fair && config_.wait > core::nanoseconds{0};
  for (const core::command& cmd : out.commands()) {
    const bool renews_on_hung =
        cmd.what == core::verb::renew && is == state::held && nodes.hung.contains(cmd.node);  // D5
    expect(nodes.reachable().contains(cmd.node) || renews_on_hung, "R3",
           "a command for a node without a connection");
    places_.judge_command(cmd, may_join, released_at_ != 0 && !was_lost_, found_);
    if (cmd.what == core::verb::join || cmd.what == core::verb::leave) continue;
    if (cmd.what != core::verb::release) releases_.on_key_command(cmd, now);
    load_.judge_command(cmd, found_);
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
        judge_refill(cmd, now);
        break;
      case core::verb::release:
        judge_release(cmd, is);
        break;
      case core::verb::join:
      case core::verb::leave:
        break;
    }
  }
  // It sends nothing before one of those answers, whoever comes up meanwhile.
  renewal_waits_ =
      !round_.open && (renewal_waits_ || (asked_to_renew_ && load_.all_owe_votes(nodes.up)));
  // A7: a round sends nothing while it needs nodes that are reconnecting, and had no others to ask.
  const bool awaits_reconnect =
      nodes.up.size() < config_.quorum && c.lock().round().is_open() &&
      (nodes.up | nodes.hung | nodes.expected()).size() >= config_.quorum &&
      !(c.lock().round().cut_off() & nodes.reconnecting).empty();
  expect(!asked_to_renew_ || awaits_reconnect || was_ != state::held || round_.open ||
             is != state::held || expiring_ || out.emitted() != core::event::none ||
             hold_.renew_failed || renewal_waits_,
         "N6", "a renewal that was asked for is not begun");
}

// Its first command may come later, if all nodes owe an answer.
void timing_checker::begin_attempt(core::attempt_id number, const core::node_view& nodes,
                                   ns now) noexcept {
  attempts_ = number;
  began_early_ = is_early_;
  const bool is_another = !goes_on_ || now >= try_end_;
  if (is_another) try_end_ = now + timeout();
  releases_.on_attempt();
  hold_.has_key = hold_.confirmed = {};
  round_ = {.start = now,
            .ttl = length(config_.ttl),
            .to_ask = (nodes.up | nodes.connecting) - nodes.guarded,
            .open = true};
}

// An attempt may only skip a node that still owes an answer.
void timing_checker::judge_asked(const core::node_view& nodes) {
  if (!round_.open || round_.what != core::verb::acquire) return;
  for (const core::node_id n : (round_.to_ask - round_.gone) & (nodes.up | nodes.connecting)) {
    expect(is_busy(n), "G4", "a node is not asked");
  }
}

void timing_checker::open(const core::command& cmd, const core::node_view& nodes, ns now) noexcept {
  round_ = {.what = cmd.what,
            .id = cmd.round,
            .attempt = cmd.attempt,
            .start = now,
            .ttl = length(cmd.ttl),
            .asked = {},
            .answered = {},
            .yes = {},
            .no = {},
            .to_ask = nodes.up | nodes.connecting | (held_once_ ? nodes.hung : core::node_set{}),
            .gone = nodes.hung,  // it is not asked unless it has had the key (D5)
            .cut_off = nodes.reconnecting,
            .open = true,
            .greatest = raises_ ? number_ : 0};
}

void timing_checker::judge_acquire(const core::command& cmd, const core::node_view& nodes, ns now) {
  expect(!nodes.guarded.contains(cmd.node), "D3", "a guarded node is asked");
  expect(was_ > state::contacting || (nodes.up - nodes.guarded).size() >= config_.quorum ||
             nodes.expected().empty() || now >= contact_end(),
         "D1", "nodes are asked before first contact is over");
  if (cmd.round != round_.id) {
    expect(round_.open && round_.id == 0, "G5", "two attempts at a time");
    round_.id = cmd.round;
    round_.attempt = last_attempt_ = cmd.attempt;
  }
  expect(!is_past(now), "G4", "a node is asked after the deadline");
  expect(length(cmd.ttl) == length(config_.ttl), "G2", "a TTL that was not asked for");
  expect(!round_.asked.contains(cmd.node), "G5", "a node is asked twice in one round");
  round_.asked.insert(cmd.node);
  round_.to_ask.erase(cmd.node);
}

void timing_checker::judge_raise(const core::command& cmd, state is, ns now) {
  expect(is_numbered() && round_.open && (is == state::acquiring || is == state::held), "F2",
         "a raise outside of what is to give a number");
  expect(round_.yes.contains(cmd.node), "F2", "a raise of who has not the key");
  expect(round_.yes.size() >= config_.quorum, "F2", "a raise before a quorum has the key");
  expect(cmd.fence == round_.greatest && round_.numbers[cmd.node] < round_.greatest, "F2",
         "a raise to another number than the greatest");
  expect(!is_past(now), "F2", "a raise after the deadline");
}

// A round whose nodes all owed an answer began before its first command.
void timing_checker::judge_renew(const core::command& cmd, const core::node_view& nodes, state is,
                                 ns start, ns now) {
  const bool adopting = adopts_ && is == state::adopting;
  if (cmd.round != round_.id) {
    expect(round_.what != core::verb::renew || !round_.open || may_begin_anew(now), "N6",
           "two renewals under way");
    expect(start <= now, "G2", "a renewal that counts from later than it was sent");
    open(cmd, nodes, start);
    if (adopting) round_.to_ask = round_.to_ask - guarded_nodes(nodes);
    if (start < now) round_.gone = round_.to_ask;  // any of them may have been, when it began
    round_.cut_off = cut_off_since_start_;
  }
  expect(length(cmd.ttl) == renewal_ttl(round_.start), "N1",
         "a renewal for another TTL than is due");
  round_.asked.insert(cmd.node);
  round_.to_ask.erase(cmd.node);
}

void timing_checker::judge_refill(const core::command& cmd, ns now) {
  expect(!round_.open || may_begin_anew(now), "N2", "a refill within a round");
  expect(now + length(cmd.ttl) - drift(length(cmd.ttl)) >= hold_.valid_until - us, "N2",
         "a refill that ends before the lease");
  refills_.judge_command(cmd, hold_, seen_, now, found_);
  if (!cmd.is_extra_refill) disowned_by_.erase(cmd.node);
}

// Another may begin, whatever the silent would still say; and before it what the nodes missed.
bool timing_checker::may_begin_anew(ns now) const noexcept {
  if (!(round_.cut_off & seen_.up).empty()) return true;  // A7
  return hold_.renew_failed && (may_be_lost() || is_late(now));
}

void timing_checker::judge_release(const core::command& cmd, state is) {
  // An earlier attempt may be released at any time.
  if (cmd.attempt != last_attempt_ || round_.id == 0) return;
  expect(is != state::acquiring || !round_.open, "R1", "a release within its attempt");
}

// What was asked for, or less where max_hold ends it (N7).
ns timing_checker::renewal_ttl(ns now) const noexcept {
  const ns ttl = length(renewal_ttl_);
  if (config_.max_hold == core::nanoseconds{0} || grant_start_ == 0) return ttl;
  const ns left = grant_start_ + config_.max_hold.count() - now;
  return std::clamp(left / ms * ms, ms, ttl);
}

// How rounds end.

// The attempt was under way before this input: is it still, and should it be?
void timing_checker::judge_attempt(const core::lock_operation& c, const core::outbox& out,
                                   const core::node_view& nodes, ns now) {
  const bool won = acks().size() >= config_.quorum;
  const bool late = round_.timed_out;
  bool newer = false;
  for (const core::command& cmd : out.commands()) {
    const bool of_another = round_.id != 0 && cmd.round != round_.id;
    newer = newer || (cmd.what == core::verb::acquire && of_another);
  }
  if (c.where() == state::acquiring && !newer) {
    expect(!won, "G4", "a quorum said yes, and it is not granted");
    expect(!is_surely_lost() || may_prove_outage(), "G4",
           "waits for what cannot change the outcome");
    expect(!late, "G4", "an attempt outlives its deadline");
    return;
  }
  round_.open = false;
  if (late && round_.id == 0 && reopened_ > 0 && deadline() < round_.start + timeout() &&
      limited() && deadline() == budget_end()) {
    run_.seen.saw(corner::wait_ends_unsent_reopened_attempt);
  }
  const bool is_overdue_win = won && is_overdue(now);
  // G8: a repetition that is cut short may be repeated too, within the same deadline.
  const bool repeats_again = repeats_until_ != 0 && c.lock().exceeded_attempt_limit();
  repeats_until_ =
      (is_overdue_win || repeats_again) && c.scheduler().continues_try() ? deadline() : 0;
  if (c.where() == state::held || c.where() == state::releasing || c.where() == state::lost) return;
  expect(!is_overdue_win || now >= deadline() || cancelled_ || is_early_ || began_early_ ||
             c.scheduler().continues_try() || c.where() == state::pausing,
         "G8", "an overdue attempt is not repeated");
  expect(won || may_be_lost() || late || cancelled_, "G4", "gives up while a quorum is possible");
  const ns left = round_.start + round_.ttl - drift(round_.ttl) - now;
  expect(!won || cancelled_ || is_overdue_win ||
             left <= std::max(config_.min_validity, config_.stop_margin).count(),
         "G3", "gives up what a quorum granted in time");
  releases_.judge_rollback(out, round_.attempt, nodes_, nodes, found_);
}

// One renewal round under a token that came from elsewhere. If it fails, nothing is taken back.
void timing_checker::judge_adoption(state is, ns now) {
  const bool won = round_.yes.size() >= config_.quorum;
  const bool late = round_.timed_out;
  if (won && is_overdue(now)) {  // the next round begins, if it can
    hold_.has_key = {};
    round_.open = false;
    return;
  }
  if (is == state::adopting) {
    expect(!won, "G4", "a quorum said yes, and it is not adopted");
    expect(!is_surely_lost() || may_prove_loss(), "G4", "waits for what cannot change the outcome");
    expect(!late, "G4", "an adoption outlives its deadline");
    return;
  }
  round_.open = false;
  const ns left = round_.start + round_.ttl - drift(round_.ttl) - now;
  const bool too_slow = left <= std::max(config_.min_validity, config_.stop_margin).count();
  expect(may_be_lost() || late || cancelled_ || (won && too_slow), "G4",
         "gives up an adoption while a quorum is possible");
  expect(won || late || cancelled_ || !round_.to_ask.empty() || !may_prove_loss(), "N3",
         "an adoption fails before its reason is known");
}

void timing_checker::judge_grant(const core::lock_operation& c) {
  const ns until = local(c.valid_until());
  expect(acks().size() >= config_.quorum, "G4", "a grant counts a late or void vote");
  expect(until == round_.start + round_.ttl - drift(round_.ttl), "G2",
         "a validity that is not start + ttl - drift");
  number_ = c.fence();
  hold_.confirmed = hold_.confirmed | round_.yes;
  hold_.has_key = hold_.has_key - (round_.yes - acks());  // they have missed the number (F2)
  round_.yes = acks();
  hold_.success = round_;
  hold_.success_confirmed = hold_.success.yes;
  grant_start_ = round_.start;
  // This includes a yes in this input, after the deadline at which the lock was granted.
  hold_.has_key = hold_.has_key | hold_.success.yes;
  hold_.confirmed = hold_.confirmed | hold_.success.yes;
  round_.open = false;
  hold_.valid_until = until;
}

void timing_checker::judge_renewed(const core::lock_operation& c) {
  expect(round_.what == core::verb::renew && round_.open, "N1", "renewed, and no round under way");
  expect(acks().size() >= config_.quorum, "N1", "a renewal counts a late or void vote");
  const ns until = round_.start + round_.ttl - drift(round_.ttl);
  expect(local(c.valid_until()) == std::max(hold_.valid_until, until), "N1",
         "a validity that is not start + ttl - drift of the renewal");
  hold_.capped = round_.ttl < length(longest_ttl_);
  hold_.confirmed = round_.yes;
  round_.yes = acks();
  hold_.success = round_;
  hold_.success_confirmed = hold_.success.yes;
  hold_.has_key = hold_.success.yes;
  raises_ = false;
  round_.open = false;
  hold_.renew_failed = false;
  hold_.valid_until = local(c.valid_until());
}

void timing_checker::judge_renew_failed(const core::lock_operation& c, ns now) {
  expect(c.where() == state::held, "N3", "a failed renewal ends the lease");
  const bool late = is_late(now);
  const bool asked = round_.what == core::verb::renew && round_.open;
  expect(!asked || may_be_lost() || late, "N3", "a renewal fails while a quorum is possible");
  expect(!asked || late || !is_key_lost(), "N3", "a renewal fails that is a loss");
  expect(!asked || late || !round_.to_ask.empty() || !may_prove_loss(), "N3",
         "a renewal fails before its reason is known");
  hold_.renew_failed = true;
}

void timing_checker::judge_refilled(const core::node_view& nodes, ns now) {
  // After a failure another round may be open, and all its nodes owe an answer.
  if (expiring_ || now >= signal_at() || round_.open || hold_.renew_failed || raises_) return;
  refills_.judge_first_due(hold_, load_, nodes, found_);
}

}  // namespace redlock::sim
