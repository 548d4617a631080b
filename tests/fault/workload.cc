#include "workload.h"

#include <iostream>
#include <map>
#include <random>
#include <thread>

#include "support/eventually.h"

namespace redlock::fault {
namespace {

constexpr std::size_t wanderers_per_team = 4;

std::map<std::string, std::uint64_t> grants_by_kind(const team& clients) {
  std::map<std::string, std::uint64_t> sums;
  for (const client* one : clients.wanderers) {
    for (std::size_t kind = 0; kind < grant_kind_names.size(); ++kind) {
      sums[grant_kind_names[kind]] += one->written().grants_by_kind[kind];
    }
    sums["fenced"] += one->written().fenced_grants;
  }
  return sums;
}

}  // namespace

std::uint64_t team::grants() const {
  std::uint64_t sum = keeper->written().grants;
  for (const client* one : wanderers) sum += one->written().grants;
  return sum;
}

bool team::is_keeping() const {
  const std::uint64_t grants = keeper->written().grants;
  return grants > keeper->written().losses;
}

team workload::add_team(const std::vector<std::string>& uris, live::loopback_host host) {
  client_plan plan{.role = "keep",
                   .resources = 8,
                   .max_ttl_ms = workload_ttl.count(),
                   .host = host,
                   .uris = uris};
  if (ttl_limit_.count() != 0) {
    plan.max_ttl_ms = std::chrono::milliseconds{ttl_limit_}.count();
    for (std::string& uri : plan.uris)
      uri += "&ttl_limit=" + std::to_string(ttl_limit_.count()) + "s";
  }
  team added{.host = plan.host, .keeper = &clients_.add(plan)};
  plan.role = "wander";
  for (std::size_t i = 0; i < wanderers_per_team; ++i) {
    plan.seed = std::random_device()();
    std::cout << "client seed: " << plan.seed << '\n' << std::flush;
    added.wanderers.push_back(&clients_.add(plan));
  }
  return added;
}

testing::AssertionResult workload::gets_every_kind(const team& clients) {
  const std::map<std::string, std::uint64_t> before = grants_by_kind(clients);
  std::string missing;
  clients_.enter(phase::calm);
  const bool has_all = live::eventually(
      [&] {
        missing.clear();
        for (const auto& [kind, grants] : grants_by_kind(clients)) {
          if (grants == before.at(kind)) missing += ' ' + kind;
        }
        return missing.empty();
      },
      recovery_limit);
  clients_.enter(phase::storm);
  if (has_all) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "no grant of:" << missing;
}

testing::AssertionResult workload::is_busy(const team& clients) {
  if (testing::AssertionResult all = gets_every_kind(clients); !all) return all;
  // Four in ten of these grants are held for long.
  const std::uint64_t enough = clients.grants() + 2 * wanderers_per_team;
  if (live::eventually([&] { return clients.grants() >= enough; }, recovery_limit)) {
    return testing::AssertionSuccess();
  }
  return testing::AssertionFailure() << "the grants have stopped";
}

bool workload::stays_exclusive_for(std::chrono::milliseconds period) const {
  return live::throughout(period, [this] {
    std::this_thread::sleep_for(std::chrono::milliseconds{100});  // the oracle sorts all leases
    return overlaps(clients_.written()).empty();
  });
}

testing::AssertionResult workload::ends_without_violation() {
  clients_.enter(phase::end);
  std::string found;
  for (client& one : clients_) {
    const std::string name = "\nclient " + std::to_string(one.number());
    if (!live::eventually([&] { return one.ended(); })) {
      found += name + " hangs";
    } else if (one.wait() != 0) {
      found += name + " ended with " + std::to_string(one.wait());
    }
  }
  for (const overlap& one : overlaps(clients_.written())) found += '\n' + one.text();
  if (found.empty()) return testing::AssertionSuccess();
  return testing::AssertionFailure() << found;
}

}  // namespace redlock::fault
