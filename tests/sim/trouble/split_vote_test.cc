// Tests that one client gets a free lock when clients in different zones ask for it at the same
// moment (G7, S4).

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "sim/trouble/default_world.h"

namespace redlock::sim {
namespace {

class a_split_vote : public ::testing::Test {
 protected:
  // A function that starts the acquire of one client. The names of its resources must begin with
  // `prefix`, and end with an element of `lock_keys`.
  using request = std::function<operation<lease>(std::size_t client, const std::string& prefix)>;

  // Each client is close to one node, and a round trip of 2 to 4 ms away from the others.
  void add_clients(std::size_t count) {
    for (std::size_t c = 0; c < count; ++c) {
      clients_.push_back(&world_.add_client());
      for (path& p : world_.machines[c].paths) {
        p.latency = p.to.id == c ? 0 : ms + static_cast<ns>((c + p.to.id) % 3) * ms / 2;
      }
    }
    world_.pass(10'000 * ms);  // Lets the clients measure their new round trips.
  }

  void expect_one_winner(const char* kind, const request& start) {
    for (int round = 0; round < 30; ++round) {
      const std::string prefix = kind + std::to_string(round);
      std::vector<result<lease>> outcomes;
      for (std::size_t c = 0; c < clients_.size(); ++c) {
        start(c, prefix).then([&](result<lease> r) { outcomes.push_back(std::move(r)); });
      }
      while (outcomes.size() < clients_.size()) world_.pass(10 * ms);
      EXPECT_EQ(std::ranges::count(outcomes, true, was_granted), 1) << prefix;
    }
  }

  request with(const lock_options& o) {
    return [this, o](std::size_t c, const std::string& prefix) {
      return clients_[c]->acquire_async(prefix + "a", o);
    };
  }

  default_world world_{deployment_kind::standalone};
  std::vector<lock_manager*> clients_;
};

TEST_F(a_split_vote, has_one_winner_for_every_kind_of_lock) {
  add_clients(3);
  expect_one_winner("plain", with({}));
  std::uint64_t attempts = 0;
  for (const lock_manager* const client : clients_) attempts += client->metrics().attempts;
  EXPECT_GE(attempts, 4 * 30U) << "the votes were not split";
  expect_one_winner("waiting", with({.wait = 1ms}));
  expect_one_winner("fenced", with({.fenced = true}));
  expect_one_winner("permit", with({.permits = 1}));
  expect_one_winner("owner", [this](std::size_t c, const std::string& prefix) {
    return clients_[c]->acquire_async(prefix + "a", {.owner = std::to_string(c)});
  });
  expect_one_winner("set", [this](std::size_t c, const std::string& prefix) {
    return clients_[c]->acquire_async(std::vector{prefix + "a", prefix + "b", prefix + "ca"});
  });
}

// The only yes comes from the farthest node, after two refusals have decided the attempt.
TEST_F(a_split_vote, that_lasts_takes_five_attempts) {
  add_clients(1);
  for (const std::size_t node : {0U, 1U}) {
    server& s = world_.nodes.servers()[node];
    s.put_foreign_key({"holder" + std::to_string(node), s.local_time() / ms + 9'000});
  }
  EXPECT_EQ(clients_[0]->acquire(lock_keys[0]).error().code(), errc::held_by_other);
  EXPECT_EQ(clients_[0]->metrics().attempts, 5U);
}

TEST_F(a_split_vote, between_a_reader_and_a_writer_has_one_winner_with_a_dead_minority) {
  add_clients(2);
  world_.nodes.servers()[2].down = no_time;
  for (const machine& m : world_.machines) m.paths[2].sever_all();
  for (const std::size_t writer : {0U, 1U}) {
    expect_one_winner(writer == 0 ? "first" : "second",
                      [this, writer](std::size_t c, const std::string& prefix) {
                        return c == writer ? clients_[c]->acquire_async(prefix + "a")
                                           : clients_[c]->acquire_shared_async(prefix + "a");
                      });
  }
}

}  // namespace
}  // namespace redlock::sim
