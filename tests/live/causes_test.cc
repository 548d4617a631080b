// The message of a refusal or a loss gives the remedy for its real cause.

#include <deque>
#include <functional>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "support/bare_connection.h"
#include "support/deployments.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

// An acquire fails as soon as a quorum is impossible. Of a node that is still reconnecting, the
// client then knows only that its old connection has ended.
bool awaits_a_reconnect(const failure& why) {
  return std::ranges::any_of(why.nodes(), [](const node_answer& n) {
    const bool has_ended = n.text.ends_with("the server closed the connection") ||
                           n.text.ends_with("reset by peer") || n.text.ends_with("Broken pipe");
    return n.answer == answer::unreachable && has_ended;
  });
}

// Succeeds once an acquire fails with `remedy`, and no node awaits a reconnect. Its message may
// then suggest no other cause, and give the remedy only once.
testing::AssertionResult advises(const std::string& remedy, lock_manager& locks) {
  std::string message;
  const bool is_found = eventually([&] {
    const result<lease> got = locks.acquire("cause");
    message = got ? "granted" : got.error().message();
    return message.find("): " + remedy) != std::string::npos && !awaits_a_reconnect(got.error());
  });
  const bool misleads = has_text(message, "unreachable") || has_text(message, "user_script") ||
                        message.find(remedy) != message.rfind(remedy);
  return (is_found && !misleads ? testing::AssertionSuccess() : testing::AssertionFailure())
         << message;
}

testing::AssertionResult advises(const std::string& remedy, const options& o) {
  lock_manager locks(o);
  return advises(remedy, locks);
}

// Servers of a test's own, which it may break for good.
struct a_cause : testing::TestWithParam<topology> {
  a_cause() {
    if (GetParam() == topology::standalone) {
      servers.push_back(&standalone.emplace(1)[0]);
      settings = standalone->options();
    } else if (GetParam() == topology::sentinel) {
      group.emplace(sentinel_group_options{.replicas = 0}).skip_guard();
      servers.push_back(&*group->master());
      settings = options_for({group->uri()});
    } else {
      shards.emplace().skip_guard();
      for (member& node : *shards) servers.push_back(&*node);
      settings = options_for({shards->uri()});
    }
    everywhere({"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"});
    settings.nodes[0].username = "app";
    settings.nodes[0].password = "pw";
  }
  void everywhere(const std::vector<std::string>& words) const {
    for (const redis_server* s : servers) s->require(words);
  }

  std::optional<masters> standalone;
  std::optional<sentinel_group> group;
  std::optional<cluster> shards;
  std::vector<redis_server*> servers;
  options settings;
};

// One test has all causes, since a cluster takes seconds to start.
TEST_P(a_cause, is_named_to_running_and_to_new_clients) {
  lock_manager running(settings);
  const auto expect_remedy = [&](const std::string& remedy, const std::function<void()>& cause,
                                 const std::function<void()>& cure) {
    ASSERT_TRUE(eventually([&] { return running.acquire("works").has_value(); })) << remedy;
    cause();
    EXPECT_TRUE(advises(remedy, running));
    EXPECT_TRUE(advises(remedy, settings));
    cure();
  };
  const auto run = [this](const std::vector<std::string>& words) {
    return [this, words] { everywhere(words); };
  };
  const auto add_user = run({"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"});
  expect_remedy("correct the user name or password for", run({"ACL", "DELUSER", "app"}), add_user);
  expect_remedy("complete the user's ACL on", run({"ACL", "SETUSER", "app", "-set"}), add_user);
  expect_remedy("free memory on", run({"CONFIG", "SET", "maxmemory", "1"}),
                run({"CONFIG", "SET", "maxmemory", "0"}));

  std::vector<std::jthread> scripts;
  everywhere({"CONFIG", "SET", "lua-time-limit", "1"});
  expect_remedy(
      "end the script on",
      [&] {
        for (redis_server* s : servers) {
          scripts.emplace_back([s] { s->command({"EVAL", "while true do end", "0"}); });
          ASSERT_TRUE(eventually([s] { return s->command({"PING"}).text.starts_with("BUSY"); }));
        }
      },
      run({"SCRIPT", "KILL"}));
  scripts.clear();

  std::deque<bare_connection> last_clients;
  expect_remedy(
      "close idle connections or raise maxclients on",
      [&] {
        for (const redis_server* s : servers) {
          bare_connection& last = last_clients.emplace_back(s->port());
          EXPECT_EQ(last.ask({"CONFIG", "SET", "maxclients", "1"}), "+OK");
          last.ask({"CLIENT", "KILL", "USER", "app"});
        }
      },
      [] {});
}

INSTANTIATE_TEST_SUITE_P(on, a_cause,
                         testing::Values(topology::standalone, topology::sentinel,
                                         topology::cluster));

