// Every lock type on a Sentinel group, a cluster and a mixed list, and what they store there. The
// clients have exactly the documented ACLs.

#include <deque>
#include <set>
#include <string>
#include <vector>

#include "deployment_acl.h"
#include "kinds.h"
#include "support/deployments.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

using key_list = std::vector<std::string>;

class deployment_test : public testing::Test {
 public:
  // `kind` is "sentinel", "cluster" or "mixed".
  void connect(const std::string& kind) {
    std::vector<endpoint> nodes;
    if (kind == "mixed") {
      add_locker(standalone.emplace());
      nodes.push_back(as_locker(standalone->uri()));
      servers.push_back(&*standalone);
    }
    if (kind != "cluster") {
      nodes.push_back(with_documented_acl(shared_group()));
      servers.push_back(&*shared_group().master());
    }
    if (kind != "sentinel") {
      nodes.push_back(with_documented_acl(shared_cluster(), kind == "mixed" ? 1 : 3));
      for (member& node : shared_cluster()) servers.push_back(&*node);
    }
    for (const redis_server* server : servers) server->require({"ACL", "LOG", "RESET"});
    votes = kind == "sentinel" ? 1 : 3;
    settings = options_for(nodes);
    settings.restart_guard = kind != "mixed";  // the standalone node has just started
    locks = &add_manager();
    rival = &add_manager();
  }

  lock_manager& add_manager() {
    lock_manager& added = managers.emplace_back(settings);
    EXPECT_TRUE(eventually([&] { return all_vote(added.nodes()); }));
    return added;
  }

  // A denial may only cost speed, so the tests would not notice it otherwise.
  void TearDown() override {
    managers.clear();
    for (const redis_server* server : servers) {
      for (const reply& denial : server->require({"ACL", "LOG"}).items) {
        ADD_FAILURE() << "the documented ACL denies " << denial.items.at(7).text;
      }
      for (const std::string& key : keys_on(*server, "*redlock:*")) server->require({"DEL", key});
    }
  }

  // On all masters, in their order.
  [[nodiscard]] key_list keys(const std::string& pattern = "redlock:*") const {
    key_list all;
    for (const redis_server* server : servers) {
      for (std::string& key : keys_on(*server, pattern)) all.push_back(std::move(key));
    }
    return all;
  }
  [[nodiscard]] bool comes_to_have(std::size_t locked_keys) const {
    return eventually([&] { return keys().size() == locked_keys; });
  }
  [[nodiscard]] bool is_refused(const lock_options& o = {}) const {
    return failed_with(errc::held_by_other, rival->acquire("orders", o));
  }

  [[nodiscard]] std::size_t calls(const std::string& command) const {
    std::size_t sum = 0;
    for (const redis_server* server : servers) sum += server->calls(command);
    return sum;
  }
  void reset_calls() const {
    for (const redis_server* server : servers) server->require({"CONFIG", "RESETSTAT"});
  }

  // The ids of the queue entries whose manager listens on the server that keeps them.
  [[nodiscard]] std::set<std::string> listening_waiters() const {
    constexpr std::size_t id_digits = 32;
    std::set<std::string> found;
    for (const redis_server* server : servers) {
      const bool is_sharded = server->info("cluster", "cluster_enabled") == "1";
      const reply channels =
          server->require({"PUBSUB", is_sharded ? "SHARDCHANNELS" : "CHANNELS", "redlock-wake:*"});
      for (const std::string& queue : keys_on(*server, "redlock-queue:redlock:*orders")) {
        for (const reply& entry : server->require({"LRANGE", queue, "0", "-1"}).items) {
          const bool listens = std::ranges::any_of(channels.items, [&](const reply& channel) {
            const std::string id = channel.text.substr(channel.text.size() - id_digits);
            return entry.text.find(id) != std::string::npos;
          });
          if (listens) found.insert(entry.text.substr(0, id_digits));
        }
      }
    }
    return found;
  }
  // It looks for a new entry, since that of an earlier waiter may still be on its way out.
  [[nodiscard]] pending<lease> join_queue(lock_manager& manager) const {
    const std::set<std::string> before = listening_waiters();
    pending<lease> waiter(manager.acquire_async("orders", asks_when_told));
    EXPECT_TRUE(eventually([&] { return !std::ranges::includes(before, listening_waiters()); }));
    return waiter;
  }

