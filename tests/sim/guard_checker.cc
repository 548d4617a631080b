// Each rule in turn removes the votes that must not count under that rule. A quorum of votes must
// remain.

#include "sim/guard_checker.h"

#include <algorithm>

namespace redlock::sim {
namespace {

bool is_unverified(const traced_operation& c, const cast_vote& v) {
  return !c.host.paths[v.by->id].user.may_use_info;
}

bool is_within(nanoseconds guard, real fault_at, real at) {
  return at >= fault_at && nanoseconds{at - fault_at} < guard;
}

}  // namespace

void guard_checker::on_success(const traced_operation& c, core::event what) {
  tally left{c.safety.last_success().votes, c.safety.quorum()};
  const bool is_grant = what == core::event::acquired;
  is_grant ? check_grant(c, left) : check_renewal(c, left);
  if (!run_.profile.changes_masters()) return;
  check_succession(c, is_grant ? c.guarded_ttl : attempt_limit(), left);
}

void guard_checker::check_grant(const traced_operation& c, tally& left) {
  const nanoseconds guard = c.guarded_ttl + run_.profile.succession_wait();
  const auto is_guarded = [guard](const cast_vote& v, real fault_at) {
    return is_within(guard, fault_at, v.at);
  };
  if (!skips_restarts(check::restart_guard)) {
    apply(check::restart_guard, left, [&](const cast_vote& v) {
      ruling r{is_guarded(v, v.by->forgot)};
      if (c.safety.is_adoption() && is_unverified(c, v))
        r.exception = exemption::unverified_adoption;
      if (is_within(c.guarded_ttl, v.by->lost, v.at)) r = {true};
      return r;
    });
  }
  if (skips_steps(check::clock_guard)) return;
  apply(check::clock_guard, left,
        [&](const cast_vote& v) { return ruling{is_guarded(v, v.by->stepped)}; });
}

// Checks that a renewal counts no server that has just lost its keys (N9). That server may have
// voted for a rival before, and the rival can use that vote until its attempt reaches its time
// limit. Counting the server for both would allow two holders.
void guard_checker::check_renewal(const traced_operation& c, tally& left) {
  const nanoseconds wait = attempt_limit() + run_.profile.succession_wait();
  const auto is_early = [&](const cast_vote& v, real fault_at) {
    return v.at >= fault_at && nanoseconds{c.safety.last_success().start - fault_at} < wait;
  };
  if (!skips_restarts(check::renewal_after_restart)) {
    apply(check::renewal_after_restart, left, [&](const cast_vote& v) {
      ruling r{is_early(v, v.by->forgot)};
      if (is_unverified(c, v) && v.key_created < v.by->forgot) r.exception = exemption::kept_key;
      // A node that has backed this lease since before the loss can have given a rival no vote.
      const bool is_new_key = v.at >= v.by->lost && v.confirmed_since >= v.by->lost;
      if (is_new_key && nanoseconds{c.safety.last_success().start - v.by->lost} < attempt_limit())
        r = {true};
      return r;
    });
  }
  if (skips_steps(check::renewal_after_step)) return;
  apply(check::renewal_after_step, left,
        [&](const cast_vote& v) { return ruling{is_early(v, v.by->stepped)}; });
}

// Checks that two owners of one voter never count at the same time (V4 to V7). After one owner's
// yes has counted, a yes from another owner is barred for `wait`. For a grant, `wait` is the time
// in which the earlier yes can back a lease. For a renewal, it is the time in which the earlier yes
// can win an attempt.
void guard_checker::check_succession(const traced_operation& c, nanoseconds wait, tally& left) {
  if (skips_restarts(check::succession)) return;
  apply(check::succession, left, [&](const cast_vote& v) {
    return ruling{std::ranges::any_of(last_counted_, [&](const auto& entry) {
      const auto [key, vote, id] = entry.first;
      const bool is_rival = key == c.key && vote == v.vote && id != v.by->id;
      return is_rival && entry.second <= v.at && nanoseconds{v.at - entry.second} < wait;
    })};
  });
  if (run_.exempts(check::succession, exemption::surplus_votes, left.votes.size() > left.quorum)) {
    return;
  }
  for (const cast_vote& v : left.votes) {
    if (v.by == nullptr) continue;
    real& last = last_counted_[{c.key, v.vote, v.by->id}];
    last = std::max(last, c.safety.last_success().asked);
  }
}

// Removes the votes that `rule` bars, and checks that a quorum remains. The case counts as exempt
// only if that quorum needs a vote with an exception.
void guard_checker::apply(check which, tally& left,
                          const std::function<ruling(const cast_vote&)>& rule) {
  if (left.votes.size() < left.quorum) return;  // An earlier check has failed.
  std::size_t sound = 0;
  std::optional<exemption> excuse;
  std::erase_if(left.votes, [&](const cast_vote& v) {
    const ruling r = v.by != nullptr ? rule(v) : ruling{true, exemption::several_servers};
    if (!r.is_barred) ++sound;
    if (r.is_barred && r.exception) excuse = r.exception;
    return r.is_barred && !r.exception;
  });
  const bool is_excused = sound < left.quorum && left.votes.size() >= left.quorum;
  if (excuse && run_.exempts(which, *excuse, is_excused)) return;
  run_.judge(which, sound >= left.quorum);
}

bool guard_checker::skips_restarts(check which) {
  return run_.skips(which, exemption::no_guard, !run_.profile.notices_restarts()) ||
         run_.skips(which, exemption::wrong_clocks, run_.profile.clocks_go_wrong());
}

bool guard_checker::skips_steps(check which) {
  return run_.skips(which, exemption::no_guard, !run_.profile.notices_steps());
}

// Returns the attempt limit, or the longest TTL if that is shorter, since no attempt outlasts its
// TTL.
nanoseconds guard_checker::attempt_limit() const noexcept {
  return std::min(core::milliseconds{run_.profile.attempt_limit_ms}, run_.profile.longest_ttl());
}

}  // namespace redlock::sim
