// The work for one acquire or release does not grow with the number of waiters or holders.

#include <cstddef>
#include <string>
#include <vector>

#include "kinds.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

std::size_t scripts_per_node(masters& nodes) {
  std::size_t sum = 0;
  for (const redis_server& node : nodes) sum += node.calls("evalsha") + node.calls("eval");
  return sum / nodes.size();
}

// A timeout in a burst of requests would cause retries, which the tests would count.
options without_timeouts(options o) {
  o.node_timeout = 10s;
  o.hung_timeout = patience;
  return o;
}

class many_owners : public testing::TestWithParam<std::size_t> {};

TEST_P(many_owners, in_one_manager_are_all_granted_with_a_few_scripts_each) {
  const std::size_t owners = GetParam();
  masters nodes(3);
  connected_manager locks(without_timeouts(nodes.options()));
  // Three times the two scripts of a plain lock.
  const std::size_t budget = scripts_per_node(nodes) + 6 * owners;

  grant_counter grants;
  for (std::size_t i = 0; i < owners; ++i) {
    grants.add(lock_request{.owner = numbered_owner(i)}.wait_in(locks));
  }
  for (std::size_t due = 100; due <= owners; due += 100) {
    ASSERT_TRUE(eventually([&] { return grants.count() >= due; })) << grants.count() << " grants";
    ASSERT_LE(scripts_per_node(nodes), budget) << "after " << grants.count() << " grants";
  }
  EXPECT_TRUE(nodes.reach_count(key_of("r"), 0));
}

INSTANTIATE_TEST_SUITE_P(count, many_owners, testing::Values(300U, 3000U),
                         testing::PrintToStringParamName());

// At this distance, one round trip for each reader would take twice the test's deadline.
class a_thousand_waiting_readers : public testing::Test {
 public:
  static constexpr int reader_count = 1000;

  void SetUp() override {
    ASSERT_TRUE(all_up(locks));
    for (proxy& path : route) path.delay(direction::replies, 2 * patience / reader_count);
  }

  void start_readers() {
    for (int i = 0; i < reader_count; ++i) readers.emplace_back(read_request.wait_in(locks));
  }

  void expect_all_inside(std::size_t scripts_each) {
    EXPECT_TRUE(eventually([&] { return std::ranges::all_of(readers, &pending<lease>::ended); }));
    EXPECT_EQ(locks.metrics().leases, readers.size());
    EXPECT_LE(scripts_per_node(nodes), scripts_each * readers.size());
  }

  masters nodes{3};
  paths route{nodes};
  lock_manager locks{without_timeouts(route.options())};
  std::vector<pending<lease>> readers;
};

TEST_F(a_thousand_waiting_readers, enter_a_free_lock_together) {
  start_readers();
  expect_all_inside(2);
}

TEST_F(a_thousand_waiting_readers, enter_together_after_a_writer) {
  connected_manager writing(nodes.options());
  lease held = must(plain_request.try_in(writing).get());
  start_readers();
  ASSERT_TRUE(eventually([&] { return !places(nodes).empty(); }));
  ASSERT_TRUE(succeeded(held.release()));
  expect_all_inside(4);
}

// The parameter says whether the readers have owners.
class a_hash_of_many_readers : public testing::TestWithParam<bool> {
 public:
  static constexpr std::size_t reader_count = 2000;

  void SetUp() override {
    ASSERT_TRUE(all_up(reading) && all_up(writing));
    std::vector<pending<lease>> acquires;
    acquires.reserve(reader_count);
    for (std::size_t i = 0; i < reader_count; ++i) acquires.emplace_back(reader(i).try_in(reading));
    for (pending<lease>& acquire : acquires) readers.push_back(acquire.take().value());
    take_scans();
  }

  static lock_request reader(std::size_t n) {
    return {.shared = true, .owner = GetParam() ? numbered_owner(n) : ""};
  }

  // The number of commands that read a whole hash, since the last call.
  std::size_t take_scans() {
    const redis_server& node = nodes[0];
    const std::size_t total = node.calls("hgetall") + node.calls("hkeys") + node.calls("hvals");
    return total - std::exchange(scans, total);
  }

  void release_some() {
    for (int i = 0; i < 100; ++i) {
      EXPECT_TRUE(succeeded(readers.back().release()));
      readers.pop_back();
    }
  }

  void expect_no_scans_beside(const lock_request& writer) {
    EXPECT_TRUE(failed_with(errc::held_by_other, writer.try_in(writing).get()));
    EXPECT_EQ(take_scans(), 0U) << "for a refused writer";
    release_some();
    EXPECT_EQ(take_scans(), 0U) << "for releases without a waiter";

    pending<lease> waiter = enqueue(nodes, writer.wait_in(writing));
    const std::size_t polled = scripts_per_node(nodes) + 3;
    EXPECT_TRUE(eventually([&] { return scripts_per_node(nodes) >= polled; }));
    EXPECT_EQ(take_scans(), 0U) << "for a waiting writer";
    // A reader may still enter while the writer stalls.
    EXPECT_TRUE(eventually([&] {
      const result<lease> late = reader(reader_count).try_in(reading).get();
      return !late && late.error().code() == errc::held_by_other;
    }));
    EXPECT_EQ(take_scans(), 0U) << "for a refused reader";
    release_some();
    EXPECT_EQ(take_scans(), 0U) << "for releases while a writer waits";

    EXPECT_FALSE(waiter.ended());
    readers.clear();
    EXPECT_TRUE(succeeded(waiter.take()));
  }

  masters nodes{1};
  lock_manager reading{without_timeouts(nodes.options())};
  lock_manager writing{without_timeouts(nodes.options())};
  std::vector<lease> readers;
  std::size_t scans = 0;
};

TEST_P(a_hash_of_many_readers, is_not_scanned_because_of_a_plain_writer) {
  expect_no_scans_beside(plain_request);
}

TEST_P(a_hash_of_many_readers, is_not_scanned_because_of_a_writer_with_an_owner) {
  expect_no_scans_beside({.owner = "writer"});
}

INSTANTIATE_TEST_SUITE_P(readers, a_hash_of_many_readers, testing::Bool(), [](const auto& test) {
  return test.param ? "with_owners" : "without_owners";
});

}  // namespace
}  // namespace redlock::live