TEST_P(a_cause, that_denies_all_locks_takes_the_votes_until_it_ends) {
  lock_manager locks(settings);
  const auto has_quorum = [&] { return locks.metrics().voters >= locks.metrics().quorum; };
  const auto is_denied = [](const node_status& n) {
    return n.state == node_state::denied && n.last_error.starts_with("grants no lock: ");
  };
  for (const char* rule : {"-set", "-@scripting"}) {
    ASSERT_TRUE(eventually([&] { return locks.acquire("works").has_value(); })) << rule;
    everywhere({"ACL", "SETUSER", "app", rule});
    EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r"))) << rule;
    // The count of voters is published just before the states of the nodes.
    EXPECT_TRUE(eventually([&] {
      return !has_quorum() && std::ranges::any_of(locks.nodes(), is_denied);
    })) << rule;
    everywhere({"ACL", "SETUSER", "app", "+@all"});
    EXPECT_TRUE(eventually([&] { return has_quorum() && all_vote(locks.nodes()); })) << rule;
  }
}

TEST(a_user_of_some_resources, keeps_its_votes_until_it_loses_all_keys) {
  masters nodes(1);
  nodes[0].require({"ACL", "SETUSER", "default", "resetkeys", "~redlock:a*", "~redlock-queue:*"});
  connected_manager locks(nodes.options());
  const std::size_t writes = nodes[0].calls("set");
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("b")));
  EXPECT_TRUE(eventually([&] {
    EXPECT_EQ(locks.nodes()[0].state, node_state::up);
    return nodes[0].calls("set") > writes;  // the probe
  }));
  EXPECT_EQ(locks.metrics().voters, 1U);

  nodes[0].require({"ACL", "SETUSER", "default", "resetkeys"});
  EXPECT_TRUE(eventually([&] {
    return !locks.acquire("a").has_value() && locks.nodes()[0].state == node_state::denied;
  }));
}

TEST(a_user_of_some_resources, has_no_votes_while_a_resource_that_worked_is_denied) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  EXPECT_TRUE(succeeded(must(locks.acquire("r", {.wait = patience})).release()));
  nodes[0].require({"ACL", "SETUSER", "default", "resetkeys", "~redlock-queue:*"});
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r")));
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
  nodes[0].require({"ACL", "SETUSER", "default", "~redlock:r"});
  EXPECT_TRUE(all_up(locks));
}

TEST(a_denied_release, is_named_to_the_next_acquire_until_a_release_works) {
  masters nodes(1);
  connected_manager locks(nodes.options());
  const auto refusal = [&] { return must_fail(errc::held_by_other, locks.acquire("r")).message(); };
  nodes[0].require({"ACL", "SETUSER", "default", "-del"});
  EXPECT_FALSE(must(locks.acquire("r", {.ttl = 60s})).release());
  EXPECT_TRUE(has_text(refusal(), "releases are denied"));
  nodes[0].require({"ACL", "SETUSER", "default", "+del"});
  EXPECT_TRUE(succeeded(must(locks.acquire("s")).release()));
  EXPECT_FALSE(has_text(refusal(), "releases are denied"));
}

TEST(a_master_of_a_group, that_denies_its_marker_is_not_reported_as_up_in_between) {
  sentinel_group group({.replicas = 0});
  group.skip_guard();
  group.master()->require({"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"});
  options o = options_for({group.uri()});
  o.nodes[0].username = "app";
  o.nodes[0].password = "pw";
  lock_manager locks(o);
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  const std::uint64_t connects = locks.nodes()[0].connects;
  group.master()->require({"ACL", "SETUSER", "app", "-get"});
  const std::size_t logins = group.master()->calls("auth");
  EXPECT_TRUE(eventually([&] { return group.master()->calls("auth") >= logins + 3; }));
  EXPECT_EQ(locks.nodes()[0].connects, connects);
}

TEST(a_server_with_paused_writes, is_named_to_running_and_to_new_clients) {
  masters nodes(1);
  options o = nodes.options();
  o.node_timeout = 100ms;
  o.connect_timeout = 300ms;
  lock_manager running(o);
  EXPECT_TRUE(succeeded(running.acquire("r", {.wait = patience})));
  nodes[0].require({"CLIENT", "PAUSE", "600000", "WRITE"});
  EXPECT_TRUE(advises("wait for the failover of, or run CLIENT UNPAUSE on,", o));
  EXPECT_TRUE(advises("wait for the failover of, or run CLIENT UNPAUSE on,", running));
}

TEST(a_dead_master_of_a_group, may_be_failed_over) {
  sentinel_group group({.replicas = 0});
  group.skip_guard();
  lock_manager locks(options_for({group.uri()}));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  group.master()->kill();
  EXPECT_TRUE(eventually([&] {
    return has_text(must_fail(errc::no_quorum, locks.acquire("r")).message(), "failover");
  }));
}

