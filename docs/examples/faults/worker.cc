#include <redlock/redlock.h>

#include <iostream>
#include <thread>

using namespace std::chrono_literals;

// worker NAME [--ignore-loss]: prints "FENCE NAME EVENT" for all that it does under the lock.
int main(int argc, char** argv) {
  if (argc < 2) return 64;
  const bool ignores_loss = argc > 2;
  redlock::lock_manager locks(redlock::options::from_environment());
  for (;;) {
    const auto lease =
        locks.acquire("ledger", {.ttl = 3s, .wait = redlock::wait_forever, .fenced = true}).value();
    const auto log = [&](const char* event) {
      std::cout << lease.fence() << ' ' << argv[1] << ' ' << event << '\n' << std::flush;
    };
    log("granted");
    for (; lease.held() || ignores_loss; std::this_thread::sleep_for(100ms)) log("writes");
    log("lost");
  }
}
