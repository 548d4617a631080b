// Running servers that lose keys, in a flush or by eviction (D10). Each is declared durable, so
// that it votes at once.

#include <functional>
#include <future>

#include "support/documented_rights.h"
#include "support/live.h"
#include "support/proxy.h"
#include "support/short_ttls.h"

namespace redlock::live {
namespace {

const std::string stamp_key = "redlock-queue:redlock-queue:db0";
const lock_options unrenewed{.renewal = renewal::manual()};

class a_running_server : public testing::Test {
 protected:
  options client(endpoint at) const {
    at.durable = true;
    return timeouts().applied_to({.nodes = {std::move(at)}});
  }
  options client(int database = 0) const {
    endpoint at(server_.uri());
    at.database = database;
    return client(std::move(at));
  }
  options client_with(const std::vector<std::string>& rights) {
    return client(as_user(server_, rights));
  }

  void let_evict(const std::string& policy = "volatile-lru") {
    server_.require({"CONFIG", "SET", "maxmemory-policy", policy});
    server_.require({"CONFIG", "SET", "maxmemory", "1gb"});
  }
  // Evicts every key that the policy allows.
  void evict() {
    server_.require({"SET", "page", "", "EX", "60"});
    server_.require({"CONFIG", "SET", "maxmemory", "1"});
    EXPECT_TRUE(eventually([&] {
      const std::string keys = server_.info("keyspace", "db0");
      return keys.empty() || keys.find("expires=0") != keys.npos;
    }));
    server_.require({"CONFIG", "SET", "maxmemory", "1gb"});
  }
  bool is_redis_6() const { return server_.info("server", "redis_version").starts_with('6'); }

  // Returns the reason why the rival does not get a held lock after `event`, or else "two holders".
  // The holder never looks at the server again.
  std::string after(const std::function<void()>& event, const options& o, bool is_running) {
    lock_manager holder(o);
    const lease held = must(holder.acquire("r", unrenewed));
    std::optional<lock_manager> rival;
    if (is_running) {
      EXPECT_TRUE(succeeded(rival.emplace(o).acquire("warm-up")));
    }
    event();
    if (!is_running) rival.emplace(o);
    const result<lease> second = rival->acquire("r");
    if (second) return "two holders";
    EXPECT_EQ(second.error().code(), errc::no_quorum) << second.error().message();
    return std::string(to_string(rival->nodes()[0].no_vote));
  }
  std::function<void()> commands(std::vector<std::vector<std::string>> all) {
    return [this, all = std::move(all)] {
      for (const auto& one : all) server_.require(one);
    };
  }
  testing::AssertionResult grants_at_once(const options& o) {
    lock_manager locks(o);
    return succeeded(locks.acquire("first"));
  }

