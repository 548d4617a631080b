// Causes that need more than one row of the table in tests/causes.

#include <future>
#include <string>
#include <vector>

#include "support/deployments.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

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
    ASSERT_TRUE(eventually([&] { return was_granted(locks.acquire("works")); })) << rule;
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

  EXPECT_TRUE(succeeded(must(locks.acquire("a")).release()));
  nodes[0].require({"ACL", "SETUSER", "default", "resetkeys"});
  EXPECT_TRUE(eventually([&] {
    return !was_granted(locks.acquire("a")) && locks.nodes()[0].state == node_state::denied;
  }));
}

// Without the queues, the probe's key is one under the key prefix.
TEST(a_user_of_some_resources, keeps_its_votes_although_the_key_of_the_probe_is_denied) {
  for (const bool has_had_a_lock : {false, true}) {
    masters nodes(1);
    nodes[0].require({"ACL", "SETUSER", "default", "resetkeys", "~redlock:a*"});
    connected_manager locks(nodes.options());
    if (has_had_a_lock) {
      EXPECT_TRUE(succeeded(must(locks.acquire("a")).release()));
    }
    EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("b")));
    EXPECT_TRUE(eventually([&] {
      EXPECT_EQ(locks.metrics().voters, 1U);
      return locks.nodes()[0].last_error.starts_with("the fair queue");
    }));
  }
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

TEST(a_user_of_some_resources, is_not_told_that_contention_is_a_fault_of_its_acl) {
  masters nodes(1);
  nodes[0].require({"ACL", "SETUSER", "default", "resetkeys", "~redlock:a*", "~redlock-queue:*"});
  nodes[0].require({"SET", "redlock:a", "rival", "EX", "600"});
  connected_manager locks(nodes.options());
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("b")));
  for (int i = 0; i < 3; ++i) {  // the denied rollback precedes the later ones
    EXPECT_FALSE(has_text(must_fail(errc::held_by_other, locks.acquire("a")).message(), "ACL"));
  }
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].last_error.empty(); }));
}

TEST(a_damaged_fence_counter, is_named_with_its_remedy_and_neither_lasts_nor_takes_the_vote) {
  masters nodes(1);
  nodes[0].require({"SET", "redlock-fence:redlock:user_script:1", "text"});
  connected_manager locks(nodes.options());
  const failure why = must_fail(errc::no_quorum, locks.acquire("user_script:1", {.fenced = true}));
  EXPECT_TRUE(has_text(why.message(),
                       "ERR redlock-fence:redlock:user_script:1 is no counter, so set that key to "
                       "the highest fence in use"));
  EXPECT_FALSE(has_text(why.message(), "doctor"));
  EXPECT_TRUE(eventually([&] {
    EXPECT_EQ(locks.metrics().voters, 1U);
    return locks.nodes()[0].last_error.empty();
  }));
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

TEST(a_remedy, starts_with_a_known_cause_before_a_server_that_has_never_answered) {
  masters nodes(2);
  nodes[0].stop();
  nodes[1].require({"CONFIG", "SET", "maxmemory", "1"});
  const masters healthy(1);
  options o = nodes.options();
  o.nodes.push_back(healthy.options().nodes[0]);
  o.connect_timeout = 3s;
  lock_manager locks(o);
  ASSERT_TRUE(
      eventually([&] { return locks.nodes()[1].connects + locks.nodes()[2].connects == 2; }));
  const std::string message = must_fail(errc::no_quorum, locks.acquire("r")).message();
  nodes[0].cont();
  EXPECT_TRUE(has_text(message, "no vote): " + nodes[1].name() + ": OOM "));
  EXPECT_TRUE(has_text(message, nodes[0].name() + ": not connected yet; run `redlock doctor`"));
}

TEST(a_dead_master_of_a_group, is_promised_no_failover) {
  sentinel_group group({.replicas = 0});
  group.skip_guard();
  lock_manager locks(options_for({group.uri()}));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  group.master()->kill();
  EXPECT_TRUE(eventually([&] {
    return must_fail(errc::no_quorum, locks.acquire("r"))
        .message()
        .ends_with("Connection refused; run `redlock doctor`");
  }));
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
  o.nodes[0].durable = false;
  lock_manager fresh(o);
  EXPECT_TRUE(has_text(guard_message(fresh), "restart_guard=0"));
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
  [[maybe_unused]] const auto waiting = election(locks, "e").campaign_async().future();
  std::future<std::string> message = report.get_future();
  ASSERT_EQ(message.wait_for(patience), std::future_status::ready);
  EXPECT_TRUE(has_text(message.get(), ", so correct the login"));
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
