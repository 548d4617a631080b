#include <gtest/gtest.h>

#include <set>

#include "core/waiting/permit_chooser.h"

namespace redlock::core {
namespace {

ballot votes_of(std::size_t nodes, node_set yes, node_set no) {
  ballot b(nodes, nodes / 2 + 1);
  for (const node_id n : yes) b.cast(n, vote::yes, answer::yes);
  for (const node_id n : no) b.cast(n, vote::no, answer::refused);
  return b;
}

TEST(Slots, BeginAtAnyOfThem) {
  std::set<permit_id> seen;
  for (std::uint64_t random = 0; random < 20; ++random) {
    permit_chooser s(3, 4);
    s.begin(random);
    seen.insert(s.chosen());
  }
  EXPECT_EQ(seen, (std::set<permit_id>{1, 2, 3, 4}));
}

TEST(Slots, ThatTheClientUsesItselfAreChosenLast) {
  for (std::uint64_t random = 0; random < 20; ++random) {
    permit_chooser s(3, 4);
    s.set_local(bit_of(1) | bit_of(2) | bit_of(4));
    s.begin(random);
    EXPECT_EQ(s.chosen(), 3);
    s.on_named(2);
    s.begin(random);
    EXPECT_EQ(s.chosen(), 2);
  }
}

TEST(Slots, GoOnToOneThatIsFreeOnAQuorum) {
  for (std::uint64_t random = 0; random < 20; ++random) {
    permit_chooser s(3, 4);
    s.begin(0);
    ASSERT_EQ(s.chosen(), 1);
    s.on_refused(0, bit_of(2) | bit_of(3));
    s.on_refused(1, bit_of(3) | bit_of(4));
    s.on_refused(2, bit_of(4));
    ASSERT_TRUE(s.choose_another(votes_of(3, {}, {0, 1, 2})));
    EXPECT_TRUE(s.has_another());
    s.begin(random);
    EXPECT_FALSE(s.has_another());
    EXPECT_EQ(s.chosen(), random % 2 == 0 ? 3 : 4);
  }
}

TEST(Slots, MayBeFreeWhereTheOneAskedForWas) {
  permit_chooser s(3, 2);
  s.begin(0);
  s.on_refused(0, bit_of(2));
  EXPECT_TRUE(s.choose_another(votes_of(3, {1}, {0}))) << "nodes 1 and 2 may have it, too";
}

TEST(Slots, AreAllTakenWhereNoneIsFreeOnAQuorum) {
  permit_chooser s(3, 4);
  s.begin(0);
  s.on_refused(0, bit_of(2));
  s.on_refused(1, bit_of(3));
  s.on_refused(2, bit_of(4));
  EXPECT_FALSE(s.choose_another(votes_of(3, {}, {0, 1, 2})));
  EXPECT_FALSE(s.has_another());
}

TEST(Slots, AreEachLookedAtOnceInATry) {  // others may take each just before us
  permit_chooser s(3, 3);
  for (int a_try = 0; a_try < 2; ++a_try) {
    for (int i = 0; i < 2; ++i) {
      s.begin(0);
      for (const node_id n : node_set::first(3)) s.on_refused(n, 0b111);
      EXPECT_TRUE(s.choose_another(votes_of(3, {}, {0, 1, 2})));
    }
    s.begin(0);
    for (const node_id n : node_set::first(3)) s.on_refused(n, 0b111);
    EXPECT_FALSE(s.choose_another(votes_of(3, {}, {0, 1, 2})));
  }
}

TEST(Slots, AreAllLookedAtAgainInTheNextTryWhateverEndedTheLast) {
  permit_chooser s(3, 2);
  s.begin(0);
  for (const node_id n : node_set::first(3)) s.on_refused(n, 0b10);
  ASSERT_TRUE(s.choose_another(votes_of(3, {}, {0, 1, 2})));
  s.begin(0);  // and no node answers
  s.begin(0);
  for (const node_id n : node_set::first(3)) s.on_refused(n, 0b01);
  EXPECT_TRUE(s.choose_another(votes_of(3, {}, {0, 1, 2})));
}

TEST(Slots, AreTakenAsACallNamesThem) {
  permit_chooser s(3, 64);
  s.on_named(64);
  s.begin(0);
  EXPECT_EQ(s.chosen(), 64);
  s.on_named(7);
  EXPECT_TRUE(s.choose_another(votes_of(3, {}, {0, 1, 2})))
      << "it was left after the nodes answered";
  s.begin(0);
  EXPECT_EQ(s.chosen(), 7);
  s.on_named(0);
  s.on_named(65);
  s.begin(0);
  EXPECT_EQ(s.chosen(), 7) << "there are none of these numbers";
}

}  // namespace
}  // namespace redlock::core
