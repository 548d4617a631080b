// Owners and waiters without wake-ups get their turn. sim/trouble/fairness_test.cc has the other
// kinds of waiters, in virtual time.

#include <string>
#include <vector>

#include "kinds.h"

namespace redlock::live {
namespace {

// The parameter says whether the waiters in the local queue have owners.
class a_holding_owner : public testing::TestWithParam<bool> {
 public:
  static constexpr std::size_t backlog = 100;

  void SetUp() override { ASSERT_TRUE(all_up(here) && all_up(elsewhere)); }

  void fill_local_queue() {
    const queue_watch queue(nodes);
    for (std::size_t i = 0; i < backlog; ++i) {
      others.add(lock_request{.owner = GetParam() ? numbered_owner(i) : ""}.wait_in(here));
    }
    EXPECT_TRUE(eventually([&] { return queue.has_new_entry(); }));
  }

  masters nodes{3};
  lock_manager here{nodes.options()};
  lock_manager elsewhere{nodes.options()};
  lock_request mine{.owner = "me"};
  grant_counter others;
};

TEST_P(a_holding_owner, passes_the_local_queue_of_another_manager) {
  {
    const lease outer = must(mine.try_in(elsewhere).get());
    fill_local_queue();
    ASSERT_TRUE(succeeded(pending(mine.wait_in(here)).take()));
    EXPECT_EQ(others.count(), 0U);
  }
  EXPECT_TRUE(eventually([&] { return others.count() == backlog; })) << others.count();
}

TEST_P(a_holding_owner, leaves_a_local_queue_that_it_joined_before_it_held_the_lock) {
  connected_manager third(nodes.options());
  lease blocker = must(plain_request.try_in(third).get());
  pending<lease> first = enqueue(nodes, mine.wait_in(elsewhere));
  ASSERT_TRUE(wait_for_subscribers(nodes, 1));
  fill_local_queue();
  pending<lease> last(mine.wait_in(here));
  // Replies arrive in order, so the owner's first attempt has been refused after this.
  ASSERT_TRUE(succeeded(here.acquire("other")));

  ASSERT_TRUE(succeeded(blocker.release()));
  {
    const lease outer = must(first.take());
    ASSERT_TRUE(succeeded(last.take()));
    EXPECT_LT(others.count(), backlog);
  }
  EXPECT_TRUE(eventually([&] { return others.count() == backlog; })) << others.count();
}

INSTANTIATE_TEST_SUITE_P(behind, a_holding_owner, testing::Bool(),
                         [](const auto& test) { return test.param ? "owners" : "plain_waiters"; });

// testing/fair_order_test.cc shows that such an entry keeps its place.
TEST(a_waiter_without_wakeups, says_so_in_its_entry_and_is_served) {  // W6
  masters nodes(3);
  options turned_off = nodes.options(), denied = nodes.options();
  turned_off.wakeups = false;
  for (std::size_t n = 0; n < nodes.size(); ++n)
    denied.nodes[n] = as_user(nodes[n], {"~*", "&*", "+@all", "-subscribe"});
  lock_manager holder(nodes.options());
  for (const options& o : {turned_off, denied}) {
    lock_manager polling(o);
    for (const lock_request& kind :
         {lock_request{}, lock_request{.owner = "a"}, lock_request{.permits = 1}}) {
      result<lease> held = kind.wait_in(holder, {}).get();
      const queue_watch queue(nodes);
      pending<lease> waiter(lock_request{.permits = kind.permits}.wait_in(polling));
      EXPECT_TRUE(eventually([&] { return queue.has_new_entry(" 0"); }));
      EXPECT_TRUE(succeeded(held->release()));
      EXPECT_TRUE(succeeded(waiter.take()));
    }
  }
}

}  // namespace
}  // namespace redlock::live
