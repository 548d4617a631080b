// The public API.

#include "bench/contention/library_competitor.h"

#include <algorithm>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "bench/contention/look.h"
#include "bench/contention/vantage.h"
#include "redlock/redlock.h"
#include "short_guards/short_guards.h"
#include "tests/support/eventually.h"

namespace redlock::bench {
namespace {

// By default with the library's own time-outs, since these are what it lives with a fault by.
options manager_options(const setting& s, std::vector<endpoint> nodes) {
  options o;
  o.nodes = std::move(nodes);
  o.node_timeout = s.node_timeout;
  o.fairness = s.fairness;
  o.wakeups = s.wakeups;
  // The servers have just been started, and only such a one is started again.
  o.restart_guard = s.fault == fault::kill_lead;
  return o;
}

bool vote(const lock_manager& locks, std::size_t nodes) {
  return live::eventually([&] {
    const std::vector<node_status> all = locks.nodes();
    const auto count = std::ranges::count_if(all, [](const node_status& n) {
      return n.state == node_state::up && n.no_vote == no_vote_reason::none;
    });
    return static_cast<std::size_t>(count) == nodes;
  });
}

class library_competitor final : public competitor {
 public:
  library_competitor(const setting& s, std::size_t process, std::unique_ptr<vantage> from,
                     arena& notes)
      : kind_(s.kind),
        first_waiter_(process * s.threads),
        from_(std::move(from)),
        locks_(manager_options(s, from_->nodes())),
        leases_(s.threads),
        notes_(notes) {
    if (!vote(locks_, from_->reachable())) throw std::runtime_error("not all nodes come up");
    how_.ttl = s.ttl;
    how_.wait = wait_forever;
    how_.policy = s.policy;
    how_.fenced = s.kind == lock_kind::fenced;
    how_.permits = s.kind == lock_kind::permits ? semaphore_permits : 0;
    how_.stop = end_.get_token();
  }

  bool acquire(std::size_t thread) override {
    for (;;) {
      result<lease> got = request(first_waiter_ + thread);
      if (got) {
        leases_[thread] = std::move(*got);
        return true;
      }
      if (end_.stop_requested()) return false;
      // One that spins gives up after a while, and begins anew: that is how long it waits.
      if (got.error().code() == errc::held_by_other) continue;
      notes_.count_failure();
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
  }

  void release(std::size_t thread) override {
    if (!leases_[thread].held()) throw std::runtime_error("a lease was lost while it was held");
    if (!leases_[thread].release()) notes_.count_failure();
  }

  void end() override { end_.request_stop(); }

 private:
  result<lease> request(std::size_t waiter) {
    if (is_reader(kind_, waiter)) return locks_.acquire_shared(contended, how_);
    if (kind_ == lock_kind::sets) {
      constexpr const char* second = "contention/2";
      return waiter % 2 == 0 ? locks_.acquire({contended, second}, how_)
                             : locks_.acquire({second, contended}, how_);
    }
    if (kind_ != lock_kind::owners) return locks_.acquire(contended, how_);
    const std::string owner = std::to_string(waiter);
    lock_options owned = how_;
    owned.owner = owner;
    return locks_.acquire(contended, owned);
  }

  const lock_kind kind_;
  const std::size_t first_waiter_;
  std::stop_source end_;
  const std::unique_ptr<vantage> from_;
  lock_manager locks_;
  lock_options how_;
  std::vector<lease> leases_;
  arena& notes_;
};

}  // namespace

competitor_maker library_competitors(const setting& s, live::masters& nodes, arena& notes) {
  const std::size_t lead = lead_of(nodes, live::key_of(contended));
  detail::shorten_ttl_limit(std::chrono::ceil<std::chrono::milliseconds>(
      s.ttl));  // else a lead that is started again has no vote for a minute
  return [s, lead, all = nodes.endpoints(), &notes](std::size_t process) {
    const handicap how = process < s.handicapped ? s.handicap : handicap::none;
    return std::make_unique<library_competitor>(s, process,
                                                std::make_unique<vantage>(all, lead, how), notes);
  };
}

}  // namespace redlock::bench
