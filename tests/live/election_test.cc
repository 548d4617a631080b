// The contract of election, in one process. takeover_test.cc has several.

#include <future>
#include <stdexcept>
#include <thread>

#include "support/live.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

void await_stop(const std::stop_token& stop) {
  EXPECT_TRUE(eventually([&] { return stop.stop_requested(); }));
}

void must_not_lead(const std::stop_token& /*stop*/) { ADD_FAILURE() << "it became the leader"; }

class an_election : public testing::Test {
 public:
  [[nodiscard]] options named(const char* name) const {
    options o = nodes.options();
    o.client_name = name;
    return o;
  }
  [[nodiscard]] bool has_a_waiter() const {
    return eventually([&] { return nodes.count("redlock-queue:redlock:e") > 0; });
  }

  masters nodes{3};
  lock_manager locks{named("web@1")};
  lock_manager rival{named("web@2")};
  election vote{locks, "e", {.poll_interval = 2ms}};
};

TEST_F(an_election, names_its_leader_and_ends_when_the_function_returns) {
  const election seen(rival, "e");
  EXPECT_EQ(seen.leader().value(), "");
  std::uint64_t fence = 0;
  EXPECT_TRUE(succeeded(vote.run([&](const lease& term, const std::stop_token&) {
    EXPECT_EQ(std::exchange(fence, term.fence()), 0U);
    EXPECT_EQ(seen.leader().value(), "web@1");
  })));
  EXPECT_GT(fence, 0U);
  EXPECT_EQ(seen.leader().value(), "");
}

TEST_F(an_election, keeps_the_lease_after_a_resignation_until_the_function_returns) {
  int terms = 0;
  const auto lead = [&](const lease& term, const std::stop_token& stop) {
    ++terms;
    const std::stop_callback again(stop, [&] { vote.resign(); });
    EXPECT_FALSE(stop.stop_requested());
    vote.resign();
    EXPECT_TRUE(stop.stop_requested());
    EXPECT_TRUE(failed_with(errc::held_by_other, rival.acquire("e")));
    EXPECT_TRUE(term.held());
  };
  EXPECT_TRUE(succeeded(vote.run(lead)));
  EXPECT_TRUE(succeeded(vote.run(lead))) << "it can rejoin";
  EXPECT_EQ(terms, 2);
}

TEST_F(an_election, stops_waiting_on_resign_or_stop) {
  const lease held = rival.acquire("e", {.ttl = 60s}).value();
  std::stop_source stop;
  for (const bool resigns : {true, false}) {
    auto ended =
        std::async(std::launch::async, [&] { return vote.run(must_not_lead, stop.get_token()); });
    EXPECT_TRUE(has_a_waiter());
    EXPECT_TRUE(failed_with(errc::invalid_argument, vote.run(must_not_lead))) << "a second run";
    if (resigns) {
      vote.resign();
    } else {
      stop.request_stop();
    }
    EXPECT_TRUE(succeeded(ended.get()));
    ASSERT_TRUE(nodes.reach_count("redlock-queue:redlock:e", 0));
  }
}

TEST_F(an_election, remembers_a_resignation_that_came_before_run) {
  vote.resign();
  EXPECT_TRUE(failed_with(errc::cancelled, vote.run(must_not_lead)));
  EXPECT_TRUE(succeeded(vote.run([](const std::stop_token&) {})));
}

TEST_F(an_election, campaigns_again_after_a_loss_once_the_function_has_returned) {
  std::vector<std::uint64_t> fences;
  election brief(locks, "e", {.ttl = 1s});
  EXPECT_TRUE(succeeded(brief.run([&](const lease& term, const std::stop_token& stop) {
    fences.push_back(term.fence());
    if (fences.size() > 1) return brief.resign();
    EXPECT_TRUE(eventually([&] {
      for (std::size_t i = 0; i < nodes.size(); ++i) nodes.del(i, key_of("e"));
      return stop.stop_requested() && !term.held();
    }));
    EXPECT_TRUE(throughout(100ms, [&] { return vote.leader().value().empty(); }));
  })));
  ASSERT_EQ(fences.size(), 2U);
  EXPECT_LT(fences[0], fences[1]);
}