  const lock_options patiently{.wait = patience};

  std::optional<redis_server> standalone;
  std::vector<const redis_server*> servers;
  std::size_t votes = 0;
  options settings;
  std::deque<lock_manager> managers;
  lock_manager* locks = nullptr;
  lock_manager* rival = nullptr;
};

class a_deployment : public deployment_test, public testing::WithParamInterface<std::string> {
  void SetUp() override { connect(GetParam()); }
};

INSTANTIATE_TEST_SUITE_P(, a_deployment, testing::Values("sentinel", "cluster", "mixed"),
                         [](const auto& one) { return one.param; });

TEST_P(a_deployment, names_the_waiters_of_a_lock) {
  const lease held = locks->acquire("orders").value();
  settings.client_name = "web-2";
  const pending<lease> waiter = join_queue(add_manager());
  const lock_status seen = rival->inspect("orders").value();
  EXPECT_EQ(seen.waiting, 1U);
  EXPECT_EQ(seen.waiters.at(0).client, "web-2");
  EXPECT_LT(seen.longest_wait().value(), 1h);
  managers.pop_back();
}

TEST_P(a_deployment, shows_the_labels_of_a_holder_and_of_the_waiter_that_follows_it) {
  lease held = locks->acquire("orders", {.label = "job {1} a@b"}).value();
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == votes; }));
  pending<lease> reader(rival->acquire_shared_async("orders", {.wait = patience, .label = "2 r"}));
  lock_status seen;
  ASSERT_TRUE(eventually([&] {
    seen = locks->inspect("orders").value();
    return seen.held() && !seen.waiters.empty();
  }));
  EXPECT_EQ(seen.holder(), "job {1} a@b");
  EXPECT_EQ(seen.waiters.front().client, "2 r");
  EXPECT_TRUE(succeeded(held.release()));
  const lease next = reader.take().value();
  EXPECT_TRUE(eventually([&] { return locks->inspect("orders").value().holder() == "2 r"; }));
}

TEST_P(a_deployment, grants_renews_and_releases_a_plain_lock_on_every_vote) {
  lease held = locks->acquire("orders", {.renewal = renewal::manual()}).value();
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == votes; }));
  EXPECT_TRUE(is_refused());
  const clock::time_point before = held.expires_at();
  EXPECT_TRUE(succeeded(held.renew(30s)));
  EXPECT_GT(held.expires_at(), before);
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(comes_to_have(0));
  EXPECT_TRUE(succeeded(rival->acquire("orders")));
}

TEST_P(a_deployment, reports_an_outage_to_all_local_waiters) {  // W15
  settings.node_timeout = options{}.node_timeout;
  lock_manager& usual = add_manager();
  for (const redis_server* server : servers) server->require({"CLIENT", "PAUSE", "20000", "WRITE"});
  std::deque<pending<lease>> all;
  for (const auto wait : {700ms, 0ms, 10ms, 600ms}) {
    all.emplace_back(usual.acquire_async("orders", {.wait = wait}));
  }
  for (pending<lease>& one : all) EXPECT_TRUE(failed_with(errc::no_quorum, one.take()));
  for (const redis_server* server : servers) server->require({"CLIENT", "UNPAUSE"});
  EXPECT_TRUE(succeeded(usual.acquire("orders", patiently)));
}

TEST_P(a_deployment, gives_increasing_fences) {
  std::uint64_t last = 0;
  for (lock_manager* manager : {locks, rival, locks, rival}) {
    const lease held = manager->acquire("orders", {.wait = patience, .fenced = true}).value();
    EXPECT_GT(held.fence(), std::exchange(last, held.fence()));
  }
}

TEST_P(a_deployment, admits_readers_together_and_a_writer_after_them) {
  lease first = locks->acquire_shared("orders").value();
  lease second = rival->acquire_shared("orders").value();
  EXPECT_TRUE(succeeded(first.release()));
  EXPECT_TRUE(is_refused());
  EXPECT_TRUE(succeeded(second.release()));
  const lease writer = rival->acquire("orders", patiently).value();
  EXPECT_TRUE(failed_with(errc::held_by_other, locks->acquire_shared("orders")));
}

