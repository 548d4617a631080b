// quiet_world: the base of the tests that give a checker a short history. Such tests show that a
// check can fail, and that an exemption excuses no more than its rule allows.

#ifndef REDLOCK_TESTS_SIM_CHECKER_TESTS_QUIET_WORLD_H
#define REDLOCK_TESTS_SIM_CHECKER_TESTS_QUIET_WORLD_H

#include <gtest/gtest.h>

#include <string>

#include "sim/layout.h"
#include "sim/machine.h"
#include "sim/test_worlds.h"

namespace redlock::sim {

// A world with three idle servers and one machine, but no lock_manager.
class quiet_world : public ::testing::Test {
 protected:
  explicit quiet_world(const std::string& knobs = "")
      : run_{turned({}, "nodes=3 " + knobs), 1, chance(1), seen_, history()} {}

  static server_list& servers_of(layout& nodes) {
    nodes.add_servers([](const server&, const script_run&) {});
    return nodes.servers();
  }

  static core::lock_config lock_terms() {
    return {{.nodes = 3,
             .quorum = 2,
             .node_timeout = nanoseconds{100 * ms},
             .max_ttl = core::milliseconds{1000},
             .ttl = core::milliseconds{1000}},
            {},
            0,
            {},
            {}};
  }

  void pass(ns span) { pass_until(run_.now() + span); }

  void pass_until(real end) {
    run_.at(end, [] {});
    while (run_.timeline.next().count() <= end) run_.step();
  }

  [[nodiscard]] std::string verdict() const {
    return run_.verdict ? run_.verdict->broken.what : "";
  }

  coverage seen_;
  run_state run_;
  layout layout_{run_};
  server_list& servers_ = servers_of(layout_);
  machine host_{run_, 0, servers_, {}};
  const node_list nodes_{0, 1, 2};
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_CHECKER_TESTS_QUIET_WORLD_H
