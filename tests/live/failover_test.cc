// The promotion record, which lets later clients count their guard from the first one's (D7).

#include "support/live.h"
#include "support/proxy.h"
#include "support/short_ttls.h"

namespace redlock::live {
namespace {

// The node is durable, so that only its promotion keeps it from voting.
class a_promoted_node : public testing::Test {
 protected:
  static constexpr const char* record_key = "redlock-queue:redlock-queue:promotion";

  a_promoted_node() {
    options_.restart_guard = true;
    options_.nodes[0].durable = true;
    promote();
  }

  void promote() {
    nodes_[0].command({"REPLICAOF", "127.0.0.1", std::to_string(old_master_.number())});
    nodes_[0].command({"REPLICAOF", "NO", "ONE"});
  }

  no_vote_reason seen_by_a_new_client() {
    const lock_manager locks(options_);
    EXPECT_TRUE(all_up(locks));
    return locks.nodes()[0].no_vote;
  }

  // A server that gets its first replica no longer shows a promotion.
  void erase_promotion_from_info() {
    replica_.emplace(server_options{
        .arguments = {"--replicaof", "127.0.0.1", std::to_string(nodes_[0].port())}});
    ASSERT_TRUE(eventually([&] {
      const std::string info = nodes_[0].command({"INFO", "replication"}).text;
      return info.find("second_repl_offset:-1") != std::string::npos;
    }));
  }

  void age_record() {
    const std::string record = nodes_.get(0, record_key);
    const std::size_t time = record.rfind(' ') + 1;
    const std::string earlier = std::to_string(std::stoll(record.substr(time)) - 70'000);
    nodes_[0].command({"SET", record_key, record.substr(0, time) + earlier});
  }

  reserved_port old_master_;
  masters nodes_{1, {.keeps_data = true}};
  std::optional<redis_server> replica_;
  options options_ = nodes_.options();
};

TEST_F(a_promoted_node, votes_for_short_lived_clients_once_the_first_ones_guard_is_over) {
  const short_ttls limit(1s);
  const clock::time_point before = clock::now();
  EXPECT_TRUE(
      eventually([&] { return was_granted(lock_manager(options_).acquire("r", {.ttl = 1s})); }));
  EXPECT_GE(clock::now() - before, 1s);
}

TEST_F(a_promoted_node, is_guarded_anew_after_another_promotion) {
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  age_record();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::none);
  promote();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
}

TEST_F(a_promoted_node, stays_guarded_by_its_record_when_info_forgets_the_promotion) {
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  erase_promotion_from_info();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  options_.read_only_setup = true;
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  age_record();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::none);
}

TEST_F(a_promoted_node, stays_guarded_by_its_record_through_a_durable_restart) {
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  nodes_[0].restart();
  ASSERT_EQ(nodes_[0].info("replication", "second_repl_offset"), "-1");
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  age_record();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::none);
}

TEST_F(a_promoted_node, gets_its_record_from_a_client_that_stayed_connected) {
  const connected_manager witness(options_);
  const std::string record = nodes_.get(0, record_key);
  promote();
  EXPECT_TRUE(eventually([&] { return nodes_.get(0, record_key) != record; }));
}

TEST_F(a_promoted_node, gets_its_record_once_it_accepts_writes_again) {
  nodes_[0].command({"CONFIG", "SET", "maxmemory", "1"});
  const lock_manager witness(options_);
  ASSERT_TRUE(eventually([&] { return witness.nodes()[0].connects == 1; }));
  ASSERT_EQ(nodes_.get(0, record_key), "");
  nodes_[0].command({"CONFIG", "SET", "maxmemory", "0"});
  EXPECT_TRUE(eventually([&] { return !nodes_.get(0, record_key).empty(); }));
}

TEST_F(a_promoted_node, is_guarded_and_recorded_by_a_client_that_only_saw_it_as_a_replica) {
  nodes_[0].command({"REPLICAOF", "127.0.0.1", std::to_string(old_master_.number())});
  proxy path(nodes_[0].port());
  options o = options_;
  o.nodes = {path.uri() + "?durable=1"};
  const lock_manager witness(o);
  ASSERT_TRUE(eventually([&] { return witness.nodes()[0].state == node_state::replica; }));
  path.refuse();
  nodes_[0].command({"REPLICAOF", "NO", "ONE"});
  erase_promotion_from_info();
  path.accept();
  ASSERT_TRUE(all_up(witness));
  EXPECT_EQ(witness.nodes()[0].no_vote, no_vote_reason::promoted);
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
}

TEST_F(a_promoted_node, has_its_record_read_but_not_written_by_a_read_only_setup) {
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  options_.read_only_setup = true;
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  age_record();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::none);
  const std::string record = nodes_.get(0, record_key);
  promote();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  EXPECT_EQ(nodes_.get(0, record_key), record);
}

TEST_F(a_promoted_node, gets_its_record_during_the_uptime_guard_which_still_applies) {
  options_.nodes[0].durable = false;
  EXPECT_NE(seen_by_a_new_client(), no_vote_reason::none);
  age_record();
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::restarted);
}

TEST_F(a_promoted_node, is_guarded_by_each_client_that_cannot_use_the_record) {
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
  age_record();
  options_.nodes = {as_user(nodes_[0], {"~redlock:*", "+@all"})};
  options_.nodes[0].durable = true;
  EXPECT_EQ(seen_by_a_new_client(), no_vote_reason::promoted);
}

TEST_F(a_promoted_node, has_a_record_that_no_lock_or_queue_can_overwrite) {
  options_.key_prefix = "";
  lock_manager locks(options_);
  const std::string_view key = record_key;
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.acquire(key)));
  EXPECT_TRUE(failed_with(errc::invalid_argument, locks.acquire(key.substr(key.find(':') + 1))));
}

}  // namespace
}  // namespace redlock::live
