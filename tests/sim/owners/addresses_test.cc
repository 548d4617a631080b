// Tests stale and wrong addresses: a running client must recover whenever a new client would work,
// and must never move to another cluster (V3).

#include "core/safety/lanes.h"
#include "sim/owners/scripted_world.h"

namespace redlock::sim {
namespace {

// Server N has the address N.invalid. At first, the name nN resolves to that address.
class addresses : public scripted_world {
 protected:
  using resp_value = testing::resp_value;
  using numbers = std::vector<std::size_t>;
  static constexpr std::size_t count = 8;
  static constexpr std::size_t absent = count - 1;  // This server refuses connections.
  static constexpr std::size_t silent = count - 2;  // This server never answers a connection.

  addresses() {
    for (std::size_t i = 0; i < count; ++i) {
      add_server().intercept = [this, i](testing::command_words words) { return answer(i, words); };
    }
    for (std::size_t i = 0; i < count; ++i) lead(name_of(i), {i});
    servers_[absent].down = host().paths[silent].blocked_out = 1'000'000 * ms;
  }

  virtual std::optional<resp_value> answer(std::size_t /*i*/, testing::command_words /*words*/) {
    return {};
  }

  static std::string name_of(std::size_t i) { return std::string("n").append(std::to_string(i)); }
  void lead(const std::string& name, const numbers& to) {
    std::vector<std::string>& hosts = host().names[name];
    hosts.clear();
    for (const std::size_t i : to) hosts.push_back(std::to_string(i) + ".invalid");
  }
  // Breaks the connections to `server`, and resolves its name to server `to` while the client
  // reconnects.
  void mislead(std::size_t server, std::size_t to) {
    lead(name_of(server), {to});
    host().paths[server].sever_all();
    settle();
    lead(name_of(server), {server});
  }
  [[nodiscard]] std::string try_later() {
    settle();
    settle();
    return try_lock();
  }
};

TEST_F(addresses, of_standalone_masters_are_checked_when_two_names_lead_to_one_server) {
  options_.nodes = parse_nodes("n0:1,n1:1,n2:1");
  options_.platform = std::make_shared<machine_platform>(run_.profile, host());
  locks_.emplace(options_);
  settle();
  mislead(0, 1);
  EXPECT_EQ(locks_->metrics().voters, 2U);
  settle();
  EXPECT_EQ(locks_->metrics().voters, 3U);
}

TEST_F(addresses, of_standalone_masters_are_not_given_up_for_a_dead_one) {
  options_.nodes = parse_nodes("n0:1,n1:1,n2:1");
  options_.platform = std::make_shared<machine_platform>(run_.profile, host());
  locks_.emplace(options_);
  settle();
  mislead(0, 1);
  for (const std::size_t dead : {absent, silent}) {
    lead("n0", {dead});
    EXPECT_EQ(try_later(), "granted") << dead;
  }
  lead("n0", {absent, 0});
  settle();
  EXPECT_EQ(locks_->metrics().voters, 3U);
}

// Servers 0 to 2 form one cluster, and 3 to 5 another.
class cluster_addresses : public addresses {
 protected:
  static constexpr const char* uri = "redis+cluster://n0:1?addr=n1:1&votes=3";

  std::optional<resp_value> answer(std::size_t i, testing::command_words words) override {
    if (words[0] == "INFO" && words[1] == "server") {
      return resp_value::bulk(
          "redis_version:7.0.0\nredis_mode:cluster\nuptime_in_seconds:1\nrun_id:" +
          std::to_string(servers_[i].run_id()));
    }
    if (words[0] != "CLUSTER") return {};
    if (words[1] == "MYID") return resp_value::bulk("id" + std::to_string(i));
    std::string text;
    for (std::size_t j = i / 3 * 3; j < i / 3 * 3 + 3; ++j) {
      constexpr std::array slots{"0-5460", "5461-10922", "10923-16383"};
      text += "id" + std::to_string(j) + " " + announce_(j) + (j == i ? " myself," : " ") +
              "master - 0 0 1 connected " + slots.at(j % 3) + "\n";
    }
    return resp_value::bulk(text);
  }

  // Acquires the lock, and returns the first server that has its key, or `count` if the acquire
  // fails.
  std::size_t server_that_grants() {
    const result<lease> held = locks_->acquire(lock_keys[0], {.ttl = 1s});
    const std::string key =
        std::string(core::voting_slots(3)[core::slots_per_lane * core::lane_of(lock_keys[0])].tag)
            .append(lock_keys[0]);
    pass(10 * ms);
    for (server& s : servers_) {
      if (held && s.keys().find(key, s.local_time() / ms) != nullptr) return s.id;
    }
    return count;
  }

