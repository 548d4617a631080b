// directory: when witnesses confirm an owner, and when its marker may be written. Rules V3, V4, V6.

#include "core/safety/directory.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/setting.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

constexpr nanoseconds witness_window = 3s;
constexpr term old_term{1, 5};
constexpr term new_term{11, 6};

// One vote. Witnesses are numbered, and in a cluster the owner of `old_term` is witness 1.
class witness_set {
 public:
  witness_set(std::size_t count, bool is_cluster)
      : count_(count), directory_(1, witness_window, is_cluster) {}

  void name(std::uint64_t from, term owner, nanoseconds sent_ago = 0s, std::uint64_t masters = 0,
            bool is_witness = true) {
    directory_.on_reply({from, now - sent_ago, is_witness, count_, masters, {owner}});
    directory_.update(now);
  }
  void wait(nanoseconds time) { directory_.update(now += time); }
  [[nodiscard]] const ownership& owner() const { return directory_.owner(0); }
  [[nodiscard]] bool confirm(term t) const {
    return owner().of == t && now < owner().confirmed_until;
  }

  time_point now = start;

 private:
  std::size_t count_;
  directory directory_;
};

TEST(Directory, NeedsAMajorityOfTheListedSentinels) {
  for (std::size_t count = 1; count <= 6; ++count) {
    witness_set w(count, false);
    for (std::uint64_t replies = 1; replies <= count; ++replies) {
      w.name(100 + replies, old_term);
      EXPECT_EQ(w.owner().of, old_term) << "even a guess is where releases go";
      EXPECT_EQ(w.confirm(old_term), 2 * replies > count) << replies << " of " << count;
      EXPECT_EQ(w.owner().named_by_others_since.has_value(), 2 * replies > count);
    }
  }
}

TEST(Directory, DatesATermByTheOlderOfTheListedAndTheWholeMajority) {  // V10
  for (const bool is_listed_older : {false, true}) {
    directory d(1, witness_window, false);
    witness_reply r{.from = 101,
                    .sent = start,
                    .witnesses = 1,
                    .terms = {old_term},
                    .is_listed = is_listed_older,
                    .group_size = 3};
    d.on_reply(r);
    r.from = 102;
    r.sent += 1s;
    r.is_listed = !is_listed_older;
    d.on_reply(r);
    d.update(r.sent);
    EXPECT_EQ(d.owner(0).confirmed_until, start + witness_window);
    EXPECT_EQ(d.owner(0).named_by_others_since, start);
  }
}

TEST(Directory, CountsAWitnessOnceAndByItsLatestPoll) {
  witness_set w(3, false);
  w.name(101, old_term, 1s);
  w.name(101, old_term);
  EXPECT_FALSE(w.confirm(old_term));
  w.name(102, new_term);
  w.name(102, old_term, 1s);  // a slow reply on a second connection
  EXPECT_FALSE(w.confirm(old_term));
}

TEST(Directory, ConfirmsForOneWindowFromWhenTheDecidingPollWasSent) {
  witness_set w(3, false);
  w.name(101, old_term, 2s);
  w.name(102, old_term, 1s);
  EXPECT_EQ(w.owner().confirmed_until, w.now + 1s);
  w.name(103, old_term);
  EXPECT_EQ(w.owner().confirmed_until, w.now + 2s);
  EXPECT_EQ(w.owner().named_by_others_since, w.now - 1s);
  w.wait(2s);
  EXPECT_FALSE(w.confirm(old_term));
  EXPECT_EQ(w.owner().of, old_term);
}

TEST(Directory, TellsTermsApartByServerAndByEpoch) {
  for (const term other : {term{1, 6}, term{11, 5}, term{0, 5}}) {
    witness_set w(3, false);
    w.name(101, old_term);
    w.name(102, other);
    EXPECT_FALSE(w.confirm(old_term) || w.confirm(other));
  }
  witness_set w(1, false);
  w.name(101, {0, 5});
  EXPECT_FALSE(w.confirm({0, 5})) << "a Sentinel that knows no run ID";
}

TEST(Directory, KeepsAConfirmationWhileNewsSpreadsAndGivesNoneToTheNextOwner) {
  witness_set w(3, false);
  w.name(101, old_term);
  w.name(102, old_term);
  w.name(101, new_term);
  EXPECT_TRUE(w.confirm(old_term));
  EXPECT_FALSE(w.owner().named_by_others_since);
  w.name(103, new_term, 2s);
  EXPECT_TRUE(w.confirm(new_term));
  EXPECT_EQ(w.owner().confirmed_until, w.now + 1s);
}

TEST(Directory, NeedsTheRecentWordOfAClusterOwnerItself) {
  witness_set w(3, true);
  w.name(2, old_term);
  w.name(3, old_term);
  EXPECT_FALSE(w.confirm(old_term));
  w.name(1, old_term, 2s);
  EXPECT_EQ(w.owner().confirmed_until, w.now + 1s);
}

TEST(Directory, CountsOnlyMastersWithTheOwnersList) {
  witness_set w(3, true);
  w.name(1, old_term, 0s, 77);
  w.name(2, old_term, 0s, 78);
  w.name(4, old_term, 0s, 77, false);
  EXPECT_FALSE(w.confirm(old_term));
  w.name(3, old_term, 0s, 77);
  EXPECT_TRUE(w.confirm(old_term));
}

