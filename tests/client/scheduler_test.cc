// scheduler: rule T1, as far as a test can see it.

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "client/idle_loop.h"
#include "client/loop_context.h"
#include "platform/uv/loop.h"

namespace redlock::client {
namespace {

TEST(Random, DrawsAnotherBaseEveryTime) {  // T1
  std::set<core::operation_id> seen;
  platform::uv::loop loop(nullptr);
  loop_context source(loop), other(loop);
  for (int i = 0; i < 1000; ++i) {
    seen.insert(source.draw_base());
    seen.insert(other.draw_base());
  }
  EXPECT_EQ(seen.size(), 2000U);
}

TEST(Random, FillsEveryBitOfTheBase) {  // T1: a bit that stays the same misses with 1 in 2^99
  platform::uv::loop loop(nullptr);
  loop_context source(loop);
  core::operation_id ones{};
  core::operation_id zeros{};
  for (int i = 0; i < 100; ++i) {
    const core::operation_id b = source.draw_base();
    for (std::size_t half = 0; half < b.size(); ++half) {
      ones[half] |= b[half];
      zeros[half] |= ~b[half];
    }
  }
  const core::operation_id all{~std::uint64_t{0}, ~std::uint64_t{0}};
  EXPECT_EQ(ones, all);
  EXPECT_EQ(zeros, all);
}

// A snapshot that is restored twice has the same memory, but gets other bytes from the kernel.
TEST(Random, TakesNoBaseFromBytesThatWereReadEarlier) {  // T1
  struct numbered_reads final : idle_loop {
    void fill_random(std::span<std::uint64_t> words) noexcept override {
      std::ranges::fill(words, moment);
    }
    std::uint64_t moment = 0;
  } loop;
  loop_context source(loop);
  while (++loop.moment <= 100) {
    ASSERT_EQ(source.draw_base(), (core::operation_id{loop.moment, loop.moment}));
  }
}

}  // namespace
}  // namespace redlock::client
