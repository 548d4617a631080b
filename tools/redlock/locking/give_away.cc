#include "locking/give_away.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "diagnostics/vote_map.h"
#include "output/error_text.h"

namespace redlock::tool {
namespace {

// Enough to connect over TLS to a node 300 ms away, and to write the key.
constexpr clock::duration fill_up_max = std::chrono::milliseconds{1500};
constexpr clock::duration fill_up_min = std::chrono::milliseconds{50};

}  // namespace

void fill_up(const lock_manager& locks, lease& held, const options& o) {
  const auto start = clock::now();
  const auto limit =
      std::min(std::clamp(held.remaining() / 6, fill_up_min, fill_up_max), 2 * o.node_timeout);
  for (; clock::now() - start < limit; std::this_thread::sleep_for(std::chrono::milliseconds{1})) {
    if (held.nodes_held() >= votes_within_reach(o, locks.nodes())) break;
  }
  // The script counts on the whole TTL. If this fails, the lease keeps the validity that it has.
  if (clock::now() - start > 2 * fill_up_min) static_cast<void>(held.renew());
}

void give_away(lease held, std::string_view resource) {
  const auto token = held.detach();
  if (!token) throw failed_on(resource, token.error());
}

}  // namespace redlock::tool
