// The public headers document the deadlines and error codes that this file checks.

#include "sim/contract_checker.h"

#include <algorithm>

#include "protocol/stored_format.h"

namespace redlock::sim {
namespace {

// The longest delay of a callback in machine::loop::defer(), plus a margin.
constexpr ns callback_delay_max = 25 * ms;
constexpr ns two_polls = 600 * ms;

bool is_documented(const public_call& call, errc code) {
  using enum errc;
  const auto among = [code](std::initializer_list<errc> codes) {
    return std::ranges::count(codes, code) > 0;
  };
  if (code == invalid_argument) return call.is_invalid;
  if (code == shut_down) return call.kind != call_kind::close;
  switch (call.kind) {
    case call_kind::acquire:
      return among({held_by_other, no_quorum, too_slow, bad_configuration, cancelled,
                    limit_reached}) ||
             (call.has_owner && among({lost, would_deadlock}));
    case call_kind::adopt:
      return among({lost, no_quorum, too_slow, bad_configuration, cancelled, limit_reached});
    case call_kind::renew:
      return among({no_quorum, bad_configuration, too_slow, lost, not_held});
    case call_kind::release:
    case call_kind::release_after:
      return among({no_quorum, lost});
    case call_kind::release_token:
      return among({no_quorum, lost, limit_reached});
    case call_kind::inspect:
      return code == limit_reached;
    case call_kind::close:
      return code == no_quorum;
  }
  return false;
}

// Returns the give_up_after that applies to the call.
ns limit_of(const public_call& call) {
  const bool applies = call.kind == call_kind::acquire || call.kind == call_kind::adopt;
  return (applies ? call.options.give_up_after : wait_forever).count();
}

std::size_t key_of_failure(const public_call& call, const failure& why) {
  return call.is_set ? index_of_key(why.resource()) : call.key;
}

}  // namespace

void contract_checker::on_new_manager(const node_list& nodes, std::size_t quorum) {
  managers_.push_back({nodes, quorum != 0 ? quorum : nodes.size() / 2 + 1, run_.now()});
}

public_call& contract_checker::begin(public_call call) {
  call.start = run_.now();
  call.manager = managers_.size() - 1;
  call.bases = {call.token.substr(0, protocol::base_digits)};
  if (call.is_set)
    call.bases.assign(host_.last_exclusive_base.begin(), host_.last_exclusive_base.end());
  if (!run_.skips(check::call_deadline, exemption::overload, run_.profile.is_overloaded()) &&
      deadline_of(call) != no_time) {
    run_.seen.saw_judged(check::call_deadline);
  }
  calls_.push_back(std::move(call));
  watch(calls_.back());
  watch_limit(calls_.back());
  return calls_.back();
}

void contract_checker::expect(bool holds, const public_call& call, const std::string& what) {
  constexpr std::array names{"acquire",          "adopt",   "renew", "release", "release_after",
                             "release by token", "inspect", "close"};
  const fault_profile& p = run_.profile;
  // The knobs in this condition are never drawn. Tests set them to judge safety alone.
  if (holds || p.any_scheduler != 0 || !p.reports_all() || p.has_planted_bug()) return;
  const std::string name = names.at(static_cast<std::size_t>(call.kind));
  run_.note([&] { return host_.name + " called " + name + " at " + time_text(call.start); });
  run_.violated("contract", name + ' ' + what);
}

// ---- Deadlines ----

void contract_checker::watch(public_call& call) {
  if (call.end != no_time || run_.is_over || !host_.is_alive()) return;
  real deadline = deadline_of(call);
  if (deadline == no_time) return;
  for (const auto& [why, time] : extensions_of(call)) {
    if (deadline > run_.now() || time <= 0) continue;
    deadline += time + time / 100;
    if (call.exemptions.insert(why).second) run_.seen.saw_exempt(check::call_deadline, why);
  }
  if (deadline > run_.now()) return run_.at(deadline, [this, &call] { watch(call); });
  expect(run_.tolerates(check::call_deadline), call, "outlives its deadline");
}

// Nothing but a pause of the client extends lock_options::give_up_after (A9).
void contract_checker::watch_limit(public_call& call) {
  const ns limit = limit_of(call);
  if (limit > no_time / 2 || call.end != no_time || run_.is_over || !host_.is_alive()) return;
  // The extra 1 % allows for a slow client clock.
  const real due = call.start + limit + limit / 100;
  const real deadline = std::max(due, host_.resumes_at()) + callback_delay_max;
  if (deadline > run_.now()) return run_.at(deadline, [this, &call] { watch_limit(call); });
  expect(false, call, "outlives its give_up_after");
}

// Returns the deadline without any exemption.
real contract_checker::deadline_of(const public_call& call) const {
  const bool acquires = call.kind == call_kind::acquire;
  const ns wait = acquires ? call.options.wait.count() : 0;
  // Under overload, a call waits for as long as the nodes keep answering (A1, A2).
  if (wait > no_time / 2 || run_.profile.is_overloaded()) return no_time;
  const ns timeout = options_.node_timeout.count();
  ns rounds = call.kind == call_kind::inspect ? 2 : 1;
  if (call.kind == call_kind::renew) {  // A renewal waits for earlier renewals with other TTLs.
    rounds = std::ranges::count_if(calls_, [&call](const public_call& other) {
      return other.kind == call.kind && other.token == call.token && other.start <= call.start &&
             other.end >= call.start;
    });
  }
  // A split vote is retried even without a wait (G7).
  if (acquires && wait < 4 * timeout) rounds = 4;
  // A re-entry or a set needs further rounds (E9, S2, S4).
  if (acquires && (call.has_owner || call.is_set)) rounds *= 2;
  const ns time = wait + rounds * timeout;
  // The extra 1 % allows for a slow client clock.
  return call.start + time + time / 100 + callback_delay_max;
}

// Returns each reason that can extend the call's deadline, and the time that it adds.
std::array<std::pair<exemption, ns>, 5> contract_checker::extensions_of(
    const public_call& call) const {
  const bool acquires = call.kind == call_kind::acquire;
  const ns timeout = options_.node_timeout.count();
  // The rounds may begin after a pause. The client also repeats an attempt that its own pause has
  // kept from the nodes (A4).
  const real resumed = host_.resumes_at();
  const real wait_ends = call.start + (acquires ? call.options.wait.count() : 0);
  const ns paused =
      std::max<ns>(resumed - wait_ends, 0) + (resumed + timeout > call.start ? 2 * timeout : 0);
  // A new manager gets 16 connect_timeouts, since each script that it loads restarts that timeout.
  // A call that starts in this period is delayed by at most two connect_timeouts. With Sentinel or
  // Cluster, a pause starts this period again, because calls then wait for the witnesses (A4).
  const ns connecting = options_.connect_timeout.count();
  const real start =
      std::max(managers_[call.manager].start, run_.profile.is_standalone() ? 0 : resumed);
  const bool is_new = host_.run_time_before(call.start, 16 * connecting) <= start;
  const exemption late = acquires                              ? exemption::late_start
                         : delay_of(call).unwritten_on.empty() ? exemption::late_renewal_write
                                                               : exemption::unwritten_renewal;
  return {{{late, late_start_of(call)},
           {exemption::rewritten_release, rewrite_time_of(call)},
           {exemption::paused_client, paused},
           {exemption::reconnect, reconnect_time_of(call)},
           {exemption::first_connection, is_new ? 2 * connecting : 0}}};
}

// Returns the extra time for a call whose connection has just broken: it waits for the reconnect,
// and may then need another round (A7). A reconnect consists of a pause of 10 ms, a lookup, and a
// connection with its handshake.
ns contract_checker::reconnect_time_of(const public_call& call) const {
  if (call.kind == call_kind::release_after || call.kind == call_kind::close) return 0;
  const ns connecting = options_.connect_timeout.count();
  const bool was_cut_off = std::ranges::any_of(host_.paths, [&](const path& p) {
    return p.closed_at >= 0 && p.closed_at + 10 * ms + 2 * connecting >= call.start;
  });
  return was_cut_off ? connecting + options_.node_timeout.count() : 0;
}

// Returns the extra time for a release whose timeout counts from its second write (A2, B5).
ns contract_checker::rewrite_time_of(const public_call& call) const {
  if (call.kind != call_kind::release && call.kind != call_kind::release_token) return 0;
  real written = call.start;
  for (const std::string& base : call.bases) {
    const auto own = host_.release_rewritten_at.find(base);
    if (own != host_.release_rewritten_at.end()) written = std::max(written, own->second);
  }
  return written - call.start;
}

// Returns the extra time for a call whose wait or timeout began later than the call itself.
ns contract_checker::late_start_of(const public_call& call) const {
  // A wait counts from when the event loop takes the call, which a pause delays (A5).
  if (call.kind == call_kind::acquire) return host_.first_runs_from(call.start) - call.start;
  // A renewal's timeout counts from its write, which waits for the node's previous reply (A2).
  if (call.kind != call_kind::renew && call.kind != call_kind::release_after) return 0;
  const renewal_delay delay = delay_of(call);
  const ns timeout = options_.node_timeout.count();
  real written = delay.written_late_at;
  // An unwritten renewal extends the deadline only until its node has been silent for a node
  // timeout.
  for (const path* const node : delay.unwritten_on) {
    written = std::max(written, std::min(run_.now() - timeout, node->silent_since()) + timeout);
  }
  return std::clamp<ns>(written - call.start, 0, 2 * timeout);
}

// Returns how late the renewals of the call's lease were written. A set has several operations, so
// the result combines their delays.
renewal_delay contract_checker::delay_of(const public_call& call) const {
  renewal_delay worst;
  for (const std::string& base : call.bases) {
    const auto own = host_.renewal_delays.find(base);
    if (own == host_.renewal_delays.end()) continue;
    worst.written_late_at = std::max(worst.written_late_at, own->second.written_late_at);
    std::ranges::copy(own->second.unwritten_on, std::back_inserter(worst.unwritten_on));
  }
  return worst;
}

// ---- Successes ----

nanoseconds contract_checker::validity_of(nanoseconds ttl) const noexcept {
  // Besides drift_factor's share of the TTL, the library subtracts 2 ms. One more millisecond
  // allows for the rounding of the TTL to whole milliseconds.
  return ttl - std::chrono::ceil<nanoseconds>(ttl * options_.drift_factor) - nanoseconds{3 * ms};
}

void contract_checker::end(public_call& call, const result<lease>& r) {
  expect(std::exchange(call.end, run_.now()) == no_time, call, "ends twice");
  if (!r.has_value()) check_whole_wait(call, r.error().code());
  if (!r.has_value()) return check_failure(call, r.error());
  if (call.kind == call_kind::adopt) leases_.erase(call.token);
  leases_.try_emplace(std::string(r->token()), &call);
  expect(r->resource() == lock_keys.at(call.key) && r->resources().size() == (call.is_set ? 2 : 1),
         call, "gives a lease on other resources");
  expect(r->has_fence() == call.options.fenced, call, "disregards `fenced`");
  expect(call.token.empty() || r->token() == call.token, call, "gives another token");
  expect(!r->held() || r->expires_at() >= call.lasts_until, call, "gives less than its TTL");
}

void contract_checker::end(public_call& call, const result<lock_status>& r) {
  expect(std::exchange(call.end, run_.now()) == no_time, call, "ends twice");
  if (!r) return check_failure(call, r.error());
  expect(r->nodes.size() == managers_[call.manager].nodes.size(), call, "leaves nodes out");
  for (const node_lock_status& one : r->nodes) {
    const answer said = one.answer == answer::yes ? answer::refused : one.answer;
    check_answer(call, call.key, one.node, said, false);
  }
}

void contract_checker::end(public_call& call, const result<void>& r, const lease* held) {
  expect(std::exchange(call.end, run_.now()) == no_time, call, "ends twice");
  const bool is_held = held != nullptr && held->held();
  if (!r) {
    const errc code = r.error().code();
    call.is_lost = code == errc::lost;
    expect(!is_held || (code != errc::lost && code != errc::not_held && code != errc::shut_down),
           call, "reports the end of a held lease");
    if (call.kind == call_kind::release && call.is_lost) check_loss_at_release(call, r.error());
    return check_failure(call, r.error());
  }
  expect(!call.is_invalid, call, "accepts an invalid argument");
  expect(!is_held || held->expires_at() >= call.lasts_until, call, "gives less than its TTL");
  if (call.token.empty()) return;
  if (call.kind != call_kind::release && call.kind != call_kind::release_after) return;
  if (run_.skips(check::call_effect, exemption::rollout, run_.profile.rollouts != 0) ||
      run_.skips(check::call_effect, exemption::lost_keys, !run_.profile.keys_stand()) ||
      run_.skips(check::call_effect, exemption::late_commands, !run_.profile.cleans_up())) {
    return;
  }
  const manager& m = managers_[call.manager];
  if (call.kind == call_kind::release_after) {
    const real until = host_.clock.when(local(call.lasts_until));
    run_.seen.saw_judged(check::call_effect);
    expect(until <= run_.now() || keys_lasting(call, until) >= m.quorum, call,
           "leaves too few keys");
  } else if (!call.has_owner && !run_.skips(check::call_effect, exemption::late_commands,
                                            run_.profile.after_cut != 0)) {
    run_.seen.saw_judged(check::call_effect);
    expect(keys_lasting(call, run_.now()) < m.quorum, call, "leaves a quorum of keys");
  }
}

// Hand-overs, resent releases and expiries are no loss (R7). A lease that was lost before its
// release has had no round of releases, in which every answer but a fault counts as a yes.
void contract_checker::check_loss_at_release(const public_call& call, const failure& why) {
  const auto deleted = std::ranges::count(why.nodes(), answer::yes, &node_answer::answer);
  const fault_profile& p = run_.profile;
  if (why.votes().yes == deleted || run_.skips(check::call_effect, exemption::lost_keys,
                                               !p.keys_stand() || p.has_planted_bug())) {
    return;
  }
  expect(false, call, "reports a loss although no key was lost");
}

std::size_t contract_checker::keys_lasting(const public_call& call, real until) const {
  core::node_set votes;
  for (const path& p : host_.paths) {
    for (const stored_holder& h : p.to.holders(call.key)) {
      if (h.is_lease() && h.token == call.token && h.until > p.to.clock.at(until))
        votes.insert(h.vote);
    }
  }
  return votes.size();
}

// ---- Failures ----

// True if give_up_after may have ended the call. A queued acquire gives up at most three of its
// client's round trips early. A set of two resources that waits for the first needs three more, and
// any other fenced set one (A9).
bool contract_checker::may_be_out_of_time(const public_call& call) const {
  if (limit_of(call) == wait_forever.count()) return false;
  ns longest = 0;
  for (const path& over : host_.paths) {
    for (const auto& one : over.links) longest = std::max(longest, one->longest_round_trip());
  }
  // A paused client reads replies late. A round trip beyond the node timeout does not count.
  const ns timeout = options_.node_timeout.count();
  const auto since = [this](real t) { return host_.clock.at(run_.now()) - host_.clock.at(t); };
  const ns round =
      host_.resumes_at() > 0 ? timeout : std::min(since(run_.now() - longest), timeout);
  const int of_set = call.options.wait > nanoseconds{0} ? 3 : call.options.fenced ? 1 : 0;
  return limit_of(call) - since(call.start) <= round * (3 + (call.is_set ? of_set : 0));
}

// Checks that an acquire waits until the end of its wait, unless its attempts are limited (G4).
void contract_checker::check_whole_wait(const public_call& call, errc code) {
  const lock_options& o = call.options;
  if (call.kind != call_kind::acquire || (code != errc::held_by_other && code != errc::no_quorum) ||
      o.max_attempts != 0 || o.policy == retry_policy::spin) {
    return;
  }
  if (may_be_out_of_time(call)) return;
  run_.seen.saw_judged(check::whole_wait);
  expect(host_.clock.at(run_.now()) - host_.clock.at(call.start) >= o.wait.count(), call,
         "gives up before the end of its wait");
}

void contract_checker::check_failure(const public_call& call, const failure& why) {
  run_.note([&] { return host_.name + " is told: " + why.message(); });
  const std::string code(to_string(why.code()));
  expect(is_documented(call, why.code()), call, "fails with the undocumented " + code);
  expect(is_true(call, why), call, "wrongly reports " + code);
  const std::size_t key = key_of_failure(call, why);
  for (std::size_t i = 0; i < why.nodes().size(); ++i) {
    const node_answer& one = why.nodes()[i];
    const bool is_reentry = one.answer == answer::refused && refused_reentry(call, why, i);
    check_answer(call, key, one.node, one.answer, is_reentry);
    if (is_reentry && why.code() == errc::no_quorum && !is_true(call, key, one.node, one.answer)) {
      run_.seen.saw(corner::outage_shows_refused_reentry);
    }
  }
}

// True if the node `why.nodes()[position]` has refused an attempt that only tried to re-enter the
// lock. A node refuses such an attempt even if the lock is free (E6), so the refusal proves no
// holder.
bool contract_checker::refused_reentry(const public_call& call, const failure& why,
                                       std::size_t position) const {
  if (call.kind != call_kind::acquire || !call.has_owner) return false;
  const auto has_refused = [&](std::size_t vote) {
    return host_.reentry_refused_at.at(call.key).at(vote) >= call.start;
  };
  if (run_.profile.deployment() != deployment_kind::whole_cluster) {
    return has_refused(server_named(why.nodes()[position].node).first_vote());
  }
  // The nodes of a cluster can share a name, so they are found by position. A failure lists them in
  // order, but leaves out those that have not answered.
  const std::size_t pending = managers_[call.manager].nodes.size() - why.nodes().size();
  for (std::size_t vote = position; vote <= position + pending; ++vote) {
    if (has_refused(vote)) return true;
  }
  return false;
}

void contract_checker::check_answer(const public_call& call, std::size_t key,
                                    const std::string& node, answer said, bool refused_reentry) {
  const fault_profile& p = run_.profile;
  const bool is_slow = said == answer::timed_out || said == answer::unsent;
  // Whether these answers are true depends on exact times: of a reply, or of a reconnect.
  const check which =
      is_slow || said == answer::unreachable ? check::node_silence : check::node_answer;
  const auto exempts = [this, which](exemption why, bool applies) {
    return run_.exempts(which, why, applies);
  };
  if (is_slow && excuses_timeout(call, key, server_named(node))) return;
  const bool holds = is_true(call, key, node, said);
  const bool is_taken = said == answer::refused || said == answer::foreign;
  if (!holds &&
      (exempts(exemption::refused_reentry, refused_reentry) ||
       exempts(exemption::wrong_clocks, is_taken && p.clock_back != 0) ||
       exempts(exemption::stale_name,
               said == answer::denied && has_stale_name(call, key, server_named(node))) ||
       exempts(exemption::new_master, said == answer::unreachable && p.changes_masters()))) {
    return;
  }
  run_.seen.saw_judged(which);
  expect(holds || run_.tolerates(which), call,
         "wrongly shows a node as " + std::string(to_string(said)));
}

// True if something explains why the call shows the node as timed out, or its command as unsent.
// Counts the first such reason as an exemption.
bool contract_checker::excuses_timeout(const public_call& call, std::size_t key,
                                       const server& named) {
  const fault_profile& p = run_.profile;
  const auto exempts = [this](exemption why, bool applies) {
    return run_.exempts(check::node_silence, why, applies);
  };
  const auto on_a_path = [&](const auto& applies) {
    return std::ranges::any_of(host_.paths, [&](const path& over) {
      return over.to.first_vote() == named.first_vote() && applies(over);
    });
  };
  // A release reports only its own round, unless the lease was lost before.
  const bool is_own_round = call.kind == call_kind::release && !call.is_lost;
  const real since = is_own_round ? call.start : oldest_evidence(call);
  const auto was_slow = [&](const path& over) {
    return over.delayed_until >= since || std::ranges::any_of(over.links, [&](const auto& one) {
             return one->last_silent_for(2 * p.delay_max() + 1) >= since;
           });
  };
  const auto was_cut_off = [&](const path& over) { return was_unreachable(call, key, over); };
  const auto was_connecting = [&](const path& over) {
    return std::ranges::any_of(over.links, [&](const auto& one) {
      return one->set_up_at() >= since && (one->is_open() || one->ended_at() >= since);
    });
  };
  // Each node may add a round trip to a fenced attempt, by replying with a higher fence (F2). If
  // such a reply is slow, even a fast node may have no time left for its raise.
  const bool may_raise_too_long =
      call.options.fenced && (2 * (p.nodes + 1) * p.delay_max() > p.node_timeout_ms * ms ||
                              std::ranges::any_of(host_.paths, was_slow));
  return exempts(exemption::slow_node, on_a_path(was_slow)) ||
         exempts(exemption::reconnect, on_a_path(was_cut_off)) ||
         exempts(exemption::first_connection, on_a_path(was_connecting)) ||
         exempts(exemption::paused_client, host_.resumes_at() > 0 && host_.resumes_at() >= since) ||
         exempts(exemption::shared_timeout, call.options.wait.count() > 0 ||
                                                call.options.permits > 1 ||
                                                may_be_out_of_time(call)) ||
         exempts(exemption::fence_raises, may_raise_too_long) ||
         exempts(exemption::slow_network, !p.is_quick()) ||
         exempts(exemption::overload, p.is_overloaded()) ||
         exempts(exemption::odd_options, !p.checks_operations());
}

// True if the name of one of the node's servers has led elsewhere, and that server has had no
// working connection since.
bool contract_checker::has_stale_name(const public_call& call, std::size_t key,
                                      const server& named) const {
  return std::ranges::any_of(host_.paths, [&](const path& over) {
    return over.to.first_vote() == named.first_vote() && over.misled_until >= 0 &&
           was_unreachable(call, key, over);
  });
}

const server& contract_checker::server_named(const std::string& node) const {
  return host_.paths.at(std::stoul(node.substr(node.find_first_of("0123456789")))).to;
}

// Returns the acquire or adoption of the lease on which `call` was made, or else `call` itself.
const public_call& contract_checker::origin_of(const public_call& call) const {
  const auto lease = leases_.find(call.token);
  return call.kind != call_kind::adopt && lease != leases_.end() ? *lease->second : call;
}

// Returns the earliest time at which a node can have given an answer that this call reports. That
// time can be before the call. A call on a lease may report the lease's earlier rounds, and an
// acquire in a local queue may report the answers to the acquire in front (W15).
real contract_checker::oldest_evidence(const public_call& call) const {
  const public_call& first = origin_of(call);
  if (first.kind != call_kind::acquire) return first.start;
  const nanoseconds pause = std::max(first.options.retry_max, first.options.spin_interval);
  return host_.run_time_before(first.start,
                               two_polls + 2 * (pause + options_.node_timeout).count());
}

bool contract_checker::is_true(const public_call& call, const failure& why) const {
  const votes& v = why.votes();
  const int spare = v.nodes - v.quorum;
  const bool acquires = call.kind == call_kind::acquire;
  switch (why.code()) {
    case errc::held_by_other:
      if (v.nodes == 0) {
        // A pause during the call keeps the acquire in front from renewing its evidence (W15).
        const real seen = host_.saw_holder_until.at(key_of_failure(call, why));
        return seen > oldest_evidence(call) ||
               run_.exempts(check::node_answer, exemption::paused_client,
                            seen > 0 && host_.resumes_at() > call.start);
      }
      return v.refused > spare || (v.refused > 0 && v.yes + v.refused >= v.quorum);
    case errc::no_quorum:
      // There may be no votes at all if the wait ends while the manager first connects. In a
      // renewal, refusals count as faults. They also count as faults in the acquire of a set,
      // because a set renews its resources before the grant (S2).
      return v.yes + v.refused + v.faults == 0 ||
             v.faults + (acquires && !call.is_set ? 0 : v.refused) > spare;
    case errc::bad_configuration:
      return std::ranges::count_if(why.nodes(), [](const node_answer& one) {
               return one.answer == answer::denied || one.answer == answer::duplicate;
             }) > spare;
    case errc::cancelled:
      return call.options.stop.stop_requested();
    case errc::shut_down:
      return managers_.size() > (acquires ? call.manager + 1 : 1);
    case errc::limit_reached:
      return options_.max_locks < options{}.max_locks;
    default:
      return true;  // timing/lease_rules.cc checks `lost`.
  }
}

bool contract_checker::is_true(const public_call& call, std::size_t key, const std::string& node,
                               answer said) const {
  // A node's name can stand for a whole Sentinel group or cluster, so the answer may be true of any
  // of its servers, including the witnesses.
  const server& named = server_named(node);
  return std::ranges::any_of(host_.paths, [&](const path& over) {
    return over.to.first_vote() == named.first_vote() && is_true(call, key, over, said);
  });
}

// Returns when the manager last had a failed or wrong lookup, a set-up that timed out, or a closed
// or hung connection, on this path. Returns -1 if it never had.
real contract_checker::last_failure(std::size_t manager_index, const path& over) const {
  // A connection is hung after this much silence (D5). The 1 % less allows for a fast client clock.
  const ns hung = std::max(options_.hung_timeout, options_.node_timeout).count() * 99 / 100;
  const ns set_up = options_.connect_timeout.count() * 99 / 100;
  real failed_at = std::min(over.misled_until, run_.now());
  // A name with the prefix "service." stands for a whole Sentinel group.
  for (const char* const prefix : {"", "service."}) {
    const auto found = host_.lookup_failed_at.find(prefix + endpoint_of(over.to.id, 0).host);
    if (found != host_.lookup_failed_at.end()) failed_at = std::max(failed_at, found->second);
  }
  for (const auto& one : over.links) {
    if (one->manager() != manager_index) continue;
    failed_at = std::max({failed_at, one->last_silent_for(hung), one->set_up_timed_out_at(set_up),
                          one->is_open() ? -1 : one->ended_at()});
  }
  return failed_at;
}

// True if the call's manager may have lacked a working connection on this path. That requires a
// failure, and no working connection since.
bool contract_checker::was_unreachable(const public_call& call, std::size_t key,
                                       const path& over) const {
  const public_call& first = origin_of(call);
  const real since = oldest_evidence(call);
  const node_list& listed = managers_[first.manager].nodes;
  const bool is_owner =
      !run_.profile.is_standalone() && std::ranges::any_of(listed, [&](core::node_id vote) {
        return layout_.master_of(key, vote) == over.to.id;
      });
  // After a witness has failed, its master stays unreachable until it has a working connection.
  real failed_at = last_failure(first.manager, over);
  for (const path& other : host_.paths) {
    if (is_owner && other.to.first_vote() == over.to.first_vote())
      failed_at = std::max(failed_at, last_failure(first.manager, other));
  }
  if (failed_at < 0) return false;
  // A paused client learns of a failure only when it resumes.
  if (host_.first_runs_from(failed_at) >= since) return true;
  // A cluster's master is also a witness, and its connection for that job carries no locks.
  const bool needs_locks = is_owner || std::ranges::any_of(over.links, &link::carries_locks);
  // A connection counts as working only once a connect_timeout has passed since its set-up. Until
  // then, the handshake may still be loading scripts.
  const auto working = std::ranges::count_if(over.links, [&](const auto& one) {
    return one->manager() == first.manager && one->is_open() &&
           one->carries_locks() == needs_locks && !one->is_setting_up() &&
           one->set_up_at() < host_.run_time_before(since, options_.connect_timeout.count());
  });
  // A standalone server that is listed twice has a connection for each entry.
  return working < (run_.profile.is_standalone() ? std::ranges::count(listed, over.to.id) : 1);
}

bool contract_checker::is_true(const public_call& call, std::size_t key, const path& over,
                               answer said) const {
  const fault_profile& p = run_.profile;
  const real since = oldest_evidence(call);
  switch (said) {
    case answer::refused:
    case answer::foreign:
      return over.to.was_taken_since(key, since);
    case answer::absent:
      // An acquire can find its key absent only when a set renews (S2) or a fence is raised (F2).
      return call.kind != call_kind::acquire || call.is_set || call.options.fenced;
    case answer::guarded:
      // Voters are guarded after a change of owner even if both options are off (V4, V5).
      return options_.restart_guard || options_.clock_guard || !p.is_standalone();
    case answer::duplicate:
      return p.has_duplicate_node();
    case answer::replica:
      return p.replica != 0 || p.changes_masters();
    case answer::denied:
      // A refused login is reported until a connection works.
      return over.user.denied_until > 0 &&
             (over.last_error >= since || was_unreachable(call, key, over));
    case answer::error:
      return over.last_error >= since;
    case answer::unreachable:
      return was_unreachable(call, key, over);
    case answer::timed_out:
    case answer::unsent:
      return false;  // Each such answer needs an exemption in excuses_timeout().
    case answer::yes:
      return true;  // invariant_checker compares the votes with the keys.
  }
  return false;
}

}  // namespace redlock::sim
