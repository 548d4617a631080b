// Entries come with the first session and go with the last.

#include "client/locks/key_table.h"

#include <algorithm>

#include "client/locks/lock_session.h"

namespace redlock::client {
namespace {

constexpr std::size_t others_max = 1024;

}  // namespace

key_table::entry& key_table::open(std::string key) {
  const auto [found, fresh] = all_.try_emplace(std::move(key));
  if (fresh) found->second.key = &found->first;
  ++found->second.sessions;
  return found->second;
}

void key_table::close(entry& e) noexcept {
  --e.sessions;
  forget_if_unused(e);
}

void key_table::forget_if_unused(const entry& e) noexcept {
  if (e.sessions == 0 && !e.changed) all_.erase(all_.find(*e.key));
}

lock_session* key_table::called_by(const protocol::call_message& m) const {
  const auto found = all_.find(std::string(m.key));
  if (found == all_.end()) return nullptr;
  const entry& e = found->second;
  for (core::local_queue::place* const one : e.queues.waiters()) {
    auto* const waiter = static_cast<lock_session*>(one);
    if (waiter != nullptr && waiter->is_called(m)) return waiter;
  }
  for (auto [one, end] = apart_.equal_range(&e); one != end; ++one) {
    if (one->second->is_called(m)) return one->second;
  }
  return nullptr;
}

void key_table::note_others(const std::string& key, core::node_set at) {
  if (at.empty()) {
    if (!others_.empty()) others_.erase(key);
    return;
  }
  if (others_.size() >= others_max) others_.erase(others_.begin());  // any: it is but a guess
  others_[key] = at;
}

core::node_set key_table::others_at(const std::string& key) const {
  if (others_.empty()) return {};
  const auto found = others_.find(key);
  return found == others_.end() ? core::node_set{} : found->second;
}

void key_table::leave(entry& e, const lock_session& t) {
  if (!apart_.empty()) {
    const auto [first, end] = apart_.equal_range(&e);
    const auto its = std::find_if(first, end, [&](const auto& one) { return one.second == &t; });
    if (its != end) apart_.erase(its);
  }
  on_left(e);
}

void key_table::on_left(entry& e) {
  if (!std::exchange(e.changed, true)) changed_.push_back(&e);
}

void key_table::admit(scheduler& loop, core::time_point now) noexcept {
  while (!changed_.empty()) {
    entry& e = *changed_.back();
    changed_.pop_back();
    e.changed = false;
    if (const core::local_queue::turn turn = e.queues.next(); turn.of != nullptr) {
      if (e.queues.is_due()) on_left(e);  // another local_queue moves, too
      const auto pause = turn.late ? core::soon(loop.jitter()) : core::nanoseconds{0};
      static_cast<lock_session*>(turn.of)->admit(now + pause, now);
    } else if (e.queues.is_empty()) {
      e.queues = {};
      forget_if_unused(e);
    }
  }
}

}  // namespace redlock::client
