#include "bench/peer_pairs.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <stdexcept>

#include "bench/entrant.h"
#include "bench/peer_client.h"
#include "bench/redlock_client.h"
#include "tests/support/proxy.h"

namespace redlock::bench {
namespace {

// Checks each round against the masters' own count: a pair sets and deletes a key on a majority.
class audited final : public contestant {
 public:
  audited(std::string name, live::masters& nodes, std::unique_ptr<contestant> who)
      : name_(std::move(name)), nodes_(nodes), who_(std::move(who)) {}

  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override {
    const nanoseconds length = until - stopwatch::now();
    const std::size_t samples_before = out.size();
    const double writes_before = server_writes(nodes_);
    who_->run(stopwatch::now() + length, in_flight, out);
    const auto writes = static_cast<std::size_t>(server_writes(nodes_) - writes_before);
    const std::size_t seen = writes / (2 * (nodes_.size() / 2 + 1));
    if (const std::size_t claimed = out.size() - samples_before; claimed > seen) {
      throw std::runtime_error(name_ + " claims " + std::to_string(claimed) +
                               " pairs, but the masters saw at most " + std::to_string(seen));
    }
  }

  [[nodiscard]] double child_time() const override { return who_->child_time(); }

 private:
  std::string name_;
  live::masters& nodes_;
  std::unique_ptr<contestant> who_;
};

// For a contestant that does not wait for its releases. The masters outside a majority add writes,
// which could make up for missing releases, so this counts the deletions alone.
class with_audited_releases final : public contestant {
 public:
  with_audited_releases(live::masters& nodes, std::unique_ptr<contestant> who)
      : nodes_(nodes), who_(std::move(who)) {}

  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override {
    const nanoseconds length = until - stopwatch::now();
    const std::size_t samples_before = out.size();
    // In this order, a SET that arrives between two readings cannot count as a deletion.
    const double sets_before = server_sets(nodes_);
    const double writes_before = server_writes(nodes_);
    who_->run(stopwatch::now() + length, in_flight, out);
    const double writes = server_writes(nodes_) - writes_before;
    const double sets = server_sets(nodes_) - sets_before;
    const auto deletions = static_cast<std::size_t>(std::max(writes - sets, 0.0));
    const std::size_t seen = deletions / (nodes_.size() / 2 + 1);
    if (const std::size_t claimed = out.size() - samples_before; claimed > seen) {
      throw std::runtime_error("the masters saw only " + std::to_string(seen) + " of " +
                               std::to_string(claimed) + " releases");
    }
  }

 private:
  live::masters& nodes_;
  std::unique_ptr<contestant> who_;
};

}  // namespace

void measure_peer_pairs(benchmark::State& state, const std::vector<std::string>& drivers,
                        const peer_load& load) {
  live::masters nodes(load.nodes);
  options o = nodes.options();
  std::deque<live::proxy> proxies;
  std::vector<std::uint16_t> ports;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    ports.push_back(nodes[i].port());
    if (load.delay.count() == 0) continue;
    live::proxy& path = proxies.emplace_back(ports[i]);
    path.delay(live::direction::replies, load.delay);
    ports[i] = path.port();
    o.nodes[i] = endpoint(path.uri());
  }

  std::vector<entrant> all;
  const auto enter = [&](const std::string& name, std::unique_ptr<contestant> who) {
    all.emplace_back(name, nodes, std::make_unique<audited>(name, nodes, std::move(who)));
  };
  enter("loop", std::make_unique<loop_client>(o));
  enter("callbacks", std::make_unique<callback_client>(o));
  enter("blocking", std::make_unique<blocking_client>(o));
  enter("scope", std::make_unique<with_audited_releases>(
                     nodes, std::make_unique<blocking_client>(o, release_by::scope)));
  for (const std::string& driver : drivers) {
    enter(std::filesystem::path(driver).stem(), warm_peer(driver, ports, load.in_flight));
  }
  run_in_turns(state, all, load.in_flight, peer_round);
}

}  // namespace redlock::bench
