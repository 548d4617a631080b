// Derives a client's options from the fault_profile, and starts and replaces its managers.

#include "sim/service.h"

#include <algorithm>
#include <utility>

#include "sim/extreme_options.h"
#include "sim/warning_checker.h"

namespace redlock::sim {
namespace {

using std::chrono::milliseconds;

// Returns a client's first TTL settings. If the world changes its TTL limit, the seed decides
// whether all clients start with the lower limit or with the higher one.
ttl_settings first_ttls(const run_state& run) {
  const fault_profile& p = run.profile;
  if (p.ttl_limit_ms == 0) return {.max_ttl = p.longest_ttl()};
  const milliseconds limit{chance(~run.seed).of_1000(500) ? p.ttl_limit_ms : p.ttl_ms};
  return {.max_ttl = limit, .ttl_limit = limit};
}

options manager_options(const fault_profile& p, chance& random) {
  options o;
  o.node_timeout = milliseconds{p.node_timeout_ms};
  o.connect_timeout = nanoseconds{100 * ms + 6 * (p.zone_us + p.far_us + 500 * p.script_us) * us};
  o.hung_timeout = 2 * o.connect_timeout;
  // Lengthen hung_timeout, so that the client does not replace a connection before a witness's late
  // reply can arrive (V4).
  if (p.persistent != 0) o.hung_timeout = milliseconds{2 * p.witness_window_ms};
  if (p.is_covered()) o.connect_timeout = options{}.connect_timeout;
  if (p.is_covered() && random.of_1000(500)) o.hung_timeout = options{}.hung_timeout;
  o.max_ttl = p.longest_ttl();
  o.restart_guard = p.restart_guard != 0;
  o.clock_guard = p.clock_guard != 0;
  o.max_clock_offset = nanoseconds{max_clock_offset};
  o.fairness = p.fair != 0 && !random.of_1000(p.unfair);
  o.wakeups = p.wakeups != 0;
  o.key_prefix.clear();
  o.long_wait = milliseconds{500};
  o.read_only_setup = random.of_1000(p.odd_options);
  if (random.of_1000(p.odd_options)) o.max_locks = 2;
  if (random.of_1000(p.odd_options)) {
    o.credentials = [](const endpoint&) { return credentials{"user", "secret"}; };
  }
  if (p.extremes != 0) draw_extremes(o, random, p.extremes);
  return o;
}

renewal renewal_of(const fault_profile& p) {
  if (p.renews == 0) return renewal::manual();
  return p.renew_ms == 0 ? renewal::automatic() : renewal::every(milliseconds{p.renew_ms});
}

lock_options acquire_options(const fault_profile& p, chance& random) {
  const bool is_short = p.short_ttl_ms > 0 && random.of_1000(500);
  return {.ttl = milliseconds{is_short ? p.short_ttl_ms : p.ttl_ms},
          .wait = p.wait_ms < 0 ? wait_forever : milliseconds{p.wait_ms},
          .max_attempts = static_cast<std::uint32_t>(p.attempts),
          .policy = static_cast<retry_policy>(p.policy),
          .retry_delay = milliseconds{p.is_covered() ? 50 : 5},
          .retry_max = milliseconds{p.is_covered() ? 600 : 40},
          .renewal = renewal_of(p),
          .max_hold = milliseconds{p.max_hold_ms},
          .min_validity = milliseconds{p.min_validity_ms},
          .stop_margin = milliseconds{p.stop_margin_ms},
          .fenced = p.fenced != 0};
}

}  // namespace

service::service(run_state& run, machine& host, const layout& servers, const node_list& nodes,
                 checkers& all, loose_tokens& tokens)
    : run_(run),
      host_(host),
      layout_(servers),
      checkers_(all),
      options_(manager_options(run.profile, run.random)),
      nodes_(nodes),
      ttls_(first_ttls(run)),
      work_{[this]() -> lock_manager& { return managers_.back(); },
            [this] { replace_manager(); },
            acquire_options(run.profile, run.random),
            run.profile.claims,
            tokens,
            contract_,
            std::cmp_less(host.index, run.profile.short_lived)} {
  if (run.profile.extremes != 0)
    draw_extremes(work_.options, options_, run.random, run.profile.extremes);
  start_manager(nodes);
  for (knob_value i = 0; i < run.profile.users; ++i)
    users_.emplace_back(run, host, work_, all.safety, all.valid_until);
}

void service::start_manager(const node_list& nodes) {
  options o = options_;
  o.nodes = layout_.endpoints(nodes, host_);
  o.max_ttl = work_.max_ttl = ttls_.max_ttl;
  for (endpoint& e : o.nodes) e.ttl_limit = ttls_.ttl_limit;
  if (run_.profile.unanimous != 0) o.quorum = nodes.size();
  o.client_name = host_.name;
  o.on_event = [this, started = run_.now()](const event& e) {
    if (e.resources.empty() && !run_.is_over) on_node_event(e, started);
  };
  o.platform = platform_ = std::make_shared<traced_platform>(
      run_, host_, nodes, std::max(ttls_.max_ttl, ttls_.ttl_limit), checkers_);
  contract_.on_new_manager(nodes, o.quorum);
  managers_.emplace_back(std::move(o));
}

void service::on_node_event(const event& e, real started) {
  const node_status& node = e.node;
  run_.note([&] { return host_.name + " reports " + e.message(); });
  if (node.no_vote == no_vote_reason::restarted) run_.seen.saw(watched::restarted);
  if (node.no_vote == no_vote_reason::promoted) run_.seen.saw(watched::promoted);
  if (node.no_vote == no_vote_reason::unverified) run_.seen.saw(watched::unverified);
  if (node.last_error == "its reply is overdue") run_.seen.saw(fault::hung);
  check_warnings(run_, node, options_.drift_factor);
  // The checks below concern promotion records (D7). Sentinel and Cluster use markers instead.
  if (!run_.profile.is_standalone()) return;
  if (e.kind == event_kind::node_replaced) checkers_.safety.check_guard_after_failover(node);
  if (e.kind != event_kind::node_guarded || node.connects != 1) return;
  const real at = nanoseconds{e.at.time_since_epoch()}.count() - wall_clock - host_.wall_error();
  checkers_.safety.check_first_guard(host_.paths.at(std::stoul(node.node)), node, at, started);
}

void service::restart(const node_list& nodes) {
  nodes_ = nodes;
  ++closing_;
  host_.at(run_.now(), [this] {
    --closing_;
    if (!run_.is_over) replace_manager();
  });
}

void service::restart(const ttl_settings& ttls) {
  ttls_ = ttls;
  restart(nodes_);
}

void service::replace_manager() {
  run_.note(
      [&] { return host_.name + " restarts with " + std::to_string(nodes_.size()) + " nodes"; });
  ++closing_;
  public_call& call = contract_.begin({.kind = call_kind::close});
  checkers_.valid_until.on_close(host_);
  platform_->on_closing();
  managers_.back().close().then([this, &call](const result<void>& outcome) {
    contract_.end(call, outcome);
    --closing_;
  });
  start_manager(nodes_);
  const fault_profile& p = run_.profile;
  if (!run_.strikes(fault::pause, p.paused_starts)) return;
  run_.at(run_.now() + run_.random.upto(p.delay_max()), [this, &p] {
    if (!run_.is_calm)
      host_.pause_until(run_.now() + run_.random.between(p.pause_ms / 2, p.pause_ms) * ms);
  });
}

bool service::has_recovered() const {
  return !run_.profile.checks_recovery() || managers_.back().metrics().voters == nodes_.size();
}

bool service::is_done() const {
  return !host_.is_alive() ||
         (closing_ == 0 && std::ranges::all_of(users_, &user::is_done) && has_recovered());
}

void service::check() {
  for (user& u : users_) u.check();
  const fault_profile& p = run_.profile;
  if (p.checks_recovery() && run_.now() > p.recovers_by() && !is_done()) {
    run_.violated("V3", "a vote or the lock does not return after the faults");
  }
}

void service::check_at_rest() const {
  if (!host_.is_alive()) return;
  for (const lock_manager& locks : managers_) {
    const metrics m = locks.metrics();
    if (m.leases != 0 || m.acquiring != 0)
      run_.violated("contract", "the metrics count an ended lock");
  }
}

}  // namespace redlock::sim
