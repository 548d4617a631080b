// Tests a cluster master whose replication ID or epoch changes while it keeps running. In some
// cases its marker keeps its age, and in the others the master is guarded (V5, V11, V12).

#include "protocol/stored_format.h"
#include "sim/owners/scripted_world.h"

namespace redlock::sim {
namespace {

// Server 0 has all voting slots, and server 1 is its witness.
class a_running_master : public scripted_world {
 protected:
  using resp_value = testing::resp_value;
  static constexpr const char* uri = "redis+cluster://0.invalid:1?votes=1";

  a_running_master() {
    for (std::size_t i = 0; i < 2; ++i) {
      add_server().intercept = [this, i](testing::command_words words) { return answer(i, words); };
    }
    start(uri);
    settle();
    written_ = marker_time();
  }

  std::optional<resp_value> answer(std::size_t i, testing::command_words words) {
    if (words[0] == denied_) return ++denials_, resp_value::error("NOPERM");
    if (words[0] == "CLUSTER" && words[1] == "MYID")
      return resp_value::bulk("id" + std::to_string(i));
    if (words[0] == "CLUSTER") {
      const auto flags = [i](std::size_t of) { return of == i ? "myself,master" : "master"; };
      return resp_value::bulk(std::string("id0 0.invalid:1@2 ") + flags(0) + " - 0 0 " +
                              std::to_string(epoch_) + " connected 1-16383\nid1 1.invalid:1@2 " +
                              flags(1) + " - 0 0 1 connected 0\n");
    }
    if (words[0] != "INFO" || words[1] != "server") return {};
    return resp_value::bulk(
        "redis_version:7.0.0\nredis_mode:cluster\nuptime_in_seconds:1\nrun_id:" +
        std::to_string(master().run_id() + i));
  }

  server& master() { return servers_[0]; }
  // Returns the marker's time in ms by the master's clock, or 0 if the marker is missing.
  std::int64_t marker_time() {
    const auto* const found = master().keys().find(key_, master().local_time() / ms);
    if (found == nullptr) return 0;
    return protocol::read_marker(std::get<std::string>(found->value)).value().written.count();
  }
  void expect_carried_over() {
    pass(1'200 * ms);
    EXPECT_EQ(try_lock(), "granted");
    settle();
    EXPECT_EQ(marker_time(), written_);
  }
  void expect_guard() {
    pass(3'500 * ms);
    EXPECT_TRUE(mentions(try_lock(), "new owner"));
    EXPECT_GT(marker_time(), written_);
  }

  const std::string key_ =
      protocol::marker_key(core::voting_slots(1)[core::lane_of(lock_keys[0])].tag);
  std::uint64_t epoch_ = 2;
  std::int64_t written_ = 0;
  std::string denied_;
  int denials_ = 0;
};

TEST_F(a_running_master, keeps_its_vote_through_new_replication_ids_and_epochs) {
  for (int round = 0; round < 2; ++round) {
    master().change_replication_id();
    expect_carried_over();
    ++epoch_;
    expect_carried_over();
  }
}

TEST_F(a_running_master, keeps_its_vote_beside_a_client_that_has_not_watched_it) {
  ++epoch_;
  master().change_replication_id();
  const lock_manager newcomer(options_);
  expect_carried_over();
  EXPECT_EQ(newcomer.nodes().at(0).no_vote, no_vote_reason::none);
}

TEST_F(a_running_master, is_guarded_after_a_slot_has_left_and_returned) {
  master().touch(key_);
  ++epoch_;
  expect_guard();
}

TEST_F(a_running_master, is_guarded_after_a_promotion) {
  master().demote(0);
  expect_guard();
}

TEST_F(a_running_master, is_guarded_if_the_change_came_between_two_connections) {
  host().paths[0].sever_all();
  master().change_replication_id();
  expect_guard();
}

TEST_F(a_running_master, that_denies_watch_keeps_its_vote_only_for_a_replication_id) {
  denied_ = "WATCH";
  start(uri);
  settle();
  const int at_first = denials_;
  master().change_replication_id();
  expect_carried_over();
  ++epoch_;
  expect_guard();
  EXPECT_EQ(denials_, at_first);
}

TEST_F(a_running_master, counts_its_guard_from_the_first_short_lived_client) {
  locks_.reset();
  master().change_replication_id();
  start(uri);
  EXPECT_TRUE(mentions(try_lock(), "unmarked"));
  locks_.reset();
  settle();
  start(uri);
  EXPECT_EQ(try_lock(), "granted");
}

TEST_F(a_running_master, that_is_flushed_while_idle_starts_its_guard_at_once) {
  master().keys().clear();
  pass(5'500 * ms);
  EXPECT_EQ(try_lock(), "granted");
}

TEST_F(a_running_master, counts_no_vote_under_an_old_marker_that_it_has_not_read_before) {
  lease held = locks_->acquire(lock_keys[0], {.ttl = 1s, .renewal = renewal::manual()}).value();
  const std::string value = std::get<std::string>(master().keys().find(key_, 0)->value);
  master().keys().put(key_, {value.substr(0, value.rfind(' ')) + " 1"});
  EXPECT_FALSE(held.renew());
  EXPECT_TRUE(held.renew());
}

TEST_F(a_running_master, does_not_renew_a_lease_under_a_marker_that_it_finds_missing) {
  lease held = locks_->acquire(lock_keys[0], {.ttl = 1s, .renewal = renewal::manual()}).value();
  master().keys().erase(key_);
  EXPECT_FALSE(held.renew());
}

}  // namespace
}  // namespace redlock::sim
