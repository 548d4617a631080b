// The checks run after each successful round and after each script, since only a round extends a
// validity, and clients change keys only with scripts.

#include "sim/invariant_checker.h"

#include <algorithm>

#include "protocol/stored_format.h"

namespace redlock::sim {

void invariant_checker::on_script(const server& on, const script_run& script) {
  using enum protocol::script;
  // A script could say yes without setting the key, so look at the stored lock too.
  const bool has_set_key =
      script.has_set_key &&
      std::ranges::any_of(on.holders(script.key), [&](const stored_holder& h) {
        return h.is_lease() && h.vote == script.vote && h.token == script.token;
      });
  for (traced_operation& c : operations_) {
    if (has_set_key && script.token.starts_with(c.base) &&
        script.token.starts_with(c.token_start())) {
      c.safety.on_key_set(
          on, script.vote,
          script.what != renew && script.what != renew_fenced && script.what != renew_entry);
    }
    if (c.key == script.key) check_backing(c);
  }
  check_key_ttls(on, script.key);
  if (!script.has_set_key) return;
  const std::string_view base = script.token.substr(0, protocol::base_digits);
  if (skips_cleanup(check::late_key)) return;
  const auto finished = finished_.find(base);
  if (finished == finished_.end()) {
    if (!may_leave_keys(check::late_key, base)) run_.judge(check::late_key, true);
  } else if (!excuses(check::late_key, finished->second, script.vote)) {
    run_.judge(check::late_key, false);
  }
}

void invariant_checker::check_key_ttls(const server& on, std::size_t key) {
  const fault_profile& p = run_.profile;
  const knob_value ttl_ms = p.renews != 0 ? p.ttl_ms : p.longest_ttl().count();
  for (const stored_holder& h : on.holders(key)) {
    if (h.as == stored_holder::role::flag) run_.seen.saw(sharing::flagged);
    if (!h.is_lease()) continue;
    const bool is_too_long = h.until > on.local_time() + (ttl_ms + 1) * ms;
    const auto exempts = [this](exemption why, bool applies) {
      return run_.exempts(check::key_ttl, why, applies);
    };
    const bool is_exempt =
        is_too_long && (exempts(exemption::last_extension,
                                extended_.contains(h.token.substr(0, protocol::base_digits))) ||
                        exempts(exemption::inherited_key, h.until <= on.inherited_until) ||
                        exempts(exemption::wrong_clocks, p.clock_back != 0));
    if (!is_exempt) run_.judge(check::key_ttl, !is_too_long);
  }
}

void invariant_checker::on_vote(const traced_operation& c, const core::reply& yes) {
  if (yes.to.what != core::verb::acquire || !yes.to.fenced) return;
  if (const cast_vote* const v = c.safety.vote_of(yes.to.node)) fences_.on_vote(c, *v);
}

void invariant_checker::on_success(traced_operation& c, core::event what) {
  check_exclusion(c);
  check_backing(c);
  guards_.on_success(c, what);
  if (std::exchange(c.fence, c.op.fence()) != c.op.fence()) fences_.on_new_fence(c, c.fence);
}

bool invariant_checker::skips_cleanup(check which) {
  const fault_profile& p = run_.profile;
  return run_.skips(which, exemption::wrong_clocks, p.clock_back + p.clock_forward != 0) ||
         run_.skips(which, exemption::lost_keys, !p.keys_stand()) ||
         run_.skips(which, exemption::late_commands, !p.cleans_up());
}

bool invariant_checker::may_leave_keys(check which, std::string_view base) {
  const auto allowed = may_leave_keys_.find(base);
  return allowed != may_leave_keys_.end() && run_.exempts(which, allowed->second, true);
}

bool invariant_checker::excuses(check which, const excuses_by_vote& all, core::node_id vote) {
  const auto found = all.find(vote);
  return found != all.end() && run_.exempts(which, found->second, true);
}

// Checks that a finished operation has left no key behind (R1, R2, R4).
void invariant_checker::on_finished(const traced_operation& c) {
  excuses_by_vote excused;
  for (std::size_t n = 0; n < c.nodes.size(); ++n) {
    if (const auto why = c.excuses.of(static_cast<core::node_id>(n))) excused[c.nodes[n]] = *why;
  }
  if (!may_leave_keys_.contains(c.base)) finished_.emplace(c.base, excused);
  if (skips_cleanup(check::leftover) || may_leave_keys(check::leftover, c.base)) return;
  run_.judge(check::leftover, std::ranges::none_of(servers_, [&](const server& s) {
               return std::ranges::any_of(s.holders(c.key), [&](const stored_holder& h) {
                 return h.is_lease() && h.token.starts_with(c.base) && h.until > s.local_time() &&
                        !excuses(check::leftover, excused, h.vote);
               });
             }));
}

// Checks that no other holder conflicts with `c`. If nodes lose keys unnoticed, a conflict is
// excused once one of its holders has lost more keys than a lease can survive. All holders in that
// conflict then stay excused.
void invariant_checker::check_exclusion(traced_operation& c) {
  std::vector<traced_operation*> holders, in_conflict;
  for (traced_operation& other : operations_) {
    if (&other == &c || other.key != c.key || !other.is_held()) continue;
    holders.push_back(&other);
    if (!c.kind.may_share_with(other.kind)) in_conflict.push_back(&other);
  }
  if (c.kind.permits != 0 && holders.size() >= c.kind.permits) in_conflict = holders;
  if (in_conflict.empty()) {
    run_.judge(check::exclusion, true);
    if (holders.empty()) return;
    if (core::is_writer(c.kind.mode)) return run_.seen.saw(sharing::one_owner);
    return run_.seen.saw(c.kind.permits != 0 ? sharing::permits : sharing::readers);
  }
  in_conflict.push_back(&c);
  const bool is_excused = std::ranges::any_of(in_conflict, [this](const traced_operation* one) {
    return one->is_excused || !withstands_losses(*one);
  });
  for (traced_operation* const one : in_conflict) one->is_excused = is_excused;
  const bool is_exempt =
      !run_.profile.within_promise() &&
      (run_.exempts(check::exclusion, exemption::wrong_clocks, run_.profile.clocks_go_wrong()) ||
       run_.exempts(check::exclusion, exemption::lost_keys, is_excused));
  if (!is_exempt) run_.judge(check::exclusion, false);
}

bool invariant_checker::withstands_losses(const traced_operation& c) const {
  const success& last = c.safety.last_success();
  const nanoseconds timeout = std::min(c.config().node_timeout, nanoseconds{c.config().ttl} / 2);
  // Also count keys that were lost shortly before the round. A node may have voted for a rival
  // before it lost the key, and the rival's attempt may still be open.
  const real since = last.asked - timeout.count() - ms;
  const auto losses = std::ranges::count_if(losses_, [since](real at) { return at >= since; });
  return last.keys + c.safety.quorum() > c.nodes.size() + static_cast<std::size_t>(losses);
}

// Checks that a holder has a quorum of keys that outlive its validity (G2, G3, N1).
void invariant_checker::check_backing(const traced_operation& c) {
  const fault_profile& p = run_.profile;
  if (!c.is_held()) return;
  const auto skips = [&](check which) {
    // If a server is listed twice and restarts, a client cannot tell that both nodes are one
    // server. It may then count that server's key twice, so such worlds are skipped.
    return run_.skips(which, exemption::lost_keys, !p.keys_stand()) ||
           run_.skips(which, exemption::restarted_twin,
                      p.has_duplicate_node() && p.crash_node != 0);
  };
  const bool skips_backing = skips(check::backing), skips_count = skips(check::nodes_held);
  if (skips_backing && skips_count) return;
  const real end = c.host.clock.when(c.op.valid_until().time_since_epoch().count());
  const std::string token = c.token_start();
  core::node_set votes;
  for (const server& s : servers_) {
    for (const stored_holder& h : s.holders(c.key)) {
      if (h.is_lease() && h.token.starts_with(token) && s.clock.at(end) <= h.until)
        votes.insert(h.vote);
    }
  }
  if (!skips_backing) run_.judge(check::backing, votes.size() >= c.safety.quorum());
  if (!skips_count) run_.judge(check::nodes_held, votes.size() >= c.op.nodes_held());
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
  if (seen.no_vote != no_vote_reason::promoted ||
      run_.skips(check::promotion_guard, exemption::other_restarts,
                 p.crash_node + p.amnesia + p.twins != 0)) {
    return;
  }
  run_.judge(check::promotion_guard, seen.no_vote_for >= nanoseconds{p.longest_ttl()} * 110 / 100);
}

// Checks that a new client counts a promoted server's guard from the time in the promotion record,
// and not from the client's own start (D7). `at` is when the client reported `seen`.
void invariant_checker::check_first_guard(const path& over, const node_status& seen, real at,
                                          real started) {
  const fault_profile& p = run_.profile;
  const server& of = over.to;
  if (seen.no_vote != no_vote_reason::promoted || of.recorded >= started) return;
  const ns guard = nanoseconds{p.longest_ttl()}.count();
  const ns slack = 2 * p.delay_max() + guard * 11 / 100 + 5 * ms;
  const ns excess = at + seen.no_vote_for.count() - (of.recorded + guard + slack);
  const auto exempts = [this](exemption why, bool applies) {
    return run_.exempts(check::promotion_record, why, applies);
  };
  // With `twins` or `disagree`, the record may be for another identity of the server.
  const bool is_unusable =
      p.twins + p.disagree != 0 || !over.user.may_use_queues || over.last_error >= started;
  // The client learns the record's age from a reply, so a late reply makes the record look younger.
  // That reply cannot have taken longer than the client has run.
  if (excess > 0 &&
      (exempts(exemption::delayed_message, excess <= at - started) ||
       exempts(exemption::unusable_record, is_unusable) ||
       exempts(exemption::odd_options, p.extremes != 0) ||  // These may have a larger drift.
       exempts(exemption::wrong_clocks, of.has_stepped_back || of.stepped != no_time))) {
    return;
  }
  run_.expect(check::promotion_record, excess <= 0, "D7",
              "a new client does not count its guard from the record");
}

// Each resource of the lease needs a held operation with the lease's fence and owner. That
// operation must be valid for at least as long as the lease (S2, S3, E6).
void invariant_checker::check_lease(const machine& host, const lease& l,
                                    const lock_kind& asked_for) {
  const clock::time_point end = l.expires_at();
  if (end == clock::time_point{}) return;
  for (const std::string& resource : l.resources()) {
    const bool is_backed = std::ranges::any_of(operations_, [&](const traced_operation& c) {
      return &c.host == &host && c.key == index_of_key(resource) && c.is_held() &&
             c.op.valid_until() >= end && c.op.fence() == (l.has_fence() ? l.fence() : 0) &&
             c.kind.owner == asked_for.owner &&
             (c.kind.mode == asked_for.mode || core::is_writer(c.kind.mode));
    });
    run_.judge(check::lease, is_backed);
  }
}

}  // namespace redlock::sim
