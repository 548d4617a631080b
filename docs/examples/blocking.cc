// Waits for a lock, works in steps while it is held, and releases it.

#include <redlock/redlock.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <string>

using namespace std::chrono_literals;

int main() {
  redlock::lock_manager locks(redlock::options::from_environment());

  // Others see the label as the holder. The host and process ID let an operator find this process.
  std::array<char, 128> host{};
  gethostname(host.data(), host.size() - 1);
  const std::string label = std::string(host.data()) + ':' + std::to_string(getpid()) + " job 17";

  // The lease renews itself after each third of its TTL until it is released.
  auto lease = locks.acquire("report/daily", {.ttl = 10s, .wait = 30s, .label = label});
  if (!lease) {
    std::fprintf(stderr, "not acquired: %s\n", lease.error().message().c_str());
    return lease.error().code() == redlock::errc::held_by_other ? 75 : 69;
  }

  for (int page = 1; page <= 3; ++page) {
    if (!lease->held()) {  // check right before every side effect
      std::fprintf(stderr, "lost: %s\n", lease->why()->message().c_str());
      return 74;
    }
    std::printf("page %d\n", page);
  }

  if (auto released = lease->release(); !released) {
    // The work is complete anyway. Any remaining keys expire with their TTL.
    std::fprintf(stderr, "release: %s\n", released.error().message().c_str());
  }
  return 0;
}
