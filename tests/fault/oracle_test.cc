// The oracle: it must find what is there, and nothing else.

#include "oracle.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>

#include "crowd.h"
#include "holders.h"
#include "support/eventually.h"
#include "support/masters.h"
#include "support/temp_dir.h"
#include "testimony.h"

namespace redlock::fault {
namespace {

using live::eventually;
using namespace std::chrono_literals;

class an_oracle : public testing::Test {
 protected:
  void note(std::size_t page, std::uint32_t resource, std::int64_t from, std::int64_t until,
            std::uint32_t most = 1, std::uint32_t owner = 0) {
    fault::page& p = shared_->pages[page];
    belief& b = p.beliefs[p.beliefs_count++];
    b.resource = resource;
    b.most = most;
    b.owner = owner;
    b.from = from;
    b.until = until;
  }
  // Gives the page's last belief a valid_until.
  void claim(std::size_t page, std::int64_t valid_until) {
    fault::page& p = shared_->pages[page];
    p.beliefs[p.beliefs_count - 1].valid_until = valid_until;
  }
  [[nodiscard]] book& written() const { return *shared_; }
  [[nodiscard]] std::vector<overlap> found() const { return overlaps(*shared_); }

 private:
  live::temp_dir dir_;
  ledger shared_{dir_.path() / "ledger"};
};

TEST_F(an_oracle, finds_nothing_in_beliefs_that_follow_each_other) {
  note(0, 0, 10, 20);
  note(1, 0, 20, 30);
  note(0, 0, 30, 40);
  EXPECT_TRUE(found().empty());
}

TEST_F(an_oracle, finds_nothing_in_beliefs_in_different_things) {
  note(0, 0, 10, 20);
  note(1, 1, 10, 20);
  EXPECT_TRUE(found().empty());
}

TEST_F(an_oracle, finds_nothing_in_a_belief_that_was_seen_only_once) {
  note(0, 0, 10, 20);
  note(1, 0, 15, 15);
  EXPECT_TRUE(found().empty());
}

TEST_F(an_oracle, finds_who_came_in_while_another_was_there) {
  note(0, 3, 10, 20);
  note(1, 3, 19, 30);
  ASSERT_EQ(found().size(), 1U);
  EXPECT_EQ(found()[0].first, 0U);
  EXPECT_EQ(found()[0].second, 1U);
  EXPECT_EQ(found()[0].resource, 3U);
  EXPECT_EQ(found()[0].from, 19);
  EXPECT_EQ(found()[0].until, 20);
}

TEST_F(an_oracle, finds_all_that_came_in_while_one_was_there_whatever_the_order_of_the_notes) {
  note(2, 0, 70, 80);
  note(1, 0, 20, 30);
  note(0, 0, 10, 100);
  note(3, 0, 99, 200);
  EXPECT_EQ(found().size(), 3U);
}

TEST_F(an_oracle, finds_nothing_in_beliefs_that_share) {
  note(0, 0, 10, 20, any_number);
  note(1, 0, 15, 25, any_number);
  note(2, 0, 25, 30);
  EXPECT_TRUE(found().empty());
}

TEST_F(an_oracle, lets_only_writers_of_the_same_owner_overlap) {
  note(0, 0, 10, 30, 1, 7);
  note(1, 0, 15, 20, 1, 7);
  EXPECT_TRUE(found().empty());
  note(2, 0, 25, 35, 1, 8);
  EXPECT_EQ(found().size(), 1U);
}

TEST_F(an_oracle, finds_an_upgrade_beside_another_reader) {
  note(0, 0, 10, 40, any_number, 7);
  note(0, 0, 20, 30, 1, 7);
  EXPECT_TRUE(found().empty());
  note(1, 0, 15, 25, any_number);
  ASSERT_EQ(found().size(), 1U);
  EXPECT_EQ(found()[0].first, 1U);
}

TEST_F(an_oracle, finds_who_came_in_when_all_permits_were_held) {
  note(0, 0, 10, 20, 2);
  note(1, 0, 12, 40, 2);
  note(2, 0, 20, 30, 2);
  EXPECT_TRUE(found().empty());
  note(3, 0, 25, 35, 2);
  ASSERT_EQ(found().size(), 1U);
  EXPECT_EQ(found()[0].second, 3U);
  note(4, 0, 39, 41, any_number);
  EXPECT_EQ(found().size(), 2U);
}

TEST_F(an_oracle, finds_who_writes_while_others_read_and_who_reads_while_another_writes) {
  note(0, 0, 10, 20, any_number);
  note(1, 0, 15, 40);
  note(2, 0, 30, 35, any_number);
  ASSERT_EQ(found().size(), 2U);
  EXPECT_EQ(found()[0].second, 1U);
  EXPECT_EQ(found()[1].second, 2U);
}

TEST_F(an_oracle, finds_a_client_that_got_in_twice) {
  note(0, 0, 10, 20);
  note(0, 0, 15, 25);
  EXPECT_EQ(found().size(), 1U);
}

TEST_F(an_oracle, finds_a_grant_before_the_valid_until_of_a_lease_that_is_no_longer_held) {
  note(0, 0, 10, 20);
  claim(0, 50);
  note(1, 0, 50, 55);
  claim(1, 55);
  EXPECT_TRUE(early_grants(written()).empty());
  note(2, 0, 49, 49);  // one look proves a grant
  claim(2, 50);
  EXPECT_TRUE(found().empty());
  const std::vector<overlap> early = early_grants(written());
  ASSERT_EQ(early.size(), 1U);
  EXPECT_EQ(early[0].first, 0U);
  EXPECT_EQ(early[0].second, 2U);
  EXPECT_EQ(early[0].from, 49);
  EXPECT_EQ(grants_before(written(), 50), 2U);
}

TEST_F(an_oracle, finds_no_early_grant_among_leases_that_share) {
  note(0, 0, 10, 20, any_number);
  claim(0, 50);
  note(1, 0, 30, 35, any_number);
  claim(1, 35);
  EXPECT_TRUE(early_grants(written()).empty());
  note(2, 0, 40, 45);
  claim(2, 45);
  EXPECT_EQ(early_grants(written()).size(), 1U);
}

TEST_F(an_oracle, holds_a_lost_lease_to_its_valid_until_unless_the_holder_has_let_go) {
  live::masters nodes(1);
  lock_manager locks(nodes.options());
  const lock_options o{.ttl = 60s, .wait = live::patience};
  const auto lose_one = [&](testimony& seen) {
    lease held = locks.acquire("r", o).value();
    EXPECT_TRUE(seen.look(held));
    nodes.del(0, live::key_of("r"));
    EXPECT_TRUE(eventually([&] { return !held.renew() && !seen.look(held); }));
    return held;
  };
  {
    testimony let_go(written().pages[0], 0);
    const lease first = lose_one(let_go);
  }
  testimony kept(written().pages[1], 0);
  const lease second = lose_one(kept);
  EXPECT_TRUE(early_grants(written()).empty());

  testimony rival(written().pages[2], 0);
  const lease third = lose_one(rival);
  EXPECT_TRUE(found().empty());
  ASSERT_EQ(early_grants(written()).size(), 1U);
  EXPECT_EQ(early_grants(written())[0].first, 1U);
}

// Two holders that both believe: their keys are taken away behind the back of the first, which is
// outside of what the lock promises.
TEST(an_oracle_of_processes, sees_two_holders_where_the_keys_of_the_first_were_deleted) {
  live::masters nodes(3);
  client_plan plan = holder(nodes, 60'000);
  plan.restart_guard = false;  // they have just been started
  crowd clients;
  ASSERT_TRUE(eventually([&, one = &clients.add(plan)] { return one->written().grants > 0; }));
  EXPECT_TRUE(overlaps(clients.written()).empty());
  clients.add(plan);
  EXPECT_TRUE(eventually([&] {
    for (std::size_t i = 0; i < 3; ++i) nodes.del(i, live::key_of(resource_name(0)));
    return clients[1].written().grants > 0;
  }));
  EXPECT_TRUE(eventually([&] { return !overlaps(clients.written()).empty(); }));
}

TEST(an_oracle_of_processes, sees_nothing_where_they_are_kept_apart_although_one_stands_still) {
  live::masters nodes(3);
  client_plan plan = holder(nodes, 500);
  plan.restart_guard = false;  // they have just been started
  crowd clients;
  for (int i = 0; i < 3; ++i) clients.add(plan);
  for (client& each : clients) {
    ASSERT_TRUE(eventually([&] { return each.written().grants > 0; }));
    each.stop();
  }
  for (client& each : clients) each.cont();
  for (client& each : clients) {
    const std::uint64_t before = each.written().grants;
    EXPECT_TRUE(eventually([&] { return each.written().grants > before; }));
  }
  EXPECT_GT(beliefs(clients.written()), 0U);
  EXPECT_TRUE(overlaps(clients.written()).empty());
  clients.enter(phase::end);
  for (client& each : clients) EXPECT_EQ(each.wait(), 0);
}

}  // namespace
}  // namespace redlock::fault