TEST_F(an_election, waits_through_an_outage) {
  nodes[0].kill();
  nodes[1].kill();
  EXPECT_TRUE(failed_with(errc::no_quorum, vote.leader()));
  auto ended =
      std::async(std::launch::async, [&] { return vote.run([](const std::stop_token&) {}); });
  EXPECT_EQ(ended.wait_for(200ms), std::future_status::timeout);
  nodes[0].start();
  EXPECT_TRUE(succeeded(ended.get()));
}

TEST_F(an_election, ends_when_its_manager_is_closed) {
  EXPECT_TRUE(failed_with(errc::shut_down, vote.run([&](const std::stop_token& stop) {
    EXPECT_TRUE(succeeded(locks.close().get()));
    await_stop(stop);
  })));
  EXPECT_EQ(election(rival, "e").leader().value(), "");
  EXPECT_TRUE(failed_with(errc::shut_down, vote.observe([](const auto&) { ADD_FAILURE(); })));
}

TEST_F(an_election, releases_the_lease_when_the_function_throws) {
  const auto fail = [](const std::stop_token&) { throw std::runtime_error("disk full"); };
  EXPECT_THROW(static_cast<void>(vote.run(fail)), std::runtime_error);
  EXPECT_TRUE(succeeded(rival.acquire("e", {.wait = 5s})));
  EXPECT_TRUE(succeeded(vote.run([](const std::stop_token&) {})));
}

TEST_F(an_election, reports_each_term_and_each_outage_to_an_observer) {
  ASSERT_TRUE(all_up(rival));
  std::stop_source stop;
  lease held;
  const auto new_term = [&] {
    static_cast<void>(held.release());
    held = rival.acquire("e", {.ttl = 60s, .wait = 10s, .fenced = true}).value();
  };
  const auto outage = [&] {
    nodes[0].kill();
    nodes[1].kill();
  };
  const auto recovery = [&] {
    static_cast<void>(held.release());
    nodes[0].start();
  };
  const std::vector<std::function<void()>> steps{new_term, new_term, outage, recovery,
                                                 [&] { stop.request_stop(); }};
  std::vector<std::string> seen;
  const auto on_change = [&](const result<std::string>& leader) {
    seen.push_back(leader.value_or("unknown"));
    steps.at(seen.size() - 1)();
  };
  EXPECT_TRUE(succeeded(vote.observe(on_change, stop.get_token())));
  EXPECT_EQ(seen, (std::vector<std::string>{"", "web@2", "web@2", "unknown", ""}));
}

TEST_F(an_election, is_observed_without_writes_or_repeated_reports) {
  std::atomic<int> reports = 0;
  const std::jthread observer([&](const std::stop_token& stop) {
    EXPECT_TRUE(succeeded(vote.observe([&](const auto&) { ++reports; }, stop)));
  });
  ASSERT_TRUE(eventually([&] { return reports > 0; }));
  EXPECT_TRUE(throughout(100ms, [&] { return reports == 1 && nodes.keys() == 0; }));
}

TEST_F(an_election, reports_a_wrong_password_to_candidates_and_observers) {
  const options without_password = nodes.options();
  for (redis_server& node : nodes) node.set_password("secret");
  lock_manager denied(without_password);
  election hopeless(denied, "e");
  EXPECT_TRUE(failed_with(errc::bad_configuration, hopeless.run(must_not_lead)));
  const failure leader = must_fail(errc::no_quorum, hopeless.leader());
  EXPECT_TRUE(leader.message().ends_with(", so correct the login")) << leader.message();
}

