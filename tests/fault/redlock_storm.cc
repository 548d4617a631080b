// redlock-storm: random faults on real servers while client processes take, renew, lose and
// give back locks. The last line is "violations: N". Exit: 0 if N is 0, 1 if not; any other code if
// it could not be run.

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <map>
#include <string>

#include "client_plan.h"
#include "ground.h"
#include "ledger.h"
#include "storm.h"

namespace redlock::fault {
namespace {

int run(int count, char** words) {
  CLI::App app("Random faults on real Redis servers, and an oracle.", "redlock-storm");
  std::int64_t seconds = 60;
  client_plan plan{.seed = 1};
  std::size_t clients = 8;
  bool is_listed_only = false;
  bool without_restart_guard = false;
  bool without_clock_guard = false;
  const std::map<std::string, topology> topologies{{"standalone", topology::standalone},
                                                   {"sentinel", topology::sentinel},
                                                   {"cluster", topology::cluster}};
  std::string kind = "standalone";
  app.add_option("--topology", kind, "five masters, three Sentinel groups, or one cluster")
      ->check(CLI::IsMember(topologies));
  app.add_option("--seconds", seconds, "how long it rages")->check(CLI::Range(1, 86'400));
  app.add_option("--seed", plan.seed, "from which all faults are drawn");
  app.add_option("--clients", clients, "how many processes want the locks")
      ->check(CLI::Range(std::size_t{1}, pages_max));
  app.add_option("--resources", plan.resources, "how many locks they want")
      ->check(CLI::Range(std::size_t{1}, stores_max));
  app.add_option("--readers", plan.readers, "per cent of them who only read")
      ->check(CLI::Range(0, 100));
  app.add_option("--permits", plan.permit_seekers, "per cent of the others who want a permit")
      ->check(CLI::Range(0, 100));
  app.add_flag("--listed", is_listed_only,
               "only the faults that the promise lists: judges valid_until throughout");
  app.add_flag("--no-restart-guard", without_restart_guard,
               "let restarted nodes vote: finds violations, sooner or later");
  app.add_flag("--no-clock-guard", without_clock_guard,
               "let nodes vote whose clock leapt: finds violations, sooner or later");
  CLI11_PARSE(app, count, words);
  plan.restart_guard = !without_restart_guard;
  plan.clock_guard = !without_clock_guard;

  std::cout << "seed: " << plan.seed << ", seconds: " << seconds << std::endl;
  ground where(plan, clients, topologies.at(kind));
  storm over(plan, where, is_listed_only ? fault_set::listed : fault_set::all);
  over.rage(std::chrono::seconds(seconds));
  over.calm_down();
  over.report();
  return over.violations() == 0 ? 0 : 1;
}

}  // namespace
}  // namespace redlock::fault

int main(int count, char** words) {
  try {
    return redlock::fault::run(count, words);
  } catch (const std::exception& e) {
    std::cerr << "redlock-storm: " << e.what() << '\n';
    return 2;
  }
}
