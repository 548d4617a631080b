#include "client/operations/vote_report.h"

#include <algorithm>

#include "client/operations/session.h"
#include "client/option_name.h"
#include "protocol/stored_format.h"
#include "util/text.h"

namespace redlock::client {
namespace {

std::string why_too_slow(const core::lock_operation& op, core::time_point now) {
  if (op.lock().exceeded_attempt_limit()) {
    return "no attempt won a quorum within the limit of " + util::in_ms(op.config().attempt_limit);
  }
  return "it took " + util::in_ms(now - op.attempt_start()) + ", of a ttl of " +
         util::in_ms(op.config().ttl);
}

// True if the operation presumes that the lock is held, but has no refusal from the nodes to show
// for it. This happens if it made no attempt, or if its early attempt failed for a reason other
// than a refusal (W15).
bool lacks_refusal(const core::lock_operation& op) {
  if (op.attempt() == 0) return true;
  const core::ballot b = op.votes();
  const bool was_refused =
      op.lock().context().blocks_quorum(b.no()) || (!b.no().empty() && b.has_quorum_of_replies());
  return op.scheduler().log().presumes_holder() && !was_refused;
}

// Adds a fault for each node without a vote that could not vote on an attempt now, or is `late`.
core::ballot with_faults(core::ballot b, const lane_nodes& lane, core::node_set late) {
  for (const core::node_id n : b.pending()) {
    if (lane.view().connecting.contains(n)) {
      b.cast(n, core::vote::fault, answer::unsent);
    } else if (!lane.view().up.contains(n)) {
      b.cast(n, core::vote::fault, lane.table().down_reason(n));
    } else if (lane.view().guarded.contains(n)) {
      b.cast(n, core::vote::fault, answer::guarded);
    } else if (late.contains(n)) {
      b.cast(n, core::vote::fault, answer::timed_out);
    }
  }
  return b;
}

// Explains the failure of an operation that gave up before it made an attempt: in a queue (A3,
// W15), or while the nodes were still connecting (G4).
core::ballot faults_without_attempt(const core::lock_config& config, const lane_nodes& lane,
                                    core::time_point now) {
  const core::node_set silent = lane.view().up - lane.answering(now - config.node_timeout);
  return with_faults({config.nodes, config.quorum}, lane, silent);
}

redlock::votes counts_of(const core::ballot& b) noexcept {
  return {.nodes = static_cast<std::uint8_t>(b.nodes()),
          .quorum = static_cast<std::uint8_t>(b.quorum()),
          .yes = static_cast<std::uint8_t>(b.yes().size()),
          .refused = static_cast<std::uint8_t>(b.no().size()),
          .faults = static_cast<std::uint8_t>(b.faults().size())};
}

std::string name_of(const core::time_limit& limit) {
  return detail::bare_option("give_up_after").text() + " (" + util::in_ms(limit.end - limit.start) +
         ")";
}

// Sets the text and the cause of a guarded node's answer. A node can have two reasons for its
// guard. The reason that concerns a voter's owner (`ownership`) is more exact, so it is preferred.
void name_guard(node_answer& one, const core::guard::status& guard,
                const protocol::trouble& behind) {
  one.cause = {behind.kind, behind.scope};
  if (guard.ownership != owner_guard::none) {
    one.cause.ownership = guard.ownership;
    one.text = to_string(guard.ownership);
  } else {
    one.cause.no_vote = guard.reason;
    one.text = to_string(guard.reason);
  }
  one.cause.has_remark = !behind.evidence.empty();
  if (one.cause.has_remark) one.text += "; " + behind.evidence;
}

// Returns what is known against the nodes whose answers the outcome did not wait for.
std::string troubles_of_rest(const core::ballot& b, const lane_nodes& lane,
                             const std::vector<node_answer>& listed) {
  std::string text;
  for (const core::node_id n : b.pending()) {
    const protocol::trouble t = lane[n].troubles().worst();
    if (t.scope > trouble_scope::grants) continue;
    const bool is_told = std::ranges::any_of(listed, [&t](const node_answer& a) {
      return t.kind == node_trouble::unknown ? a.text == t.evidence : a.cause.trouble == t.kind;
    });
    text += text.empty() ? "" : "; ";
    text += lane[n].name() + " fails too" + (is_told ? "" : ": " + t.evidence);
  }
  return text;
}

}  // namespace

// A round trip within the limit was measured before the silence, and says nothing about it.
std::string timeout_text(const detail::answer_cause& cause) {
  const detail::reply_limit limit = cause.limit.value_or(detail::reply_limit{});
  const bool is_slow = cause.round_trip > limit.effective;
  if (limit.ends_early && !is_slow) return "no reply in time";
  return "no reply within " + util::in_ms(limit.effective) +
         (is_slow ? ", and earlier replies took " + util::in_ms(cause.round_trip) : "");
}

failure behind_own_manager() {
  return {errc::held_by_other,
          "another acquire of this lock_manager holds it or is ahead in the queue"};
}

failure behind_other_clients() {
  return {errc::held_by_other, "another client holds it or is ahead in the queue"};
}

failure too_slow_for(const core::time_limit& limit) {
  return {errc::too_slow,
          "it waited behind other acquires of this lock_manager for most of " + name_of(limit)};
}

// A fenced attempt that has won still waits for the nodes to raise their counters (F2).
core::ballot votes_so_far(const core::lock_operation& op, const lane_nodes& lane) {
  const core::ballot& cast = op.lock().round().votes();
  const bool counts = op.has_open_attempt() && cast.result() == core::verdict::pending;
  return counts ? with_faults(cast, lane, {}) : votes_so_far(op.config(), lane);
}

core::ballot votes_so_far(const core::lease_config& config, const lane_nodes& lane) {
  return with_faults({config.nodes, config.quorum}, lane, {});
}

void vote_report::remember(const core::command& c, const protocol::node_reply& r) {
  if (r.answer == answer::yes || c.what == core::verb::join || c.what == core::verb::leave) return;
  // The reply to a rollback must not overwrite the reason why the attempt failed.
  if (c.what == core::verb::release && r.text.empty()) return;
  if (said_ == nullptr) said_ = std::make_unique<std::vector<remark>>();
  std::erase_if(*said_, [&](const remark& m) { return m.node == c.node && m.answer == r.answer; });
  said_->push_back(
      {std::string(r.text), r.key_left, c.node, r.answer, std::string(r.permit_holder)});
}

const vote_report::remark* vote_report::find(core::node_id n, answer a) const {
  if (said_ == nullptr) return nullptr;
  // A campaign counts a denial as an error (D8).
  const auto last = std::find_if(said_->rbegin(), said_->rend(), [n, a](const remark& m) {
    return m.node == n && (m.answer == a || (a == answer::error && m.answer == answer::denied));
  });
  return last == said_->rend() ? nullptr : &*last;
}

bool vote_report::names_any(const lost_leases& lost, const core::ballot& b) const {
  if (lost.empty()) return false;
  for (const core::node_id n : b.no()) {
    const remark* const said = find(n, b.said(n));
    if (said == nullptr) continue;
    const auto token =
        protocol::parse_token(said->permit_holder.empty() ? said->text : said->permit_holder);
    if (token && lost.contains(token->base)) return true;
  }
  return false;
}

std::vector<node_answer> vote_report::answers(errc code, const core::ballot& b,
                                              const core::lock_operation& op,
                                              const lane_nodes& lane, core::time_point now,
                                              std::string& detail) const {
  const bool was_held = op.valid_until() != core::time_point{};
  const bool adopts = op.lock().purpose() == core::lock_purpose::adopt;
  std::vector<node_answer> nodes;
  for (const core::node_id n : b.yes() | b.no() | b.faults()) {
    const answer a = b.said(n);
    nodes.push_back({.node = lane[n].name(), .answer = a});
    node_answer& one = nodes.back();
    if (const remark* const said = find(n, a)) {
      one.text = said->text;
      one.left = said->key_left;
    }
    if (a == answer::guarded && lane.view().connecting.contains(n)) {
      // After a pause of the client, a master counts as guarded until its witnesses have replied.
      one.text = "not checked yet";
    } else if (a == answer::guarded) {
      const core::guard::status guard = lane.table().guard_status(n);
      name_guard(one, guard, lane.explain_guard(n));
      one.cause.had_quorum = lane.had_quorum();
      const core::time_point until = was_held ? guard.renewals.until
                                     : adopts ? guard.adoptions_until
                                              : guard.until;
      if (until != core::never) one.left = std::max(core::nanoseconds{0}, until - now);
      const bool renews = op.where() == core::lock_operation::state::held;
      if (code == errc::no_quorum && until != core::never && (renews || (adopts && !was_held))) {
        detail = guard.ownership == owner_guard::new_owner && renews
                     ? "a new master has no vote on renewals for its first 8 s"
                 : renews ? "a guarded node has no vote on renewals for its first 5 s"
                          : "a guarded node cannot confirm a token that was handed over";
      }
    } else if (a == answer::absent || a == answer::foreign) {
      if (a == answer::absent && lane.view().guarded.contains(n))
        name_guard(one, lane.table().guard_status(n), {});
      one.cause.is_for_token = !was_held;
    } else if (core::vote_of(a) == core::vote::fault) {
      one = lane[n].explain(a, one.text, op.config().effective_timeout());
      if (op.config().fenced && lane[n].is_up() && protocol::denies_key(one.text))
        detail = "fenced locks and elections also need the keys " + protocol::fence_key("*");
      if (one.cause.limit) {
        // A suspected node times out early (A6).
        one.cause.limit->ends_early =
            lane[n].is_up() && b.has_quorum_of_replies() &&
            lane[n].commands().suspicion_time() < op.config().effective_timeout();
        one.text = timeout_text(one.cause);
      }
    }
  }
  return nodes;
}

failure vote_report::explain_limit(errc code, const core::ballot& b, const core::time_limit& limit,
                                   const core::lock_operation& op, const lane_nodes& lane,
                                   core::time_point now) const {
  std::string detail;
  std::vector<node_answer> nodes = answers(code, b, op, lane, now, detail);
  // These nodes had less time than a node timeout.
  for (node_answer& one : nodes) {
    if (!one.cause.limit) continue;
    one.text = "no reply before " + name_of(limit) + " had passed";
    if (one.cause.round_trip >= limit.end - limit.start)
      one.text += ", and earlier replies took " + util::in_ms(one.cause.round_trip);
    one.cause = {.trouble = node_trouble::silent};
  }
  return {code, counts_of(b), std::move(nodes), std::move(detail)};
}

failure vote_report::explain(errc code, const core::lock_operation& op, const lane_nodes& lane,
                             const lost_leases& lost, core::time_point now) const {
  if (code == errc::held_by_other && lacks_refusal(op)) return behind_own_manager();
  const bool was_held = op.valid_until() != core::time_point{};
  const bool is_outage = code == errc::no_quorum && !was_held;
  const bool was_stalled =
      is_outage && op.scheduler().log().basis() != core::attempt_log::evidence::votes;
  const bool has_no_votes = was_stalled || (is_outage && op.attempt() == 0);
  const core::ballot b = has_no_votes ? faults_without_attempt(op.config(), lane, now) : op.votes();
  std::string detail;
  std::vector<node_answer> nodes = answers(code, b, op, lane, now, detail);
  if (code == errc::no_quorum && detail.empty()) detail = troubles_of_rest(b, lane, nodes);
  for (const core::node_id n : b.no()) {
    if (code == errc::held_by_other &&
        lane[n].troubles().kind_of(trouble_scope::releases) == node_trouble::permission)
      detail =
          "this client's releases are denied, so its locks last their whole TTL: complete the "
          "user's ACL";
  }
  if (was_stalled) detail = "it was queued behind other acquires";
  if ((code == errc::held_by_other || code == errc::no_quorum) && names_any(lost, b)) {
    detail = "a lost lease of this lock_manager still keeps its keys: release or destroy it first";
  }
  if (code == errc::too_slow && !was_held) detail = why_too_slow(op, now);
  if (code == errc::lost && was_held && now >= op.valid_until()) detail = ran_out;
  return {code, counts_of(b), std::move(nodes), std::move(detail)};
}

}  // namespace redlock::client