TEST_F(an_election, outlives_a_user_that_is_deleted_or_loses_its_rights_and_reports_the_cause) {
  using command = std::vector<std::string>;
  const auto everywhere = [&](const command& line) {
    for (redis_server& node : nodes) node.command(line);
  };
  const command add_user{"ACL", "SETUSER", "app", "on", ">pw", "~*", "&*", "+@all"};
  for (const auto& [refuse, cause] : {std::pair{command{"ACL", "DELUSER", "app"}, "WRONGPASS"},
                                      {{"ACL", "SETUSER", "app", "resetkeys"}, "NOPERM"}}) {
    everywhere(add_user);
    options o = nodes.options();
    for (endpoint& node : o.nodes) node.username = "app", node.password = "pw";
    std::atomic<bool> is_reported = false;
    o.on_event = [&, text = cause](const event& e) {
      if (e.kind == event_kind::waiting && e.message().find(text) != std::string::npos) {
        is_reported = true;
      }
    };
    lock_manager app(o);
    lease first = vote.campaign().value();
    // The queue may be left from the last round, so it does not show that this manager has worked.
    ASSERT_TRUE(
        eventually([&] { return bool{failed_with(errc::held_by_other, app.acquire("e"))}; }));
    auto waiting = election(app, "e").campaign_async().future();
    ASSERT_TRUE(has_a_waiter());
    everywhere(refuse);
    EXPECT_TRUE(eventually([&] { return is_reported.load(); })) << cause;
    auto late = election(app, "other").campaign_async().future();
    EXPECT_TRUE(failed_with(errc::bad_configuration, app.acquire("plain", {.wait = 30s})));
    EXPECT_TRUE(succeeded(first.release()));
    everywhere(add_user);
    EXPECT_TRUE(succeeded(waiting.get()));
    EXPECT_TRUE(succeeded(late.get()));
  }
}

TEST_F(an_election, fails_at_once_without_the_right_to_count_and_is_observed_without_a_term) {
  for (redis_server& node : nodes) {
    node.command(
        {"ACL", "SETUSER", "app", "on", ">pw", "~redlock:*", "~redlock-queue:*", "&*", "+@all"});
  }
  options o = nodes.options();
  for (endpoint& node : o.nodes) node.username = "app", node.password = "pw";
  lock_manager app(o);
  election limited(app, "e");
  EXPECT_TRUE(failed_with(errc::bad_configuration, limited.campaign()));
  const lease term = vote.campaign().value();
  const leader_info seen = limited.next_leader({}).value();
  EXPECT_EQ(seen.value, "web@1");
  EXPECT_EQ(seen.term, std::nullopt);
}

TEST_F(an_election, wakes_a_thread_that_blocks_for_the_stop_signal) {
  lease term = vote.campaign().value();
  auto stopped = std::async(std::launch::async,
                            [op = term.stopped_async()]() mutable { return std::move(op).get(); });
  EXPECT_TRUE(succeeded(term.release()));
  EXPECT_TRUE(failed_with(errc::not_held, stopped.get()));
}

TEST_F(an_election, refuses_bad_arguments_at_once) {
  EXPECT_THROW(election(locks, ""), lock_error);
  for (const election_options& o :
       std::initializer_list<election_options>{{.ttl = 0s},
                                               {.ttl = nanoseconds::min()},
                                               {.ttl = 61s},
                                               {.max_hold = 1s},
                                               {.stop_margin = 10s},
                                               {.poll_interval = 0s},
                                               {.poll_interval = wait_forever}}) {
    try {
      const election accepted(locks, "e", o);
      ADD_FAILURE() << "accepted";
    } catch (const lock_error& e) {
      EXPECT_EQ(e.code(), errc::invalid_argument);
      EXPECT_EQ(std::string_view(e.what()).find("lock_options"), std::string_view::npos)
          << e.what();
    }
  }
  EXPECT_TRUE(failed_with(errc::invalid_argument, vote.observe({})));
}

TEST_F(an_election, does_not_block_the_users_loop) {
  user_loop loop;
  options o = nodes.options();
  o.loop = loop.get();
  lock_manager on_loop(o);
  election blocked(on_loop, "e");
  EXPECT_TRUE(failed_with(errc::would_deadlock, blocked.run(must_not_lead)));
  EXPECT_TRUE(failed_with(errc::would_deadlock, blocked.observe([](const auto&) {})));
  EXPECT_TRUE(succeeded(loop.end_of(on_loop.close())));
}

}  // namespace
}  // namespace redlock::live
