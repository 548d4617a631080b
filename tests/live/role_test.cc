// A promotion behind a connection that stays open, while its client is paused or hears nothing
// (D2, D7).

#include "live/user_loop.h"
#include "support/live.h"
#include "support/proxy.h"

namespace redlock::live {
namespace {

// The node is durable, so that only a promotion keeps it from voting.
class an_open_connection : public testing::Test {
 protected:
  static constexpr const char* record_key = "redlock-queue:redlock-queue:promotion";

  an_open_connection() {
    options_.restart_guard = true;
    options_.nodes = {path_.uri() + "?durable=1"};
  }

  // Holds the replies back from the next health check on. No further one is sent meanwhile.
  template <class Wait>
  void hold_a_health_check(Wait until) {
    path_.hold(direction::replies);
    const std::size_t before = nodes_[0].calls("time");
    ASSERT_TRUE(until([&] { return nodes_[0].calls("time") > before; }));
    checked_by_ = clock::now();
  }
  void hold_a_health_check() {
    hold_a_health_check([](auto is_done) { return eventually(is_done); });
  }
  void outlast_the_check() {
    ASSERT_TRUE(eventually([&] { return clock::now() > checked_by_ + 1s; }));
  }

  void promote() {
    nodes_[0].require({"REPLICAOF", "127.0.0.1", std::to_string(old_master_.number())});
    nodes_[0].require({"REPLICAOF", "NO", "ONE"});
  }
  // Its first replica gives a server a new replication ID, and erases a promotion from INFO.
  void add_replica() {
    const std::string before = nodes_[0].info("replication", "master_replid");
    replica_.emplace(server_options{
        .arguments = {"--replicaof", "127.0.0.1", std::to_string(nodes_[0].port())}});
    ASSERT_TRUE(
        eventually([&] { return nodes_[0].info("replication", "master_replid") != before; }));
    ASSERT_EQ(nodes_[0].info("replication", "second_repl_offset"), "-1");
  }
  no_vote_reason seen_by_a_new_client() {
    options direct = options_;
    direct.nodes = {nodes_[0].uri() + "?durable=1"};
    return connected_manager(direct).nodes()[0].no_vote;
  }

  // After a slow handshake, the client takes the node for distant and sends its first call as EVAL.
  std::size_t script_calls() { return nodes_[0].calls("evalsha") + nodes_[0].calls("eval"); }

  // Lets the replies through once the node has executed the operation's script.
  result<lease> answer_late(operation<lease> call) {
    const std::size_t before = script_calls();
    pending<lease> started(std::move(call));
    EXPECT_TRUE(eventually([&] { return script_calls() > before; }));
    path_.pass(direction::replies);
    return started.take();
  }

  reserved_port old_master_;
  masters nodes_{1, {.keeps_data = true}};
  proxy path_{nodes_[0].port()};
  std::optional<redis_server> replica_;
  options options_ = nodes_.options({.node_timeout = 4s, .hung_timeout = 60s});
  clock::time_point checked_by_;
};

TEST_F(an_open_connection, that_was_silent_votes_if_nothing_has_changed) {
  for (const auto distance : {60ms, 0ms}) {
    path_.delay(direction::replies, distance);
    connected_manager locks(options_);
    hold_a_health_check();
    outlast_the_check();
    EXPECT_TRUE(succeeded(answer_late(locks.acquire_async("r"))));
  }
}

TEST_F(an_open_connection, that_was_silent_during_a_promotion_gives_no_vote) {
  for (const bool checks_clock : {true, false}) {
    options_.clock_guard = checks_clock;
    connected_manager locks(options_);
    hold_a_health_check();
    promote();
    outlast_the_check();
    EXPECT_TRUE(failed_with(errc::no_quorum, answer_late(locks.acquire_async("r"))));
    EXPECT_EQ(locks.nodes()[0].no_vote, no_vote_reason::promoted);
    nodes_[0].kill();
    nodes_[0].forget();
    nodes_[0].start();
  }
}

TEST_F(an_open_connection, that_was_silent_during_a_promotion_confirms_no_adoption) {
  connected_manager locks(options_);
  const std::string token = must(must(locks.acquire("r", {.ttl = 60s})).detach());
  hold_a_health_check();
  promote();
  outlast_the_check();
  EXPECT_TRUE(failed_with(errc::no_quorum, answer_late(locks.adopt_async("r", token))));
}

TEST_F(an_open_connection, of_a_client_that_was_paused_during_a_promotion_gives_no_vote) {
  user_loop loop;
  options_.loop = loop.get();
  {
    lock_manager locks(options_);
    ASSERT_TRUE(loop.run_until([&] { return locks.nodes()[0].state == node_state::up; }));
    hold_a_health_check([&](auto is_done) { return loop.run_until(is_done); });
    path_.pass(direction::replies);
    promote();
    outlast_the_check();
    EXPECT_TRUE(failed_with(errc::no_quorum, loop.end_of(locks.acquire_async("r"))));
  }
  EXPECT_TRUE(loop.run_out());
}

TEST_F(an_open_connection, learns_of_a_promotion_that_only_the_record_still_shows) {
  connected_manager locks(options_);
  hold_a_health_check();
  promote();
  ASSERT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  add_replica();
  outlast_the_check();
  EXPECT_TRUE(failed_with(errc::no_quorum, answer_late(locks.acquire_async("r"))));
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].no_vote == no_vote_reason::promoted; }));
}

TEST_F(an_open_connection, starts_no_guard_for_a_first_replica_beside_an_old_record) {
  nodes_[0].require({"SET", record_key, "a b 1"});
  connected_manager locks(options_);
  hold_a_health_check();
  add_replica();
  outlast_the_check();
  static_cast<void>(answer_late(locks.acquire_async("first")));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  EXPECT_EQ(locks.nodes()[0].no_vote, no_vote_reason::none);
}

}  // namespace
}  // namespace redlock::live
