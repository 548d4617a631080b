// Probes the nodes, one probe at a time, until a quorum shows that it has the lease's key.

#include "locking/once_per.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <string>

#include "process/descriptor.h"

namespace redlock::tool {
namespace {

constexpr clock::duration probe_every = std::chrono::milliseconds{50};
constexpr clock::duration last_round_max = std::chrono::milliseconds{250};

// The library's callback shares this, because a probe can end after the wait.
struct quorum_probe {
  void finish(bool found) noexcept {
    has_quorum = found;
    ended.set();
  }

  std::atomic<bool> has_quorum = false;
  event ended;
};

// A renewal ends as soon as a quorum has replied, while an inspection also waits for silent nodes.
// But a lease is not renewed after its stop signal, although it is held for --stop-margin longer.
std::shared_ptr<quorum_probe> start_probe(lock_manager& locks, lease& held) {
  auto probe = std::make_shared<quorum_probe>();
  if (held.stop_token().stop_requested()) {
    locks.inspect_async(held.resource())
        .then([probe, token = std::string(held.token())](const result<lock_status>& seen) noexcept {
          probe->finish(seen && seen->token == token);
        });
  } else {
    held.renew_async().then([probe](const result<void>& renewed) noexcept {
      probe->finish(static_cast<bool>(renewed));
    });
  }
  return probe;
}

}  // namespace

void await_quorum(lock_manager& locks, lease& held, clock::duration ttl,
                  clock::time_point keys_until, signal_queue& signals) {
  const clock::duration last_round = std::min(ttl / 10, last_round_max);
  std::shared_ptr<quorum_probe> probe;
  while (held.remaining() > last_round && held.expires_at() < keys_until &&
         !signals.next_terminating()) {
    if (!probe) probe = start_probe(locks, held);
    if (probe->ended.is_set()) {
      if (probe->has_quorum) return;
      probe.reset();
    }
    signals.wait(probe ? probe->ended.fd() : -1,
                 std::min(held.remaining() - last_round, probe_every));
  }
}

}  // namespace redlock::tool
