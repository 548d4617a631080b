// Tests when a Sentinel's reply confirms a master: without a run ID (V13), during a failover (V15),
// and after a pause of the client.

#include "sim/owners/scripted_world.h"

namespace redlock::sim {
namespace {

// Server 0 is the master, 1 its replica, and 2 to 4 are the Sentinels.
class sentinels : public scripted_world {
 protected:
  using resp_value = testing::resp_value;
  static constexpr const char* two = "redis+sentinel://2.invalid:1?addr=3.invalid:1&master=g";
  const std::string three_ = std::string(two) + "&addr=4.invalid:1";

  struct sentinel {
    std::size_t master = 0;
    int epoch = 1;
    real info_at = 0;
    bool is_blank = false;
    std::string failover_state = {};
  };

  sentinels() {
    for (std::size_t i = 0; i < all_.size(); ++i) {
      add_server().intercept = [this, i](testing::command_words words) {
        return words[0] == "SENTINEL" ? std::optional(answer(i, words[1])) : std::nullopt;
      };
    }
    start(three_);
    settle();
  }

  static resp_value fields(std::initializer_list<std::string> words) {
    resp_value all = resp_value::array({});
    for (const std::string& word : words) all.items.push_back(resp_value::bulk(word));
    return all;
  }
  std::string run_id(std::size_t i) { return std::to_string(servers_[i].run_id()); }

  resp_value answer(std::size_t i, std::string_view command) {
    const sentinel& s = all_.at(i);
    if (command == "MYID") return resp_value::bulk("id" + std::to_string(i));
    if (command == "SENTINELS") return resp_value::error("NOPERM");
    return fields({"ip", std::to_string(s.master) + ".invalid", "port", "1", "runid",
                   s.is_blank ? "" : run_id(s.master), "config-epoch", std::to_string(s.epoch),
                   "info-refresh", std::to_string((run_.now() - s.info_at) / ms), "flags",
                   s.failover_state.empty() ? "master" : "master,failover_in_progress",
                   "failover-state", s.failover_state});
  }

  void ask_master() {
    for (sentinel& s : all_) s.info_at = run_.now();
  }
  void reset() {
    for (sentinel& s : all_) s.is_blank = true;
  }
  void stop_third_sentinel() {
    servers_[4].down = run_.now() + 3'600'000 * ms;
    host().paths[4].sever_all();
  }
  std::string later_try() {
    settle();
    return try_lock();
  }

  std::array<sentinel, 5> all_;
};

TEST_F(sentinels, that_are_reset_still_confirm_the_master_for_a_running_client_only) {
  reset();
  EXPECT_EQ(later_try(), "granted");
  ask_master();
  reset();
  start(three_);
  pass(5'000 * ms);
  EXPECT_TRUE(mentions(try_lock(), "has not identified that server"));
  // A Sentinel that can reach its master has another INFO within 10 s.
  EXPECT_TRUE(mentions(later_try(), "but a Sentinel does not"));
}

TEST_F(sentinels, that_are_reset_right_after_a_regular_info_still_confirm_it) {
  for (ns phase = 0; phase < 800 * ms; phase += 200 * ms) {
    for (sentinel& s : all_) s.is_blank = false;
    pass(phase);
    ask_master();
    pass(10'070 * ms);
    ask_master();
    pass(30 * ms);
    reset();
    pass(5'000 * ms);
    EXPECT_EQ(try_lock(), "granted") << phase;
  }
}

TEST_F(sentinels, that_are_reset_after_an_unseen_info_confirm_nothing) {
  ask_master();
  reset();
  EXPECT_TRUE(mentions(later_try(), "unconfirmed"));
}

TEST_F(sentinels, that_are_reset_confirm_nothing_on_a_new_connection) {
  reset();
  for (std::size_t i = 2; i < all_.size(); ++i) host().paths[i].sever_all();
  EXPECT_TRUE(mentions(later_try(), "unconfirmed"));
}

TEST_F(sentinels, that_have_switched_do_not_confirm_the_old_master) {
  reset();
  for (sentinel& s : all_) s.master = 1;
  EXPECT_NE(later_try(), "granted");
}

TEST_F(sentinels, whose_clock_has_stepped_before_a_reset_confirm_nothing) {
  for (sentinel& s : all_) s.info_at -= 2'000 * ms;
  reset();
  EXPECT_TRUE(mentions(later_try(), "unconfirmed"));
}

TEST_F(sentinels, name_nobody_in_any_state_of_a_failover_to_running_and_new_clients) {
  stop_third_sentinel();
  for (const char* const state : {"wait_start", "select_slave", "send_slaveof_noone",
                                  "wait_promotion", "reconf_slaves", "update_config", "unknown"}) {
    for (const std::string& uri : {three_, std::string(two)}) {
      all_[2].failover_state.clear();
      start(uri);
      ASSERT_EQ(later_try(), "granted");
      all_[2].failover_state = state;
      EXPECT_TRUE(mentions(later_try(), "Sentinel 2.invalid:1 leads a failover")) << state;
      EXPECT_FALSE(mentions(later_try(), ", so ")) << "nothing is known to need a repair";
      start(uri);
      EXPECT_TRUE(mentions(try_lock(), "Sentinel 2.invalid:1 leads a failover")) << state;
    }
  }
}

TEST_F(sentinels, that_lead_a_failover_have_no_blank_reply_completed) {
  stop_third_sentinel();
  all_[2].failover_state = "wait_start";
  reset();
  EXPECT_TRUE(mentions(later_try(), "leads a failover"));
}

TEST_F(sentinels, that_all_lead_a_failover_are_named_to_a_new_client) {
  for (sentinel& s : all_) s.failover_state = "reconf_slaves";
  start(three_);
  EXPECT_TRUE(mentions(try_lock(), "Sentinel 4.invalid:1 leads a failover"));
}

TEST_F(sentinels, confirm_the_new_master_without_the_leader_or_once_it_has_switched) {
  all_[2] = {.epoch = 2, .failover_state = "reconf_slaves"};
  all_[3] = all_[4] = {.master = 1, .epoch = 2};
  EXPECT_EQ(later_try(), "granted");
  stop_third_sentinel();
  EXPECT_TRUE(mentions(later_try(), "leads a failover"));
  all_[2] = all_[3];
  EXPECT_EQ(later_try(), "granted");
  EXPECT_EQ(locks_->nodes().at(0).address, "1.invalid:1");
}

TEST_F(sentinels, are_not_blamed_if_a_new_client_pauses_after_any_event) {  // A4
  std::string outages;
  options_.on_event = [&outages](const event& e) {
    if (e.kind == event_kind::node_down) outages += e.message() + "\n";
  };
  options_.connect_timeout = options_.hung_timeout = 10s;
  for (int events = 0; events < 100; ++events) {
    locks_.reset();
    outages.clear();
    start(three_);
    for (int i = 0; i < events; ++i) run_.step();
    // The pause outlasts the witness window, so the replies so far expire.
    host().pause_until(run_.now() + 4'000 * ms);
    pass(4'500 * ms);
    EXPECT_EQ(outages, "") << events;
    EXPECT_EQ(try_lock(), "granted") << events;
  }
  locks_.reset();
}

TEST_F(sentinels, that_monitor_the_master_anew_cause_no_guard) {
  for (sentinel& s : all_) s.epoch = 0;
  pass(1'000 * ms);
  EXPECT_EQ(try_lock(), "granted");
}

}  // namespace
}  // namespace redlock::sim
