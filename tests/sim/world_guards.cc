// What clients know of their nodes: what lib/io/driver.cc does with core/node_table.h; and what may
// follow for a grant.

#include <algorithm>

#include "core/lead.h"
#include "sim/world.h"

namespace redlock::sim {

// A connection was set up: whether the node has it now.
bool world::come_up(std::size_t who, std::size_t n) {
  client& c = clients_[who];
  const auto id = static_cast<core::node_id>(n);
  c.nodes->on_introduced(id, c.may_ask ? masters_[server_of(n)].process ^ c.accent : 0);
  if (!take_server(who, id)) return false;
  c.links[n].up = true;
  set_up(who, n);
  return true;
}

// What a node does with what the table says (D1).
bool world::take_server(std::size_t who, core::node_id n) {
  client& c = clients_[who];
  link& l = c.links[n];
  while (c.nodes->may_have_voted_behind(n) && !l.unwritten.empty()) {
    for (const request& r : std::exchange(l.unwritten, {})) {
      settle(who, r, {.said = answer::unsent});
    }
  }
  core::node_set busy;
  for (const core::node_id one : core::node_set::first(c.links.size())) {
    if (!c.links[one].unwritten.empty() || !c.links[one].written.empty()) busy.insert(one);
  }
  const core::node_table::admission a = c.nodes->admit(n, busy, l.tries);
  for (const core::node_id other : a.displaced) cut(who, other, answer::duplicate);
  if (a.duplicate_of) {
    seen_.saw(watched::duplicate);
    follow(who, c.nodes->on_down(n, answer::duplicate));
  } else if (a.still) {
    ++l.tries;
    seen_.saw(watched::taken_over_late);
    if (!c.nodes->known().fresh.contains(n)) {
      follow(who, c.nodes->on_down(n, answer::unreachable));
    }
  } else {
    l.tries = 0;
  }
  return a.is_granted();
}

// The node says who it is, where that can be, and shows its clock.
void world::set_up(std::size_t who, std::size_t n) {
  client& c = clients_[who];
  master& m = masters_[server_of(n)];
  const auto id = static_cast<core::node_id>(n);
  core::node_table::server self;
  self.durable = climate_.durable != 0;
  if (c.may_ask) {
    self.uptime = std::chrono::floor<std::chrono::seconds>(
        core::nanoseconds{std::max<ns>(0, m.clock.at(now_) - m.born)});
    self.promoted = m.promoted;
    self.replication = m.replid;
    if (m.promoted && climate_.restart_guard != 0) {
      const bool is_new = std::exchange(m.recorded_replid, m.replid) != m.replid;
      if (is_new || m.recorded_at > m.clock.at(now_)) m.recorded_at = m.clock.at(now_);
      self.promoted_for = core::nanoseconds{m.clock.at(now_) - m.recorded_at};
    }
  } else {
    seen_.saw(watched::unverified);
  }
  const auto asked = local(c) - core::nanoseconds{chance_.upto(2 * climate_.delay_us * us)};
  follow(who,
         c.nodes->on_set_up(
             id, self,
             {.shown = core::nanoseconds{m.clock.at(now_)}, .sent = asked, .received = local(c)},
             wall_ahead(c), local(c)));
  check_promotion_guard(c, id, self);
}

// D7: a new client counts from the record, a client that saw the change from now.
void world::check_promotion_guard(client& c, core::node_id n,
                                  const core::node_table::server& said) {
  const std::uint32_t before = std::exchange(c.links[n].replid, masters_[server_of(n)].replid);
  if (!said.promoted || climate_.restart_guard == 0 || climate_.twins != 0) return;
  const core::guard::standing vote = c.nodes->vote(n);
  const core::nanoseconds whole = climate_.longest_ttl() + terms_.drift(climate_.longest_ttl());
  const core::nanoseconds left = vote.until - local(c);
  if (before == 0 && vote.why == no_vote_reason::promoted && left != whole - said.promoted_for) {
    violated("D7", "a new client does not count its guard from the record");
  }
  if (before != 0 && before != said.replication && left < whole) {
    violated("D7", "a record shortens the guard of a client that saw the change");
  }
}

// What the table asks for after an input.
void world::follow(std::size_t who, const core::node_table::effects& e) {
  arm_table(who);
  for (const core::node_id n : e.stepped) {
    seen_.saw(watched::stepped);
    history_.note(now_, [&] {
      return "client " + std::to_string(who) + " sees the clock of node " + std::to_string(n) +
             " go forward";
    });
    const std::size_t slots = clients_[who].tickets.size();
    for (std::size_t slot = 0; slot < slots; ++slot) step_clock(who, slot, n);
  }
  for (const core::node_id n : e.connected) {
    for (ticket& t : clients_[who].tickets) {
      if (!t.claim) continue;
      t.watch->on_reconnected(n, clients_[who].clock.at(now_));
      t.claim->on_reconnected(n);
    }
  }
  for (const core::node_id n : e.revalued) note_standing(who, n);
  for (const core::node_id n : e.look_at) {
    clients_[who].links[n].unwritten.push_back({.cmd = {.node = n}, .look = true});
    push({.at = now_ + chance_.upto(100 * us),
          .what = kind::write,
          .who = static_cast<std::uint8_t>(who),
          .node = n});
  }
  if (e.reach || e.queues) tell_reach(who, e.reach);
}

void world::note_standing(std::size_t who, core::node_id n) {
  const core::node_table& nodes = *clients_[who].nodes;
  const bool guarded = nodes.known().guarded.contains(n);
  const no_vote_reason why = nodes.vote(n).why;
  if (!guarded) seen_.saw(watched::waited_out);
  if (guarded && why == no_vote_reason::restarted) seen_.saw(watched::restarted);
  if (guarded && why == no_vote_reason::promoted) seen_.saw(watched::promoted);
  history_.note(now_, [&] {
    return "client " + std::to_string(who) + (guarded ? " guards" : " trusts") + " node " +
           std::to_string(n);
  });
}

// TIME, and INFO replication.
void world::run_look(std::size_t n, request& r) {
  const master& m = masters_[n];
  r.executed = now_;
  r.said.said = m.replica > now_ ? answer::replica : answer::yes;
  r.shown = m.clock.at(now_);
}

// The node's TIME. Whether it voids what the node has said before.
bool world::on_shown(std::size_t who, std::size_t n, const request& r) {
  client& c = clients_[who];
  const auto id = static_cast<core::node_id>(n);
  if (r.shown == 0) {
    follow(who, c.nodes->on_no_clock(id, local(c)));
    return false;
  }
  const core::node_table::effects seen = c.nodes->on_clock(
      id, {.shown = core::nanoseconds{r.shown}, .sent = r.written, .received = local(c)},
      wall_ahead(c), local(c));
  follow(who, seen);
  return seen.stepped.contains(id);
}

core::nanoseconds world::wall_ahead(const client& c) const {
  return core::nanoseconds{wall_clock + now_ + c.wall_error - c.clock.at(now_)};
}

void world::arm_table(std::size_t who) {
  client& c = clients_[who];
  const core::time_point at = c.nodes->wake();
  ++c.table_timer;
  if (at == core::never || !is_busy(c)) return;
  push({.at = std::max(now_, c.clock.when(at.time_since_epoch().count())),
        .what = kind::look,
        .who = static_cast<std::uint8_t>(who),
        .tag = c.table_timer});
}

// Only a busy client looks at clocks: else no world would ever come to rest.
bool world::is_busy(const client& c) const {
  return c.claims_left > 0 ||
         std::ranges::any_of(c.tickets, [](const ticket& t) { return t.claim.has_value(); });
}

// D3, D4: this grant counted no vote of a node that may just have forgotten a live lock.
void world::check_votes(const ticket& t) {
  const ns longest = core::nanoseconds{climate_.longest_ttl()}.count();
  const auto within_ttl = [&](real since, real then) {
    return since != no_time && then >= since && then - since < longest;
  };
  if (t.watch->is_adoption()) return;
  for (const core::node_id n : t.watch->counted()) {
    const master& m = masters_[server_of(n)];
    if (climate_.notices_restarts() && !climate_.clocks_go_wrong() &&
        within_ttl(m.forgot, t.voted[n])) {
      violated("D3", "a vote of a node that may have forgotten a lock");
    }
    if (climate_.notices_steps() && within_ttl(m.stepped, t.voted[n])) {
      violated("D4", "a vote of a node whose clock has just gone forward");
    }
  }
}

// F1, F2, E4. Only where a counter was not lost since can anybody know of an earlier grant. Those
// who may share the lock may come in any order.
void world::check_fence(const ticket& t) {
  if (!t.terms.fenced || t.watch->is_adoption()) return;
  given_fence now{.number = t.claim->fence(),
                  .servers = {},
                  .at = now_,
                  .mode = t.terms.mode,
                  .owner = t.owner};
  if (now.number == 0) violated("F3", "a fenced grant without a number");
  for (const core::node_id n : t.watch->counted()) {
    now.servers.insert(static_cast<core::node_id>(server_of(n)));
    now.at = std::min(now.at, t.voted[n]);
  }
  const auto is_known = [&](const given_fence& before) {
    for (const core::node_id n : t.watch->counted()) {
      const auto s = static_cast<core::node_id>(server_of(n));
      const real lost = masters_[s].lost_counter;
      const bool kept = lost == no_time || lost < before.at;
      if (kept && before.servers.contains(s) && t.voted[n] > before.at) return true;
    }
    return false;
  };
  for (const given_fence& before : fences_) {
    if (may_share(before.mode, before.owner, now.mode, now.owner)) continue;
    if (now.number <= before.number && is_known(before)) {
      violated("F2", "a grant whose number is no greater than that of one before");
    }
  }
  fences_.push_back(now);
}

}  // namespace redlock::sim
