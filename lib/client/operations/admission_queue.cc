#include "client/operations/admission_queue.h"

#include <algorithm>
#include <span>

#include "client/operations/lock_session.h"

namespace redlock::client {

// True if a quorum of the connections have room to send a new attempt at once (A2). It is also true
// if too few nodes can vote, so that the attempt fails at once and tells the caller why.
bool admission_queue::has_room(core::priority in, core::lane_id lane) const noexcept {
  const lane_nodes& nodes = nodes_.lane(lane);
  const std::size_t retries = in == core::priority::retry ? open_retries_ : 0;
  std::size_t eligible = 0;
  std::size_t with_room = 0;
  for (const core::node_id n : nodes.eligible()) {
    ++eligible;
    // A cluster's master gets only the attempts for its own hash slots, so count only that share of
    // the open attempts against its send window.
    const std::size_t share = nodes.tag(n).empty() ? core::lane_count : nodes[n].voters().size();
    const auto part = [share](std::size_t all) { return all * share / core::lane_count; };
    if (nodes[n].commands().has_room(part(open_), part(retries)) && ++with_room == settings_.quorum)
      return true;
  }
  return eligible < settings_.quorum;
}

bool admission_queue::is_ready(core::priority in) const noexcept {
  return !is_empty(in) &&
         has_room(in, waiting_[static_cast<std::size_t>(in)].front().session->lane());
}

void admission_queue::prepare(ticket& t, core::lock_operation& op,
                              core::lane_id lane) const noexcept {
  const core::priority in = t.next_ = op.scheduler().next_priority();
  const bool is_next = is_empty(core::priority::urgent) && is_empty(in);
  // is_stalled_ may be outdated, since a node may have answered or connected earlier in this
  // iteration. So check that the lane is still stalled.
  const bool is_stalled = is_stalled_[lane] && stalls_at(lane) <= loop_.now();
  op.set_admission({&t == admitted_ || (is_next && has_room(in, lane)), is_stalled});
}

void admission_queue::update(ticket& t, const core::lock_operation& op, lock_session& s,
                             core::time_point now) {
  if (op.scheduler().awaits_admission()) return enqueue(s, t, op.scheduler().next_priority(), now);
  if (!op.has_open_attempt()) return leave(t, now);
  if (t.stage_ == ticket::stage::open) return;
  leave(t, now);
  t.stage_ = ticket::stage::open;
  t.priority_ = t.next_;
  ++open_;
  if (t.priority_ == core::priority::retry) ++open_retries_;
}

void admission_queue::enqueue(lock_session& s, ticket& t, core::priority in, core::time_point now) {
  if (t.stage_ != ticket::stage::queued) {
    leave(t, now);
    t.at_ = waiting(in).insert(waiting(in).end(), {&s, now});
    t.stage_ = ticket::stage::queued;
    ++queued_;
    status_.count([](metrics& m) { ++m.admission_queue; });
  } else if (in != t.priority_) {
    waiting(in).splice(waiting(in).end(), waiting(t.priority_), t.at_);
  }
  t.priority_ = in;
}

void admission_queue::leave(ticket& t, core::time_point now) noexcept {
  if (t.stage_ == ticket::stage::open) {
    --open_;
    if (t.priority_ == core::priority::retry) --open_retries_;
  } else if (t.stage_ == ticket::stage::queued) {
    status_.count([&](metrics& m) {
      --m.admission_queue;
      m.admission_delay.add(now - t.at_->since);
    });
    waiting(t.priority_).erase(t.at_);
    --queued_;
  }
  t.stage_ = ticket::stage::idle;
}

// Urgent attempts go first. First attempts and retries then alternate, so that neither starves the
// other.
std::optional<core::priority> admission_queue::next_priority() const noexcept {
  using enum core::priority;
  if (queued_ == 0) return {};
  if (!is_empty(urgent)) return is_ready(urgent) ? std::optional(urgent) : std::nullopt;
  const bool may_start = is_ready(first);
  if ((is_retry_next_ || !may_start) && is_ready(retry)) return retry;
  return may_start ? std::optional(first) : std::nullopt;
}

std::size_t admission_queue::admit(std::size_t most, core::time_point now) noexcept {
  std::size_t count = 0;
  for (; count < most; ++count) {
    const std::optional<core::priority> in = next_priority();
    if (!in) break;
    is_retry_next_ = in != core::priority::retry;
    lock_session& s = *waiting(*in).front().session;
    admitted_ = &s.admission;
    s.on_admitted(now);
    admitted_ = nullptr;
  }
  return count;
}

// Returns the time at which the lane will stall if no more replies arrive. A lane is stalled while
// fewer than a quorum of its nodes have answered in the last 1.5 node timeouts (A3).
core::time_point admission_queue::stalls_at(core::lane_id lane) const noexcept {
  const lane_nodes& nodes = nodes_.lane(lane);
  std::array<core::time_point, nodes_max> all{};
  std::size_t count = 0;
  for (const core::node_id n : nodes.eligible()) all[count++] = nodes[n].commands().silent_since();
  if (count < settings_.quorum) return core::never;
  const std::span silent_since(all.data(), count);
  std::ranges::sort(silent_since, std::ranges::greater{});
  const core::time_point since = silent_since[settings_.quorum - 1];
  return since == core::never ? since : since + settings_.node_timeout * 3 / 2;
}

bool admission_queue::on_iteration_end(core::time_point now) noexcept {
  if (queued_ == 0 && is_stalled_.none()) return false;
  core::time_point next = core::never;
  for (core::lane_id lane = 0; lane < nodes_.lane_count(); ++lane) {
    const core::time_point at = stalls_at(lane);
    if (at > now) is_stalled_[lane] = false;
    if (!is_stalled_[lane]) next = std::min(next, at);
  }
  if (queued_ > 0) loop_.set_timeout(*this, next);
  return next_priority().has_value();
}

void admission_queue::on_time(core::time_point now) noexcept {
  if (queued_ == 0) return;
  const auto before = is_stalled_;
  for (core::lane_id lane = 0; lane < nodes_.lane_count(); ++lane) {
    if (stalls_at(lane) <= loop_.timeouts().now()) is_stalled_[lane] = true;
  }
  if (is_stalled_ != before) listener_.on_stalled(now);
}

}  // namespace redlock::client
