#include "client/topology/replicated.h"

#include <algorithm>

namespace redlock::client {

replicated::replicated(const services& with, std::span<const core::hash_slot> slots,
                       bool masters_witness)
    : loop_(with.loop),
      servers_(with.servers),
      pool_(with.pool),
      entry_(with.entry),
      guard_config_(with.config.guards[entry_]),
      witnesses_(loop_, with.config, entry_, *this,
                 {slots.size(), guard_config_.witness_window, masters_witness}),
      voters_(slots.size(), {core::voter_guard(guard_config_)}) {
  for (const core::hash_slot& slot : slots) names_.emplace_back(slot.tag);
}

void replicated::set_first_link(master_link& s) {
  links_ = {&s};
  for (voter& v : voters_) v.link = &s;
}

void replicated::start(core::time_point now) noexcept {
  is_running_ = true;
  witnesses_.start(now);
}

void replicated::stop() noexcept {
  is_running_ = false;
  loop_.timers().clear(*this);
  witnesses_.stop();
  for (voter& v : voters_) v.is_discovering = false;
}

// Schedules an update for the end of the iteration. An update opens and closes connections, so it
// must not run inside a connection's callback.
void replicated::update_soon(core::time_point now) noexcept {
  if (is_running_ && !loop_.timers().is_set(*this)) {
    loop_.timers().set(*this, now, timer_kind::wait);
  }
}

// The client itself was paused, so the confirmations of the owners may expire through no fault of
// the witnesses. Commands wait for the next polls instead of failing (A4).
void replicated::on_paused(core::time_point now) noexcept {
  for (voter& v : voters_)
    v.is_discovering =
        v.is_discovering || !v.guard.is_confirmed(server_of(v), now + guard_config_.poll_every());
  pool_.on_routes_changed(now);
  update_soon(now);
}

void replicated::on_time(core::time_point now) noexcept {
  witnesses_.update(now);
  for (core::voter_id v = 0; v < voters_.size(); ++v)
    voters_[v].guard.on_owner(witnesses_.owner(v));
  assign_links(now);
  for (core::voter_id v = 0; v < voters_.size(); ++v) {
    start_marker_action(v, now);
    if (voters_[v].is_discovering) voters_[v].is_discovering = !is_discovered(voters_[v], now);
  }
  pool_.on_routes_changed(now);
}

// Gives each address one link, which serves all voters there. One further link, without an address,
// stands for the voters whose owner is unknown.
void replicated::assign_links(core::time_point now) noexcept {
  struct group {
    server_address at;
    std::vector<core::voter_id> voters = {};
    master_link* link = nullptr;
  };
  std::vector<group> groups;
  for (core::voter_id v = 0; v < voters_.size(); ++v) {
    server_address at = witnesses_.addresses().address_of(witnesses_.owner(v).of.server);
    if (at.host.empty()) at = voters_[v].link->address();
    auto found = std::ranges::find(groups, at, &group::at);
    if (found == groups.end()) found = groups.insert(found, {std::move(at)});
    found->voters.push_back(v);
  }
  std::vector<master_link*> unused = links_;
  const auto take = [&unused](group& g, auto which) {
    if (g.link != nullptr || which == unused.end()) return;
    g.link = *which;
    unused.erase(which);
  };
  for (group& g : groups) take(g, std::ranges::find(unused, g.at, &master_link::address));
  for (group& g : groups) {
    take(g, unused.begin());
    if (g.link == nullptr) g.link = links_.emplace_back(&pool_.add_link(entry_));
    for (const core::voter_id v : g.voters) {
      master_link* const before = std::exchange(voters_[v].link, g.link);
      if (before != g.link) before->watcher().forget(v);
    }
  }
  for (master_link* const s : unused) s->stay_down({"it has no votes"}, {}, now);
  for (group& g : groups) {
    if (!g.at.host.empty()) {
      const protocol::address_book& book = witnesses_.addresses();
      const server_address name = book.name_of(witnesses_.owner(g.voters.front()).of.server);
      g.link->serve({g.at, name, book.announcer_of(g.at), book.host_name_at(g.at)},
                    std::move(g.voters), now);
    } else if (!witnesses_.awaits_first_replies()) {
      const protocol::connect_error why = why_no_address(g.voters.front());
      g.link->stay_down(why, std::move(g.voters), now);
    }
  }
}

bool replicated::expects(const master_link& s, std::uint64_t server) const noexcept {
  return std::ranges::any_of(s.voters(), [&](core::voter_id v) {
    const std::uint64_t owner = witnesses_.owner(v).of.server;
    return owner == 0 || owner == server;
  });
}

std::optional<std::uint64_t> replicated::connected_master_at(
    const server_address& at) const noexcept {
  const auto found = std::ranges::find(links_, at, &master_link::address);
  if (found == links_.end() || (*found)->awaits_first_handshake()) return {};
  // A result of 0 could make the client switch to another address, which would end this link's
  // connection. So the link still counts as connected during its first reconnect (A7). It also does
  // while it is hung for less than a witness window, since the server may merely be slow (D5).
  const master_link& link = **found;
  const bool may_be_slow =
      link.is_hung() && link.commands().silent_since() > loop_.now() - guard_config_.witness_window;
  const bool is_connected = link.is_up() || link.is_reconnecting() || may_be_slow;
  return is_connected ? servers_.identity(link.id()).id : 0;
}

bool replicated::is_stuck(core::time_point now) const noexcept {
  const auto is_disputed = [](const voter& v) { return v.guard.owner().is_disputed; };
  return std::ranges::any_of(voters_, is_disputed) ||
         std::ranges::none_of(voters_, [&](const voter& v) {
           return v.link->is_up() && v.guard.is_confirmed(server_of(v), now);
         });
}

void replicated::start_marker_action(core::voter_id id, core::time_point now) noexcept {
  using enum core::voter_guard::marker_action;
  voter& v = voters_[id];
  if (!v.link->is_up()) return v.guard.on_disconnected();
  if (!v.link->marker_denial().empty()) return;
  marker_watcher& watcher = v.link->watcher();
  const auto action =
      v.guard.next_action(server_of(v), has_slots() ? &watcher.of(id) : nullptr, now);
  vote_checker& to = v.link->checker();
  const std::uint64_t epoch = v.guard.owner().of.epoch;
  const std::optional<core::marker>& marker = v.guard.last_read();
  if (action == none) {
    const bool watches =
        has_slots() && guard_config_.writes_markers && v.guard.is_marked(server_of(v));
    if (watches && marker) watcher.watch(id, *marker);
    return;
  }
  v.awaits_marker = true;
  if (action == write_marker) {
    to.write_marker(id, epoch,
                    std::chrono::ceil<core::milliseconds>(2 * guard_config_.poll_every()));
  } else if (action == carry_over && marker) {
    to.carry_marker(id, epoch, *marker, v.guard.carry_deadline());
  } else {
    if (action == verify_watch) watcher.verify();
    to.read_marker(id);
  }
}

// True once commands can stop waiting for this voter. Either the voter is ready to vote, or the
// client expects no further reply that could make it ready.
bool replicated::is_discovered(const voter& v, core::time_point now) const noexcept {
  if (v.link->address().host.empty()) return !witnesses_.awaits_first_replies();
  if (!v.link->is_up()) return !v.link->awaits_first_handshake() && !v.link->is_reconnecting();
  // If this master's clock is ahead of the client's, wait until the other masters have connected.
  // Their clocks may show that it is the client's clock that is wrong (D4).
  if (servers_.is_ahead_of_client(v.link->id()) &&
      std::ranges::any_of(links_, &master_link::is_connecting)) {
    return false;
  }
  if (v.guard.is_confirmed(server_of(v), now) && v.guard.is_marked(server_of(v))) return true;
  return !witnesses_.awaits_first_replies() && !v.awaits_marker;
}

bool replicated::on_marker(const master_link& from, core::voter_id id,
                           const std::optional<core::marker>& read,
                           const core::clock_sample& s) noexcept {
  voter& v = voters_[id];
  // The voter has moved to another link, so this server's votes no longer count (V8).
  if (v.link != &from) return false;
  const bool was_marked = v.guard.is_marked(server_of(v));
  const core::voter_guard::reading reading = v.guard.on_marker(server_of(v), read, s);
  if (std::exchange(v.awaits_marker, false) || reading.is_new) update_soon(s.received);
  if (!reading.is_new) return reading.counts;
  v.marker_error.clear();
  // A valid marker has changed, so another client may have seen a new owner first. Poll soon.
  if (was_marked) witnesses_.poll_soon(s.received);
  if (read && read->of.replication != server_of(v).replication) v.link->read_role(s.received);
  // Update the guards now, before any vote under the new marker can arrive.
  if (was_marked || !v.is_discovering) pool_.on_routes_changed(s.received);
  return reading.counts;
}

void replicated::on_marker_error(core::voter_id id, std::string_view text,
                                 core::time_point now) noexcept {
  voters_[id].marker_error = text;
  if (std::exchange(voters_[id].awaits_marker, false)) update_soon(now);
}

protocol::connect_error replicated::why_no_address(core::voter_id v) const {
  protocol::connect_error why = witnesses_.failures();
  if (!why.message.empty()) return why;
  if (witnesses_.owner(v).of.server != 0)
    return {.message = no_address, .trouble = node_trouble::failover};
  return {.message = why_no_master(v),
          .trouble = has_slots() ? node_trouble::cluster_down : node_trouble::failover};
}

protocol::trouble replicated::explain(core::voter_id id, const core::guard::status& status) const {
  const owner_guard why = status.ownership;
  if (why != owner_guard::unconfirmed && why != owner_guard::unmarked) return {};
  const voter& v = voters_[id];
  const core::ownership& owner = v.guard.owner();
  const protocol::connect_error failures = witnesses_.failures();
  const std::string because = failures.message.empty() ? "" : ": " + failures.message;
  // Witnesses that reply need no repair. While a master changes, those that fail may not matter.
  const auto of_witnesses = [&](std::string evidence, bool is_changing) -> protocol::trouble {
    node_trouble kind =
        because.empty() && !has_down_peers() ? node_trouble::failover : failures.trouble;
    // Some witness knows this master, so the URI is not what the others lack.
    if (kind == node_trouble::wrong_uri) kind = node_trouble::unknown;
    if (is_changing && kind != node_trouble::failover) kind = node_trouble::lost_master;
    if (kind == node_trouble::failover && v.link->is_up() &&
        witnesses_.misses_master(v.link->address())) {
      return {trouble_scope::witnesses, node_trouble::unseen_master,
              "this client reaches the master at " + v.link->address().name() +
                  ", but a Sentinel does not"};
    }
    return {trouble_scope::witnesses, kind, std::move(evidence)};
  };
  if (why == owner_guard::unconfirmed) {
    if (owner.is_disputed) {
      return of_witnesses(
          "the witnesses name different masters: do the listed addresses lead to two clusters?",
          true);
    }
    if (const server_address next = witnesses_.addresses().address_of(0); !next.host.empty()) {
      return of_witnesses(
          "a Sentinel names " + next.name() + ", but has not identified that server yet" + because,
          true);
    }
    if (owner.of.server != 0 && owner.of.server != server_of(v).id) {
      return of_witnesses("the server at the announced address " + v.link->address().name() +
                              " is not the one that the witnesses name",
                          true);
    }
    if (!has_slots() && witnesses_.lists_one_twice())
      return {trouble_scope::witnesses, node_trouble::unknown,
              why_no_majority("two listed ones have the same ID" +
                              (because.empty() ? "" : "; " + failures.message))};
    return of_witnesses(why_no_majority(failures.message), false);
  }
  const std::string& error =
      v.link->marker_denial().empty() ? v.marker_error : v.link->marker_denial();
  if (!error.empty())
    return {trouble_scope::marker, protocol::trouble_of(error), "its marker: " + error};
  if (!guard_config_.writes_markers)
    return {.evidence = "no client has written its marker yet, and this one only reads"};
  if (owner.named_by_others_since) return {.evidence = "its marker is being written"};
  return of_witnesses("too few other witnesses name it for a new marker" + because, false);
}

}  // namespace redlock::client
