// cluster_loop: the event loop of one manager in a cluster.

#ifndef REDLOCK_LIB_TESTING_CLUSTER_LOOP_H
#define REDLOCK_LIB_TESTING_CLUSTER_LOOP_H

#include <random>

#include "testing/cluster_network.h"

namespace redlock::testing {

// The manager's options::platform keeps the driver and the network alive.
class cluster_loop final : public memory_loop {
 public:
  // The clock at virtual time 0. It is far beyond any machine's uptime, so that a deadline shows
  // which clock it came from.
  static constexpr platform::time_point origin{std::chrono::years{50}};

  cluster_loop(time_driver& time, cluster_network& network, std::size_t client)
      : time_(time), network_(network), client_(client), random_(client) {}

  [[nodiscard]] std::size_t client() const noexcept { return client_; }

  platform::time_point now() const noexcept override { return origin + time_.now(); }
  std::chrono::system_clock::time_point wall_now() const noexcept override {
    using wall = std::chrono::system_clock;
    return wall::time_point(std::chrono::floor<wall::duration>(network_.wall_time()));
  }
  void fill_random(std::span<std::uint64_t> words) noexcept override {
    for (std::uint64_t& word : words) word = random_();
  }

  void defer(platform::job user_code) override { time_.defer(client_, std::move(user_code)); }
  void wait(const std::function<bool()>& done, platform::time_point until) override {
    time_.wait(done, until == platform::never ? time_driver::instant::max() : until - origin);
  }
  nanoseconds longest_wait() const override { return time_.longest_wait(); }
  platform::time_point earliest_deadline() const override {
    return origin - std::chrono::years{25};
  }
  void count_external_waits(int change) override { time_.count_external_waits(change); }

  std::shared_ptr<transport> connect(const endpoint& to,
                                     std::shared_ptr<stream_port> port) override {
    return network_.connect(client_, network_.index_of(to), std::move(port));
  }

 private:
  void schedule(platform::time_point at, platform::job j) override {
    time_.schedule(std::max(at, origin) - origin, std::move(j));
  }

  time_driver& time_;
  cluster_network& network_;
  const std::size_t client_;
  std::mt19937_64 random_;
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_CLUSTER_LOOP_H
