// Implements the platform interface in virtual time, with pauses and crashes.

#include "sim/machine.h"

#include <algorithm>

namespace redlock::sim {

endpoint endpoint_of(core::node_id server, std::size_t position) {
  endpoint e;
  e.host = std::to_string(server) + ".invalid";
  e.port = static_cast<std::uint16_t>(position + 1);
  return e;
}

class machine::loop final : public testing::memory_loop {
 public:
  explicit loop(machine& on) noexcept : on_(on), run_(on.run_), manager_(on.loops_++) {}

  [[nodiscard]] platform::time_point now() const noexcept override { return on_.local_time(); }
  [[nodiscard]] std::chrono::system_clock::time_point wall_now() const noexcept override {
    return std::chrono::system_clock::time_point{
        std::chrono::microseconds{(wall_clock + run_.now() + on_.wall_error_) / us}};
  }

  void fill_random(std::span<std::uint64_t> words) noexcept override {
    for (std::uint64_t& word : words) word = run_.random.next();
  }

  std::shared_ptr<testing::transport> connect(const endpoint& to,
                                              std::shared_ptr<testing::stream_port> port) override {
    path& over = on_.paths.at(std::stoul(to.host));
    return over.links.emplace_back(std::make_shared<link>(run_, over, std::move(port), manager_));
  }

  // Runs user callbacks in order, each after a random delay. This imitates a callback thread that
  // is sometimes slow.
  void defer(platform::job user_code) override {
    const ns delay = run_.random.upto(run_.random.of_1000(100) ? 20 * ms : 100 * us);
    last_deferred_ = std::max(last_deferred_, run_.now() + delay);
    on_.at(last_deferred_, std::move(user_code));
  }

  // Runs the world until `done` returns true. In the worlds of redlock-sim, only a manager's
  // destructor blocks like this.
  void wait(const std::function<bool()>& done, platform::time_point /*until*/) override {
    const std::uint64_t last = run_.events + 1'000'000;
    while (!done()) {
      if (run_.events > last || run_.timeline.next() == nanoseconds::max()) {
        run_.abandon("a lock_manager does not shut down");
      }
      run_.step();
    }
  }
  [[nodiscard]] nanoseconds longest_wait() const override { return wait_forever; }
  void count_external_waits(int /*change*/) override {}

 private:
  [[nodiscard]] std::vector<std::string> hosts_of(const std::string& name) const override {
    if (on_.lookups_fail_until > run_.now()) {
      on_.lookup_failed_at[name] = run_.now();
      return {};
    }
    return on_.names.contains(name) ? on_.names.at(name) : std::vector{name};
  }

  void schedule(platform::time_point at, platform::job j) override {
    on_.at(at <= now() ? 0 : on_.clock.when(at.time_since_epoch().count()), std::move(j));
  }

  machine& on_;
  run_state& run_;
  const std::size_t manager_;
  real last_deferred_ = 0;
};

machine::machine(run_state& run, std::size_t number, server_list& servers,
                 const std::array<ns, zones>& latencies)
    : index(number),
      name(std::string("client") + std::to_string(number)),
      clock{3'600'000 * ms + run.random.upto(3'600'000 * ms),
            run.random.between(-run.profile.clock_ppm, run.profile.clock_ppm)},
      run_(run) {
  const fault_profile& p = run.profile;
  if (run.random.of_1000(p.wrong_walls))
    wall_error_ = run.random.between(-p.wall_error_ms, p.wall_error_ms) * ms;
  if (wall_error_ > p.guard_length()) run.seen.saw(fault::wall_ahead);
  if (wall_error_ < -p.guard_length()) run.seen.saw(fault::wall_behind);
  const account user{.may_use_info = !run.random.of_1000(p.no_info),
                     .may_load_scripts = !run.random.of_1000(p.odd_options),
                     .may_use_digests = !run.random.of_1000(p.odd_options / 2),
                     .run_id_mask = run.random.of_1000(p.disagree) ? 1U : 0U};
  for (server& s : servers) paths.push_back({s, latencies.at(s.id % zones), user});
}

std::unique_ptr<platform::virtual_loop> machine::make_loop() {
  return std::make_unique<loop>(*this);
}

void machine::dispatch(platform::job j) {
  const fault_profile& p = run_.profile;
  // One iteration of an event loop runs about three jobs, so draw faults for one job in three.
  if (is_running() && run_.random.upto(2) == 0) {
    if (run_.strikes(fault::pause, p.pause))
      pause_until(run_.now() + 1 + run_.random.upto(p.pause_ms * ms));
    if (run_.strikes(fault::die, p.die)) die();
  }
  if (is_running()) return j.run();
  if (backlog_.empty()) run_.at(paused_until_, [this] { run_backlog(); });
  backlog_.push_back(std::move(j));
}

// Runs one job in each event, so that the checkers see the state between two jobs.
void machine::run_backlog() {
  if (!is_alive_ || backlog_.empty()) return;
  if (paused_until_ <= run_.now()) {
    platform::job next = std::move(backlog_.front());
    backlog_.pop_front();
    next.run();
  }
  if (!backlog_.empty()) run_.at(paused_until_, [this] { run_backlog(); });
}

real machine::first_runs_from(real t) const noexcept {
  for (const auto& [start, end] : pauses_) {
    if (start <= t) t = std::max(t, end);
  }
  return t;
}

real machine::run_time_before(real t, ns span) const noexcept {
  real from = t - span;
  for (auto pause = pauses_.rbegin(); pause != pauses_.rend(); ++pause) {
    const auto [start, end] = *pause;
    if (start >= t || end <= from) continue;
    from -= std::min(end, t) - start;
    t = start;  // Pauses can overlap, and each moment counts once.
  }
  return std::max<real>(from, 0);
}

void machine::pause_until(real end) {
  const fault_profile& p = run_.profile;
  // The pause must end with the other faults, as fault_profile::recovers_by() assumes.
  if (p.is_covered()) end = std::min(end, p.chaos_ms * ms);
  if (end - run_.now() > p.guard_length()) run_.seen.saw(fault::long_pause);
  pauses_.emplace_back(run_.now(), end);
  paused_until_ = std::max(paused_until_, end);
  run_.note([&] { return name + " pauses until " + std::to_string(paused_until_ / ms) + " ms"; });
}

// A real server drops a client's subscriptions at once if its process ends, but not if its machine
// fails. To cover both cases, only some servers drop them here.
void machine::die() {
  run_.note([&] { return name + " dies"; });
  is_alive_ = false;
  for (const path& p : paths) {
    if (run_.random.of_1000(500)) continue;
    for (const auto& one : p.links) one->unsubscribe();
  }
}

void machine::revive() {
  is_alive_ = true;
  run_.at(0, [this] { run_backlog(); });
}

}  // namespace redlock::sim
