// Which markers keep their age on real servers that a client watches. Rules V11 and V12.

#include <map>
#include <string>

#include "migration.h"
#include "support/deployments.h"
#include "support/markers.h"

namespace redlock::fault {
namespace {

using namespace live;

class a_watched_cluster : public testing::Test {
 public:
  // By slot. A marker is old if skip_guard() has dated it.
  static std::map<long long, bool> old_markers(const member& master) {
    const long long now = std::stoll(master->require({"TIME"}).items.at(0).text) * 1000;
    std::map<long long, bool> found;
    for (const std::string& key : marker_keys(master)) {
      const std::string value = master->require({"GET", key}).text;
      const bool is_old = now - std::stoll(value.substr(value.rfind(' '))) > 1'800'000;
      found[master->require({"CLUSTER", "KEYSLOT", key}).number] = is_old;
    }
    return found;
  }
  static std::string epoch_of(const member& master) {
    const std::string info = master->require({"CLUSTER", "INFO"}).text;
    return std::to_string(std::stoull(info.substr(info.find("cluster_my_epoch:") + 17)));
  }

  void SetUp() override {
    ASSERT_TRUE(eventually([&] { return nodes[0]->calls("watch") >= own.size(); }));
    const std::size_t polls = nodes[0]->calls("cluster|nodes");
    ASSERT_TRUE(eventually([&] { return nodes[0]->calls("cluster|nodes") >= polls + 3; }));
  }

  // Waits until the first master has so many markers, all with its new epoch.
  [[nodiscard]] bool is_marked_anew(std::size_t count) {
    return eventually([&] {
      const std::string epoch = epoch_of(nodes[0]);
      const std::vector<std::string> keys = marker_keys(nodes[0]);
      const std::string identity = nodes[0]->info("server", "run_id") + ' ' +
                                   nodes[0]->info("replication", "master_replid") + ' ' + epoch +
                                   ' ';
      return epoch != "1" && keys.size() == count &&
             std::ranges::all_of(keys, [&](const std::string& key) {
               return nodes[0]->command({"GET", key}).text.starts_with(identity);
             });
    });
  }

  void expect_only_new(long long imported) {
    ASSERT_TRUE(is_marked_anew(own.size() + 1));
    for (const auto& [slot, is_old] : old_markers(nodes[0]))
      EXPECT_EQ(is_old, slot != imported) << slot;
  }

  without_guard<cluster> nodes;
  const std::vector<long long> own = voting_slots_of(nodes[0]);
  const long long foreign = voting_slots_of(nodes[1]).at(0);
  const lock_manager watcher{options_for({nodes.uri()})};
};

TEST_F(a_watched_cluster, guards_only_the_slot_that_a_master_imports) {
  migration(nodes, nodes[1], nodes[0], {foreign}).run();
  expect_only_new(foreign);
}

// Redis has it since 8.4, and Valkey since 9.0. Set REDLOCK_TEST_SERVER to one of these.
TEST_F(a_watched_cluster, guards_only_the_slot_that_a_master_imports_atomically) {
  const std::string slot = std::to_string(foreign);
  reply started = nodes[0]->command({"CLUSTER", "MIGRATION", "IMPORT", slot, slot});
  if (started.failed()) {
    started = nodes[1]->command(
        {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", cluster_id(nodes[0])});
  }
  if (started.text.find("unknown subcommand") != started.text.npos) {
    GTEST_SKIP() << "this server has no atomic slot migration";
  }
  ASSERT_FALSE(started.failed()) << started.text;
  expect_only_new(foreign);
}

TEST_F(a_watched_cluster, guards_a_slot_that_leaves_and_returns_between_two_polls) {
  migration(nodes, nodes[0], nodes[2], {own[0]}).run();
  migration(nodes, nodes[2], nodes[0], {own[0]}).run();
  ASSERT_TRUE(is_marked_anew(own.size()));
  EXPECT_FALSE(old_markers(nodes[0]).at(own[0]));
}

}  // namespace
}  // namespace redlock::fault
