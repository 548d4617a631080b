// A validity grows only with a successful round, and keys change only with a script. So the checks
// run at those two points.

#include "sim/invariant_checker.h"

#include <algorithm>

#include "protocol/token.h"

namespace redlock::sim {

void invariant_checker::on_script(const server& on, const script_run& script) {
  const fault_profile& p = run_.profile;
  for (traced_operation& c : operations_) {
    if (script.has_set_key && script.token.starts_with(c.base) &&
        script.token.starts_with(c.token_start())) {
      using enum protocol::script;
      c.key_set.at(script.vote) = run_.now();
      if (!p.is_standalone()) c.set_by.at(script.vote).insert(on.id);
      if (script.what != renew && script.what != renew_fenced && script.what != renew_entry) {
        c.key_written.at(script.vote) = run_.now();
      }
    }
    if (c.key == script.key) check_backing(c);
  }
  const knob_value ttl_ms = p.renews != 0 ? p.ttl_ms : p.longest_ttl().count();
  for (const stored_holder& h : on.holders(script.key)) {
    if (h.as == stored_holder::role::flag) run_.seen.saw(sharing::flagged);
    if (h.is_lease() && p.clock_back == 0 && h.until > on.local_time() + (ttl_ms + 1) * ms &&
        h.until > on.inherited_until &&
        !extended_.contains(h.token.substr(0, protocol::base_digits))) {
      run_.violated("G6", "a key that outlives its ttl");
    }
  }
  if (script.has_set_key && finished_.contains(script.token.substr(0, protocol::base_digits))) {
    run_.violated("R2", "a key of an operation that owes nothing");
  }
}

void invariant_checker::on_vote(traced_operation& c, const core::reply& yes) {
  if (yes.to.attempt != c.op.attempt()) return;
  const core::node_id n = yes.to.node;
  c.voted.at(n) = c.key_set.at(c.nodes[n]);
  const std::set<core::node_id>& set_by = c.set_by.at(c.nodes[n]);
  c.voter.at(n) = run_.profile.is_standalone() ? &servers_[c.nodes[n]]
                  : set_by.size() == 1         ? &servers_[*set_by.begin()]
                                               : nullptr;
  // Any node may be the only one that two quorums share, so each must count up by itself.
  if (yes.to.what == core::verb::acquire && yes.to.fenced && repeats_a_fence(c, n, yes.fence)) {
    run_.violated("F1", "a node repeats the fence of an earlier holder");
  }
}

void invariant_checker::on_success(traced_operation& c, core::event what) {
  c.confirmed_since = c.host.clock.when(c.op.attempt_start().time_since_epoch().count());
  c.confirmed_on = static_cast<std::size_t>(
      std::ranges::count_if(c.key_set, [&c](real at) { return at >= c.confirmed_since; }));
  check_exclusion(c);
  check_backing(c);
  if (run_.profile.holders_only == 0) {
    what == core::event::acquired ? check_guards(c) : check_renewal_votes(c);
    check_succession(c, what);
  }
  if (c.config().fenced) check_fence(c);
}

// R1, R2, R4.
void invariant_checker::on_finished(const traced_operation& c) {
  if (!run_.profile.cleans_up() || may_leave_keys_.contains(c.base)) return;
  finished_.insert(c.base);
  for (const server& s : servers_) {
    for (const stored_holder& h : s.holders(c.key)) {
      if (h.is_lease() && h.token.starts_with(c.base) && h.until > s.local_time()) {
        run_.violated("R2", "a key left behind");
      }
    }
  }
}

// The promise. Where nodes lose keys unnoticed, it holds until a holder has lost more of them than
// it can withstand. Holders that got in then may stay.
void invariant_checker::check_exclusion(traced_operation& c) {
  std::vector<traced_operation*> holders, in_conflict;
  for (traced_operation& other : operations_) {
    if (&other == &c || other.key != c.key || !other.is_held()) continue;
    holders.push_back(&other);
    if (!c.kind.may_share_with(other.kind)) in_conflict.push_back(&other);
  }
  if (holders.empty()) return;
  if (c.kind.permits != 0 && holders.size() >= c.kind.permits) in_conflict = holders;
  if (in_conflict.empty()) {
    if (core::is_writer(c.kind.mode)) return run_.seen.saw(sharing::one_owner);
    return run_.seen.saw(c.kind.permits != 0 ? sharing::permits : sharing::readers);
  }
  in_conflict.push_back(&c);
  const bool is_excused = std::ranges::any_of(in_conflict, [this](const traced_operation* one) {
    return one->is_excused || !withstands_losses(*one);
  });
  for (traced_operation* const one : in_conflict) one->is_excused = is_excused;
  if (run_.profile.within_promise() || (!run_.profile.clocks_go_wrong() && !is_excused)) {
    run_.violated("promise", "two holders");
  }
}

bool invariant_checker::withstands_losses(const traced_operation& c) const {
  // A rival's lost keys count, too: it may still have their votes.
  const real since = c.confirmed_since - c.config().effective_timeout().count() - ms;
  const auto losses = std::ranges::count_if(losses_, [since](real at) { return at >= since; });
  return c.confirmed_on + c.config().quorum > c.config().nodes + static_cast<std::size_t>(losses);
}

// A holder has a quorum of keys that outlive its validity (G2, G3, N1).
void invariant_checker::check_backing(const traced_operation& c) {
  const fault_profile& p = run_.profile;
  if (!c.is_held() || p.holders_only != 0 || !p.keys_stand()) return;
  // No client can know that a restarted server is the one that it knew as another node.
  if (p.has_duplicate_node() && p.crash_node != 0) return;
  const real end = c.host.clock.when(c.op.valid_until().time_since_epoch().count());
  const std::string token = c.token_start();
  core::node_set votes;
  for (const server& s : servers_) {
    for (const stored_holder& h : s.holders(c.key)) {
      if (h.is_lease() && h.token.starts_with(token) && s.clock.at(end) <= h.until)
        votes.insert(h.vote);
    }
  }
  const std::size_t keys = votes.size();
  if (keys < c.config().quorum) run_.violated("promise", "a holder without a quorum of keys");
  if (keys < c.op.nodes_held()) run_.violated("N2", "nodes_held() counts nodes that do not hold");
}

void invariant_checker::check_guards(const traced_operation& c) {
  const fault_profile& p = run_.profile;
  for (const core::node_id n : c.rules.counted()) {
    const auto is_recent = [&](real fault_at) {
      return c.voted.at(n) >= fault_at &&
             nanoseconds{c.voted.at(n) - fault_at} < p.longest_ttl() + p.succession_wait();
    };
    if (c.voter.at(n) == nullptr) continue;
    const server& s = *c.voter.at(n);
    const bool is_exempt = c.rules.is_adoption() && !c.host.paths[s.id].user.may_use_info;  // T3
    if (p.notices_restarts() && !p.clocks_go_wrong() && !is_exempt && is_recent(s.forgot)) {
      run_.violated(p.is_standalone() ? "D3" : "V7",
                    "a vote of a node that may have forgotten a lock");
    }
    if (p.notices_steps() && is_recent(s.stepped)) {
      run_.violated("D4", "a vote of a node whose clock has just gone forward");
    }
  }
}

// N9: a rival may have a vote from before the fault, and be granted until the attempt limit.
void invariant_checker::check_renewal_votes(const traced_operation& c) {
  const fault_profile& p = run_.profile;
  const nanoseconds limit =
      std::min(c.config().attempt_limit, p.longest_ttl()) + p.succession_wait();
  for (const core::node_id n : c.rules.counted()) {
    if (c.voter.at(n) == nullptr) continue;
    const server& s = *c.voter.at(n);
    const auto is_early = [&](real fault_at) {
      return c.voted.at(n) >= fault_at && nanoseconds{c.confirmed_since - fault_at} < limit;
    };
    const bool is_kept =
        !c.host.paths[s.id].user.may_use_info && c.key_written.at(c.nodes[n]) < s.forgot;
    if ((p.notices_restarts() && !p.clocks_go_wrong() && !is_kept && is_early(s.forgot)) ||
        (p.notices_steps() && is_early(s.stepped))) {
      run_.violated("N9", "a renewal counts a node whose forgotten vote may still win");
    }
  }
}

// V4 to V7: a master's yes counts only when those of the vote's other masters can back no lease, or
// for a renewal, win no attempt.
void invariant_checker::check_succession(const traced_operation& c, core::event what) {
  const fault_profile& p = run_.profile;
  if (!p.changes_masters() || !p.notices_restarts() || p.clocks_go_wrong()) return;
  const nanoseconds wait = what == core::event::acquired
                               ? p.longest_ttl()
                               : std::min(c.config().attempt_limit, p.longest_ttl());
  for (const core::node_id n : c.rules.counted()) {
    if (c.voter.at(n) == nullptr) continue;
    for (const auto& [master, start] : last_counted_) {
      const auto [key, vote, id] = master;
      const bool is_rival = key == c.key && vote == c.nodes[n] && id != c.voter.at(n)->id;
      if (is_rival && start <= c.voted.at(n) && nanoseconds{c.voted.at(n) - start} < wait) {
        run_.violated("V7", "two masters of one vote count at the same time");
      }
    }
    real& last = last_counted_[{c.key, c.nodes[n], c.voter.at(n)->id}];
    last = std::max(last, c.confirmed_since);
  }
}

bool invariant_checker::may_come_back(std::string_view token) const {
  const auto uses_it = [token](const traced_operation& c) { return token.starts_with(c.base); };
  const auto has_it = [token](const server& s) {
    return std::ranges::any_of(s.holders(0), [&](const stored_holder& h) {
      return h.token == token && h.until > s.local_time();
    });
  };
  return run_.late_commands == 0 && std::ranges::none_of(operations_, uses_it) &&
         std::ranges::any_of(servers_, has_it);
}

void invariant_checker::check_guard_after_failover(const node_status& seen) {
  const fault_profile& p = run_.profile;
  if (seen.no_vote != no_vote_reason::promoted || p.crash_node + p.amnesia + p.twins != 0) return;
  if (seen.no_vote_for < nanoseconds{p.longest_ttl()} * 101 / 100) {
    run_.violated("D7", "a client that saw the failover does not wait for the whole guard");
  }
}

// D7. `at`: when the status was taken.
void invariant_checker::check_first_guard(const server& of, const node_status& seen, real at,
                                          real started) {
  const fault_profile& p = run_.profile;
  if (seen.no_vote != no_vote_reason::promoted || of.recorded >= started || !p.has_usable_records())
    return;
  const ns slack = 2 * p.delay_max() + nanoseconds{p.longest_ttl()}.count() / 50 + 5 * ms;
  if (at + seen.no_vote_for.count() > of.recorded + nanoseconds{p.longest_ttl()}.count() + slack) {
    run_.violated("D7", "a new client does not count its guard from the record");
  }
}

// F2, F3, E4. A set may raise its fence with a renewal.
void invariant_checker::check_fence(traced_operation& c) {
  if (c.op.fence() == 0) run_.violated("F3", "a fenced grant without a number");
  if (std::exchange(c.fence, c.op.fence()) == c.op.fence()) return;
  granted_fence granted{c.key, c.kind, c.fence};
  for (const core::node_id n : c.rules.counted()) {
    granted.accepted.at(c.nodes[n]) = c.voted.at(n);
    granted.accepted_by.at(c.nodes[n]) = c.voter.at(n);
    if (repeats_a_fence(c, n, c.fence))
      run_.violated("F2", "a fence is no greater than an earlier one");
  }
  check_fence_order(c);
  fences_.push_back(std::move(granted));
}

// F1: the hint keeps fences growing when a new master lacks the counter, if the clocks are right.
void invariant_checker::check_fence_order(const traced_operation& c) {
  const fault_profile& p = run_.profile;
  if (!p.changes_masters() || !p.within_promise() || p.holders_only != 0) return;
  if (p.clock_forward + p.clock_back + p.wrong_walls != 0) return;
  for (const granted_fence& earlier : fences_) {
    if (earlier.key == c.key && c.fence <= earlier.number && !earlier.kind.may_share_with(c.kind)) {
      run_.violated("F1", "a fence falls");
    }
  }
}

// A node knows an earlier fence if it accepted that before this vote, and has kept its counter.
// Holders that may share the lock can come in any order.
bool invariant_checker::repeats_a_fence(const traced_operation& c, core::node_id n,
                                        std::uint64_t number) const {
  if (c.voter.at(n) == nullptr) return false;
  const server& s = *c.voter.at(n);
  return std::ranges::any_of(fences_, [&](const granted_fence& earlier) {
    const real at = earlier.accepted_by.at(c.nodes[n]) == &s ? earlier.accepted.at(c.nodes[n]) : 0;
    const bool knows =
        at != 0 && at < c.voted.at(n) && (s.lost_counter == no_time || s.lost_counter < at);
    return knows && earlier.key == c.key && number <= earlier.number &&
           !earlier.kind.may_share_with(c.kind);
  });
}

// S2, S3, E6.
void invariant_checker::check_lease(const machine& host, const lease& l,
                                    const lock_kind& asked_for) {
  const clock::time_point end = l.expires_at();
  if (end == clock::time_point{}) return;
  for (const std::string& resource : l.resources()) {
    const bool is_backed = std::ranges::any_of(operations_, [&](const traced_operation& c) {
      return &c.host == &host && c.key == index_of_key(resource) && c.is_held() &&
             c.op.valid_until() >= end && c.op.fence() == l.fence() &&
             c.kind.owner == asked_for.owner &&
             (c.kind.mode == asked_for.mode || core::is_writer(c.kind.mode));
    });
    if (!is_backed) run_.violated("promise", "a held lease without an operation for each resource");
  }
}

}  // namespace redlock::sim
