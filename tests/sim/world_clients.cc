// Claims: all that comes of an input, and what the nodes say. Their users are in world_users.cc.

#include <algorithm>

#include "core/words.h"
#include "sim/world.h"

namespace redlock::sim {
void world::follow(std::size_t who, std::size_t slot, core::claim::state was) {
  client& c = clients_[who];
  ticket& t = c.tickets[slot];
  const core::claim::state is = t.claim->where();
  t.watch->judge(*t.claim, out_, known(c, t), c.clock.at(now_));
  hear(t);
  if (is != was || is == core::claim::state::held) seen_.saw(was, is);
  using state = core::claim::state;
  holders_ += is == state::held && was != state::held ? 1U : 0U;
  holders_ -= was == state::held && is != state::held ? 1U : 0U;
  if (was == state::held && is != state::held && core::is_writer(t.terms.mode)) {
    reading_since_ = now_;
  }
  const core::news told = out_.told();
  send(who, slot);
  out_.clear();
  follow_line(who, slot, was);
  tell(who, slot, told);
  if (t.claim->finished() && t.pending == 0) {
    finish(who, slot);
  } else {
    arm(who, slot);
  }
}

// What a claim sends goes to the links, to be written in the driver's next turn.
void world::send(std::size_t who, std::size_t slot) {
  client& c = clients_[who];
  ticket& t = c.tickets[slot];
  core::node_set to;
  for (const core::command& cmd : out_.commands()) {
    std::vector<request>& queue = c.links[cmd.node].unwritten;
    if (cmd.what == core::verb::join) start_listening(who);
    queue.push_back({.cmd = cmd,
                     .slot = static_cast<std::uint8_t>(slot),
                     .epoch = t.epoch,
                     .who = t.who,
                     .owner = t.owner,
                     .permits = t.terms.permits});
    if (queue.size() + c.links[cmd.node].written.size() > 256) violated("R2", "a queue grows");
    to.insert(cmd.node);
    ++t.pending;
    const bool votes = cmd.what == core::verb::acquire || cmd.what == core::verb::renew;
    if (votes && cmd.round != t.open.round)
      t.open = {.round = cmd.round, .executed = {}, .since = now_};
    history_.note(now_, [&] {
      return lock_name(who, t.epoch) + " sends " + std::string(core::word(cmd.what)) + " " +
             std::to_string(cmd.attempt) + " to node " + std::to_string(cmd.node);
    });
  }
  for (const core::node_id n : to) {
    push({.at = now_ + chance_.upto(100 * us),
          .what = kind::write,
          .who = static_cast<std::uint8_t>(who),
          .node = n});
  }
}

void world::tell(std::size_t who, std::size_t slot, core::news told) {
  client& c = clients_[who];
  ticket& t = c.tickets[slot];
  if (told != core::news::none) {
    seen_.saw(told);
    history_.note(now_, [&] {
      std::string line = lock_name(who, t.epoch) + ": " + std::string(word(told));
      if (t.claim->where() == core::claim::state::held) {
        const auto left = t.claim->valid_until() - local(c);
        line += ", valid for " + std::to_string(left.count() / us) + " us";
      }
      return line;
    });
  }
  if (told == core::news::acquired || told == core::news::renewed) {
    t.confirmed = t.open;
    check_backing(c, t);
    const auto is_its = [&](const given_fence& one) { return one.number == t.claim->fence(); };
    const bool is_new = told == core::news::acquired || std::ranges::none_of(fences_, is_its);
    if (is_new) check_fence(t);
    if (told == core::news::acquired) {
      check_votes(t);
      note_grant(t);
    }
  }
  if (told == core::news::released || told == core::news::unconfirmed) {
    c.others = t.claim->others_at();
  }
  if (told == core::news::lost) {
    expired_ = true;
    push({.at = now_ + chance_.upto(20 * ms),
          .what = kind::signal,
          .who = static_cast<std::uint8_t>(who),
          .slot = static_cast<std::uint8_t>(slot),
          .tag = t.epoch});
  }
  if (t.claim->where() == core::claim::state::ended && !t.told_end) {
    t.told_end = true;
    if (c.claims_left > 0) {
      push({.at = now_ + chance_.upto(30 * ms),
            .what = kind::begin,
            .who = static_cast<std::uint8_t>(who)});
    }
  }
}

void world::arm(std::size_t who, std::size_t slot) {
  client& c = clients_[who];
  ticket& t = c.tickets[slot];
  if (t.claim->wake() == core::never) {
    ++t.timer;
    t.armed = no_time;
    return;
  }
  const real at = std::max(now_, c.clock.when(t.claim->wake().time_since_epoch().count()));
  if (at == t.armed) return;
  t.armed = at;
  push({.at = at,
        .what = kind::wake,
        .who = static_cast<std::uint8_t>(who),
        .slot = static_cast<std::uint8_t>(slot),
        .tag = ++t.timer});
}

void world::wake(std::size_t who, std::size_t slot) {
  client& c = clients_[who];
  ticket& t = c.tickets[slot];
  t.armed = no_time;
  const std::uint32_t epoch = t.epoch;
  step(who, slot, [&](core::claim& k) { k.on_wake(local(c), out_); });
  if (!t.claim || t.epoch != epoch) return;
  t.watch->judge_wake(*t.claim, c.clock.at(now_));
  hear(t);
}

// Whatever has run out by now.
void world::expire(std::size_t who) {
  client& c = clients_[who];
  for (std::size_t slot = 0; slot < c.tickets.size(); ++slot) {
    const ticket& t = c.tickets[slot];
    if (t.claim && t.claim->wake() <= local(c)) wake(who, slot);
  }
}

void world::finish(std::size_t who, std::size_t slot) {
  ticket& t = clients_[who].tickets[slot];
  check_nothing_left(t);
  finished_.push_back(t.who);
  history_.note(now_, [&] { return lock_name(who, t.epoch) + " is over"; });
  t.claim.reset();
  t.watch.reset();
  ++t.timer;
}

core::reach world::known(const client& c, const ticket& t) const {
  core::reach r = c.nodes->known();
  if (c.terms.fair) r.lead = lead_of(c, t);
  return r;
}

// All that listen, or only those that wait.
void world::tell_reach(std::size_t who, bool all) {
  client& c = clients_[who];
  for (std::size_t slot = 0; slot < c.tickets.size(); ++slot) {
    const auto& claim = c.tickets[slot].claim;
    const auto least = all ? core::claim::interest::nodes : core::claim::interest::nodes_and_lead;
    if (!claim || claim->listens_for() < least) continue;
    step(who, slot, [&](core::claim& k) { k.on_reach(known(c, c.tickets[slot]), local(c), out_); });
  }
}

void world::tell_call(std::size_t who, std::size_t slot, core::node_id from,
                      const model_message& m) {
  clients_[who].tickets[slot].watch->on_call(from);
  step(who, slot, [&](core::claim& k) {
    k.on_call({.from = from,
               .handed = m.handed.has_value(),
               .is_contested = m.is_contested,
               .handed_for = core::nanoseconds{m.handed_for},
               .free_slot = m.slot},
              local(clients_[who]), out_);
  });
}

// D4. Only for the tickets that are there.
void world::step_clock(std::size_t who, std::size_t slot, std::size_t n) {
  client& c = clients_[who];
  if (!c.tickets[slot].claim) return;
  const auto id = static_cast<core::node_id>(n);
  c.tickets[slot].watch->on_step(id);
  step(who, slot, [&](core::claim& k) { k.on_step(id, local(c), out_); });
}

// What became of a command.
void world::settle(std::size_t who, const request& r, const model_reply& said) {
  client& c = clients_[who];
  ticket& t = c.tickets[r.slot];
  const answer a = said.said;
  seen_.saw(r.cmd.what, a);
  if (!t.claim || t.epoch != r.epoch) return;
  --t.pending;
  history_.note(now_, [&] {
    return lock_name(who, t.epoch) + " hears of " + std::string(core::word(r.cmd.what)) + " " +
           std::to_string(r.cmd.attempt) + " at node " + std::to_string(r.cmd.node) + ": " +
           std::string(word(a));
  });
  if (a == answer::yes) {
    t.voted[r.cmd.node] = r.executed;
    const bool refused =
        r.cmd.what == core::verb::acquire && c.nodes->known().guarded.contains(r.cmd.node);
    if (refused) seen_.saw(watched::vote_refused);
  }
  const core::reply reply{.to = r.cmd,
                          .answer = a,
                          .key_left = core::milliseconds{said.key_left / ms},
                          .waiting = static_cast<std::uint32_t>(said.waiting),
                          .fence = said.fence,
                          .is_shared = said.is_shared,
                          .would_deadlock = said.would_deadlock,
                          .free_slots = said.free,
                          .holder = said.holder,
                          .slowest_round_trip = core::nanoseconds{climate_.delay_us * us}};
  t.watch->on_reply(reply, c.nodes->known().guarded, c.clock.at(now_));
  step(who, r.slot, [&](core::claim& k) {
    k.on_reply(reply, local(c), out_);
    const bool tells_who_waits =
        r.cmd.what == core::verb::release && r.cmd.queue != core::queueing::none;
    if (tells_who_waits) c.others = k.others_at();
  });
}

}  // namespace redlock::sim
