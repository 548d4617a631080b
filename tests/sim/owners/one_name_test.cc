// Tests a URI that lists only some of the Sentinels of its group (V10).

#include "sim/owners/scripted_world.h"

namespace redlock::sim {
namespace {

// Server 0 is the master, and 1 to 3 are its Sentinels. The URI's name resolves to Sentinel 1.
class one_name : public scripted_world {
 protected:
  using resp_value = testing::resp_value;
  static constexpr const char* uri = "redis+sentinel://service.invalid:1?master=g";
  // After 6 s without a confirmed owner, a client tries the next address of the name. Tests pass
  // this shorter time to observe the client before it moves on.
  static constexpr ns before_next_address = 5'000 * ms;

  struct sentinel {
    std::string id;
    std::string announced;
    std::vector<std::size_t> peers = {};
    std::string flags = "sentinel";  // The flags that the other Sentinels report for this one.
    std::string list_error = {};
    int lists_asked = 0;
  };

  one_name() {
    for (std::size_t i = 0; i < 7; ++i) {
      sentinels_.push_back({"id" + std::to_string(i), std::to_string(i) + ".invalid"});
      add_server().intercept = [this, i](testing::command_words words) {
        return words[0] == "SENTINEL" ? std::optional(answer(sentinels_[i], words[1]))
                                      : std::nullopt;
      };
    }
    form_group({1, 2, 3});
    resolve_to({"1.invalid"});
  }

  static resp_value fields(std::initializer_list<std::string> words) {
    resp_value all = resp_value::array({});
    for (const std::string& word : words) all.items.push_back(resp_value::bulk(word));
    return all;
  }

  resp_value answer(sentinel& s, std::string_view command) {
    if (command == "MYID") return resp_value::bulk(s.id);
    if (command == "MASTER") {
      return fields({"ip", "0.invalid", "port", "1", "runid", std::to_string(servers_[0].run_id()),
                     "config-epoch", "1", "num-other-sentinels", std::to_string(s.peers.size())});
    }
    ++s.lists_asked;
    if (!s.list_error.empty()) return resp_value::error(s.list_error);
    resp_value all = resp_value::array({});
    for (const std::size_t i : s.peers) {
      const sentinel& p = sentinels_[i];
      all.items.push_back(
          fields({"ip", p.announced, "port", "1", "runid", p.id, "flags", p.flags}));
    }
    return all;
  }

  void form_group(const std::vector<std::size_t>& members) {
    for (const std::size_t i : members) std::erase(sentinels_[i].peers = members, i);
  }
  void resolve_to(std::vector<std::string> hosts) {
    host().names["service.invalid"] = std::move(hosts);
  }
  void stop(std::initializer_list<std::size_t> which) {
    for (const std::size_t i : which) {
      servers_[i].down = run_.now() + 3'600'000 * ms;
      host().paths[i].sever_all();
    }
  }
  bool was_contacted(std::size_t i) { return !host().paths[i].links.empty(); }
  std::string later_try() {
    settle();
    return try_lock();
  }

