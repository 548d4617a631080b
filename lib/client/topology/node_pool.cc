#include "client/topology/node_pool.h"

#include <algorithm>

#include "protocol/stored_format.h"

namespace redlock::client {

node_pool::node_pool(loop_context& loop, const settings& config, status_cache& status)
    : loop_(loop),
      settings_(config),
      status_(status),
      servers_(config.guards),
      channel_(protocol::hexadecimal(loop.draw_base())) {
  std::vector<std::uint64_t> names;
  std::vector<lane_nodes::route> routes;
  for (core::server_id entry = 0; entry < config.nodes.size(); ++entry) {
    deployment& added =
        *deployments_.emplace_back(make_deployment({loop, config, servers_, *this, entry}));
    links_.push_back(std::make_unique<master_link>(services_, entry, entry, added));
    added.set_first_link(*links_.back());
    for (std::size_t i = 0; i < voters_of(config.nodes[entry]); ++i) {
      names.push_back(core::hash_of(config.nodes[entry].name()));
      routes.push_back({{}, &added, i});
    }
  }
  const bool has_slots = std::ranges::any_of(deployments_, &deployment::has_slots);
  lanes_.assign(has_slots ? core::lane_count : 1, lane_nodes(servers_, names));
  for (core::lane_id l = 0; l < lanes_.size(); ++l) {
    lanes_[l].routes_ = routes;
    lanes_[l].update(l, {}, {});
  }
  for (const auto& s : links_) publish(*s);
}

master_link& node_pool::add_link(std::size_t entry) {
  status_.add_node();
  links_.push_back(
      std::make_unique<master_link>(services_, servers_.add(entry), entry, *deployments_[entry]));
  if (has_waited_ && settings_.wakeups) links_.back()->subscribe(channel_, loop_.now());
  return *links_.back();
}

void node_pool::start(listener& o, core::time_point now) noexcept {
  listener_ = &o;
  for (const auto& group : deployments_) group->start(now);
}

void node_pool::on_closing() noexcept {
  for (const auto& s : links_) s->commands().on_closing();
}

void node_pool::stop(core::time_point now) noexcept {
  for (const auto& group : deployments_) group->stop();
  for (const auto& s : links_) s->stop(now);
}

// ---- Commands ----

void node_pool::send(core::lane_id l, sender& from, const core::command& c, core::time_point now) {
  const lane_nodes::route& to = lanes_[l].routes_[c.node];
  if ((lanes_[l].view().up | lanes_[l].view().hung).contains(c.node)) {
    to.link->send(from, c, to.voter);
  } else {
    enqueue({&from, c, l});
  }
  queued_since_ = std::min(queued_since_, now);
  if (c.queue == core::queueing::wake_and_reserve) write_first_ = lanes_[l][c.node].id();
  if (c.what == core::verb::join && !std::exchange(has_waited_, true) && settings_.wakeups) {
    for (const auto& s : links_) s->subscribe(channel_, now);
  }
}

void node_pool::send_inspect(core::lane_id l, sender& from, core::node_id n, inspect_kind kind,
                             core::time_point now) {
  queued_since_ = std::min(queued_since_, now);
  enqueue({&from, {.node = n}, l, kind});
}

// True if the command may wait for its node to come up. Any command may wait for a node that is
// still connecting, but only an inspection may wait for a reconnect. A reconnect can lead to
// another server, which may already have voted in the command's round as another node (D1).
bool node_pool::may_wait(const deferred_command& p) const noexcept {
  const core::node_availability& known = lanes_[p.lane].table().known();
  return (p.inspection ? known.expected() : known.connecting).contains(p.command.node);
}

void node_pool::enqueue(const deferred_command& p) {
  const lane_nodes& nodes = lanes_[p.lane];
  const lane_nodes::route& to = nodes.routes_[p.command.node];
  if (!nodes.table().known().up.contains(p.command.node)) {
    core::check(may_wait(p));
    if (to.guard != nullptr || to.link->is_reconnecting()) return deferred_.push_back(p);
  }
  if (p.inspection) {
    to.link->inspect(*p.from, p.command.node, *p.inspection, to.voter);
  } else {
    to.link->send(*p.from, p.command, to.voter);
  }
}

// Queues the deferred commands whose master has been found. Returns those that can no longer be
// sent.
std::vector<node_pool::deferred_command> node_pool::send_deferred() {
  std::vector<deferred_command> unsent;
  for (const deferred_command& p : std::exchange(deferred_, {})) {
    const core::node_table& table = lanes_[p.lane].table();
    const core::node_id n = p.command.node;
    // While this command was deferred, its round may have reached the same server through another
    // address, further down in the node list. Do not send the command then, since one server must
    // not vote twice (D1).
    const bool may_send =
        table.known().up.contains(n) && !servers_.may_have_voted_for_later_entry(table.server(n));
    if (may_send || may_wait(p)) {
      enqueue(p);
    } else {
      unsent.push_back(p);
    }
  }
  return unsent;
}

bool node_pool::flush(core::time_point now) noexcept {
  bool has_work = false;
  for (const auto& s : links_) has_work = s->commands().take_flush_request() || has_work;
  if (!has_work) return false;
  const core::time_point queued = std::min(std::exchange(queued_since_, core::never), now);
  // Write to the lead first, so that the next waiter is woken as early as possible.
  links_[std::exchange(write_first_, core::server_id{0})]->commands().flush(now);
  for (const auto& s : links_) s->commands().flush(now);
  const core::time_point written = loop_.now();
  loop_.timeouts().on_written(queued, written, settings_.node_timeout);
  // Check the delay of the write against suspicion_min as well. A pause of the client can be too
  // short to time out a round, but long enough to make the nodes look suspected (A6).
  loop_.timeouts().on_written(queued, written, settings_.suspicion_min);
  return true;
}

// ---- Changes of the servers ----

void node_pool::on_time(core::time_point now) noexcept {
  if (now >= update_at_) update({}, now);
  apply(servers_.on_timer(now), now);
}

void node_pool::apply(const core::server_table::effects& e, core::time_point now) noexcept {
  // A new clock sample may have arrived since the time was cached.
  servers_time_at_ = {};
  for (const core::server_id s : e.to_sample) links_[s]->check_health(now);
  if (!e.has_changed) {
    return loop_.timers().set(*this, std::min(servers_.next_timer(), update_at_));
  }
  for (const auto& group : deployments_) group->on_servers_changed(now);
  update(e, now);
}

void node_pool::update(const core::server_table::effects& e, core::time_point now) noexcept {
  std::vector<core::node_table::effects> by_lane;
  by_lane.reserve(lanes_.size());
  update_at_ = core::never;
  bool has_changed = e.has_changed;
  for (lane_nodes& l : lanes_) {
    by_lane.push_back(l.update(static_cast<core::lane_id>(by_lane.size()), e, now));
    has_changed = has_changed || by_lane.back().has_changed;
    update_at_ = std::min(update_at_, l.table().next_timer());
    const bool has_quorum = l.eligible().size() >= settings_.quorum;
    l.had_quorum_ = l.had_quorum_ || has_quorum;
    loop_.leases().lanes.at(by_lane.size() - 1).has_quorum = has_quorum;
  }
  loop_.timers().set(*this, std::min(servers_.next_timer(), update_at_));
  publish_all();
  if (!has_changed) return;
  const std::vector<deferred_command> unsent = send_deferred();
  listener_->on_nodes_changed(by_lane, now);
  for (const deferred_command& p : unsent) {
    const std::string why = lanes_[p.lane][p.command.node].troubles().worst().evidence;
    p.from->on_result(p.command, {.answer = answer::unsent, .text = why}, now);
  }
}

void node_pool::on_queues_changed(core::time_point now) noexcept {
  bool has_changed = false;
  for (lane_nodes& l : lanes_) has_changed = l.update_queues() || has_changed;
  if (has_changed) listener_->on_queues_changed(now);
}

void node_pool::on_lost_key(std::string_view key, core::node_set nodes, core::time_point now) {
  for (const core::node_id n : nodes) {
    lanes_[lane_of(key)].routes_[n].link->on_lost_key(key.substr(settings_.key_prefix.size()), now);
  }
}

void node_pool::publish_all() {
  std::size_t voters_min = nodes_max;
  for (const lane_nodes& l : lanes_) voters_min = std::min(voters_min, l.voters());
  status_.count([voters_min](metrics& m) { m.voters = voters_min; });
  for (const auto& s : links_) publish(*s);
}

// Publishes a server's status. If it serves several voters, the status shows the longest of their
// guards.
void node_pool::publish(const master_link& s) {
  node_snapshot n = s.status();
  const lane_nodes* worst_lane = nullptr;
  core::node_id worst = 0;
  n.status.by_lane.reserve(lanes_.size());
  for (const lane_nodes& l : lanes_) {
    n.status.by_lane.push_back(0);
    for (core::node_id node = 0; node < l.size(); ++node) {
      if (&l[node] != &s) continue;
      ++n.status.possible;
      if (!s.is_up() || s.refuses_writes()) continue;
      if (l.eligible().contains(node)) ++n.status.by_lane.back();
      if (l.table().known().connecting.contains(node)) n.status.state = node_state::connecting;
      if (l.table().guard_status(node).until <= n.guarded_until) continue;
      n.guarded_until = l.table().guard_status(node).until;
      worst_lane = &l;
      worst = node;
    }
  }
  if (worst_lane != nullptr && n.status.state == node_state::up) {
    n.status.no_vote = worst_lane->table().guard_status(worst).reason;
    n.status.ownership = worst_lane->table().guard_status(worst).ownership;
    const protocol::trouble behind = worst_lane->explain_guard(worst);
    if (n.guarded_until == core::never ||
        (behind.scope != trouble_scope::none && worst_lane->view().guarded.contains(worst)))
      n.status.show(behind.scope, behind.kind, behind.evidence);
  }
  status_.publish(s.id(), std::move(n));
}

core::server_table::registration node_pool::register_server(core::server_id s, std::uint32_t tries,
                                                            core::time_point now) noexcept {
  core::server_list busy;
  for (const auto& one : links_) {
    if (one->commands().is_busy()) busy.push_back(one->id());
  }
  core::server_table::registration a = servers_.check_registration(s, busy, tries);
  // This link is a duplicate of an earlier entry of the node list. That entry may have reached the
  // server only through an outdated DNS result, so resolve its name again.
  if (a.duplicate_of) links_[*a.duplicate_of]->check_name();
  for (const core::server_id other : a.displaced) links_[other]->become_duplicate_of(s, now);
  return a;
}

// Passes a wake-up on to the listener, together with the ID of the node that sent it. In a cluster,
// the hash tag in the message's key identifies the node, and is removed from the key.
//
// `entry` is an index into the node list, but also serves as a node ID here. That works because
// in a list of several entries, each entry is one node. A single entry has the index 0, which is
// also the ID of its first node.
void node_pool::on_wakeup(std::size_t entry, const protocol::wakeup_message& m,
                          core::time_point now) noexcept {
  const endpoint& from = settings_.nodes[entry];
  const auto first = static_cast<core::node_id>(entry);
  if (!deployments_[entry]->has_slots()) return listener_->on_wakeup(first, m, now);
  const std::string& prefix = settings_.key_prefix;
  const std::size_t tag_end = m.key.find('}');
  if (!m.key.starts_with(prefix) || tag_end == m.key.npos) return;
  const std::string key = prefix + std::string(m.key.substr(tag_end + 1));
  const std::string_view tag = m.key.substr(prefix.size(), tag_end + 1 - prefix.size());
  protocol::wakeup_message untagged = m;
  untagged.key = key;
  for (core::node_id n = first; n < first + from.votes; ++n) {
    if (lanes_[lane_of(key)].tag(n) == tag) return listener_->on_wakeup(n, untagged, now);
  }
}

// ---- Queries ----

bool node_pool::is_idle() const noexcept {
  const auto is_busy = [](const master_link& s) { return s.is_up() && s.commands().is_busy(); };
  if (std::ranges::none_of(links_, [&](const auto& s) { return is_busy(*s); })) return true;
  if (!settings_.suspects_early()) return false;
  return std::ranges::all_of(lanes_, [&](const lane_nodes& l) {
    std::size_t idle = 0;
    for (const core::node_id n : l.view().up) {
      if (!is_busy(l[n])) {
        ++idle;
      } else if (l[n].commands().suspected_at() > loop_.timeouts().now()) {
        return false;
      }
    }
    return idle >= settings_.quorum;
  });
}

core::time_point node_pool::suspected_at(core::lane_id l, core::node_set nodes,
                                         core::time_point asked) const noexcept {
  const lane_nodes& lane = lanes_[l];
  core::time_point at = asked;
  for (const core::node_id n : nodes) {
    const command_pipeline& commands = lane[n].commands();
    // A node that is up and owes no reply is about to be asked, so its silence counts from now.
    const core::time_point since =
        lane.view().up.contains(n) ? std::min(commands.silent_since(), loop_.now()) : asked;
    at = std::max(at, since + commands.suspicion_time());
  }
  return at;
}

std::uint64_t node_pool::servers_time(core::time_point now) noexcept {
  if (std::exchange(servers_time_at_, now) != now) {
    const core::nanoseconds shown =
        now.time_since_epoch() + servers_.wall_ahead(loop_.wall_ahead_of(now), now);
    const auto micros = std::chrono::floor<std::chrono::microseconds>(shown).count();
    servers_time_ = static_cast<std::uint64_t>(std::max<std::int64_t>(0, micros));
  }
  return servers_time_;
}

}  // namespace redlock::client
