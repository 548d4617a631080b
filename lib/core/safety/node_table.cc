#include "core/safety/node_table.h"

#include <algorithm>
#include <utility>

namespace redlock::core {

node_table::node_table(const server_table& servers, std::size_t nodes)
    : servers_(&servers), known_{.connecting = node_set::first(nodes)} {
  for (server_id s = 0; s < nodes; ++s) nodes_.push_back({.next = {s}, .server = s});
}

node_table::effects node_table::update(const server_table::effects& of_servers,
                                       time_point now) noexcept {
  effects e;
  const node_availability before = std::exchange(known_, {});
  for (node_id n = 0; n < nodes_.size(); ++n) {
    node& one = nodes_[n];
    const bool has_moved = std::exchange(one.server, one.next.server) != one.next.server;
    const time_point guarded_until = one.status.until;
    classify(n, now);
    if (std::ranges::count(of_servers.stepped, one.server) > 0) e.stepped.insert(n);
    const bool is_new = has_moved || !(before.reachable() | before.hung).contains(n) ||
                        std::ranges::count(of_servers.connected, one.server) > 0;
    if (is_new && known_.up.contains(n)) e.connected.insert(n);
    if (has_moved || (known_.guarded.contains(n) && one.status.until != guarded_until)) {
      e.has_changed = true;
    }
  }
  e.has_changed = e.has_changed || known_ != before;
  return e;
}

// Works out the guard of node n, and adds the node to the sets of known_ that it belongs in.
void node_table::classify(node_id n, time_point now) noexcept {
  node& one = nodes_[n];
  const voter_guard* const owned = one.next.guard;
  const server_state state = servers_->state(one.server);
  one.status = servers_->guard_status(one.server);
  if (owned != nullptr) {
    one.status = owned->current(servers_->identity(one.server), one.status, now);
  }
  if (one.next.stamp != nullptr) one.status = one.next.stamp->extend(one.status);
  const bool is_connecting =
      owned != nullptr ? one.next.is_discovering : state == server_state::connecting;
  if (is_connecting) known_.connecting.insert(n);
  one.is_new = one.is_new && is_connecting;
  if (state == server_state::reconnecting) known_.reconnecting.insert(n);
  if (state == server_state::ready) {
    if (!is_connecting) known_.up.insert(n);
    // Check the guard even if the node counts as connecting, since its server may still reply to
    // earlier commands.
    //
    // The exception is a node in its first contact (`is_new`), which has had no commands. Its guard
    // only means that its owner and marker are still being checked. Marking that node as guarded
    // would void its vote, and fail an attempt that needs the node.
    if (one.status.until <= now || one.is_new) return;
    known_.guarded.insert(n);
    if (one.status.adoptions_until <= now) known_.unverified.insert(n);
  } else if (!is_connecting) {
    if (state == server_state::hung) known_.hung.insert(n);
    if (down_reason(n) == answer::denied) known_.denied.insert(n);
    if (down_reason(n) == answer::replica) known_.replica.insert(n);
    if (servers_->is_duplicate(one.server)) known_.duplicate.insert(n);
  }
}

time_point node_table::next_timer() const noexcept {
  time_point at = never;
  for (const node_id n : known_.up) {
    const node& one = nodes_[n];
    if (one.next.guard != nullptr && one.status.ownership != owner_guard::unconfirmed) {
      at = std::min(at, one.next.guard->owner().confirmed_until);
    }
    if (!known_.guarded.contains(n)) continue;
    const guard::status& status = one.status;
    at = std::min(at, known_.unverified.contains(n) ? status.until : status.adoptions_until);
  }
  return at;
}

}  // namespace redlock::core
