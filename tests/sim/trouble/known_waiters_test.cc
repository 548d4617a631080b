// Tests that a manager learns of a waiter from replies that arrive after its call has ended (W2,
// W13). On real servers, a stall of a few milliseconds would make it choose another lead (W18).

#include <cstdint>
#include <optional>
#include <string>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class a_manager_that_knows_no_waiter : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.on_script = [this](const server& s, const script_run& script) {
      if (!first_script_) first_script_ = script.what;
      if (script.what == protocol::script::join && !script.is_look) lead_ = s.id;
    };
    // Another client's wait reveals the lead.
    lock_manager& holder = world_.add_client();
    lock_manager& waiter = world_.add_client();
    lease held = holder.acquire(key_).value();
    ASSERT_FALSE(was_granted(waiter.acquire(key_, {.wait = 500ms})));
    ASSERT_EQ(outcome_of(held.release()), "ok");
    world_.pass(1'000 * ms);
    ASSERT_TRUE(lead_);
  }
  void TearDown() override { world_.on_script = {}; }

  // `offset` counts from the lead.
  server& node(std::size_t offset) { return world_.nodes.servers().at((*lead_ + offset) % 3); }
  void set_key(std::size_t offset, const std::string& value) {
    const std::int64_t expires = node(offset).local_time() / ms + 60'000;
    node(offset).keys().put(key_, {.value = value, .expires = expires});
  }
  bool next_acquire_joins_first() {
    world_.pass(20 * ms);
    first_script_.reset();
    EXPECT_EQ(outcome_of(locks_.acquire(key_, {.wait = 20s})), "ok");
    return first_script_ == protocol::script::join;
  }

  const std::string key_{lock_keys[0]};
  const std::string waiter_ = std::string(32, 'a');
  std::optional<core::node_id> lead_;
  std::optional<protocol::script> first_script_;
  default_world world_{deployment_kind::standalone};
  lock_manager& locks_ = world_.add_client();
};

TEST_F(a_manager_that_knows_no_waiter, makes_an_attempt_first) {
  EXPECT_FALSE(next_acquire_joins_first());
}

TEST_F(a_manager_that_knows_no_waiter, learns_of_one_from_its_rollback) {
  node(0).keys().put("redlock-queue:" + key_, {.value = testing::keyspace::list{waiter_ + " 0"}});
  for (const std::size_t i : {1U, 2U}) set_key(i, "other");
  ASSERT_FALSE(was_granted(locks_.acquire(key_, {.max_attempts = 1})));
  for (const std::size_t i : {1U, 2U}) node(i).keys().erase(key_);
  EXPECT_TRUE(next_acquire_joins_first());
}

TEST_F(a_manager_that_knows_no_waiter, learns_of_one_from_a_refusal_after_its_release) {
  set_key(0, "~" + waiter_ + ".1@other");
  world_.machines[0].paths.at(*lead_).blocked_back = world_.run.now() + 8 * ms;
  lease held = locks_.acquire(key_).value();
  node(0).keys().erase(key_);  // so that the reply to the release reports no waiter
  ASSERT_EQ(outcome_of(held.release()), "ok");
  EXPECT_TRUE(next_acquire_joins_first());
}

}  // namespace
}  // namespace redlock::sim