TEST_P(a_deployment, lets_only_the_owner_enter_again) {
  lease outer = locks->acquire("orders", {.owner = "me"}).value();
  lease inner = rival->acquire("orders", {.owner = "me"}).value();
  EXPECT_TRUE(succeeded(outer.release()));
  EXPECT_TRUE(is_refused({.owner = "you"}));
  EXPECT_TRUE(succeeded(inner.release()));
  EXPECT_TRUE(succeeded(rival->acquire("orders", {.wait = patience, .owner = "you"})));
}

TEST_P(a_deployment, grants_as_many_permits_as_a_semaphore_has) {
  lease first = locks->acquire("orders", {.permits = 2}).value();
  const lease second = locks->acquire("orders", {.wait = patience, .permits = 2}).value();
  EXPECT_TRUE(is_refused({.permits = 2}));
  EXPECT_TRUE(succeeded(first.release()));
  EXPECT_TRUE(succeeded(rival->acquire("orders", {.wait = patience, .permits = 2})));
}

TEST_P(a_deployment, locks_a_set_across_lanes_entirely_or_not_at_all) {
  std::vector<std::string> names{"orders"};
  for (int i = 0; i < 15; ++i) names.push_back(std::to_string(i));
  lease one = rival->acquire("orders").value();
  ASSERT_TRUE(comes_to_have(votes));
  EXPECT_TRUE(failed_with(errc::held_by_other, locks->acquire(names)));
  EXPECT_TRUE(comes_to_have(votes));
  EXPECT_TRUE(succeeded(one.release()));
  EXPECT_TRUE(comes_to_have(0));

  lease all = locks->acquire(names, {.fenced = true}).value();
  EXPECT_GT(all.fence(), 0U);
  EXPECT_TRUE(comes_to_have(names.size() * votes));
  for (const std::string& name : names) {
    EXPECT_TRUE(failed_with(errc::held_by_other, rival->acquire(name))) << name;
  }
  EXPECT_TRUE(succeeded(all.renew()));
  EXPECT_TRUE(succeeded(all.release()));
  EXPECT_TRUE(comes_to_have(0));
}

TEST_P(a_deployment, elects_one_leader_after_the_other) {
  election first(*locks, "orders", {.value = "first"});
  election second(*rival, "orders", {.value = "second"});
  lease term = first.campaign().value();
  const std::uint64_t fence = term.fence();
  pending<lease> successor(second.campaign_async());
  EXPECT_EQ(second.leader().value(), "first");
  EXPECT_FALSE(successor.ended());
  EXPECT_TRUE(succeeded(term.release()));
  const lease next = successor.take().value();
  EXPECT_GT(next.fence(), fence);
  EXPECT_TRUE(eventually([&] { return first.leader().value() == "second"; }));
}

TEST_P(a_deployment, lets_another_manager_adopt_a_lock) {
  const std::string token = locks->acquire("orders").value().detach().value();
  lease adopted = rival->adopt("orders", token).value();
  EXPECT_TRUE(failed_with(errc::held_by_other, locks->acquire("orders")));
  EXPECT_TRUE(succeeded(adopted.release()));
  EXPECT_TRUE(succeeded(locks->acquire("orders", patiently)));
}

TEST_P(a_deployment, shows_a_holder_and_releases_it_by_its_token) {
  const std::string token = locks->acquire("orders").value().detach().value();
  ASSERT_TRUE(comes_to_have(votes));
  const lock_status seen = rival->inspect("orders").value();
  EXPECT_EQ(seen.token, token);
  EXPECT_EQ(seen.nodes.size(), votes);
  EXPECT_TRUE(succeeded(rival->release("orders", token)));
  EXPECT_TRUE(comes_to_have(0));
  EXPECT_FALSE(rival->inspect("orders").value().held());
}

TEST_P(a_deployment, keeps_a_lock_for_the_delay_of_release_after) {
  EXPECT_TRUE(succeeded(locks->acquire("orders").value().release_after(60s)));
  EXPECT_TRUE(is_refused());
  EXPECT_TRUE(eventually([&] {
    const std::vector<lock_holder> holders = rival->inspect("orders").value().holders;
    return holders.size() == 1 && holders[0].ttl > lock_options().ttl;
  }));
}

