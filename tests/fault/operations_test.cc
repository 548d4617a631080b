// The procedures of docs/procedures.md under load, and the shortcuts that they avoid (rule D9).

#include <array>
#include <string_view>

#include "crowd.h"
#include "holders.h"
#include "support/live.h"
#include "support/short_ttls.h"

namespace redlock::fault {
namespace {

using namespace live;

// Five masters, A to E, and clients that compete for two resources with every kind of lock.
class operations : public testing::Test {
 protected:
  // A lower-case letter is a node that this client cannot reach.
  client_plan plan_for(std::string_view list) {
    client_plan plan{.seed = clients_.size(), .resources = 2, .max_ttl_ms = 900};
    for (const char c : list) {
      const auto n = static_cast<std::size_t>(c >= 'a' ? c - 'a' : c - 'A');
      plan.uris.push_back(c >= 'a' ? "127.0.0.1:" + std::to_string(closed_[n].number())
                                   : nodes_[n].uri());
    }
    return plan;
  }

  void await_votes(std::string_view list, std::size_t dead = 0) {
    const lock_manager gate(plan_for(list).options());
    const auto has_no_vote = [](const node_status& n) {
      return n.state != node_state::up || n.no_vote != no_vote_reason::none;
    };
    ASSERT_TRUE(eventually([&] {
      return static_cast<std::size_t>(std::ranges::count_if(gate.nodes(), has_no_vote)) == dead;
    }));
  }

  void await_progress() {
    for (std::size_t i = first_running_; i < clients_.size(); ++i) {
      const std::uint64_t before = clients_[i].written().grants;
      ASSERT_TRUE(eventually([&] { return clients_[i].written().grants > before; }, 3 * patience));
    }
  }

  // Clients with the new list work beside the old ones, which then end.
  void roll_out(std::string_view list, std::size_t dead = 0) {
    await_votes(list, dead);
    const std::size_t first_new = clients_.size();
    for (int i = 0; i < 2; ++i) clients_.add(plan_for(list));
    await_progress();
    while (first_running_ < first_new) clients_[first_running_++].kill();
    expect_greater_fence(list);
  }

  void expect_greater_fence(std::string_view list) {
    lock_manager locks(plan_for(list).options());
    const auto held = locks.acquire("ahead", {.ttl = 900ms, .wait = patience, .fenced = true});
    ASSERT_TRUE(succeeded(held));
    EXPECT_GT(held->fence(), std::exchange(fence_, held->fence()));
  }

  // The counter is far ahead of the time, so that the clocks cannot make up for losing it.
  void start_with(std::string_view list) {
    for (std::size_t n = 0; n < list.size(); ++n) {
      nodes_[n].command({"SET", "redlock-fence:" + key_of("ahead"), std::to_string(fence_)});
    }
    roll_out(list);
  }

  void expect_no_overlap() {
    await_progress();
    EXPECT_GT(beliefs(clients_.written()), 0U);
    for (const overlap& one : overlaps(clients_.written())) ADD_FAILURE() << one.text();
  }

  client& add_holder(std::string_view list) {
    client_plan plan = holder(nodes_, 60'000);
    plan.uris = plan_for(list).uris;
    plan.restart_guard = false;
    return clients_.add(plan);
  }

  const short_ttls limit_{900ms};
  masters nodes_{5};
  std::array<reserved_port, 5> closed_;
  crowd clients_;
  std::size_t first_running_ = 0;
  std::uint64_t fence_ = std::uint64_t{1} << 52;
};

TEST_F(operations, restart_one_master_after_the_other) {
  start_with("ABC");
  for (std::size_t n = 0; n < 3; ++n) {
    nodes_[n].restart();
    await_progress();
    await_votes("ABC");
  }
  expect_no_overlap();
}

TEST_F(operations, replace_a_live_master_and_a_dead_one) {
  start_with("ABC");
  roll_out("ABCD");
  roll_out("ABD");
  nodes_[2].kill();
  nodes_[1].kill();
  roll_out("ABDE", 1);
  roll_out("ADE");
  expect_no_overlap();
}

TEST_F(operations, grow_and_shrink) {
  start_with("ABC");
  for (const char* list : {"ABCD", "ABCDE", "BCDE", "CDE"}) roll_out(list);
  nodes_[0].kill();
  nodes_[1].kill();
  expect_no_overlap();
}

TEST_F(operations, swapping_a_node_gives_two_holders_where_adding_it_does_not) {
  ASSERT_TRUE(is_granted(add_holder("AbC")));
  client& careful = add_holder("aBCD");
  ASSERT_TRUE(eventually([&] { return careful.written().failures > 2; }));
  EXPECT_TRUE(overlaps(clients_.written()).empty());
  careful.kill();
  for (const std::size_t n : {1U, 3U}) nodes_[n].restart();  // it may have died before a rollback
  ASSERT_TRUE(is_granted(add_holder("aBD")));
  EXPECT_TRUE(eventually([&] { return !overlaps(clients_.written()).empty(); }));
}

TEST_F(operations, adding_two_nodes_at_once_gives_two_holders) {
  ASSERT_TRUE(is_granted(add_holder("ABc")));
  ASSERT_TRUE(is_granted(add_holder("ABCDE")));
  EXPECT_TRUE(eventually([&] { return !overlaps(clients_.written()).empty(); }));
}

}  // namespace
}  // namespace redlock::fault
