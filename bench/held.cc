// Acquires them, waits, and looks at what the kernel says of us.

#include "bench/held.h"

#include <algorithm>
#include <atomic>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "bench/entrant.h"
#include "tests/support/eventually.h"
#include "tests/support/masters.h"

namespace redlock::bench {
namespace {

constexpr std::chrono::seconds ttl{30};
constexpr std::chrono::seconds renewed_every = ttl / 3;
constexpr std::size_t at_once = 256;

// Some chains of callbacks, each of which acquires the next lease that is still to come.
class acquirer {
 public:
  acquirer(lock_manager& locks, std::vector<lease>& leases, lease_kind kind)
      : locks_(locks), leases_(leases), kind_(kind) {}

  void run() {
    const std::size_t chains = std::min(at_once, leases_.size());
    to_come_ = chains;
    for (std::size_t i = 0; i < chains; ++i) acquire(i);
    if (!live::eventually([&] { return granted_ == leases_.size(); }, std::chrono::minutes{2})) {
      throw std::runtime_error("not all are granted");
    }
  }

 private:
  void acquire(std::size_t which) {
    const std::string name = "held/" + std::to_string(which);
    const lock_options how{.ttl = ttl, .wait = live::patience};
    (kind_ == lease_kind::reader ? locks_.acquire_shared_async(name, how)
                                 : locks_.acquire_async(name, how))
        .then([this, which](result<lease> r) noexcept {
          if (!r) return acquire(which);
          leases_[which] = std::move(*r);
          if (const std::size_t next = to_come_++; next < leases_.size()) acquire(next);
          ++granted_;
        });
  }

  lock_manager& locks_;
  std::vector<lease>& leases_;
  const lease_kind kind_;
  std::atomic<std::size_t> to_come_ = 0;
  std::atomic<std::size_t> granted_ = 0;
};

}  // namespace

void hold_leases(benchmark::State& state, std::size_t count, lease_kind kind) {
  live::masters nodes(5);
  options o = nodes.options();
  o.max_locks = count + at_once;
  lock_manager locks(o);
  if (!live::all_up(locks)) throw std::runtime_error("not all nodes come up");
  const double stored_before = server_bytes(nodes);
  std::vector<lease> leases(count);
  acquirer(locks, leases, kind).run();
  const double stored = server_bytes(nodes) - stored_before;

  const double server_before = server_time(nodes);
  const std::uint64_t renewals_before = locks.metrics().renewals;
  double busy = 0;
  int rounds = 0;
  for ([[maybe_unused]] auto _ : state) {
    const double before = client_time();
    std::this_thread::sleep_for(renewed_every);
    busy += client_time() - before;
    ++rounds;
  }
  const double server_busy = server_time(nodes) - server_before;
  const auto renewals = static_cast<double>(locks.metrics().renewals - renewals_before);
  if (renewals == 0) throw std::runtime_error("no lease was renewed");
  if (!std::ranges::all_of(leases, &lease::held)) throw std::runtime_error("one was lost");
  const std::chrono::duration<double, std::micro> took = rounds * renewed_every;
  state.counters["cpu_percent"] = 100 * busy / took.count();
  state.counters["client_time"] = busy / renewals;
  state.counters["server_time"] = server_busy / renewals;
  state.counters["server_bytes"] = stored / static_cast<double>(count * nodes.size());
}

}  // namespace redlock::bench