// A waiter that stalls loses its turn, so sim/trouble/fairness_test.cc tests the order.
TEST_P(a_deployment, serves_all_waiters) {
  const std::vector waiting{rival, &add_manager(), &add_manager()};
  lease held = locks->acquire("orders", patiently).value();
  std::vector<pending<lease>> waiters;
  waiters.reserve(waiting.size());
  for (lock_manager* manager : waiting) waiters.push_back(join_queue(*manager));
  while (!waiters.empty()) {
    EXPECT_TRUE(succeeded(held.release()));
    ASSERT_TRUE(eventually([&] { return std::ranges::any_of(waiters, &pending<lease>::ended); }));
    const auto next = std::ranges::find_if(waiters, &pending<lease>::ended);
    held = next->take().value();
    waiters.erase(next);
  }
}

// A release takes the waiter's entry, so a poll after it would add the entry again (W9). The test
// then starts again.
TEST_P(a_deployment, wakes_a_waiter_before_it_polls) {
  EXPECT_TRUE(eventually([&] {
    lease held = locks->acquire("orders", patiently).value();
    pending<lease> waiter = join_queue(*rival);
    const bool is_sharded = keys("redlock-queue:redlock:{*}orders").size() == 1;
    reset_calls();
    EXPECT_TRUE(succeeded(held.release()));
    const lease next = waiter.take().value();
    return calls(is_sharded ? "spublish" : "publish") > 0 && calls("rpush") + calls("lpush") == 0;
  }));
}

class a_guarded_deployment : public a_deployment {};

INSTANTIATE_TEST_SUITE_P(, a_guarded_deployment, testing::Values("sentinel", "cluster"),
                         [](const auto& one) { return one.param; });

TEST_P(a_guarded_deployment, has_no_votes_after_flushall) {  // V5
  const lease held = locks->acquire("orders", {.ttl = 60s, .renewal = renewal::manual()}).value();
  ASSERT_TRUE(comes_to_have(votes));
  for (const redis_server* server : servers) server->require({"FLUSHALL"});
  // The servers say yes to this attempt, and only the missing markers tell the client otherwise.
  EXPECT_TRUE(failed_with(errc::no_quorum, rival->acquire("orders")));
  EXPECT_TRUE(held.held());
  EXPECT_TRUE(eventually([&] {
    const result<lease> none = rival->acquire("orders");
    return !none && count(none.error(), answer::guarded) > votes / 2 &&
           none.error().message().find("new owner") != std::string::npos;
  }));
  managers.clear();
  GetParam() == "cluster" ? shared_cluster().skip_guard() : shared_group().skip_guard();
}

using stored_names = deployment_test;

TEST_F(stored_names, have_no_tag_in_a_sentinel_group) {
  connect("sentinel");
  const lease held = locks->acquire({"orders", "{a}b"}, {.fenced = true}).value();
  EXPECT_EQ(keys("*"),
            (key_list{"redlock-fence:redlock:orders", "redlock-fence:redlock:{a}b",
                      "redlock-queue:redlock-queue:owner", "redlock:orders", "redlock:{a}b"}));
}

TEST_F(stored_names, have_the_tags_of_their_lane_in_a_cluster) {
  connect("cluster");
  const lease held = locks->acquire("orders", {.fenced = true}).value();
  ASSERT_TRUE(comes_to_have(3));
  const key_list tags{"{c7v}", "{n81}", "{49z}"};
  for (std::size_t i = 0; i < tags.size(); ++i) {
    const std::string key = "redlock:" + tags[i] + "orders";
    const std::string marker = "redlock-queue:redlock-queue:" + tags[i] + "owner";
    const key_list expected{"redlock-fence:" + key, marker, key};
    EXPECT_TRUE(eventually([&] { return keys_on(*servers[i], "*" + tags[i] + "*") == expected; }));
    const std::string identity = servers[i]->info("server", "run_id") + ' ' +
                                 servers[i]->info("replication", "master_replid") + ' ' +
                                 std::to_string(i + 1) + ' ';
    EXPECT_TRUE(servers[i]->require({"GET", marker}).text.starts_with(identity));
  }
}