  std::function<std::string(std::size_t)> announce_ = [](std::size_t i) {
    return name_of(i) + ":1@2";
  };
};

TEST_F(cluster_addresses, that_were_stale_do_not_pin_the_client_to_the_wrong_masters) {
  start(uri);
  settle();
  for (const std::size_t i : {0U, 1U, 2U}) lead(name_of(i), {(i + 1) % 3});
  for (const std::size_t i : {0U, 1U, 2U}) host().paths[i].sever_all();
  settle();
  for (const std::size_t i : {0U, 1U, 2U}) lead(name_of(i), {i});
  EXPECT_EQ(try_later(), "granted");
  EXPECT_EQ(locks_->metrics().voters, 3U);
}

TEST_F(cluster_addresses, that_led_to_another_cluster_are_looked_up_again) {
  start(uri);
  settle();
  mislead(2, 5);
  EXPECT_EQ(server_that_grants(), 0U);
  settle();
  EXPECT_EQ(locks_->metrics().voters, 3U);
}

TEST_F(cluster_addresses, of_a_seed_in_another_cluster_stop_locks_only_while_they_lead_there) {
  lead("seed", {3});
  start("redis+cluster://seed:1?addr=n1:1&votes=3");
  EXPECT_TRUE(mentions(try_later(), "two clusters"));
  lead("seed", {0});
  settle();
  settle();
  EXPECT_EQ(server_that_grants(), 0U);
}

TEST_F(cluster_addresses, never_move_a_client_away_from_a_cluster_that_still_answers) {
  lead("seed", {0});
  start("redis+cluster://seed:1?votes=3");
  settle();
  lead("seed", {3});
  host().paths[0].sever_all();
  EXPECT_TRUE(mentions(try_later(), "two clusters"));
  lead("seed", {absent});
  host().paths[3].sever_all();
  settle();
  EXPECT_EQ(server_that_grants(), 0U) << "it needs no seed";
}

TEST_F(cluster_addresses, are_all_tried_within_the_first_acquire) {
  options_.restart_guard = false;
  for (const bool has_bad_name : {true, false}) {
    for (const std::size_t bad : {absent, silent, std::size_t{4}}) {
      lead("bad", {bad});
      announce_ = [has_bad_name](std::size_t i) {
        return has_bad_name ? name_of(i) + ":1@2,bad" : "bad:1@2," + name_of(i);
      };
      start("redis+cluster://0.invalid:1?votes=3");
      EXPECT_EQ(try_lock(), "granted") << has_bad_name << ", server " << bad;
      settle();
    }
  }
}

TEST_F(cluster_addresses, include_the_listed_ones) {
  announce_ = [](std::size_t i) { return "n7:" + std::to_string(i + 1) + "@2"; };
  start("redis+cluster://n0:1,n1:1,n2:1?votes=3");
  EXPECT_EQ(try_later(), "granted");
  for (const node_status& n : locks_->nodes()) {
    EXPECT_TRUE(mentions(n.node, "n7:"));
    EXPECT_EQ(n.connects, 1U);
  }
}

TEST_F(cluster_addresses, are_given_up_when_only_an_old_poll_connection_reaches_the_master) {
  lead("n2", {absent});
  lead("seed", {2});
  start("redis+cluster://seed:1?addr=n1:1&votes=3");
  settle();
  ASSERT_EQ(locks_->metrics().voters, 3U);
  lead("n2", {2});
  lead("seed", {absent});
  // Cut all connections to server 2 except the first, which the client uses to poll that server as
  // a witness.
  for (const auto& link : host().paths[2].links) {
    if (link != host().paths[2].links.front()) link->sever();
  }
  EXPECT_EQ(try_later(), "granted");
  EXPECT_EQ(locks_->metrics().voters, 3U);
}

// Servers 0 and 1 are masters, and 2 to 5 are Sentinels.
class sentinel_addresses : public addresses {
 protected:
  static constexpr const char* uri = "redis+sentinel://n2:1,n3:1,n4:1/g";

  std::optional<resp_value> answer(std::size_t i, testing::command_words words) override {
    if (words[0] != "SENTINEL") return {};
    if (words[1] == "MYID") return resp_value::bulk("id" + std::to_string(i));
    resp_value all = resp_value::array({});
    const std::string run_id = std::to_string(servers_[0].run_id());
    for (const std::string& word : std::initializer_list<std::string>{
             "ip", announced_.at(i), "port", "1", "runid", run_id, "config-epoch", "1"}) {
      all.items.push_back(resp_value::bulk(word));
    }
    return all;
  }

  std::vector<std::string> announced_{count, "n0"};
};

TEST_F(sentinel_addresses, that_were_stale_do_not_pin_the_client_to_the_wrong_master) {
  start(uri);
  settle();
  mislead(0, 1);
  EXPECT_NE(try_lock(), "granted");
  EXPECT_EQ(try_later(), "granted");
}

TEST_F(sentinel_addresses, that_all_led_to_one_sentinel_are_looked_up_again) {
  start(uri);
  settle();
  lead("n3", {2});
  host().paths[3].sever_all();
  mislead(4, 2);
  lead("n3", {3});
  EXPECT_TRUE(mentions(try_lock(), "no majority"));
  EXPECT_EQ(try_later(), "granted");
}

TEST_F(sentinel_addresses, of_one_name_are_tried_until_the_master_answers) {
  options_.restart_guard = false;
  lead("n0", {absent, 1, 0});
  start(uri);
  EXPECT_EQ(try_lock(), "granted");
}

TEST_F(sentinel_addresses, that_the_sentinels_disagree_on_are_tried_in_turn) {
  for (std::size_t right = 2; right < 5; ++right) {
    announced_.at(right) = "n0";
    announced_.at(2 + (right - 1) % 3) = "n1";
    announced_.at(2 + right % 3) = name_of(silent);
    start(uri);
    EXPECT_EQ(try_later(), "granted") << right;
    servers_[0].down = run_.now() + 5'000 * ms;
    host().paths[0].sever_all();
    EXPECT_EQ(try_later(), "granted") << "after all have failed";
  }
}

}  // namespace
}  // namespace redlock::sim
