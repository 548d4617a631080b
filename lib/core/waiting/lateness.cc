#include "core/waiting/lateness.h"

#include <algorithm>

namespace redlock::core {
namespace {

// An attempt that had to queue needs this many round trips. The half allows for their variation.
constexpr double usual_round_trips = 1.5;
// A woken waiter's margin is smaller, since it fails waiters that would just have been served.
constexpr double woken_round_trips = 1.25;

// Each later resource takes an attempt, and the earlier ones a renewal, which also sets the fence.
// One more round trip allows for a join.
double round_trips_after(const set_progress& set) noexcept {
  if (set.resources_after != 0) return static_cast<double>(set.resources_after) + 2;
  return set.is_fenced ? 1 : 0;
}

// Once a resource of a set has been attempted, the others need no margin, or each set might be
// admitted only in part.
double round_trips_needed(const lateness_facts& f) noexcept {
  const double attempt = f.set.has_begun ? 1 : usual_round_trips;
  return attempt + (f.joins_first ? usual_round_trips : f.margin) + round_trips_after(f.set);
}

// If too few nodes can vote, the attempt needs no time: it fails at once, and tells why. Replies
// that took longer than a whole timeout come from a stall, and say nothing about the next round.
bool has_time_for_attempt(const lateness_facts& f) noexcept {
  if (f.now >= f.limit.end) return false;
  const double round_trips = round_trips_needed(f);
  std::size_t in_time = 0;
  for (const node_id n : f.eligible) {
    const nanoseconds took = f.nodes[n].recent;
    if (took * round_trips < f.limit.end - f.now || took >= f.config.effective_timeout()) ++in_time;
  }
  return in_time >= f.config.quorum || f.eligible.size() < f.config.quorum;
}

// Returns the nodes that are silent or slow, as far as an acquire of this length can tell.
node_set late_nodes(const lateness_facts& f) noexcept {
  const nanoseconds length = f.limit.end - f.limit.start;
  // Slow nodes fill the admission queue too. The manager's own load delays a reply by at most a
  // quarter of a node timeout (A2).
  const nanoseconds own_delay = f.is_overloaded ? f.config.node_timeout / 4 : nanoseconds{0};
  node_set late;
  for (const node_id n : f.eligible) {
    const node_pace& pace = f.nodes[n];
    const bool is_unusual = pace.silence > pace.recent * usual_round_trips;
    const bool is_silent =
        pace.silence >= pace.suspicion || (is_unusual && pace.silence >= length / 2);
    if (is_silent || pace.last >= std::max(length, own_delay)) late.insert(n);
  }
  return late;
}

ballot with_timeouts(ballot votes, node_set late) noexcept {
  for (const node_id n : late) votes.cast(n, vote::fault, answer::timed_out);
  return votes;
}

// Weighs the evidence for an acquire without a result: an outage, a holder, overload.
lateness weigh_evidence(const lateness_facts& f) noexcept {
  const ballot votes = with_timeouts(f.votes, late_nodes(f));
  if (votes.faults().size() + votes.quorum() > votes.nodes()) return {late_cause::outage, votes};
  if (f.acquires && !votes.no().empty() && votes.has_quorum_of_replies())
    return {late_cause::refusal, votes};
  if (f.acquires && f.is_behind_holder) return {late_cause::others_first, votes};
  const ballot all = with_timeouts(votes, f.owing);
  if (!f.is_overloaded && all.result() == verdict::lost) return {late_cause::outage, all};
  return {late_cause::overload, votes};
}

}  // namespace

// An attempt that the limit cuts short says nothing, so an earlier result stands. A set's earlier
// failure yields only to a holder of the resource that the set now waits for.
lateness judge_lateness(const lateness_facts& f) noexcept {
  if (!f.must_end && has_time_for_attempt(f)) return {late_cause::none, f.votes};
  const bool is_held_here = f.acquires && f.is_held_here;
  if (f.last_result && (!is_held_here || f.last_result == errc::held_by_other))
    return {late_cause::last_result, f.votes};
  if (is_held_here) return {late_cause::own_lease, f.votes};
  const lateness found = weigh_evidence(f);
  const bool is_held =
      found.cause == late_cause::refusal || found.cause == late_cause::others_first;
  return f.set.has_setback && !is_held ? lateness{late_cause::setback, f.votes} : found;
}

// A wake-up that the lead sends before it gets the leave must still allow for a grant in time.
leave_plan plan_leave(const leave_facts& f) noexcept {
  const time_point end = std::min(f.wait_end, f.limit_end);
  if (end == never || f.to_quorum == nanoseconds{0}) return {};
  const auto needed = std::chrono::duration_cast<nanoseconds>(
      f.to_quorum * (woken_round_trips + round_trips_after(f.set)));
  return {.at = end - needed - f.to_lead, .may_give_up = f.limit_end - needed <= end};
}

bool lets_newer_go_first(const wait_span& oldest, const wait_span& newest,
                         time_point now) noexcept {
  return oldest.is_half_over(now) && oldest.end - now < (newest.end - now) / 2;
}

}  // namespace redlock::core
