// The steps of a failover follow Redis's sentinel.c. Their comments name the functions that they
// follow.

#include "sim/owners/sentinel_group.h"

#include <algorithm>
#include <string>
#include <utility>

namespace redlock::sim {
namespace {

using testing::resp_value;

// Per mille of promotions, replica syncs and hello messages that are slow. A slow one takes up to
// failover_ms instead of gossip_ms.
constexpr knob_value slow_promotions = 150;
constexpr knob_value slow_syncs = 700;
constexpr knob_value slow_hellos = 200;

resp_value fields(std::initializer_list<std::string> words) {
  resp_value all = resp_value::array({});
  for (const std::string& word : words) all.items.push_back(resp_value::bulk(word));
  return all;
}

std::string host_of(const server& s) { return std::to_string(s.id) + ".invalid"; }
std::string sentinel_id_of(const server& s) { return "id" + std::to_string(s.id); }

}  // namespace

sentinel_group::sentinel_group(run_state& run, std::array<const server*, 2> servers,
                               const std::vector<const server*>& sentinels, std::uint64_t epoch)
    : run_(run), servers_(servers), latest_{0, epoch} {
  for (const server* const host : sentinels) {
    sentinels_.push_back({.host = host, .shown = latest_, .run_id = servers[0]->run_id()});
  }
}

void sentinel_group::after(ns delay, sentinel& s, std::function<void()> step) {
  ++pending_;
  run_.at(run_.now() + delay, [this, &s, step = std::move(step)] {
    run_.at(s.frozen_until, [this, step] {
      step();
      if (--pending_ == 0) on_idle();
    });
  });
}

// Draws how long a step of a failover takes. A slow step ends by the time that the faults stop.
ns sentinel_group::draw_delay(knob_value slow_of_1000) {
  const fault_profile& p = run_.profile;
  const ns usual = 1 + run_.random.upto(p.gossip_ms * ms);
  if (p.failover_ms == 0 || !run_.random.of_1000(slow_of_1000)) return usual;
  return std::max(usual,
                  std::min(run_.random.upto(p.failover_ms * ms), p.chaos_ms * ms - run_.now()));
}

void sentinel_group::fail_over(std::size_t master) {
  latest_ = {master, latest_.epoch + 1};
  std::vector<sentinel*> able;
  for (sentinel& s : sentinels_) {
    if (s.state == failover_state::none && s.shown.master != master) able.push_back(&s);
  }
  if (able.empty()) return raise_epoch();
  std::iter_swap(able.begin(), able.begin() + run_.random.upto(std::ssize(able) - 1));
  for (sentinel* const s : able) {
    const bool is_first = s == able.front();
    // The promise excludes failovers that overlap, so in a covered world each has only one leader.
    if (!is_first && run_.profile.is_covered()) break;
    if (!is_first && (run_.profile.failover_ms == 0 || !run_.random.of_1000(150))) continue;
    // A second leader takes a later epoch only if it has heard of the first leader's epoch.
    if (!is_first && run_.random.of_1000(500)) ++latest_.epoch;
    begin_failover(*s, latest_, is_first || run_.random.of_1000(700));
  }
}

// Follows sentinelStartFailover. A Sentinel that is not elected ends as in sentinelAbortFailover.
void sentinel_group::begin_failover(sentinel& s, term result, bool is_elected) {
  const auto is_leading = [](const sentinel& one) { return one.state != failover_state::none; };
  if (std::ranges::any_of(sentinels_, is_leading)) run_.seen.saw(fault::several_leaders);
  s.state = failover_state::wait_promotion;
  s.result = result;
  after(draw_delay(slow_promotions), s, [this, &s, is_elected, failover = ++s.failovers] {
    if (s.failovers != failover || s.state == failover_state::none) return;
    if (is_elected) return on_promoted(s);
    s.state = failover_state::none;
  });
}

// Follows sentinelRefreshInstanceInfo, which takes the failover's epoch even if the Sentinel has
// seen a higher one. The leader then waits for the other replicas, and ends the failover as in
// sentinelFailoverSwitchToPromotedSlave.
void sentinel_group::on_promoted(sentinel& s) {
  s.shown.epoch = s.result.epoch;
  s.state = failover_state::reconf_slaves;
  send_hellos(s);
  const ns sync = std::max(draw_delay(slow_syncs), syncs_from_ - run_.now());
  after(sync, s, [this, &s, failover = s.failovers] {
    if (s.failovers == failover && s.state != failover_state::none) switch_to(s, s.result.master);
  });
}

void sentinel_group::send_hellos(const sentinel& from) {
  for (sentinel& to : sentinels_) {
    if (&to == &from) continue;
    after(draw_delay(slow_hellos), to,
          [this, &to, announced = from.announced()] { on_hello(to, announced); });
  }
}

// Follows sentinelProcessHelloMessage. Sentinel `s` may be leading a failover when the hello
// arrives. If the hello names the master that `s` is replacing, `s` only takes over the newer
// epoch. The failover goes on, and the hellos of `s` then name the replica that `s` promotes.
void sentinel_group::on_hello(sentinel& s, term heard) {
  if (heard.epoch <= s.shown.epoch) return;
  s.shown.epoch = heard.epoch;
  if (heard.master != s.shown.master) switch_to(s, heard.master);
  if (s.announced() != heard) run_.seen.saw(fault::early_failback);
  send_hellos(s);
}

// Follows sentinelResetMasterAndChangeAddress.
void sentinel_group::switch_to(sentinel& s, std::size_t master) {
  s.shown.master = master;
  s.state = failover_state::none;
  s.is_blank = true;
  ask_master(s, draw_delay(0));
}

void sentinel_group::ask_master(sentinel& s, ns delay) {
  after(delay, s, [this, &s] {
    s.run_id = servers_.at(s.shown.master)->run_id();
    s.info_at = run_.now();
    s.is_blank = false;
  });
}

// Real Sentinels can name different masters under one epoch until the next failover. Here a new
// epoch ends such a disagreement, so that every world can finish. In a covered world, clients first
// get a witness window to see it.
void sentinel_group::on_idle() {
  idle_since_ = run_.now();
  const term agreed{latest_.master, sentinels_.front().shown.epoch};
  if (std::ranges::count(sentinels_, agreed, &sentinel::shown) == std::ssize(sentinels_)) return;
  const fault_profile& p = run_.profile;
  if (!p.is_covered() || run_.is_calm) return raise_epoch();
  after(p.witness_window_ms * ms, sentinels_.front(), [this] { raise_epoch(); });
}

void sentinel_group::raise_epoch() {
  ++latest_.epoch;
  for (sentinel& s : sentinels_) {
    after(draw_delay(0), s, [this, &s, heard = latest_] { on_hello(s, heard); });
  }
}

// Follows sentinelResetMaster, which also ends a failover.
void sentinel_group::reset() {
  for (sentinel& s : sentinels_) {
    s.state = failover_state::none;
    s.is_blank = true;
    ask_master(s, run_.random.upto(2 * run_.profile.witness_window_ms * ms));
  }
}

void sentinel_group::on_server_restarted() {
  for (sentinel& s : sentinels_) ask_master(s, draw_delay(0));
}

void sentinel_group::freeze(const server& s, real until) {
  for (sentinel& one : sentinels_) {
    if (one.host == &s) one.frozen_until = std::max(one.frozen_until, until);
  }
}

real sentinel_group::agreed_since() const noexcept {
  return pending_ == 0 ? idle_since_ : std::numeric_limits<real>::max();
}

bool sentinel_group::may_begin_failover() const {
  const auto has_seen_result = [this](const sentinel& s) {
    return s.announced() == latest_ && s.state != failover_state::wait_promotion;
  };
  return std::ranges::all_of(sentinels_, has_seen_result) &&
         std::ranges::count(sentinels_, failover_state::none, &sentinel::state) > 0;
}

bool sentinel_group::is_leader(const server& s) const {
  const auto found = std::ranges::find(sentinels_, &s, &sentinel::host);
  return found != sentinels_.end() && found->state != failover_state::none;
}

resp_value sentinel_group::answer(const server& from, std::string_view command) const {
  const auto s = std::ranges::find(sentinels_, &from, &sentinel::host);
  if (s == sentinels_.end()) return resp_value::error("ERR unknown command");
  if (command == "MYID") return resp_value::bulk(sentinel_id_of(from));
  if (command == "MASTER") return describe_master(*s);
  if (command == "REPLICAS") return resp_value::array({describe_replica(*s)});
  resp_value peers = resp_value::array({});
  for (const sentinel& peer : sentinels_) {
    if (peer.host == &from) continue;
    peers.items.push_back(
        fields({"ip", host_of(*peer.host), "port", "1", "runid", sentinel_id_of(*peer.host)}));
  }
  return peers;
}

resp_value sentinel_group::describe_master(const sentinel& s) const {
  const bool leads = s.state != failover_state::none;
  resp_value reply = fields({"ip", host_of(*servers_.at(s.shown.master)), "port", "1",       //
                             "runid", s.is_blank ? "" : std::to_string(s.run_id),            //
                             "flags", leads ? "master,failover_in_progress" : "master",      //
                             "info-refresh", std::to_string((run_.now() - s.info_at) / ms),  //
                             "config-epoch", std::to_string(s.shown.epoch),                  //
                             "num-other-sentinels", std::to_string(sentinels_.size() - 1)});
  if (!leads) return reply;
  reply.items.push_back(resp_value::bulk("failover-state"));
  reply.items.push_back(resp_value::bulk(
      s.state == failover_state::wait_promotion ? "wait_promotion" : "reconf_slaves"));
  return reply;
}

resp_value sentinel_group::describe_replica(const sentinel& s) const {
  const server& replica = *servers_.at(1 - s.shown.master);
  return fields({"ip", host_of(replica), "port", "1", "runid", std::to_string(replica.run_id()),
                 "flags", s.state == failover_state::none ? "slave" : "slave,promoted"});
}

}  // namespace redlock::sim
