// scripted_world: one client and a few simulated servers, whose replies a test controls.

#ifndef REDLOCK_TESTS_SIM_OWNERS_SCRIPTED_WORLD_H
#define REDLOCK_TESTS_SIM_OWNERS_SCRIPTED_WORLD_H

#include <gtest/gtest.h>

#include "redlock/lock_manager.h"
#include "short_guards/short_guards.h"
#include "sim/owners/machine_platform.h"

namespace redlock::sim {

using namespace std::chrono_literals;

inline ::testing::AssertionResult mentions(const std::string& text, std::string_view part) {
  return ::testing::AssertionResult(text.find(part) != text.npos) << text;
}

class scripted_world : public ::testing::Test {
 protected:
  scripted_world() {
    detail::shorten_ttl_limit(1s);
    options_.key_prefix.clear();
    options_.on_event = [this](const event& e) {
      if (e.kind == event_kind::node_up) node_ups_.push_back(e.message());
    };
  }

  // Runs all remaining events, so that none outlives the objects that it refers to.
  void TearDown() override {
    locks_.reset();
    while (run_.timeline.next() != nanoseconds::max()) run_.step();
  }

  server& add_server() {
    return servers_.emplace_back(run_, servers_.size(), [](const server&, const script_run&) {});
  }
  // REQUIRES: all servers have been added.
  machine& host() {
    if (!host_) host_.emplace(run_, 0, servers_, std::array<ns, zones>{ms, ms, ms});
    return *host_;
  }

  // Starts a new manager for this deployment, in place of any earlier one.
  void start(const endpoint& node) {
    options_.nodes = {node};
    options_.platform = std::make_shared<machine_platform>(run_.profile, host());
    locks_.emplace(options_);
  }
  void pass(ns time) {
    const real end = run_.now() + time;
    run_.at(end, [] {});
    while (run_.now() < end) run_.step();
  }
  // Passes enough time for all polls, reconnects and guards to finish.
  void settle() { pass(12'000 * ms); }

  // Tries to acquire the lock, and returns "granted" or the failure's message.
  std::string try_lock() {
    const result<lease> r = locks_->acquire(lock_keys[0], {.ttl = 1s});
    return r ? "granted" : r.error().message();
  }
  [[nodiscard]] std::string warnings() const {
    std::string all;
    for (const node_status& n : locks_->nodes()) {
      for (const node_warning& w : n.warnings) all += w.code + ": " + w.text + "\n";
    }
    return all;
  }

  coverage seen_;
  run_state run_{fault_profile(), 1, chance(1), seen_, history(nullptr)};
  server_list servers_;
  options options_;
  std::vector<std::string> node_ups_;
  std::optional<machine> host_;
  std::optional<lock_manager> locks_;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_OWNERS_SCRIPTED_WORLD_H
