#include "client/operations/queue_inspection.h"

#include <algorithm>
#include <map>

namespace redlock::client {

void queue_inspection::ask(core::node_id n, core::time_point now) {
  queues_.resize(pool_.lane(lane_).size());
  pending_.insert(n);
  send(n, 0, now);
}

void queue_inspection::send(core::node_id n, core::round_id round, core::time_point now) {
  ++queues_[n].unsettled;
  pool_.send_inspect(lane_, *this, {.node = n, .queue = core::queueing::look, .round = round}, now);
}

const protocol::call_words& queue_inspection::on_write(const core::command& c,
                                                       core::time_point /*now*/) noexcept {
  std::string name;
  protocol::assign_tagged(name, key_, prefix_size_, pool_.lane(lane_).tag(c.node));
  name.insert(0, "redlock-queue:");
  question_.bytes.clear();
  c.round == 0
      ? protocol::append_command(question_.bytes, {"LLEN", name})
      : protocol::append_command(question_.bytes, {"LINDEX", name, std::to_string(c.round - 1)});
  return question_;
}

void queue_inspection::on_settled(const core::command& c, const protocol::node_reply& r,
                                  core::time_point now) noexcept {
  queue& q = queues_[c.node];
  if (r.answer == answer::yes && c.round == 0) {
    q.length = r.waiting;
    const bool may_ask = !is_stopped_ && pool_.lane(lane_).view().up.contains(c.node);
    const std::size_t count = may_ask ? std::min(*q.length, waiters_seen_max) : 0;
    for (core::round_id round = 1; round <= count; ++round) send(c.node, round, now);
  } else if (r.answer == answer::yes) {
    if (auto entry = protocol::parse_queue_entry(r.text)) q.entries.push_back(*std::move(entry));
  }
  if (--q.unsettled > 0) return;
  pending_.erase(c.node);
  handler_.on_queue_read();
}

// A manager can have several entries: for each kind of lock, for each permit, and on a second node
// (W10). Entries that were not read may repeat those of another node, so only one node's count.
void queue_inspection::report(lock_status& to, core::time_point now) {
  const auto nodes_time = std::chrono::floor<core::milliseconds>(
      std::chrono::microseconds{static_cast<std::int64_t>(pool_.median_time(now))});
  std::map<std::string_view, std::size_t> index_of;  // in to.waiters, by manager
  std::optional<std::size_t> unread;
  for (const queue& q : queues_) {
    if (!q.length) continue;
    unread = std::max(unread.value_or(0), *q.length - q.entries.size());
    for (const protocol::queue_entry& e : q.entries) {
      lock_waiter one{.client = e.client_name, .shared = e.is_shared, .permits = e.permits};
      if (e.since) one.waited = std::max(nodes_time - *e.since, core::milliseconds{0});
      const auto [known, is_new] = index_of.try_emplace(e.manager, to.waiters.size());
      if (is_new) {
        to.waiters.push_back(std::move(one));
      } else if (one.waited > to.waiters[known->second].waited) {
        to.waiters[known->second] = std::move(one);
      }
    }
  }
  if (unread) to.waiting = to.waiters.size() + *unread;
}

}  // namespace redlock::client
