// bench_fleet COUNT SHARERS [SECONDS]: runs COUNT managers on the node in REDLOCK_NODES. With 0
// SHARERS they are idle. Otherwise that many managers want the same lock: one of them holds it for
// as long as it can, and the others wait. The options are the defaults, except that SECONDS sets
// connect_timeout and hung_timeout.
//
// The managers start one after the other. The program then answers each line of its input with
// three numbers: the managers that are not connected or lack their wake-ups, the locks that have no
// holder, and the leases lost so far.
//
// bench/fleet compiles this program against two versions of the library.

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <semaphore>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>

#include "redlock/lock_manager.h"

namespace redlock::bench {
namespace {

using namespace std::chrono_literals;

struct lease_counts {
  std::atomic<int> held{0};
  std::atomic<int> lost{0};
};

[[noreturn]] void keep_holding(lock_manager& locks, const std::string& resource,
                               lease_counts& leases) {
  for (;;) {
    const result<lease> got = locks.acquire(resource, {.wait = 1h});
    if (!got) {
      std::this_thread::sleep_for(100ms);
      continue;
    }
    ++leases.held;
    std::binary_semaphore ended{0};
    const std::stop_callback on_end(got->stop_token(), [&ended] { ended.release(); });
    ended.acquire();
    --leases.held;
    ++leases.lost;
  }
}

bool is_out(const lock_manager& locks) {
  return std::ranges::any_of(locks.nodes(), [](const node_status& node) {
    return node.state != node_state::up || !node.last_error.empty();
  });
}

[[noreturn]] void run_fleet(int count, int sharers, const options& o) {
  std::deque<lock_manager> fleet;
  lease_counts leases;
  for (int i = 0; i < count; ++i) {
    lock_manager& locks = fleet.emplace_back(o);
    while (is_out(locks)) std::this_thread::sleep_for(1ms);
    if (sharers == 0) continue;
    const std::string resource = std::to_string(::getpid()) + '/' + std::to_string(i / sharers);
    std::thread(keep_holding, std::ref(locks), resource, std::ref(leases)).detach();
  }
  const int resources = sharers == 0 ? 0 : (count + sharers - 1) / sharers;
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << std::ranges::count_if(fleet, is_out) << ' ' << std::max(resources - leases.held, 0)
              << ' ' << leases.lost << '\n'
              << std::flush;
  }
  std::_Exit(0);  // The threads still use the managers.
}

}  // namespace
}  // namespace redlock::bench

int main(int argc, char** argv) {
  try {
    if (argc < 3) throw std::invalid_argument("usage: bench_fleet COUNT SHARERS [SECONDS]");
    redlock::options o = redlock::options::from_environment();
    if (argc > 3) o.connect_timeout = o.hung_timeout = std::chrono::seconds{std::stoi(argv[3])};
    redlock::bench::run_fleet(std::stoi(argv[1]), std::stoi(argv[2]), o);
  } catch (const std::exception& e) {
    std::fprintf(stderr, "bench_fleet: %s\n", e.what());
    return 1;
  }
}
