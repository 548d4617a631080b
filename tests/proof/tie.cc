// Prints what the library computes from a user's options, for tie.py to compare with the model.
//
// Each line of the input is a question: a name, drift_factor, max_ttl, ttl_limit, and the arguments
// of the function with that name. The answer is a line of numbers, which is empty if the library
// refuses the options. All times are in ns, and deadlines count from `origin`.

#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "api/config/settings.h"
#include "core/safety/clock_offset.h"
#include "core/safety/quorum_round.h"
#include "testing/memory_node.h"
#include "testing/script_command.h"

namespace redlock::core {
namespace {

using durations = std::vector<nanoseconds>;

constexpr time_point origin{std::chrono::hours{100'000}};

nanoseconds read_time(std::istream& in) {
  std::int64_t count = 0;
  in >> count;
  return nanoseconds{count};
}

// A lease whose attempt starts at `origin`. Argument: the TTL.
durations lease(const options& o, const guard_config& guards, std::istream& in) {
  const auto config =
      detail::config_of(o, {.ttl = read_time(in), .renewal = redlock::renewal::manual()});
  if (!config) return {};
  return {config->ttl, config->valid_until(origin, config->ttl) - origin, config->attempt_limit,
          guards.max_ttl};
}

// The guard after a handshake at `origin`. Arguments: the uptime, or -1 for an unverified node, and
// 1 if the client has known an earlier process.
durations restart(const guard_config& guards, std::istream& in) {
  const nanoseconds uptime = read_time(in);
  const bool knew_another = read_time(in).count() != 0;
  const bool is_identified = uptime.count() >= 0;
  guard g(guards);
  if (knew_another) {
    g.on_set_up({.is_identified = is_identified}, origin - std::chrono::seconds{7});
  }
  g.on_set_up({.is_identified = is_identified,
               .is_new_process = knew_another,
               .uptime = std::chrono::floor<std::chrono::seconds>(uptime)},
              origin);
  const guard::status status = g.current();
  return {status.until - origin, status.adoptions_until - origin, status.renewals.until - origin,
          status.renewals.until_if_kept - origin};
}

// The servers' time at `origin`. Arguments: the client's wall clock, the age of all samples, and
// for each server the time that it showed and the round trip.
durations servers_time(const guard_config& guards, std::istream& in) {
  const nanoseconds wall = read_time(in) - origin.time_since_epoch();
  const time_point received = origin - read_time(in);
  std::vector<offset_bounds> servers;
  for (nanoseconds shown = read_time(in); in; shown = read_time(in)) {
    clock_offset offset(guards.drift_factor);
    offset.on_sample({.shown = shown, .sent = received - read_time(in), .received = received});
    servers.push_back(offset.at(origin).value_or(offset_bounds{}));
  }
  return {origin.time_since_epoch() + servers_offset(servers, wall)};
}

// The fence of an attempt that has its quorum. Arguments: its hint, its age, and the servers' time.
durations fence(const options& o, std::istream& in) {
  const auto micros = [](nanoseconds t) { return static_cast<std::uint64_t>(t.count() / 1000); };
  const std::uint64_t hint = micros(read_time(in));
  const time_point now = origin + read_time(in);
  const auto config = detail::config_of(o, {.fenced = true});
  if (!config) return {};
  lock_context context{.config = &*config,
                       .id = {},
                       .random = jitter(1),
                       .releases = release_tracker(1),
                       .nodes = {.up = node_set::first(1)}};
  quorum_round round(context);
  outbox out;
  round.open(round_kind::acquire, config->ttl, never, origin, out);
  const std::uint64_t sent = round.fence_hint([hint] { return hint; });
  round.on_vote({.to = out.commands().front(), .answer = answer::yes, .fence = sent});
  round.check_hint(micros(read_time(in)), now);
  return {std::chrono::microseconds{static_cast<std::int64_t>(round.fence())}};
}

// How long a fenced acquire keeps its counter, with the lowest fence_retention that is accepted.
durations retention(options o) {
  nanoseconds& lowest = o.nodes.front().fence_retention;
  do {
    lowest += std::chrono::seconds{1};
  } while (!detail::settings_of(o) && lowest < std::chrono::days{7});
  testing::script_engine engine;
  testing::memory_node node(engine);
  struct : testing::memory_node::peer {
    void push(std::string /*bytes*/) override {}
  } client;
  const auto run = [&](const testing::command& words) {
    return node.execute(client, std::vector<std::string_view>(words.begin(), words.end()), {});
  };
  run(testing::script_client().complete(
      {.ttl = milliseconds{1}, .time = 2, .retention = detail::settings_of(o)->fence_retention}));
  return {milliseconds{run({"PTTL", "counter"}).number}};
}

durations answer_to(const std::string& question) {
  std::istringstream in(question);
  std::string name;
  options o{.nodes = {"redis://localhost"}};  // Nothing connects to it.
  in >> name >> o.drift_factor;
  o.max_ttl = read_time(in);
  o.nodes.front().ttl_limit = read_time(in);
  const auto settings = detail::settings_of(o);
  if (!settings) return {};
  const guard_config& guards = settings->guards.front();
  if (name == "lease") return lease(o, guards, in);
  if (name == "restart") return restart(guards, in);
  if (name == "servers_time") return servers_time(guards, in);
  if (name == "fence") return fence(o, in);
  return name == "retention" ? retention(o) : durations{};
}

}  // namespace
}  // namespace redlock::core

int main() {
  for (std::string question; std::getline(std::cin, question);) {
    for (const auto time : redlock::core::answer_to(question)) std::cout << time.count() << ' ';
    std::cout << '\n';
  }
}
