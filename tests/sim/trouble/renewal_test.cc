// How the automatic renewals of many leases share their script calls (N6).

#include <optional>
#include <string>
#include <vector>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class automatic_renewals : public ::testing::Test {
 protected:
  static constexpr ns interval = 10'000 * ms;

  automatic_renewals() {
    world_.nodes.servers().front().intercept = [this](testing::command_words words) {
      if (words[0] == "EVALSHA") ++calls_;
      return std::optional<testing::resp_value>();
    };
  }

  // Returns the number of script calls in that time.
  std::size_t calls_during(ns time) {
    calls_ = 0;
    world_.pass(time);
    return calls_;
  }

  // Takes the leases in 128 groups, evenly over one interval.
  void hold(std::size_t count) {
    for (int group = 0; group < 128; ++group) {
      for (std::size_t i = 0; i < count / 128; ++i) {
        locks_.acquire_async(std::to_string(group) + '/' + std::to_string(i), {.ttl = 30s})
            .then([this](result<lease> granted) { leases_.push_back(std::move(granted).value()); });
      }
      world_.pass(interval / 128);
    }
    ASSERT_EQ(leases_.size(), count);
  }

  std::size_t calls_ = 0;
  default_world world_{deployment_kind::standalone, 1, ms, 0, 1};
  lock_manager& locks_ = world_.add_client();
  std::vector<lease> leases_;
};

TEST_F(automatic_renewals, fill_their_batches) {
  hold(2'048);
  EXPECT_NEAR(static_cast<double>(calls_during(interval)), 64, 2);
}

// The first quarter of the leases has 16 steps, the second 32, and the rest 128.
TEST_F(automatic_renewals, come_in_more_bursts_once_the_batches_are_full) {
  hold(16'384);
  int bursts = 0;
  for (ns passed = 0; passed < interval; passed += interval / 256) {
    if (calls_during(interval / 256) > 0) ++bursts;
  }
  EXPECT_GE(bursts, 160);
}

}  // namespace
}  // namespace redlock::sim
