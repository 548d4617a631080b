// How the automatic renewals of many leases share their script calls (N6).

#include <string>
#include <vector>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class automatic_renewals : public ::testing::Test {
 protected:
  static constexpr ns interval = 10'000 * ms;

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

  default_world world_{deployment_kind::standalone, 1, ms, 0, 1};
  lock_manager& locks_ = world_.add_client();
  std::vector<lease> leases_;
};

TEST_F(automatic_renewals, fill_their_batches) {
  hold(2'048);
  const std::size_t calls = world_.script_calls;
  world_.pass(interval);
  EXPECT_LE(world_.script_calls - calls, 66U);
}

// The first quarter of the leases has 16 steps, the second 32, and the rest 128.
TEST_F(automatic_renewals, come_in_more_bursts_once_the_batches_are_full) {
  hold(16'384);
  int bursts = 0;
  for (ns passed = 0; passed < interval; passed += interval / 256) {
    const std::size_t calls = world_.script_calls;
    world_.pass(interval / 256);
    if (world_.script_calls > calls) ++bursts;
  }
  EXPECT_GE(bursts, 160);
}

}  // namespace
}  // namespace redlock::sim
