#include "client/operations/session_table.h"

#include <algorithm>

namespace redlock::client {

session_table::session_table(scheduler& loop, const settings& config, node_pool& nodes,
                             status_cache& status, operation_tracer* tracer)
    : max_locks_(config.max_locks),
      slice_(config.limits.slice),
      services_{.loop = loop,
                .nodes = nodes,
                .status = status,
                .registry = *this,
                .tracer = tracer,
                .encoder = {config.client_name, nodes.channel(), config.key_prefix.size()},
                .admission = {loop, config, nodes, status, *this}},
      node_watchers_(slice_),
      lead_watchers_(slice_) {}

lock_session* session_table::open(const core::lock_config& t, const core::operation_id& id,
                                  std::string key, std::string token,
                                  std::shared_ptr<lock_observer> its_observer, std::string name) {
  core::check(!is_closing_);
  if (!has_place()) return nullptr;
  ++active_;
  auto config = services_.config.shared(t, key);
  return &sessions_.add(std::make_unique<lock_session>(services_, std::move(config), id,
                                                       std::move(key), std::move(token),
                                                       std::move(its_observer), std::move(name)));
}

failure session_table::too_many() {
  return {errc::limit_reached, "options::max_locks operations and leases at once"};
}

void session_table::watch_nodes(lock_session& s, core::lock_operation::interest in) noexcept {
  switch (in) {
    case core::lock_operation::interest::none:
      return watchers::leave(s);
    case core::lock_operation::interest::nodes:
      return node_watchers_.enter(s);
    case core::lock_operation::interest::nodes_and_lead:
      return lead_watchers_.enter(s);
  }
}

void session_table::on_ended(lock_session& s) noexcept {
  // The memory of unconfirmed releases is bounded (R2).
  if (sessions_.size() - active_ > max_locks_) s.forget_releases();
}

void session_table::on_nodes_changed(std::span<const core::node_table::effects> by_lane,
                                     core::time_point now) noexcept {
  const auto concerns_all = [](const core::node_table::effects& e) {
    return !(e.stepped | e.connected).empty();
  };
  if (std::ranges::any_of(by_lane, concerns_all)) {
    sessions_.for_each([&](lock_session& s) {
      for (const core::node_id n : by_lane[s.lane()].stepped) s.on_clock_step(n, now);
      for (const core::node_id n : by_lane[s.lane()].connected) s.on_reconnected(n);
    });
  }
  on_queues_changed(now);
  node_watchers_.mark_all();
  node_watchers_.tell_some(now);
}

void session_table::on_queues_changed(core::time_point now) noexcept {
  lead_watchers_.mark_all();
  lead_watchers_.tell_some(now);
}

// A waiter that has gone also leaves the node's queue, which then wakes the next one.
void session_table::on_wakeup(core::node_id from, const protocol::call_message& m,
                              core::time_point now) noexcept {
  if (lock_session* const waiter = services_.keys.called_by(m)) waiter->on_wakeup(from, m, now);
}

void session_table::notify_watchers(core::time_point now) noexcept {
  node_watchers_.tell_some(now);
  lead_watchers_.tell_some(now);
}

void session_table::admit(core::time_point now) noexcept {
  std::size_t count = 0;
  do {  // an admitted attempt may end at once, which moves its local queue
    services_.keys.start_due(services_.loop, now);
    count = services_.admission.admit(slice_ - admitted_, now);
    admitted_ += count;
  } while (count > 0);
}

bool session_table::end_iteration(core::time_point now) noexcept {
  sessions_.sweep();
  admitted_ = 0;
  return services_.admission.on_iteration_end(now) || node_watchers_.has_untold() ||
         lead_watchers_.has_untold();
}

void session_table::close(core::time_point now) noexcept {
  is_closing_ = true;
  sessions_.for_each([now](lock_session& s) { s.close(now); });
}

void session_table::release_unsignalled(core::time_point now) noexcept {
  sessions_.for_each([now](lock_session& s) { s.stop_signalled(now); });
}

bool session_table::is_quiet() const noexcept {
  const bool nodes_are_idle = services_.nodes.is_idle();
  return std::ranges::all_of(sessions_.items(),
                             [&](const auto& s) { return s->is_quiet(nodes_are_idle); });
}

}  // namespace redlock::client
