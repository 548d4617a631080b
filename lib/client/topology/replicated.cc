#include "client/topology/replicated.h"

#include <algorithm>

namespace redlock::client {

replicated::replicated(const services& with, std::span<const core::hash_slot> slots,
                       bool masters_witness)
    : scheduler_(with.loop),
      servers_(with.servers),
      host_(with.pool),
      entry_(with.entry),
      guard_(with.config.guards[entry_]),
      witnesses_(scheduler_, with.config, entry_, *this,
                 {slots.size(), guard_.witness_window, masters_witness}),
      votes_(slots.size(), {core::vote_guard(guard_)}) {
  for (const core::hash_slot& slot : slots) names_.emplace_back(slot.tag);
}

void replicated::set_first_session(node_session& s) {
  sessions_ = {&s};
  for (vote& v : votes_) v.session = &s;
}

void replicated::start(core::time_point now) noexcept {
  is_running_ = true;
  witnesses_.start(now);
}

void replicated::stop() noexcept {
  is_running_ = false;
  scheduler_.timers().clear(*this);
  witnesses_.stop();
  for (vote& v : votes_) v.is_discovering = false;
}

// An update opens and closes connections, so it must not run inside one of their events.
void replicated::update_soon(core::time_point now) noexcept {
  if (is_running_ && !scheduler_.timers().is_set(*this)) {
    scheduler_.timers().set(*this, now, timer_kind::wait);
  }
}

// A4: the client's own pause is not blamed on the witnesses. Commands wait for the next polls.
void replicated::on_paused(core::time_point now) noexcept {
  for (vote& v : votes_)
    v.is_discovering =
        v.is_discovering || !v.guard.is_confirmed(server_of(v), now + guard_.poll_every());
  host_.on_votes_changed(now);
  update_soon(now);
}

void replicated::on_time(core::time_point now) noexcept {
  witnesses_.review(now);
  for (core::vote_id v = 0; v < votes_.size(); ++v) votes_[v].guard.on_owner(witnesses_.owner(v));
  assign_sessions(now);
  for (core::vote_id v = 0; v < votes_.size(); ++v) {
    start_task(v, now);
    if (votes_[v].is_discovering) votes_[v].is_discovering = !is_discovered(votes_[v], now);
  }
  host_.on_votes_changed(now);
}

// One session serves all votes at one address. Another one stands for the votes without an address.
void replicated::assign_sessions(core::time_point now) noexcept {
  struct group {
    server_address at;
    std::vector<core::vote_id> votes = {};
    node_session* session = nullptr;
  };
  std::vector<group> groups;
  for (core::vote_id v = 0; v < votes_.size(); ++v) {
    server_address at = witnesses_.addresses().address_of(witnesses_.owner(v).of.server);
    if (at.host.empty()) at = votes_[v].session->address();
    auto found = std::ranges::find(groups, at, &group::at);
    if (found == groups.end()) found = groups.insert(found, {std::move(at)});
    found->votes.push_back(v);
  }
  std::vector<node_session*> unused = sessions_;
  const auto take = [&unused](group& g, auto which) {
    if (g.session != nullptr || which == unused.end()) return;
    g.session = *which;
    unused.erase(which);
  };
  for (group& g : groups) take(g, std::ranges::find(unused, g.at, &node_session::address));
  for (group& g : groups) {
    take(g, unused.begin());
    if (g.session == nullptr) g.session = sessions_.emplace_back(&host_.add_session(entry_));
    for (const core::vote_id v : g.votes) {
      node_session* const before = std::exchange(votes_[v].session, g.session);
      if (before != g.session) before->watcher().forget(v);
    }
  }
  for (node_session* const s : unused) s->stay_down({"it has no votes"}, {}, now);
  for (group& g : groups) {
    if (!g.at.host.empty()) {
      const protocol::address_book& book = witnesses_.addresses();
      const server_address name = book.name_of(witnesses_.owner(g.votes.front()).of.server);
      g.session->serve({g.at, name, book.announcer_of(g.at), book.host_name_at(g.at)},
                       std::move(g.votes), now);
    } else if (!witnesses_.has_fresh()) {
      const protocol::refusal why = why_no_address(g.votes.front());
      g.session->stay_down(why, std::move(g.votes), now);
    }
  }
}

bool replicated::expects(const node_session& s, std::uint64_t server) const noexcept {
  return std::ranges::any_of(s.votes(), [&](core::vote_id v) {
    const std::uint64_t owner = witnesses_.owner(v).of.server;
    return owner == 0 || owner == server;
  });
}

std::optional<std::uint64_t> replicated::voter_at(const server_address& at) const noexcept {
  const auto found = std::ranges::find(sessions_, at, &node_session::address);
  if (found == sessions_.end() || (*found)->is_untried()) return {};
  return (*found)->is_up() ? servers_.identity((*found)->id()).id : 0;
}

bool replicated::is_stuck(core::time_point now) const noexcept {
  const auto is_disputed = [](const vote& v) { return v.guard.owner().is_disputed; };
  return std::ranges::any_of(votes_, is_disputed) ||
         std::ranges::none_of(votes_, [&](const vote& v) {
           return v.session->is_up() && v.guard.is_confirmed(server_of(v), now);
         });
}

void replicated::start_task(core::vote_id id, core::time_point now) noexcept {
  using enum core::vote_guard::task;
  vote& v = votes_[id];
  if (!v.session->is_up()) return;
  marker_watcher& watcher = v.session->watcher();
  const auto task = v.guard.take_task(server_of(v), has_slots() ? &watcher.of(id) : nullptr, now);
  vote_checker& to = v.session->checker();
  const std::uint64_t epoch = v.guard.owner().of.epoch;
  const std::optional<core::marker>& marker = v.guard.last_read();
  if (task == none) {
    const bool watches = has_slots() && guard_.writes_markers && v.guard.is_marked(server_of(v));
    if (watches && marker) watcher.watch(id, *marker);
    return;
  }
  v.awaits_marker = true;
  if (task == write_marker) {
    to.write_marker(id, epoch, std::chrono::ceil<core::milliseconds>(2 * guard_.poll_every()));
  } else if (task == carry_over && marker) {
    to.carry_marker(id, epoch, *marker, v.guard.carry_deadline());
  } else {
    if (task == verify_watch) watcher.verify();
    to.read_marker(id);
  }
}

// A search ends when the vote is ready, or when no outstanding reply could make it so.
bool replicated::is_discovered(const vote& v, core::time_point now) const noexcept {
  if (v.session->address().host.empty()) return !witnesses_.has_fresh();
  if (!v.session->is_up()) return !v.session->is_untried();
  // D4: its clock is ahead of ours, but another master's may show that ours is behind.
  if (servers_.is_suspected(v.session->id()) &&
      std::ranges::any_of(sessions_, &node_session::is_fresh)) {
    return false;
  }
  if (v.guard.is_confirmed(server_of(v), now) && v.guard.is_marked(server_of(v))) return true;
  return !witnesses_.has_fresh() && !v.awaits_marker;
}

bool replicated::on_marker(const node_session& from, core::vote_id id,
                           const std::optional<core::marker>& read,
                           const core::clock_sample& s) noexcept {
  vote& v = votes_[id];
  if (v.session != &from) return false;  // V8
  const bool was_marked = v.guard.is_marked(server_of(v));
  const core::vote_guard::reading reading = v.guard.on_marker(server_of(v), read, s);
  if (std::exchange(v.awaits_marker, false) || reading.is_new) update_soon(s.received);
  if (!reading.is_new) return reading.counts;
  v.marker_error.clear();
  // Another client may have seen a change first.
  if (was_marked) witnesses_.poll_soon(s.received);
  if (read && read->of.replication != server_of(v).replication) v.session->read_role(s.received);
  // Before any vote under the new marker can arrive.
  if (was_marked || !v.is_discovering) host_.on_votes_changed(s.received);
  return reading.counts;
}

void replicated::on_marker_error(core::vote_id id, std::string_view text,
                                 core::time_point now) noexcept {
  votes_[id].marker_error = text;
  if (std::exchange(votes_[id].awaits_marker, false)) update_soon(now);
}

protocol::refusal replicated::why_no_address(core::vote_id v) const {
  protocol::refusal why = witnesses_.failures();
  if (!why.why.empty()) return why;
  return {witnesses_.owner(v).of.server != 0 ? no_address : why_no_master(v)};
}

std::string replicated::explain(core::vote_id id, const core::guard::standing& standing) const {
  const owner_guard why = standing.ownership;
  const vote& v = votes_[id];
  const core::ownership& owner = v.guard.owner();
  const std::string failures = witnesses_.failures().why;
  const std::string because = failures.empty() ? "" : ": " + failures;
  if (why == owner_guard::unconfirmed) {
    if (owner.is_disputed) {
      return "the witnesses name different masters: do the listed addresses lead to two clusters?";
    }
    if (const server_address next = witnesses_.addresses().address_of(0); !next.host.empty()) {
      return "a Sentinel names " + next.name() +
             " without its run ID, which it learns within 10 s of reaching it" + because;
    }
    if (owner.of.server != 0 && owner.of.server != server_of(v).id) {
      return "the server at the announced address " + v.session->address().name() +
             " is not the one that the witnesses name";
    }
    return why_no_majority(failures);
  }
  if (why != owner_guard::unmarked) return {};
  if (!v.marker_error.empty()) return "its marker: " + v.marker_error;
  if (!guard_.writes_markers) return "a client with read_only_setup writes no marker";
  if (owner.attested_since) return "its marker is being written";
  return "too few other witnesses name it for a new marker" + because;
}

}  // namespace redlock::client