TEST(a_restarted_server, is_said_to_load_its_data) {
  masters nodes(1, {.keeps_data = true});
  nodes[0].fill();
  nodes[0].kill();
  nodes[0].start_loading();
  lock_manager locks(nodes.options());
  EXPECT_TRUE(advises("wait for " + nodes[0].name() + " (loading its data", locks));
}

TEST(a_manager_that_has_worked, is_offered_no_way_around_the_guard) {
  masters nodes(1, {.keeps_data = true});
  options o = nodes.options();
  o.restart_guard = o.nodes[0].durable = true;
  const auto guard_message = [](lock_manager& locks) {
    std::string message;
    EXPECT_TRUE(eventually([&] {
      const result<lease> got = locks.acquire("r");
      message = got ? "" : got.error().message();
      return message.find("have just started") != std::string::npos;
    }));
    return message;
  };
  lock_manager running(o);
  EXPECT_TRUE(succeeded(running.acquire("r", {.wait = patience})));
  nodes[0].kill();
  nodes[0].start_with({"--appendonly", "no"});
  EXPECT_FALSE(has_text(guard_message(running), "restart_guard"));
  lock_manager fresh(o);
  EXPECT_TRUE(has_text(guard_message(fresh), "restart_guard=0"));
}

TEST(a_refused_login_on_the_sentinels, is_not_blamed_on_the_master) {
  sentinel_group group({.replicas = 0});
  group.skip_guard();
  lock_manager locks(options_for({group.uri()}));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  for (member& sentinel : group.sentinels()) {
    bare_connection admin(sentinel.port());
    EXPECT_EQ(admin.ask({"ACL", "SETUSER", "default", ">new"}), "+OK");
    admin.ask({"CLIENT", "KILL", "TYPE", "normal"});
  }
  EXPECT_TRUE(advises("correct the user name or password for the witnesses of", locks));
}

TEST(a_campaign, does_not_call_a_server_unreachable_that_refuses_its_login) {
  masters nodes(1);
  options o = nodes.options();
  o.long_wait = 100ms;
  std::promise<std::string> report;
  o.on_event = [&report, is_first = true](const event& e) mutable {
    const bool is_outage =
        e.why && e.why->code() == errc::no_quorum && has_text(e.message(), "NOAUTH");
    if (is_outage && std::exchange(is_first, false)) report.set_value(e.message());
  };
  lock_manager locks(o);
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  nodes[0].set_password("new");
  nodes[0].require({"CLIENT", "KILL", "TYPE", "normal"});
  ASSERT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
  const auto waiting = election(locks, "e").campaign_async().future();
  std::future<std::string> message = report.get_future();
  ASSERT_EQ(message.wait_for(patience), std::future_status::ready);
  EXPECT_TRUE(has_text(message.get(), "password for " + nodes[0].name() + " (login refused: "));
}

TEST(an_election_that_gave_up, keeps_its_gauges_until_it_campaigns_again_or_is_destroyed) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  nodes[0].require({"ACL", "SETUSER", "default", "resetkeys"});
  std::optional<election> vote(std::in_place, locks, "e");
  const election observer(locks, "observed");
  EXPECT_TRUE(failed_with(errc::bad_configuration, vote->campaign()));
  ASSERT_EQ(locks.elections().size(), 1U);
  EXPECT_EQ(locks.elections()[0].resource, "e");
  EXPECT_EQ(locks.elections()[0].leases + locks.elections()[0].waiters, 0U);
  EXPECT_TRUE(locks.locks().empty());
  vote.reset();
  EXPECT_TRUE(locks.elections().empty());

  EXPECT_TRUE(failed_with(errc::bad_configuration, vote.emplace(locks, "e").campaign()));
  nodes[0].require({"ACL", "SETUSER", "default", "allkeys"});
  EXPECT_TRUE(succeeded(must(vote->campaign()).release()));
  EXPECT_TRUE(locks.elections().empty());
}

TEST(a_process_that_stood_still, is_named_before_and_after_its_loop_has_run_again) {
  masters nodes(1);
  user_loop loop;
  options o = nodes.options();
  o.loop = loop.get();
  {
    lock_manager locks(o);
    const lease held = loop.end_of(locks.acquire_async("r", {.ttl = 1s, .wait = patience})).value();
    ASSERT_TRUE(eventually([&] { return !held.held(); }));
    EXPECT_TRUE(has_text(held.why().value().message(), "stood still for at least"));
    ASSERT_TRUE(loop.run_until([&] { return locks.metrics().ran_out == 1; }));
    EXPECT_TRUE(has_text(held.why().value().message(), "stood still for at least"));
  }
  EXPECT_TRUE(loop.run_out());
}

}  // namespace
}  // namespace redlock::live
