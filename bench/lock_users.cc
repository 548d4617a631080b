#include "bench/lock_users.h"

#include <algorithm>
#include <future>
#include <map>
#include <stdexcept>
#include <thread>

#include "core/safety/lanes.h"

namespace redlock::bench {
namespace {

using namespace std::chrono_literals;

constexpr int lease_count = 128;
constexpr std::size_t lanes = 32;
constexpr auto probe_every = 100ms;
// A Sentinel shows a run ID within 10 s, and a lease that is not renewed ends within as long.
constexpr auto aftermath = 20s;
constexpr auto pause_max = 150s;

}  // namespace

lock_users::lock_users(const std::string& nodes)
    : holder_({.nodes = parse_nodes(nodes)}), rival_({.nodes = parse_nodes(nodes)}) {
  for (int i = 0; i < lease_count; ++i) {
    leases_.push_back(
        holder_.acquire("held/" + std::to_string(i), {.wait = pause_max, .fenced = true}).value());
    std::this_thread::sleep_for(lock_options().ttl / 3 / lease_count);  // spreads the renewals
  }
  std::map<std::size_t, std::string> by_lane;
  for (int i = 0; by_lane.size() < lanes; ++i) {
    const std::string name = "new/" + std::to_string(i);
    by_lane.emplace(core::lane_of(name), name);
  }
  for (const auto& [lane, name] : by_lane) probes_.push_back({name});
}

cost lock_users::measure(const std::function<void()>& event) {
  std::future<void> watching;
  {
    std::promise<void> during;  // also ends the watch if the event throws
    watching = std::async(std::launch::async, &lock_users::watch, this, during.get_future());
    event();
  }
  watching.get();
  take_held_locks();
  const auto lost = std::ranges::count(leases_, false, &lease::held);
  cost_.lost_percent = static_cast<int>((100 * lost + lease_count - 1) / lease_count);
  return cost_;
}

void lock_users::watch(std::future<void> event) {
  clock::time_point ended = clock::now();
  for (int turn = 0; !take_new_locks() || clock::now() < ended + aftermath; ++turn) {
    if (event.wait_for(0s) != std::future_status::ready) ended = clock::now();
    if (cost_.pause > pause_max) throw std::runtime_error("new locks do not come back");
    if (turn % 10 == 0) take_held_locks();
    std::this_thread::sleep_for(probe_every);
  }
}

// Returns true if every lane has granted one.
bool lock_users::take_new_locks() {
  std::vector<std::future<result<lease>>> tries;
  tries.reserve(probes_.size());
  const clock::time_point start = clock::now();
  for (const probe& p : probes_) {
    tries.push_back(rival_.acquire_async(p.resource, {.ttl = 1s, .fenced = true}).future());
  }
  bool have_all_granted = true;
  for (std::size_t i = 0; i < probes_.size(); ++i) {
    probe& p = probes_[i];
    const result<lease> taken = tries[i].get();
    if (p.failing_since) cost_.pause = std::max<nanoseconds>(cost_.pause, start - *p.failing_since);
    p.failing_since = taken ? std::nullopt : std::optional(p.failing_since.value_or(start));
    have_all_granted = have_all_granted && taken;
    if (taken && std::exchange(p.fence, taken->fence()) >= taken->fence()) ++cost_.violations;
  }
  return have_all_granted;
}

void lock_users::take_held_locks() {
  std::vector<std::future<result<lease>>> tries;
  tries.reserve(leases_.size());
  for (const lease& l : leases_) {
    tries.push_back(rival_.acquire_async(l.resource(), {.ttl = 1s, .fenced = true}).future());
  }
  for (std::size_t i = 0; i < leases_.size(); ++i) {
    const result<lease> taken = tries[i].get();
    if (taken && (leases_[i].held() || taken->fence() <= leases_[i].fence())) ++cost_.violations;
  }
}

}  // namespace redlock::bench
