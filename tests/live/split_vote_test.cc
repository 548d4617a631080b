// Clients in different zones ask for a free lock at the same moment: at most one gets it (G7, S4).

#include <barrier>
#include <deque>
#include <thread>

#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

// Each client is close to one node, and 2 to 4 ms away from the others.
class zones {
 public:
  zones(std::size_t node_count, std::size_t client_count) : nodes_(node_count) {
    for (std::size_t c = 0; c < client_count; ++c) {
      paths& to = paths_.emplace_back(nodes_);
      for (std::size_t n = 0; n < node_count; ++n) {
        if (n != c % node_count) to[n].delay(direction::requests, 2ms + 1ms * ((c + n) % 3));
      }
      EXPECT_TRUE(all_up(clients_.emplace_back(to.options())));
    }
  }

  masters& nodes() { return nodes_; }

  // In each round, all clients call take(manager, resource) together. Returns how many rounds had
  // several winners.
  template <class Take>
  int bad_rounds(Take take) {
    std::vector<std::atomic<int>> winners(30);
    std::barrier together(static_cast<std::ptrdiff_t>(clients_.size()));
    const std::string prefix = std::to_string(++races_) + "/";
    std::deque<std::jthread> threads;
    for (lock_manager& locks : clients_) {
      threads.emplace_back([&] {
        for (std::size_t round = 0; round < winners.size(); ++round) {
          together.arrive_and_wait();
          const auto won = take(locks, prefix + std::to_string(round));
          winners[round] += won ? 1 : 0;
          together.arrive_and_wait();
        }
      });
    }
    threads.clear();
    EXPECT_TRUE(std::ranges::any_of(winners, [](const auto& n) { return n > 0; }));
    return static_cast<int>(std::ranges::count_if(winners, [](const auto& n) { return n > 1; }));
  }

  int bad_rounds_with(const lock_options& o) {
    return bad_rounds([&](lock_manager& m, const std::string& r) { return m.acquire(r, o); });
  }

 private:
  masters nodes_;
  std::deque<paths> paths_;
  std::deque<lock_manager> clients_;
  int races_ = 0;
};

// A busy machine can delay a vote by more than the few round trips that a client waits for it, and
// then nobody wins. sim/trouble/split_vote_test.cc shows that somebody does otherwise.
TEST(a_split_vote, has_at_most_one_winner_for_every_kind_of_lock) {
  zones z(3, 3);
  EXPECT_EQ(z.bad_rounds_with({}), 0);
  EXPECT_EQ(z.bad_rounds_with({.wait = 1ms}), 0);
  EXPECT_EQ(z.bad_rounds_with({.fenced = true}), 0);
  EXPECT_EQ(z.bad_rounds_with({.permits = 1}), 0);
  std::atomic<int> owners = 0;
  const auto as_owner = [&](lock_manager& m, const std::string& r) {
    return m.acquire(r, {.owner = std::to_string(++owners)});
  };
  EXPECT_EQ(z.bad_rounds(as_owner), 0);
  const auto as_set = [](lock_manager& m, const std::string& r) {
    return m.acquire(std::vector{r + "a", r + "b", r + "c"});
  };
  EXPECT_EQ(z.bad_rounds(as_set), 0);
}

TEST(a_split_vote, between_a_reader_and_a_writer_has_at_most_one_winner_with_a_dead_minority) {
  zones z(3, 2);
  z.nodes()[2].kill();
  std::atomic<int> calls = 0;
  const auto read_or_write = [&](lock_manager& m, const std::string& r) {
    return ++calls % 2 == 0 ? m.acquire(r) : m.acquire_shared(r);
  };
  EXPECT_EQ(z.bad_rounds(read_or_write), 0);
}

TEST(a_split_vote, that_lasts_takes_at_most_five_attempts_or_max_attempts) {
  masters nodes(3);
  paths to(nodes);
  to[0].delay(direction::replies, 20ms);
  nodes.set(0, key_of("r"), "one", 60s);
  nodes.set(1, key_of("r"), "another", 60s);
  connected_manager locks(to.options());
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r", {.max_attempts = 1})));
  EXPECT_EQ(locks.metrics().attempts, 1U);
  EXPECT_FALSE(mutex(locks, "r").try_lock());
  EXPECT_LE(locks.metrics().attempts, 6U);
  EXPECT_TRUE(eventually([&] { return nodes.get(2, key_of("r")).empty(); }));
}

TEST(a_holder_on_a_quorum, refuses_in_one_attempt_although_a_node_is_free) {
  masters nodes(3);
  paths to(nodes);
  to[2].refuse();
  lock_manager holder(to.options());
  connected_manager locks(nodes.options());
  std::uint64_t attempts = 0;
  for (const lock_options& o : {lock_options{}, lock_options{.permits = 1}}) {
    const std::string name = std::to_string(++attempts);
    const lease held = must(holder.acquire(name, o));
    EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire(name, o)));
    EXPECT_EQ(locks.metrics().attempts, attempts);
  }
}

}  // namespace
}  // namespace redlock::live