TEST(Directory, AllowsAMarkerOnlyWithoutTheOwnersOwnReply) {
  const std::pair<std::size_t, std::uint64_t> others_needed[] = {{1, 0}, {2, 1}, {3, 2},
                                                                 {4, 3}, {5, 3}, {6, 4}};
  for (const auto& [masters, needed] : others_needed) {
    witness_set w(masters, true);
    for (std::uint64_t others = 0; others < masters; ++others) {
      w.name(1 + others, old_term);
      EXPECT_EQ(w.confirm(old_term), 2 * (others + 1) > masters);
      EXPECT_EQ(w.owner().named_by_others_since.has_value(), others >= needed)
          << others << " others of " << masters;
    }
  }
}

TEST(Directory, ConfirmsNeitherOfTwoClustersThatClaimASlot) {
  witness_set w(1, true);
  w.name(1, old_term, 0s, 77);
  w.name(11, new_term, 0s, 78);
  EXPECT_TRUE(w.owner().is_disputed);
  EXPECT_FALSE(w.confirm(old_term) || w.confirm(new_term));
  w.wait(2s);
  w.name(11, new_term, 0s, 78);
  w.wait(1s);
  EXPECT_TRUE(w.confirm(new_term));
}

// Masters 1 to 3 are the client's cluster, and its replies have just confirmed `old_term`.
class directory_of_a_cluster : public ::testing::Test {
 protected:
  using ids = std::vector<std::uint64_t>;

  directory_of_a_cluster() { poll_ours(); }

  // The first master owns the vote.
  bool reply(std::uint64_t from, const ids& masters, bool is_listed) {
    const term owner{masters.empty() ? 0 : masters.front(), old_term.epoch};
    witness_reply r{from, now_, true, masters.size(), masters.size(), {owner}};
    r.is_listed = is_listed;
    r.master_ids = r.node_ids = masters;
    std::ranges::sort(r.node_ids);
    const bool is_accepted = directory_.on_reply(std::move(r));
    directory_.update(now_);
    return is_accepted;
  }
  void poll_ours() {
    for (const std::uint64_t from : ours_) EXPECT_TRUE(reply(from, ours_, from == 1));
  }
  [[nodiscard]] std::uint64_t confirmed() const {
    return now_ < directory_.owner(0).confirmed_until ? directory_.owner(0).of.server : 0;
  }

  const ids ours_{1, 2, 3};
  time_point now_ = start;
  directory directory_{1, witness_window, true};
};

TEST_F(directory_of_a_cluster, IgnoresAnotherClusterAtAReusedAddress) {
  EXPECT_FALSE(reply(11, {11}, false));
  EXPECT_EQ(confirmed(), 1U);
  now_ += witness_window;
  EXPECT_FALSE(reply(11, {11}, false));
  EXPECT_FALSE(reply(3, {3, 11, 12}, false)) << "it has left with its ID";
  EXPECT_EQ(confirmed(), 0U);
}

TEST_F(directory_of_a_cluster, IsNotDisturbedByAListedNodeThatHasLostItsConfiguration) {
  EXPECT_TRUE(reply(4, {}, true));
  EXPECT_TRUE(reply(4, {2}, true));
  poll_ours();
  EXPECT_EQ(confirmed(), 1U);
}

TEST_F(directory_of_a_cluster, KeepsItsMastersWhileAForgottenNodeRepliesWithAnOldList) {
  EXPECT_TRUE(reply(9, {9, 8, 1}, true));
  EXPECT_TRUE(reply(2, ours_, false));
}

TEST_F(directory_of_a_cluster, FollowsItsMastersAsTheyChange) {
  directory_.update(now_ += witness_window);  // a pause
  for (const ids& masters : {ids{2, 3, 4}, ids{3, 4, 5}, ids{4, 5, 6}}) {
    EXPECT_TRUE(reply(masters.back(), masters, false));
  }
}

TEST_F(directory_of_a_cluster, ForgetsAnotherClusterWhenNoListedAddressLeadsThere) {
  EXPECT_TRUE(reply(11, {11}, true));
  EXPECT_EQ(confirmed(), 0U);
  for (int second = 0; second < 6; ++second) {
    now_ += 1s;
    poll_ours();
    EXPECT_EQ(reply(11, {11}, false), second < 2);
  }
  EXPECT_EQ(confirmed(), 1U);
}

TEST_F(directory_of_a_cluster, StaysInDisputeWhileOnlyAnotherClusterIsAtTheListedAddresses) {
  for (int second = 0; second < 9; ++second) {
    now_ += 1s;
    EXPECT_TRUE(reply(11, {11}, true));
    for (const std::uint64_t from : ours_) EXPECT_TRUE(reply(from, ours_, false));
    EXPECT_EQ(confirmed(), 0U);
  }
}

TEST_F(directory_of_a_cluster, AcceptsARebuiltClusterAtAListedAddress) {
  now_ += witness_window;
  EXPECT_TRUE(reply(11, {11}, true));
  EXPECT_EQ(confirmed(), 11U);
  EXPECT_FALSE(reply(2, ours_, false));
}

}  // namespace
}  // namespace redlock::core
