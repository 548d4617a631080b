// What follows for a claim when nodes come and go, and when a clock steps.

#include <algorithm>
#include <utility>

#include "core/claim.h"

namespace redlock::core {

void claim::on_reach(const reach& nodes, time_point now, outbox& out) noexcept {
  const bool new_lead = nodes.lead != reach_.lead;
  see(nodes);
  reach_.lead = nodes.lead;
  if (!may_reach_quorum()) {
    starved_ = true;
  } else if (std::exchange(starved_, false)) {
    on_nodes_back(now);
  }
  wake_debts(now, out);
  advance(now, out);
  if (new_lead) others_.on_lead_changed(is_between_tries(), scene(now, out), pause_left());
  refill(now, out);  // a node that the last success missed, for want of a connection (N2)
}

void claim::see(const reach& nodes) noexcept {
  keys_.on_up(nodes.up - reach_.up);  // who is back
  const std::optional<node_id> lead = reach_.lead;
  reach_ = nodes;
  reach_.lead = lead;
  for (const node_id n : reach_.duplicate) keys_.doubt(n);  // it counts under another (D1)
}

claim::interest claim::listens_for() const noexcept {
  const bool waits = state_ == state::queued || state_ == state::contacting ||
                     state_ == state::acquiring || state_ == state::adopting ||
                     state_ == state::pausing;
  if (waits) return interest::nodes_and_lead;
  // A node that is up is asked when it answers, or by the clock.
  const node_set missed =
      state_ == state::held ? keys_.owing() | keys_.refill_due() : keys_.owing();
  const bool misses_some = !(missed - reach_.up).empty();
  const bool lacks_nodes = state_ == state::held && (starved_ || !refills_.missing().empty());
  return misses_some || lacks_nodes ? interest::nodes : interest::none;
}

void claim::on_reconnected(node_id n) noexcept {
  if (state_ == state::held) refills_.on_reconnected(n);
}

// Soon, whatever the pause was; but not all claims at the same moment.
void claim::on_nodes_back(time_point now) noexcept {
  if (state_ == state::pausing) {
    retry_at_ = std::min(retry_at_, now + soon(random_()));
  } else if (state_ == state::held && terms_->renew_every > nanoseconds{0} && !expiring_) {
    const nanoseconds span = std::max<nanoseconds>((signal_at() - now) / 8, milliseconds{1});
    const time_point at = now + between(nanoseconds{1}, span, random_());
    if (!round_.is_open()) renew_at_ = std::min(renew_at_, at);
    if (told_late_) round_.deadline = std::min(round_.deadline, at);
  }
}

void claim::on_step(node_id n, time_point now, outbox& out) noexcept {
  check(n < terms_->nodes);
  if (state_ != state::releasing && state_ != state::ended) {  // "deleted" is final
    round_.votes.retract(n, answer::guarded);
    keys_.doubt(n);
    if (state_ == state::held && nodes_held() < terms_->quorum) lose(now, out);
  }
  on_wake(now, out);
}

// D3, D4: no acquire vote of theirs counts, neither one already given nor one on its way.
void claim::void_guarded_votes() noexcept {
  for (const node_id n : reach_.guarded) {
    round_.votes.retract(n, answer::guarded);
    round_.votes.cast(n, vote::fault, answer::guarded);
  }
}

// Whether an attempt could be granted, or a renewal confirmed.
bool claim::may_reach_quorum() const noexcept {
  const node_set able = state_ == state::held ? reach_.up : reach_.up - reach_.guarded;
  return able.size() >= terms_->quorum;
}

}  // namespace redlock::core
