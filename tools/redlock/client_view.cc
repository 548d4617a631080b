// Each look makes a lock_manager of its own, so that nothing learned earlier counts.

#include "client_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <thread>

namespace redlock::tool {
namespace {

bool has_settled(const node_status& n) {
  return n.state == node_state::up || !n.last_error.empty();
}

}  // namespace

std::vector<node_status> settled_nodes(
    const lock_manager& locks, std::chrono::nanoseconds limit,
    const std::function<bool(const std::vector<node_status>&)>& is_enough) {
  for (const auto start = clock::now();;
       std::this_thread::sleep_for(std::chrono::milliseconds{2})) {
    std::vector<node_status> all = locks.nodes();
    const bool is_done = std::ranges::all_of(all, has_settled) || (is_enough && is_enough(all));
    if (is_done || clock::now() - start >= limit) return all;
  }
}

std::vector<node_status> look_at_nodes(const options& o) {
  options reading = o;
  reading.read_only_setup = true;
  const lock_manager reader(reading);
  const lock_manager writer(o);
  const std::vector<node_status> read = settled_nodes(reader, setup_limit(o));
  std::vector<node_status> all = settled_nodes(writer, o.node_timeout);
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].state == node_state::up) continue;
    all[i] = read[i];
    if (read[i].state != node_state::up) continue;
    all[i].last_error = "it answers reads, but no write in time (CLIENT PAUSE WRITE?)";
  }
  return all;
}

std::string scratch_resource() {
  return fmt::format("redlock-doctor/{:08x}", std::random_device()());
}

client_view try_as_new_client(const options& o) {
  lock_manager locks(o);
  static_cast<void>(settled_nodes(locks, setup_limit(o)));
  // The shortest ttl that leaves the nodes their whole time-out: the release may be denied.
  const auto ttl = std::max<std::chrono::nanoseconds>(2 * o.node_timeout, std::chrono::seconds{1});
  const result<lease> taken = locks.acquire(scratch_resource(), {.ttl = std::min(ttl, o.max_ttl)});
  client_view seen{.nodes = locks.nodes(), .refusal = {}};
  if (!taken) seen.refusal = taken.error();
  return seen;
}

}  // namespace redlock::tool