  std::vector<sentinel> sentinels_;
};

TEST_F(one_name, needs_a_majority_of_the_group_and_says_what_to_list) {
  start(uri);
  stop({3});
  EXPECT_EQ(later_try(), "granted");
  EXPECT_EQ(warnings(), "");
  stop({2});
  EXPECT_TRUE(mentions(later_try(), "no majority of the group's 3 Sentinels"));
  EXPECT_TRUE(mentions(try_lock(), "redlock doctor"));
}

TEST_F(one_name, grants_the_first_try_of_a_new_client) {
  resolve_to({"1.invalid", "2.invalid", "3.invalid"});
  start(uri);
  settle();
  start(uri);
  EXPECT_EQ(try_lock(), "granted");
}

TEST_F(one_name, still_needs_a_listed_sentinel_and_follows_the_name_to_another) {
  start(uri);
  EXPECT_EQ(later_try(), "granted");
  stop({1});
  EXPECT_TRUE(mentions(later_try(), "listed Sentinels"));
  resolve_to({"2.invalid"});
  EXPECT_EQ(later_try(), "granted");
}

// Sentinel 1 is cut off from its peers, but not from the client.
class one_name_of_an_isolated_sentinel : public one_name {
 protected:
  one_name_of_an_isolated_sentinel() {
    resolve_to({"1.invalid", "2.invalid", "3.invalid"});
    sentinels_[1].peers = {5, 6};
    sentinels_[5] = {"id2", "2.invalid", {}, "s_down,sentinel"};
    sentinels_[6] = {"id3", "3.invalid", {}, "s_down,sentinel"};
  }
};

TEST_F(one_name_of_an_isolated_sentinel, leads_on_to_the_next_and_stays_there) {
  start(uri);
  EXPECT_NE(try_lock(), "granted");
  EXPECT_EQ(later_try(), "granted");
  for (const path& p : host().paths) p.sever_all();
  pass(4'000 * ms);
  EXPECT_EQ(try_lock(), "granted");
}

TEST_F(one_name_of_an_isolated_sentinel, leads_to_no_address_that_the_name_has_lost) {
  start(uri);
  pass(1'000 * ms);
  resolve_to({"1.invalid"});
  EXPECT_NE(later_try(), "granted");
  resolve_to({});
  EXPECT_NE(later_try(), "granted");
  EXPECT_FALSE(was_contacted(2) || was_contacted(3));
}

// The client must not move on: two clients that each trust a different single Sentinel could both
// hold a lock.
TEST_F(one_name, keeps_its_first_address_if_the_peers_cannot_be_asked) {
  resolve_to({"1.invalid", "2.invalid", "3.invalid"});
  sentinels_[1].list_error = "NOPERM";
  stop({0});
  start(uri);
  EXPECT_NE(later_try(), "granted");
  EXPECT_GT(host().paths[1].links.size(), 1U);
  EXPECT_FALSE(was_contacted(2) || was_contacted(3));
}

TEST_F(one_name, keeps_a_connection_that_cannot_be_replaced) {
  start(uri);
  settle();
  for (const std::size_t i : {1U, 2U, 3U}) servers_[i].refuses = no_time;
  stop({0});
  settle();
  servers_[0].down = 0;
  EXPECT_EQ(later_try(), "granted");
}

TEST_F(one_name, with_a_second_name_is_no_majority_of_five) {
  form_group({1, 2, 3, 4, 5});
  start(std::string(uri) + "&addr=2.invalid:1");
  stop({4, 5});
  EXPECT_EQ(later_try(), "granted");
  stop({3});
  EXPECT_TRUE(mentions(later_try(), "5 Sentinels"));
}

TEST_F(one_name, finds_peers_at_its_addresses_if_their_announced_ones_fail) {
  sentinels_[2].announced = sentinels_[3].announced = "6.invalid";
  stop({6});
  start(uri);
  EXPECT_TRUE(mentions(later_try(), "3 Sentinels"));
  resolve_to({"1.invalid", "2.invalid"});
  EXPECT_EQ(later_try(), "granted");
}

TEST_F(one_name, counts_neither_an_outsider_nor_a_sentinel_twice) {
  sentinels_[2].announced = "4.invalid";
  sentinels_[3].announced = "1.invalid";
  start(uri);
  EXPECT_TRUE(mentions(later_try(), "4.invalid:1: its ID"));
}

TEST_F(one_name, remembers_the_peers_that_a_sentinel_forgets) {
  start(uri);
  settle();
  for (sentinel& s : sentinels_) s.peers.clear();
  stop({3});
  EXPECT_EQ(later_try(), "granted");
  stop({2});
  EXPECT_TRUE(mentions(later_try(), "3 Sentinels"));
}

TEST_F(one_name, asks_all_its_addresses_before_it_believes_a_lone_sentinel) {
  start(uri);
  EXPECT_EQ(later_try(), "granted");
  sentinels_[1].peers.clear();
  resolve_to({"1.invalid", "2.invalid"});
  host().paths[2].latency = 20 * ms;
  start(uri);
  EXPECT_NE(try_lock(), "granted");
  pass(before_next_address);
  EXPECT_TRUE(mentions(try_lock(), "3 Sentinels"));
}

TEST_F(one_name, of_a_lone_sentinel_works_with_a_dead_address_and_a_new_id) {
  form_group({1});
  resolve_to({"1.invalid", "6.invalid"});
  stop({6});
  start(uri);
  EXPECT_EQ(later_try(), "granted");
  sentinels_[1].id = "new";
  host().paths[1].sever_all();
  EXPECT_EQ(later_try(), "granted");
  EXPECT_EQ(warnings(), "");
}

TEST_F(one_name, counts_down_peers_until_a_reset_and_does_not_contact_them) {
  form_group({1, 2, 3, 4, 5, 6});
  for (const std::size_t i : {4U, 5U, 6U}) sentinels_[i].flags = "s_down,sentinel,disconnected";
  resolve_to({"1.invalid", "4.invalid"});
  start(uri);
  pass(before_next_address);
  resolve_to({"1.invalid"});
  EXPECT_TRUE(mentions(later_try(), "3 flagged down"));
  EXPECT_TRUE(mentions(try_lock(), "flagged down); run `redlock doctor`"));
  EXPECT_FALSE(was_contacted(4) || was_contacted(5) || was_contacted(6));
  form_group({1, 2, 3});
  EXPECT_EQ(later_try(), "granted");
}

TEST_F(one_name, exemptions_keep_their_vote_with_a_warning) {
  const auto check = [this](const std::string& name, const char* reason) {
    host().names[name] = {"1.invalid", "2.invalid"};
    start("redis+sentinel://" + name + ":1?master=g");
    EXPECT_EQ(later_try(), "granted") << name;
    EXPECT_TRUE(mentions(warnings(), "unlisted_sentinels: only 1 of the group's 3"));
    EXPECT_TRUE(mentions(node_ups_.back(), reason));
  };
  for (const char* name : {"127.0.0.9", "localhost", "a.LocalHost."}) check(name, "loopback");
  for (const char* error : {"NOPERM", "ERR unknown subcommand"}) {
    sentinels_[1].list_error = error;
    check("service.invalid", "SENTINEL SENTINELS");
  }
  options_.restart_guard = false;
  check("service.invalid", "restart guard");
  EXPECT_EQ(sentinels_[1].lists_asked, 2);
  EXPECT_FALSE(was_contacted(2) || was_contacted(3));
}

TEST_F(one_name, gets_no_exemption_from_an_error_that_passes) {
  for (const char* error : {"BUSY", "ERR No such master with that name"}) {
    sentinels_[1].list_error = error;
    start(uri);
    EXPECT_NE(later_try(), "granted") << error;
  }
}

TEST_F(one_name, among_three_listed_sentinels_asks_no_others) {
  form_group({1, 2, 3, 4, 5});
  stop({3});
  start(std::string(uri) + "&addr=2.invalid:1&addr=3.invalid:1");
  EXPECT_EQ(later_try(), "granted");
  EXPECT_EQ(warnings(), "");
  EXPECT_EQ(sentinels_[1].lists_asked, 0);
}

TEST(a_discovered_sentinel, gets_the_sentinels_login_and_the_listed_tls_name) {
  client::settings s;
  s.nodes.emplace_back(
      "redis+sentinel://:data@service?addr=127.0.0.2:1&master=g&sentinel_password=p");
  const platform::route_request peer = s.route_to_witness(0, {"127.0.0.3", 1});
  EXPECT_EQ(peer.to.password, "p");
  EXPECT_EQ(peer.server_names, (std::vector<std::string>{"service"}));
  EXPECT_EQ(s.route_to_witness(0, {"127.0.0.2", 1}).server_names,
            (std::vector<std::string>{"service", "127.0.0.2"}));
}

}  // namespace
}  // namespace redlock::sim