TEST_F(stored_names, have_one_tag_in_a_cluster_with_one_vote) {
  connect("mixed");
  const lease held = locks->acquire("orders").value();
  ASSERT_TRUE(comes_to_have(3));
  EXPECT_EQ(keys(), (key_list{"redlock:orders", "redlock:orders", "redlock:{n81}orders"}));
}

TEST_F(stored_names, stay_in_their_lanes_slots_despite_braces_in_the_resource) {
  connect("cluster");
  for (const std::string name : {"{user}:1", "{}", "}{", "a{b", "{c7v}orders"}) {
    lease held = locks->acquire(name, {.fenced = true}).value();
    ASSERT_TRUE(comes_to_have(3)) << name;
    for (const redis_server* server : servers) {
      const std::string key = keys_on(*server, "redlock:*").at(0);
      const std::string tag = key.substr(key_of("").size(), 5);
      EXPECT_EQ(key, key_of(tag + name));
      EXPECT_EQ(server->require({"EXISTS", "redlock-queue:redlock-queue:" + tag + "owner"}).number,
                1);
    }
    EXPECT_TRUE(failed_with(errc::held_by_other, rival->acquire(name)));
    pending<lease> waiter(rival->acquire_async(name, patiently));
    EXPECT_TRUE(eventually([&] { return !keys("redlock-queue:redlock:*").empty(); }));
    EXPECT_TRUE(succeeded(held.release()));
    EXPECT_TRUE(succeeded(waiter.take().value().release()));
    ASSERT_TRUE(comes_to_have(0));
  }
}

// On the test's own loop, all operations that start between two turns leave in one write. A call
// with two slots would fail, so the number of calls shows that each slot has exactly one.
TEST_P(a_guarded_deployment, gets_one_batch_for_each_slot) {  // V2
  constexpr std::size_t count = 60;
  const auto script_calls = [this] { return calls("evalsha") + calls("eval"); };
  settings.node_timeout = 50ms;  // loads the scripts, even if the servers look distant (B5)
  add_manager();
  settings.node_timeout = 2s;
  user_loop loop;
  settings.loop = loop.get();
  {
    lock_manager batching(settings);
    const auto is_idle = [&] {
      return std::ranges::all_of(batching.nodes(), [](const auto& n) { return n.pending == 0; });
    };
    const auto acquire_all = [&](bool has_entries) {
      std::vector<pending<lease>> all;
      all.reserve(count);
      for (std::size_t i = 0; i < count; ++i) {
        lock_options how{.ttl = 60s};
        if (has_entries && i % 3 == 1) how.owner = "me";
        if (has_entries && i % 3 == 2) how.permits = 4;
        const std::string name = std::to_string(i);
        all.emplace_back(has_entries && i % 3 == 0 ? batching.acquire_shared_async(name, how)
                                                   : batching.acquire_async(name, how));
      }
      EXPECT_TRUE(loop.run_until([&] { return std::ranges::all_of(all, &pending<lease>::ended); }));
      EXPECT_TRUE(loop.run_until(is_idle));
      std::vector<lease> leases;
      leases.reserve(count);
      for (pending<lease>& one : all) leases.push_back(one.take().value());
      return leases;
    };
    ASSERT_TRUE(loop.run_until([&] { return all_vote(batching.nodes()); }));
    acquire_all(false);  // a Sentinel group's master is probed first (B4)
    ASSERT_TRUE(loop.run_until([&] { return keys().empty() && is_idle(); }));
    for (const bool has_entries : {false, true}) {  // plain locks; readers, owners and permits
      SCOPED_TRACE(has_entries);
      reset_calls();
      std::vector<lease> leases = acquire_all(has_entries);
      EXPECT_EQ(keys().size(), count * votes);
      std::set<std::string> tags;
      for (const std::string& key : keys()) tags.insert(key.substr(0, key.find('}') + 1));
      EXPECT_LE(tags.size(), count * votes / 2);
      EXPECT_EQ(script_calls(), tags.size());
      leases.clear();
      EXPECT_TRUE(loop.run_until([&] { return keys().empty(); }));
      EXPECT_EQ(script_calls(), 2 * tags.size());
    }
  }
  EXPECT_TRUE(loop.run_out());
}

}  // namespace
}  // namespace redlock::live
