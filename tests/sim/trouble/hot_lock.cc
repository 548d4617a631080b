#include "sim/trouble/hot_lock.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <numeric>

namespace redlock::sim {
namespace {

constexpr ns one_second = 1'000 * ms;
constexpr std::uint32_t semaphore_permits = 3;

class hot_run {
 public:
  explicit hot_run(const hot_load& load)
      : load_(load),
        random_(load.seed),
        last_grant_(load.processes),
        world_(load.deployment, load.seed, ms, 0,
               std::max<std::size_t>(load.regions.front().size(), 3)) {
    seen_.grants.resize(load.processes);
    for (std::size_t p = 0; p < load.processes; ++p) start_process(p < load.abroad ? 1 : 0);
    world_.pass(3 * one_second);
  }

  hot_outcome run() {
    begin_ = now() + one_second;
    end_ = begin_ + load_.lasts;
    for (std::size_t i = 0; i < load_.processes * load_.callers; ++i) {
      world_.run.at(now() + random_.upto(100 * ms), [this, i] { ask(i % load_.processes, true); });
    }
    if (load_.per_second > 0) plan_arrival();
    while (now() < end_ || open_ > 0) {
      if (now() > end_ + load_.wait + load_.patient_wait + 20 * one_second)
        world_.run.abandon("an acquire does not end");
      if (load_.every_100_ms) load_.every_100_ms(world_);
      world_.pass(100 * ms);
    }
    const double seconds = static_cast<double>(load_.lasts) / one_second;
    seen_.per_second = seen_.total() / seconds;
    seen_.writes_per_second = writes_ / seconds;
    return seen_;
  }

 private:
  struct request {
    std::size_t process;
    bool repeats;
    bool is_reader;
    bool is_patient;
    real asked;
    ns wait;
  };

  [[nodiscard]] real now() const { return world_.run.now(); }
  [[nodiscard]] bool counts() const { return now() >= begin_ && now() < end_; }

  void start_process(std::size_t region) {
    options o;
    o.fairness = load_.is_fair;
    // A machine's own callbacks are sometimes 20 ms late, which would hide the library's delays.
    o.executor = [this](std::function<void()> job) { world_.run.at(now(), std::move(job)); };
    managers_.push_back(&world_.start_client(false, o));
    const std::vector<ns>& round_trips = load_.regions.at(region);
    for (path& p : world_.machines.back().paths)
      p.latency = round_trips[p.to.id % round_trips.size()] / 2;
  }

  // std::exponential_distribution would give different figures with each standard library.
  void plan_arrival() {
    const double uniform = static_cast<double>(1 + random_.upto(one_second - 1)) / one_second;
    const real next = now() + std::llround(-std::log(uniform) / load_.per_second * one_second);
    if (next >= end_) return;
    world_.run.at(next, [this] {
      ask(static_cast<std::size_t>(random_.upto(static_cast<ns>(load_.processes) - 1)), false);
      plan_arrival();
    });
  }

  void ask(std::size_t process, bool repeats) {
    if (now() >= end_) return;
    ++open_;
    const bool is_reader = load_.kind == hot_kind::readers && random_.of_1000(750);
    const bool is_patient = random_.of_1000(load_.patient);
    const request r{process,    repeats, is_reader,
                    is_patient, now(),   is_patient ? load_.patient_wait : load_.wait};
    start(r).then([this, r](result<lease> got) {
      const ns waited = now() - r.asked;
      if (counts()) seen_.most_late = std::max(seen_.most_late, waited - r.wait);
      if (got) return on_granted(r, *std::move(got));
      on_refused(r, got.error().code());
    });
  }

  operation<lease> start(const request& r) {
    lock_options how{.wait = nanoseconds{r.wait}};
    if (load_.has_limit) how.give_up_after = how.wait;
    if (load_.kind == hot_kind::semaphore) how.permits = semaphore_permits;
    lock_manager& locks = *managers_[r.process];
    if (load_.kind == hot_kind::set)
      return locks.acquire_async({std::string(lock_keys[0]), std::string(lock_keys[1])}, how);
    return r.is_reader ? locks.acquire_shared_async(lock_keys[0], how)
                       : locks.acquire_async(lock_keys[0], how);
  }

  void on_granted(const request& r, lease&& granted) {
    std::uint32_t& holders = r.is_reader ? readers_ : writers_;
    ++holders;
    const std::uint32_t room = load_.kind == hot_kind::semaphore ? semaphore_permits : 1;
    if (writers_ > (readers_ == 0 ? room : 0)) world_.run.abandon("the lock has too many holders");
    if (counts()) {
      ++seen_.grants[r.process];
      writes_ += r.is_reader ? 0 : 1;
      const int total = last_grant_[r.process] = seen_.total();
      seen_.passed_over = std::max(seen_.passed_over, total - std::ranges::min(last_grant_));
      seen_.longest_wait = std::max(seen_.longest_wait, now() - r.asked);
    }
    const auto held = std::make_shared<lease>(std::move(granted));
    world_.run.at(now() + load_.hold, [this, r, held, &holders] {
      --holders;
      *held = lease();
      finish(r);
    });
  }

  void on_refused(const request& r, errc why) {
    if (counts()) {
      ++seen_.refused;
      seen_.patient_refused += r.is_patient ? 1 : 0;
      seen_.other_errors += why != errc::held_by_other ? 1 : 0;
      seen_.most_early = std::max(seen_.most_early, r.asked + r.wait - now());
    }
    finish(r);
  }

  void finish(const request& r) {
    --open_;
    if (r.repeats) ask(r.process, true);
  }

  const hot_load& load_;
  chance random_;  // Apart from the world's, so that the requests do not depend on the library.
  hot_outcome seen_;
  std::vector<lock_manager*> managers_;
  std::vector<int> last_grant_;  // By process: the number of its last grant.
  real begin_ = 0;
  real end_ = 0;
  int open_ = 0;
  int writes_ = 0;
  std::uint32_t readers_ = 0;
  std::uint32_t writers_ = 0;  // These include the permits.
  default_world world_;        // Its last events use the members above.
};

}  // namespace

int hot_outcome::total() const { return std::accumulate(grants.begin(), grants.end(), 0); }

double hot_outcome::least_share() const {
  const double equal = static_cast<double>(total()) / static_cast<double>(grants.size());
  return equal == 0 ? 0 : std::ranges::min(grants) / equal;
}

hot_outcome run_hot_lock(const hot_load& load) { return hot_run(load).run(); }

hot_outcome with_long_waits(hot_load load) {
  load.callers = 2;
  load.per_second = 0;
  load.wait = hot_load{}.wait;
  load.has_limit = false;
  load.is_fair = true;
  return run_hot_lock(load);
}

}  // namespace redlock::sim
