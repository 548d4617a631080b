// lanes: the hash and the slot table are a stored format, so no expected value here may change
// (V1).

#include "core/safety/lanes.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "core/safety/types.h"

namespace redlock::core {
namespace {

// The slot of a hash tag: CRC-16/XMODEM of the text between the braces.
unsigned slot_of_tag(std::string_view tag) {
  unsigned crc = 0;
  for (const char c : tag.substr(1, tag.size() - 2)) {
    crc ^= static_cast<unsigned>(static_cast<unsigned char>(c)) << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) != 0 ? 0x1021 : 0);
  }
  return crc % 16384;
}

TEST(Lanes, HaveAFrozenHash) {
  const std::pair<std::string_view, int> known[] = {
      {"a", 12},           {"b", 25},    {"orders", 25}, {"order:42", 18},
      {"job/nightly", 18}, {"{x}y", 24}, {"größe", 29}};
  for (const auto& [resource, lane] : known) EXPECT_EQ(lane_of(resource), lane) << resource;
}

TEST(Lanes, HaveAFrozenSlotTable) {
  const std::vector<hash_slot> all = voting_slots(3);
  std::string text;
  for (const hash_slot& slot : all) {
    EXPECT_EQ(slot_of_tag(slot.tag), slot.number);
    text.append(std::to_string(slot.number)).append(slot.tag);
  }
  EXPECT_EQ(hash_of(text), 5656126803710261534U);
  const std::vector<hash_slot> single = voting_slots(1);
  ASSERT_EQ(single.size(), lane_count);
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    EXPECT_EQ(single[lane].tag, all[3 * lane + lane % 3].tag);
  }
}

TEST(Lanes, UseThreeMastersEachInAnEvenlySplitCluster) {
  const std::vector<hash_slot> all = voting_slots(3);
  for (std::size_t shards = 3; shards <= 16; ++shards) {
    std::map<std::size_t, std::size_t> load;
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      std::set<std::size_t> masters;
      for (std::size_t i = 0; i < 3; ++i) masters.insert(all[3 * lane + i].number * shards / 16384);
      EXPECT_EQ(masters.size(), 3U) << "lane " << lane << " on " << shards << " shards";
      for (const std::size_t master : masters) ++load[master];
    }
    for (const auto& [master, slots] : load) EXPECT_LE(slots, voters_max / shards + 3) << shards;
  }
}

TEST(Lanes, ShareNumberedNamesEvenly) {
  std::map<lane_id, int> count;
  for (int i = 0; i < 32'000; ++i) ++count[lane_of("order:" + std::to_string(i))];
  ASSERT_EQ(count.size(), lane_count);
  for (const auto& [lane, names] : count) EXPECT_NEAR(names, 1000, 150) << int{lane};
}

}  // namespace
}  // namespace redlock::core
