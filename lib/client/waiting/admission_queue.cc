#include "client/waiting/admission_queue.h"

#include <algorithm>
#include <span>

#include "client/locks/lock_session.h"

namespace redlock::client {

core::node_set admission_queue::voters() const noexcept {
  const core::node_availability& known = nodes_.table().known();
  return known.up - known.guarded;
}

// A2. Without a quorum of voters, an attempt fails at once, and tells the caller why.
bool admission_queue::has_room(core::lane in) const noexcept {
  const std::size_t retries = in == core::lane::retry ? open_retries_ : 0;
  std::size_t nodes = 0;
  std::size_t with_room = 0;
  for (const core::node_id n : voters()) {
    ++nodes;
    if (nodes_[n].commands().has_room(open_, retries) && ++with_room == settings_.quorum)
      return true;
  }
  return nodes < settings_.quorum;
}

core::admission_state admission_queue::state_for(const ticket& t, core::lane in) const noexcept {
  const bool is_next = is_empty(core::lane::urgent) && is_empty(in);
  return {.has_room = &t == admitted_ || (is_next && has_room(in)), .is_stalled = is_stalled_};
}

void admission_queue::on_queued(lock_session& s, ticket& t, core::lane in, core::time_point now) {
  if (t.stage_ != ticket::stage::queued) {
    on_idle(t, now);
    t.at_ = lane(in).insert(lane(in).end(), {&s, now});
    t.stage_ = ticket::stage::queued;
    ++queued_;
    status_.count([](metrics& m) { ++m.admission_queue; });
  } else if (in != t.lane_) {
    lane(in).splice(lane(in).end(), lane(t.lane_), t.at_);
  }
  t.lane_ = in;
}

void admission_queue::on_open(ticket& t, core::lane in, core::time_point now) noexcept {
  if (t.stage_ == ticket::stage::open) return;
  on_idle(t, now);
  t.stage_ = ticket::stage::open;
  t.lane_ = in;
  ++open_;
  if (in == core::lane::retry) ++open_retries_;
}

void admission_queue::on_idle(ticket& t, core::time_point now) noexcept {
  if (t.stage_ == ticket::stage::open) {
    --open_;
    if (t.lane_ == core::lane::retry) --open_retries_;
  } else if (t.stage_ == ticket::stage::queued) {
    status_.count([&](metrics& m) {
      --m.admission_queue;
      m.admission_delay.add(now - t.at_->since);
    });
    lane(t.lane_).erase(t.at_);
    --queued_;
  }
  t.stage_ = ticket::stage::idle;
}

// First attempts and retries take turns, so that neither can starve the other.
std::optional<core::lane> admission_queue::next_lane() const noexcept {
  using enum core::lane;
  if (queued_ == 0 || !has_room(first)) return {};
  if (!is_empty(urgent)) return urgent;
  const bool may_retry = !is_empty(retry) && has_room(retry);
  if (may_retry && (is_retry_next_ || is_empty(first))) return retry;
  return is_empty(first) ? std::nullopt : std::optional(first);
}

std::size_t admission_queue::admit(std::size_t most, core::time_point now) noexcept {
  std::size_t count = 0;
  for (; count < most; ++count) {
    const std::optional<core::lane> in = next_lane();
    if (!in) break;
    is_retry_next_ = in != core::lane::retry;
    lock_session& s = *lane(*in).front().session;
    admitted_ = &s.admission;
    s.on_admitted(now);
    admitted_ = nullptr;
  }
  return count;
}

// A3: when fewer than a quorum of the voters will have answered for one and a half node timeouts.
core::time_point admission_queue::stalls_at() const noexcept {
  std::array<core::time_point, nodes_max> all{};
  std::size_t count = 0;
  for (const core::node_id n : voters()) all[count++] = nodes_[n].commands().quiet_since();
  if (count < settings_.quorum) return core::never;
  const std::span quiet_since(all.data(), count);
  std::ranges::sort(quiet_since, std::ranges::greater{});
  const core::time_point since = quiet_since[settings_.quorum - 1];
  return since == core::never ? since : since + settings_.node_timeout * 3 / 2;
}

bool admission_queue::on_iteration_end(core::time_point now) noexcept {
  if (queued_ == 0 && !is_stalled_) return false;
  const core::time_point at = stalls_at();
  if (at > now) is_stalled_ = false;
  if (!is_stalled_) scheduler_.set_timeout(*this, at);
  return next_lane().has_value();
}

void admission_queue::on_time(core::time_point now) noexcept {
  if (queued_ == 0 || stalls_at() > scheduler_.timeouts().now()) return;
  is_stalled_ = true;
  handler_.on_stalled(now);
}

}  // namespace redlock::client
