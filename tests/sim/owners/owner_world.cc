#include "sim/owners/owner_world.h"

#include <algorithm>
#include <list>

#include "redlock/lock_manager.h"
#include "sim/owners/machine_platform.h"
#include "sim/owners/owner_faults.h"
#include "sim/traced_operation.h"

namespace redlock::sim {
namespace {

constexpr real recovery_max = 30'000 * ms;
constexpr std::uint64_t owner_events_max = 1'000'000;

struct contender {
  machine& host;
  std::optional<lock_manager>& locks;
  std::optional<lease> held = {};
  lock_kind kind = {};
  bool is_done = false;
};

class owner_world {
 public:
  explicit owner_world(run_state& run) : run_(run) {
    using enum deployment_kind;
    const auto kind = static_cast<deployment_kind>(run.profile.deployments);
    if (kind != one_group) sets_.emplace_back(run, servers_, kind == whole_cluster ? 3 : 1);
    for (int i = 0; i < (kind == mixed ? 2 : kind == one_group ? 1 : 0); ++i) {
      sets_.emplace_back(run, servers_, 0);
    }
    for (knob_value i = 0; i < run.profile.clients; ++i) {
      machine& host =
          machines_.emplace_back(run, machines_.size(), servers_, std::array<ns, zones>{});
      start_manager(host, managers_.emplace_back());
      for (knob_value j = 0; j < run.profile.users; ++j) {
        contender& c = contenders_.emplace_back(contender{host, managers_.back()});
        pause_then(c, run.profile.ttl_ms * ms, &owner_world::acquire);
      }
    }
  }
  owner_world(const owner_world&) = delete;
  owner_world& operator=(const owner_world&) = delete;

  // No event may outlive the parts that it refers to.
  ~owner_world() {
    run_.is_over = run_.is_calm = true;
    for (contender& c : contenders_) c.held.reset();
    for (std::optional<lock_manager>& m : managers_) m.reset();
    while (run_.timeline.next() != nanoseconds::max()) run_.step();
  }

  void run() {
    const real deadline = (run_.profile.chaos_ms + run_.profile.fault_ms) * ms + recovery_max;
    while (!run_.is_over && !std::ranges::all_of(contenders_, &contender::is_done)) {
      run_.step();
      if (run_.events > owner_events_max) run_.violated("H1", "it spins");
      if (run_.now() > deadline) run_.violated("V3", "the lock does not return after the faults");
    }
    run_.seen.saw_world(run_.events);
  }

 private:
  void start_manager(machine& host, std::optional<lock_manager>& locks) {
    const fault_profile& p = run_.profile;
    options o;
    for (const replicated_set& set : sets_) {
      o.nodes.push_back(p.one_name != 0 && !set.is_cluster() ? set.behind_one_name(host)
                                                             : set.as_endpoint());
    }
    o.node_timeout = core::milliseconds{p.node_timeout_ms};
    o.connect_timeout = core::milliseconds{100};
    o.hung_timeout = core::milliseconds{p.witness_window_ms * 2};
    o.max_ttl = p.longest_ttl();
    o.restart_guard = p.restart_guard != 0;
    o.max_clock_offset = nanoseconds{max_clock_offset};
    o.fairness = p.fair != 0;
    o.key_prefix.clear();
    o.client_name = host.name;
    o.on_event = [this, &host](const event& e) {
      run_.note([&] { return host.name + " reports " + e.message(); });
    };
    o.platform = std::make_shared<machine_platform>(p, host);
    locks.emplace(std::move(o));
  }

  void pause_then(contender& c, ns longest, void (owner_world::*next)(contender&)) {
    c.host.at(run_.now() + 1 + run_.random.upto(longest), [this, &c, next] {
      if (!run_.is_over) (this->*next)(c);
    });
  }

  void acquire(contender& c) {
    const fault_profile& p = run_.profile;
    chance& random = run_.random;
    const bool is_last = run_.is_calm;
    lock_options o{.ttl = core::milliseconds{p.ttl_ms},
                   .wait = is_last ? wait_forever : core::milliseconds{random.upto(p.wait_ms)},
                   .retry_delay = core::milliseconds{5},
                   .retry_max = core::milliseconds{40},
                   .renewal = renewal::automatic(),
                   .fenced = true};
    c.kind = {};
    if (random.of_1000(p.permit_claims)) {
      c.kind = {core::lock_mode::permit, static_cast<core::slot_id>(p.permits)};
      o.fenced = false;
    } else if (random.of_1000(p.readers)) {
      c.kind.mode = core::lock_mode::shared;
    } else if (random.of_1000(p.owners)) {
      c.kind = {core::lock_mode::reentrant, 0, c.host.name};
    }
    o.permits = c.kind.permits;
    o.owner = c.kind.owner;
    const bool is_set = c.kind.mode == core::lock_mode::exclusive && random.of_1000(p.sets);
    operation<lease> op = c.kind.mode == core::lock_mode::shared
                              ? c.locks->acquire_shared_async(lock_keys[0], o)
                          : is_set ? c.locks->acquire_async({lock_keys[0], lock_keys[1]}, o)
                                   : c.locks->acquire_async(lock_keys[0], o);
    std::move(op).then([this, &c, is_last](result<lease> r) {
      if (run_.is_over) return;
      if (!r) return on_refused(c, r.error());
      c.held = *std::move(r);
      check_grant(c);
      pause_then(c, is_last ? ms : run_.profile.hold_ms * ms,
                 is_last ? &owner_world::finish : &owner_world::release);
    });
  }

  void on_refused(contender& c, const failure& why) {
    run_.note([&] { return c.host.name + " is refused: " + why.message(); });
    if (why.code() == errc::bad_configuration) run_.violated("V8", why.message());
    pause_then(c, 20 * ms, &owner_world::acquire);
  }

  void release(contender& c) {
    c.held.reset();
    pause_then(c, 50 * ms, &owner_world::acquire);
  }

  void finish(contender& c) {
    c.held.reset();
    c.is_done = true;
  }

  // Two holders first arise at a grant, since a lost lease stays lost.
  void check_grant(const contender& c) {
    if (!c.held->held()) return;
    run_.seen.saw(core::event::acquired);
    std::size_t holders = 0;
    for (const contender& other : contenders_) {
      if (&other == &c || !other.held || !other.held->held()) continue;
      ++holders;
      if (!c.kind.may_share_with(other.kind)) run_.violated("promise", "two holders");
    }
    if (c.kind.permits != 0 && holders >= c.kind.permits)
      run_.violated("promise", "too many permits");
    const std::uint64_t fence = c.held->fence();
    if (fence == 0 || faults_.has_stepped()) return;
    for (const auto& [kind, earlier] : fences_) {
      if (!c.kind.may_share_with(kind) && fence <= earlier) run_.violated("F2", "a fence falls");
    }
    fences_.emplace_back(c.kind, fence);
  }

  run_state& run_;
  server_list servers_;
  std::deque<replicated_set> sets_;
  std::deque<machine> machines_;
  std::list<std::optional<lock_manager>> managers_;
  std::deque<contender> contenders_;
  owner_faults faults_{run_, servers_, sets_, machines_};
  std::vector<std::pair<lock_kind, std::uint64_t>> fences_;
};

}  // namespace

void run_owner_world(run_state& run) { owner_world(run).run(); }

}  // namespace redlock::sim
