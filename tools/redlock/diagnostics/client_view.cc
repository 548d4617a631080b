// Each look makes a lock_manager of its own, so that nothing learned earlier counts.

#include "diagnostics/client_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <random>
#include <thread>

namespace redlock::tool {
namespace {

bool has_settled(const node_status& n) {
  return n.state == node_state::up || !n.last_error.empty();
}

// The name lookup, the set-up and the promotion record each have connect_timeout.
std::chrono::nanoseconds setup_limit(const options& o) { return 3 * o.connect_timeout; }

// The nodes once each has come up or failed, `enough` of them may vote, or `limit` has passed.
std::vector<node_status> settled_nodes(const lock_manager& locks, std::chrono::nanoseconds limit,
                                       std::size_t enough = nodes_max) {
  for (const auto start = clock::now();;
       std::this_thread::sleep_for(std::chrono::milliseconds{2})) {
    std::vector<node_status> all = locks.nodes();
    const bool is_done = std::ranges::all_of(all, has_settled) || voters(all) >= enough;
    if (is_done || clock::now() - start >= limit) return all;
  }
}

// The guards have been judged beside the other nodes.
client_view try_alone(options o, std::size_t node) {
  o.nodes = {o.nodes[node]};
  o.quorum = 0;
  o.restart_guard = o.clock_guard = false;
  if (!o.nodes[0].tls) o.tls = {};
  return try_as_new_client(o);
}

// Only a write shows that a node is out of memory, or that its ACL denies a lock.
std::vector<node_status> with_trials(std::vector<node_status> all, const options& o) {
  std::vector<std::future<client_view>> trials(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (may_vote(all[i])) trials[i] = std::async(std::launch::async, try_alone, o, i);
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::optional<failure> why = trials[i].valid() ? trials[i].get().refusal : std::nullopt;
    if (!why) continue;
    all[i].state = why->code() == errc::bad_configuration ? node_state::denied : node_state::down;
    all[i].last_error =
        "grants no lock: " + (why->nodes().empty() ? why->message() : why->nodes()[0].text);
  }
  return all;
}

}  // namespace

std::size_t voters(const std::vector<node_status>& all) {
  return static_cast<std::size_t>(std::ranges::count_if(all, may_vote));
}

std::vector<node_status> try_each_node(const options& o, std::size_t needed) {
  const lock_manager locks(o);
  std::vector<node_status> first = with_trials(settled_nodes(locks, setup_limit(o), needed), o);
  if (voters(first) >= needed || std::ranges::all_of(first, has_settled)) return first;
  return with_trials(settled_nodes(locks, setup_limit(o)), o);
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
  const std::string resource = scratch_resource();
  const result<lease> taken = locks.acquire(resource, {.ttl = std::min(ttl, o.max_ttl)});
  client_view seen{.nodes = locks.nodes(), .refusal = {}, .resource = resource};
  if (!taken) seen.refusal = taken.error();
  return seen;
}

}  // namespace redlock::tool
