// lock_inventory: snapshots of 100,000 leases while another thread changes the lists.

#include "api/runtime/lock_inventory.h"

#include <gtest/gtest.h>

#include <deque>
#include <thread>

namespace redlock::detail {
namespace {

struct roster_lease {
  roster_lease(lock_inventory& in, std::string name) : inventory(in), resources{std::move(name)} {
    take();
  }
  roster_lease(const roster_lease&) = delete;
  roster_lease& operator=(const roster_lease&) = delete;
  ~roster_lease() { end(); }

  void end() {
    inventory.remove(entry, {}, [] {});
  }
  void take() {
    inventory.add_waiter(entry, lock_type::exclusive);
    inventory.grant(entry, 0, {});
  }

  lock_inventory& inventory;
  const std::vector<std::string> resources;
  lock_inventory::entry entry{resources, {}};
};

// Every other lease is replaced again and again, which also hits the one at the cursor.
TEST(a_lock_inventory, lists_each_lasting_lease_once_while_others_come_and_go) {
  constexpr std::size_t count = 50'000;
  lock_inventory inventory;
  std::deque<roster_lease> lasting;
  std::deque<roster_lease> brief;
  for (std::size_t i = 0; i < count; ++i) {
    lasting.emplace_back(inventory, std::to_string(i));
    brief.emplace_back(inventory, "brief");
  }
  const std::jthread loop([&](const std::stop_token& stop) {
    for (std::size_t i = 0; !stop.stop_requested(); i = (i + 1) % count) {
      brief[i].end();
      brief[i].take();
    }
  });
  for (int round = 0; round < 2; ++round) {
    std::size_t found = 0;
    for (const local_lock& one : inventory.snapshot({})) {
      if (one.resource == "brief") continue;
      ASSERT_EQ(one.leases, 1U) << one.resource;
      ++found;
    }
    EXPECT_EQ(found, count);
  }
}

}  // namespace
}  // namespace redlock::detail
