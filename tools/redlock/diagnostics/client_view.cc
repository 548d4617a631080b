// Each look makes a lock_manager of its own, so that nothing learned earlier counts.

#include "diagnostics/client_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <random>
#include <stdexcept>
#include <thread>

#include "api/config/listed_limits.h"
#include "api/tool_access.h"
#include "core/safety/lanes.h"
#include "diagnostics/each_node.h"
#include "protocol/errors.h"
#include "protocol/stored_format.h"

namespace redlock::tool {
namespace {

using detail::node_trouble;
using detail::trouble_scope;

bool has_settled(const node_status& n) {
  return n.state == node_state::up || !n.last_error.empty();
}

// The name lookup, the set-up and the promotion record each have connect_timeout.
std::chrono::nanoseconds setup_limit(const options& o) { return 3 * o.connect_timeout; }

using node_test = std::function<bool(const std::vector<node_votes>&)>;

// The nodes once each has come up or failed, they pass `is_enough`, or `limit` has passed.
std::vector<node_votes> settled_nodes(const lock_manager& locks, std::chrono::nanoseconds limit,
                                      const node_test& is_enough = {}) {
  for (const auto start = clock::now();;
       std::this_thread::sleep_for(std::chrono::milliseconds{2})) {
    std::vector<node_votes> all = votes_of(locks);
    const bool is_done = std::ranges::all_of(all, has_settled) || (is_enough && is_enough(all));
    if (is_done || clock::now() - start >= limit) return all;
  }
}

result<lease> take_scratch_lock(lock_manager& locks, const options& o,
                                const std::string& resource) {
  // The shortest ttl that leaves the nodes their whole time-out: the release may be denied.
  const auto ttl = std::max<std::chrono::nanoseconds>(2 * o.node_timeout, std::chrono::seconds{1});
  return locks.acquire(resource, {.ttl = std::min(ttl, detail::longest_ttl(o))});
}

// A client reads the notes of TTL limits right after each set-up, so any later reply follows them.
void read_limit_notes(lock_manager& locks) { static_cast<void>(locks.inspect(scratch_resource())); }

// A client without a limit answers our note at its next health check, and we read that at ours.
void await_limit_notes(const lock_manager& locks, const options& o) {
  constexpr auto two_health_checks = std::chrono::seconds{2};
  const auto has_limit = [](const endpoint& e) { return e.ttl_limit.count() != 0; };
  if (std::ranges::none_of(o.nodes, has_limit)) return;
  const auto agrees = [](const node_status& n) {
    return std::ranges::count(n.warnings, "ttl_limit", &node_warning::code) == 0;
  };
  const auto end = clock::now() + two_health_checks;
  while (clock::now() < end && std::ranges::any_of(votes_of(locks), agrees)) {
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
}

// Options with which each lock has one vote, on this entry. The guards have been judged beside the
// other nodes.
options alone(options o, std::size_t entry) {
  o.max_ttl = detail::longest_ttl(o);
  o.nodes = {o.nodes[entry]};
  o.quorum = 0;
  o.restart_guard = o.clock_guard = false;
  if (!o.nodes[0].tls) o.tls = {};
  if (o.nodes[0].topology == topology::cluster) o.nodes[0].votes = 1;
  return o;
}

// A scratch resource whose only vote under alone() is on this server. Empty if it has no such slot.
std::string scratch_resource_on(const voting_server& server) {
  constexpr int names_max = 10'000;
  std::string resource = scratch_resource();
  if (server.topology != topology::cluster) return resource;
  const std::vector<core::hash_slot> by_lane = core::voting_slots(1);
  for (int i = 0; i < names_max; ++i) {
    std::string name = fmt::format("{}/{}", resource, i);
    const std::string_view tag = by_lane[core::lane_of(name)].tag;
    if (std::ranges::count(server.tags, tag) > 0) return name;
  }
  return {};
}

void note_denial(const result<void>& outcome, trouble_scope what, node_votes& n) {
  if (outcome || outcome.error().nodes().empty()) return;
  const node_answer& said = outcome.error().nodes()[0];
  if (said.answer == answer::denied) n.show(what, said.cause.trouble, said.text);
}

// This only names a fence counter, since a fenced lock would leave one behind for a week.
void try_fence_keys(const options& o, const voting_server& server, const std::string& resource,
                    node_votes& n) try {
  const std::string key = o.key_prefix + (server.tags.empty() ? "" : server.tags[0]) + resource;
  const reply said =
      connection_to(o, server).ask({{"EVAL", "return 1", "1", protocol::fence_key(key)}})[0];
  if (protocol::trouble_of(said.text) != node_trouble::permission) return;
  n.show(trouble_scope::fences, node_trouble::permission,
         protocol::fence_key("*") + ": " + said.text);
} catch (const std::runtime_error& why) {
  n.show(trouble_scope::fences, detail::cause_of(why), why.what());
}

// Marks the servers of this entry that should vote, but refuse a lock.
void try_entry(const options& all, const vote_map& map, std::size_t entry,
               std::vector<node_votes>& nodes) {
  const options o = alone(all, entry);
  std::optional<lock_manager> locks;
  for (node_votes& n : nodes) {
    if (n.entry != entry || n.usable() == 0) continue;
    const auto server = std::ranges::find_if(map.servers, [&n](const voting_server& s) {
      return s.entry == n.entry && s.name == n.node;
    });
    const std::string resource = server != map.servers.end() ? scratch_resource_on(*server) : "";
    if (resource.empty()) continue;
    if (!locks) static_cast<void>(settled_nodes(locks.emplace(o), setup_limit(o)));
    result<lease> taken = take_scratch_lock(*locks, o, resource);
    if (taken) {
      note_denial(taken->renew(), trouble_scope::renewals, n);
      note_denial(taken->release(), trouble_scope::releases, n);
      if (n.cause.scope >= trouble_scope::setup) try_fence_keys(all, *server, resource, n);
      continue;
    }
    const failure& why = taken.error();
    n.state = why.code() == errc::bad_configuration ? node_state::denied : node_state::down;
    std::ranges::fill(n.by_lane, 0);
    const node_answer said =
        why.nodes().empty() ? node_answer{n.node, answer::error, why.message()} : why.nodes()[0];
    n.show(trouble_scope::grants, said.cause.trouble, said.text);
  }
}

// Only a write shows that a node is out of memory, or that its ACL denies a lock.
std::vector<node_votes> with_trials(std::vector<node_votes> all, const options& o,
                                    const vote_map& map) {
  in_parallel(o.nodes.size(), [&](std::size_t entry) { try_entry(o, map, entry, all); });
  return all;
}

// Returns the entry of `all` for the same server as `n`, or null.
const node_votes* same_in(const std::vector<node_votes>& all, const node_status& n) {
  const auto same = std::ranges::find_if(
      all, [&n](const node_status& w) { return w.entry == n.entry && w.node == n.node; });
  return same != all.end() ? &*same : nullptr;
}

// True if a server that is up for a reader has neither accepted nor refused a client that writes.
bool has_unanswered_writes(const node_status& read, const std::vector<node_votes>& written) {
  if (read.state != node_state::up) return false;
  const node_votes* const w = same_in(written, read);
  if (w == nullptr) return read.address.empty();
  return w->state != node_state::up && w->state != node_state::denied &&
         w->cause.scope != trouble_scope::grants;
}

// The set-up tries a script only for the fair queue. If EVAL itself is denied, so is every lock.
void note_denied_scripts(node_votes& n) {
  const std::size_t error = n.last_error.find("NOPERM");
  if (n.cause.scope != trouble_scope::setup || error == std::string::npos ||
      !n.last_error.contains("the 'eval' command"))
    return;
  n.state = node_state::denied;
  std::ranges::fill(n.by_lane, 0);
  n.show(trouble_scope::grants, node_trouble::permission, n.last_error.substr(error));
}

}  // namespace

// A server does not tell a user its rights, and logs each denied command. So any named user is
// assumed to be one for monitoring.
bool may_lack_rights(const options& o) {
  return std::ranges::any_of(o.nodes, [](const endpoint& e) { return !e.username.empty(); });
}

std::unique_ptr<lock_manager> start_reader(const options& o) {
  if (may_lack_rights(o)) return detail::tool_access::start_observer(o);
  options reading = o;
  reading.read_only_setup = true;
  return std::make_unique<lock_manager>(std::move(reading));
}

std::vector<node_votes> votes_of(const lock_manager& locks) {
  return detail::tool_access::votes_of(locks);
}

std::vector<node_votes> try_each_node(const options& o, const vote_map& map, std::size_t needed) {
  const node_test is_enough = [&](const auto& all) { return voters(all) >= needed; };
  const lock_manager locks(o);
  std::vector<node_votes> first =
      with_trials(settled_nodes(locks, setup_limit(o), is_enough), o, map);
  if (is_enough(first) || std::ranges::all_of(first, has_settled)) return first;
  return with_trials(settled_nodes(locks, setup_limit(o)), o, map);
}

std::vector<node_votes> await_nodes(const lock_manager& locks, const options& o) {
  return settled_nodes(locks, setup_limit(o));
}

std::vector<node_votes> look_at_nodes(const options& o) {
  std::unique_ptr<lock_manager> reader = start_reader(o);
  std::optional<lock_manager> writer;
  if (!may_lack_rights(o)) writer.emplace(o);
  static_cast<void>(settled_nodes(*reader, setup_limit(o)));
  read_limit_notes(*reader);
  std::vector<node_votes> all = votes_of(*reader);
  if (!writer) return all;
  std::vector<node_votes> written = settled_nodes(*writer, o.node_timeout);
  const auto is_unanswered = [&](const node_status& n) {
    return has_unanswered_writes(n, written);
  };
  // The writer may merely be slower than the reader, or have lost the last connection to it.
  const auto is_missing = [&](const node_status& n) {
    return is_unanswered(n) || (n.state == node_state::up && same_in(written, n) == nullptr);
  };
  if (std::ranges::any_of(all, is_missing)) {
    reader.reset();
    written = settled_nodes(writer.emplace(o), setup_limit(o));
  }
  for (node_votes& n : all) {
    const node_votes* const same = same_in(written, n);
    if (is_unanswered(n)) {
      std::ranges::fill(n.by_lane, 0);
      n.show(trouble_scope::acquires, node_trouble::paused,
             "it answers reads, but no write in time");
      if (same != nullptr && !same->last_error.empty())
        n.show(same->cause.scope, same->cause.trouble, same->last_error);
      continue;
    }
    if (same == nullptr) continue;
    if (same->state == node_state::up || same->cause.scope == trouble_scope::grants) {
      std::vector<node_warning> warnings = n.state == node_state::up ? n.warnings : same->warnings;
      n = *same;
      n.warnings = std::move(warnings);
      note_denied_scripts(n);
    } else if (same->state == node_state::denied && n.state == node_state::up) {
      n.show(same->cause.scope, same->cause.trouble, same->last_error);
    }
  }
  return all;
}

std::string scratch_resource() {
  return fmt::format("redlock-doctor/{:08x}", std::random_device()());
}

client_view try_as_new_client(const options& o) {
  lock_manager locks(o);
  static_cast<void>(settled_nodes(locks, setup_limit(o)));
  const std::string resource = scratch_resource();
  const result<lease> taken = take_scratch_lock(locks, o, resource);
  read_limit_notes(locks);
  await_limit_notes(locks, o);
  client_view seen{.nodes = votes_of(locks), .refusal = {}, .resource = resource};
  if (!taken) seen.refusal = taken.error();
  return seen;
}

}  // namespace redlock::tool