  // A flush must be noticed whatever its command is called.
  redis_server server_{{.arguments = {"--rename-command", "FLUSHALL", "WIPE"}, .keeps_data = true}};
};

// The parameter is true for a rival that was connected before the event.
struct a_rival : a_running_server, testing::WithParamInterface<bool> {
  std::string after(const std::function<void()>& event) { return after(event, client()); }
  std::string after(const std::function<void()>& event, const options& o) {
    return a_running_server::after(event, o, GetParam());
  }
};
INSTANTIATE_TEST_SUITE_P(new_or_running, a_rival, testing::Bool());

TEST_P(a_rival, is_kept_out_after_a_flush) { EXPECT_EQ(after(commands({{"FLUSHDB"}})), "flushed"); }

TEST_P(a_rival, is_kept_out_after_a_flush_in_the_background_and_a_reset_of_the_counts) {
  EXPECT_EQ(after(commands({{"WIPE", "ASYNC"}, {"CONFIG", "RESETSTAT"}})), "flushed");
}

TEST_P(a_rival, is_kept_out_after_a_swap_with_a_database_that_has_locks_too) {
  ASSERT_TRUE(grants_at_once(client(1)));
  EXPECT_EQ(after(commands({{"SWAPDB", "0", "1"}})), "flushed");
}

TEST_P(a_rival, is_kept_out_after_a_flush_of_keys_and_scripts) {
  if (!GetParam() && is_redis_6()) GTEST_SKIP() << "a known miss on Redis 6.2";
  EXPECT_EQ(after(commands({{"WIPE"}, {"SCRIPT", "FLUSH"}})), "flushed");
}

TEST_P(a_rival, is_kept_out_after_a_flush_with_the_documented_acl_and_no_prefix) {
  options o = client_with(documented_rights());
  EXPECT_EQ(after(commands({{"FLUSHDB"}}), o), "flushed");
  o = client(1);
  o.key_prefix.clear();
  EXPECT_EQ(after(commands({{"WIPE"}}), o), "flushed");
}

TEST_P(a_rival, is_kept_out_after_a_flush_if_it_sets_up_without_writes) {
  options o = client();
  o.read_only_setup = true;
  EXPECT_EQ(after(commands({{"FLUSHDB"}}), o), "flushed");
}

TEST_P(a_rival, is_kept_out_after_an_eviction_under_each_policy) {
  int database = 0;
  for (const char* policy : {"volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
                             "allkeys-lru", "allkeys-random"}) {
    let_evict(policy);
    EXPECT_EQ(after([&] { evict(); }, client(++database)), "evicted") << policy;
  }
}

TEST_P(a_rival, is_kept_out_after_an_eviction_that_was_then_turned_off) {
  let_evict();
  const auto event = [&] {
    evict();
    server_.require({"CONFIG", "SET", "maxmemory-policy", "noeviction"});
  };
  EXPECT_EQ(after(event, client_with(documented_rights())), "evicted");
}

TEST_F(a_running_server, keeps_a_new_client_out_after_eviction_was_turned_on) {
  const auto event = [&] {
    let_evict();
    evict();
  };
  EXPECT_EQ(after(event, client(), false), "evicted");
}

TEST_P(a_rival, is_told_of_a_flush_on_a_server_that_has_evicted_before) {
  let_evict();
  evict();
  EXPECT_EQ(after(commands({{"FLUSHDB"}})), "flushed");
  EXPECT_EQ(connected_manager(client()).nodes()[0].no_vote, no_vote_reason::flushed);
}

TEST_P(a_rival, gets_the_lock_after_a_flush_without_the_guard) {
  options o = client();
  o.restart_guard = false;
  EXPECT_EQ(after(commands({{"FLUSHDB"}}), o), "two holders");
  EXPECT_EQ(server_.command({"EXISTS", stamp_key}).number, 0);
}

TEST_F(a_running_server, keeps_a_running_client_out_when_nothing_shows_the_flush_to_a_new_one) {
  const auto event = commands({{"WIPE"},
                               {"SCRIPT", "FLUSH"},
                               {"CONFIG", "RESETSTAT"},
                               {"CLIENT", "KILL", "TYPE", "normal"}});
  EXPECT_EQ(after(event, client(), true), "flushed");
}

TEST_F(a_running_server, keeps_out_a_client_whose_setup_was_paused_across_a_grant_and_a_flush) {
  for (int round_trips = 0; round_trips < 4; ++round_trips) {
    const int database = round_trips;
    proxy path(server_.port());
    path.hold(direction::requests);
    endpoint at(path.uri());
    at.database = database;
    options o = client(at);
    o.hung_timeout = patience;
    lock_manager slow(o);
    for (int i = 0; i < round_trips; ++i) {
      ASSERT_TRUE(eventually([&] { return path.held(direction::requests) > 0; }));
      path.hold(direction::replies);
      path.pass(direction::requests);
      ASSERT_TRUE(eventually([&] { return path.held(direction::replies) > 0; }));
      path.hold(direction::requests);
      path.pass(direction::replies);
    }
    lock_manager holder(client(database));
    const lease held = must(holder.acquire("r", unrenewed));
    server_.require({"WIPE"});
    path.pass(direction::requests);
    EXPECT_TRUE(failed_with(errc::no_quorum, slow.acquire("r"))) << round_trips;
    EXPECT_EQ(slow.nodes()[0].no_vote, no_vote_reason::flushed) << round_trips;
  }
}

TEST_F(a_running_server, gives_no_two_locks_if_it_is_flushed_between_a_vote_and_its_check) {
  proxy path(server_.port());
  connected_manager slow(client(endpoint(path.uri())));
  path.trickle(direction::requests, 2ms);
  auto first = std::async(std::launch::async, [&] { return slow.acquire("r", unrenewed); });
  ASSERT_TRUE(eventually([&] { return server_.command({"EXISTS", "redlock:r"}).number == 1; }));
  server_.require({"FLUSHDB"});
  path.pass(direction::requests);
  first.wait();
  EXPECT_TRUE(failed_with(errc::no_quorum, lock_manager(client()).acquire("r")));
}

// Such a key is often a rival's vote that has failed its check, and then nobody holds the lock.
TEST_F(a_running_server, reports_its_guard_and_no_holder_for_a_key_that_was_set_after_a_flush) {
  options unguarded = client();
  unguarded.restart_guard = false;
  connected_manager rival(unguarded), plain(client()), reentrant(client());
  server_.require({"FLUSHDB"});
  const lease key = must(rival.acquire("key", unrenewed));
  const lease hash = must(rival.acquire("hash", {.owner = "a"}));
  EXPECT_TRUE(failed_with(errc::no_quorum, plain.acquire("key")));
  EXPECT_TRUE(failed_with(errc::no_quorum, reentrant.acquire("hash", {.owner = "b"})));
}

TEST_F(a_running_server, is_guarded_by_each_client_for_its_own_longest_ttl) {
  const short_ttls limit(500ms);
  options slow = client();
  slow.max_ttl = 2min;
  lock_manager holder(slow);
  const lease held = must(holder.acquire("r", {.ttl = 2min, .renewal = renewal::manual()}));
  server_.require({"FLUSHDB"});
  EXPECT_TRUE(succeeded(lock_manager(client()).acquire("s", {.ttl = 500ms, .wait = patience})));
  EXPECT_TRUE(failed_with(errc::no_quorum, lock_manager(slow).acquire("r")));
}

TEST_F(a_running_server, guards_against_a_flush_for_a_user_without_info_or_script_load) {
  const short_ttls limit(2s);
  const lock_options brief{.ttl = 2s, .wait = patience, .renewal = renewal::manual()};
  for (const char* lacking : {"-info", "-script"}) {
    const options o = client_with({"~*", "&*", "+@all", lacking});
    lock_manager holder(o), rival(o);
    EXPECT_TRUE(succeeded(rival.acquire("warm-up", brief)));
    const lease first = must(holder.acquire(lacking, brief));
    server_.require({"FLUSHDB"});
    const lease second = must(rival.acquire(lacking, brief));
    EXPECT_GE(clock::now(), first.expires_at()) << lacking;
  }
}

TEST_F(a_running_server, stays_unguarded_beside_a_client_without_info) {
  let_evict();
  evict();
  connected_manager locks(client());
  const connected_manager blind(client_with({"~*", "&*", "+@all", "-info"}));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  EXPECT_EQ(server_.command({"GET", stamp_key}).text, "0 1");
}

TEST_F(a_running_server, grants_its_first_lock_at_once_whatever_it_has_lost_before) {
  let_evict();
  evict();
  server_.require({"WIPE"});
  EXPECT_TRUE(grants_at_once(client()));
  EXPECT_EQ(server_.command({"GET", stamp_key}).text, "0 1");
}

TEST_F(a_running_server, grants_the_first_locks_of_a_fleet_at_once) {
  for (int database = 0; database < 10; ++database) {
    std::vector<std::future<std::string>> fleet;
    fleet.reserve(8);
    for (int n = 0; n < 8; ++n) {
      fleet.push_back(std::async(std::launch::async, [o = client(database), n] {
        lock_manager locks(o);
        const result<lease> got = locks.acquire(std::to_string(n));
        return got ? std::string() : got.error().message();
      }));
    }
    for (auto& one : fleet) EXPECT_EQ(one.get(), "");
  }
}

TEST_F(a_running_server, stays_unguarded_through_events_that_lose_no_lock) {
  let_evict();
  connected_manager running(client(5));
  for (const std::vector<std::string>& event : {std::vector<std::string>{"FLUSHDB"},
                                                {"SWAPDB", "1", "2"},
                                                {"SCRIPT", "FLUSH"},
                                                {"CONFIG", "RESETSTAT"}}) {
    server_.require(event);
    EXPECT_TRUE(succeeded(running.acquire("r"))) << event[0];
    EXPECT_TRUE(grants_at_once(client(5))) << event[0];
  }
}

TEST_F(a_running_server, has_no_pause_after_a_durable_restart_although_its_count_starts_again) {
  let_evict();
  evict();
  connected_manager running(client());
  server_.restart();
  if (is_redis_6()) {  // Its AOF restores the trace, so the new count looks like an eviction.
    const failure why = must_fail(errc::no_quorum, lock_manager(client()).acquire("r"));
    EXPECT_TRUE(has_text(why.message(), "evicted"));
    return;
  }
  EXPECT_TRUE(succeeded(running.acquire("r", {.wait = 20s})));
  EXPECT_TRUE(grants_at_once(client()));
}

TEST_F(a_running_server, that_refuses_writes_at_first_contact_grants_as_soon_as_it_takes_them) {
  int database = 0;
  for (const auto& [setting, error] :
       {std::pair{"maxmemory", "OOM"}, {"min-replicas-to-write", "NOREPLICAS"}}) {
    if (is_redis_6() && database == 1) break;  // Its scripts ignore the second setting.
    server_.require({"CONFIG", "SET", setting, "1"});
    lock_manager locks(client(++database));
    EXPECT_TRUE(has_text(must_fail(errc::no_quorum, locks.acquire("r")).message(), error));
    server_.require({"CONFIG", "SET", setting, "0"});
    const lease held = must(locks.acquire("r", unrenewed));
    server_.require({"WIPE"});
    EXPECT_FALSE(grants_at_once(client(database)));
  }
}

TEST_F(a_running_server, is_not_guarded_for_an_old_stamp_in_its_snapshot) {
  const short_ttls limit(500ms);
  redis_server snapshots;
  const options o = timeouts().applied_to({.nodes = {snapshots.uri()}});
  ASSERT_TRUE(succeeded(lock_manager(o).acquire("r", {.ttl = 500ms, .wait = patience})));
  snapshots.require({"SET", stamp_key, "0 7"});
  snapshots.require({"SAVE"});
  snapshots.restart();
  ASSERT_EQ(snapshots.command({"GET", stamp_key}).text, "0 7");
  ASSERT_TRUE(succeeded(lock_manager(o).acquire("s", {.ttl = 500ms, .wait = patience})));
  EXPECT_EQ(snapshots.command({"GET", stamp_key}).text, "0 0");
}

TEST_F(a_running_server, gets_no_stamp_from_a_client_that_only_reads) {
  options o = client();
  o.read_only_setup = true;
  connected_manager reader(o);
  EXPECT_TRUE(succeeded(reader.inspect("r")));
  EXPECT_EQ(reader.nodes()[0].no_vote, no_vote_reason::none);
  EXPECT_EQ(server_.command({"DBSIZE"}).number, 0);
  let_evict();
  ASSERT_TRUE(grants_at_once(client()));
  evict();
  EXPECT_EQ(connected_manager(o).nodes()[0].no_vote, no_vote_reason::evicted);
  EXPECT_EQ(server_.command({"GET", stamp_key}).text, "0 0");
}

TEST_F(a_running_server, votes_with_a_warning_for_a_user_without_the_key_of_the_stamp) {
  connected_manager locks(client_with({"~redlock:*", "&*", "+@all"}));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
  ASSERT_EQ(locks.nodes()[0].warnings.size(), 1U);
  EXPECT_EQ(locks.nodes()[0].warnings[0].code, "stamp");
}

TEST_F(a_running_server, is_guarded_at_its_first_use_by_a_user_that_cannot_see_or_load_the_trace) {
  int database = 0;
  for (const char* lacking : {"-evalsha", "-script"}) {
    options o = client_with({"~*", "&*", "+@all", lacking});
    o.nodes[0].database = ++database;
    EXPECT_EQ(connected_manager(o).nodes()[0].no_vote, no_vote_reason::flushed) << lacking;
  }
}

TEST_F(a_running_server, gets_a_new_stamp_for_one_that_is_malformed_or_from_the_future) {
  const short_ttls limit(500ms);
  ASSERT_TRUE(succeeded(lock_manager(client()).acquire("r", {.ttl = 500ms, .wait = patience})));
  for (const std::vector<std::string>& damage : {std::vector<std::string>{"SET", stamp_key, "?"},
                                                 {"SET", stamp_key, "9999999999999 0"},
                                                 {"RPUSH", stamp_key, "0 0"}}) {
    server_.require({"DEL", stamp_key});
    server_.require(damage);
    lock_manager locks(client());
    EXPECT_TRUE(succeeded(locks.acquire("r", {.ttl = 500ms, .wait = patience}))) << damage[2];
    EXPECT_NE(server_.command({"GET", stamp_key}).text, "0 0");
  }
}

TEST_F(a_running_server, grants_a_higher_fence_once_the_guard_of_a_flush_is_over) {
  const short_ttls limit(2s);
  lock_manager locks(client());
  const lock_options fenced{
      .ttl = 2s, .wait = patience, .renewal = renewal::manual(), .fenced = true};
  const lease first = must(locks.acquire("r", fenced));
  server_.require({"FLUSHDB"});
  lock_manager rival(client());
  const lease second = must(rival.acquire("r", fenced));
  EXPECT_GE(clock::now(), first.expires_at());
  EXPECT_GT(second.fence(), first.fence());
}

TEST_F(a_running_server, renews_a_key_that_it_has_kept_but_confirms_no_adoption) {
  let_evict();
  lock_manager locks(client());
  const lease held = must(locks.acquire("r", watchful()));
  const std::string token = must(must(locks.acquire("handed")).detach());
  server_.require({"DEL", stamp_key});
  EXPECT_TRUE(keeps_being_renewed(held));
  EXPECT_EQ(locks.nodes()[0].no_vote, no_vote_reason::flushed);
  EXPECT_TRUE(failed_with(errc::no_quorum, locks.adopt("handed", token)));
}

TEST_F(a_running_server, names_the_cause_and_the_choices_in_the_error) {
  let_evict();
  connected_manager locks(client());
  server_.require({"FLUSHDB"});
  std::string said = must_fail(errc::no_quorum, locks.acquire("r")).message();
  for (const char* part : {"flushed", "a database or server of their own", "restart_guard=0"})
    EXPECT_TRUE(has_text(said, part));
  evict();
  ASSERT_TRUE(eventually([&] { return locks.nodes()[0].no_vote == no_vote_reason::evicted; }));
  said = must_fail(errc::no_quorum, locks.acquire("r")).message();
  for (const char* part :
       {"evicted", "if it recurs", "the locks a server of their own", "restart_guard=0"})
    EXPECT_TRUE(has_text(said, part));
}

}  // namespace
}  // namespace redlock::live
