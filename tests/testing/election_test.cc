// The statements of redlock/election.h, over many terms in virtual time. tests/live has those that
// need threads, processes or logins.

#include <algorithm>
#include <list>

#include "testing/on_cluster.h"

namespace redlock::testing {
namespace {

struct term_record {
  std::string leader;
  std::uint64_t number = 0;
  clock::time_point from;
  nanoseconds lasted{0};
  std::string reason = {};
};

// Campaigns again after each term. It releases `linger` after the stop signal.
class candidate {
 public:
  candidate(cluster& nodes, const election_options& o, std::vector<term_record>& log)
      : locks(nodes.options()), nodes_(nodes), vote_(locks, "e", o), name_(o.value), log_(log) {
    campaign();
  }

  void step(nanoseconds linger) {
    if (!stopped_at_ || nodes_.now() < *stopped_at_ + linger) return;
    stopped_at_.reset();
    term = {};
    campaign();
  }

  lock_manager locks;
  lease term;

 private:
  void campaign() {
    vote_.campaign_async().then([this](result<lease> won) {
      if (!won) return;
      term = *std::move(won);
      log_.push_back({name_, term.fence(), nodes_.now()});
      term.stopped_async().then([this, at = log_.size() - 1](const result<void>& stopped) {
        stopped_at_ = nodes_.now();
        log_[at].lasted = nodes_.now() - log_[at].from;
        log_[at].reason = stopped.error().message();
      });
    });
  }

  cluster& nodes_;
  election vote_;
  std::string name_;
  std::vector<term_record>& log_;
  std::optional<clock::time_point> stopped_at_;
};

struct an_election : on_cluster {
  void enter(std::size_t count, election_options o) {
    for (std::size_t i = 0; i < count; ++i) {
      o.value = std::string_view("abcd").substr(i, 1);
      candidates.emplace_back(nodes, o, terms);
      nodes.advance(20ms);
    }
  }
  void run_until(std::size_t term_count, nanoseconds linger = 0s) {
    for (const auto end = nodes.now() + 10min; terms.size() < term_count; nodes.advance(50ms)) {
      ASSERT_LT(nodes.now(), end);
      EXPECT_LE(std::ranges::count_if(candidates, [](auto& c) { return c.term.held(); }), 1);
      for (candidate& c : candidates) c.step(linger);
    }
  }

  std::vector<term_record> terms;
  std::list<candidate> candidates;
  election observer{rival, "e"};
};

TEST_F(an_election, passes_on_after_max_hold_and_names_that_as_the_reason) {
  struct variant {
    nanoseconds max_hold, stop_margin, linger;
  };
  // The last two let the lease expire, which wakes no waiter.
  for (const variant v : {variant{1s, 200ms, 0s}, variant{2500ms, 200ms, 100ms},
                          variant{2s, 0s, 0s}, variant{2s, 200ms, 300ms}}) {
    enter(2, {.ttl = 1s, .max_hold = v.max_hold, .stop_margin = v.stop_margin});
    run_until(21, v.linger);
    for (std::size_t i = 0; i < 20; ++i) {
      EXPECT_NE(terms[i].leader, terms[i + 1].leader) << i;
      EXPECT_LT(terms[i].number, terms[i + 1].number);
      EXPECT_LE(terms[i].lasted, v.max_hold - v.stop_margin);
      EXPECT_GE(terms[i].lasted, v.max_hold - v.stop_margin - 105ms);
      EXPECT_NE(terms[i].reason.find("max_hold"), std::string::npos) << terms[i].reason;
    }
    candidates.clear();
    terms.clear();
  }
}

TEST_F(an_election, serves_all_candidates_in_turn) {
  enter(4, {.ttl = 1s, .max_hold = 1500ms});
  run_until(40);
  for (const char* name : {"a", "b", "c", "d"}) {
    EXPECT_GE(std::ranges::count(terms, name, &term_record::leader), 9) << name;
  }
}

TEST_F(an_election, gives_a_lone_candidate_the_next_term_after_a_short_pause) {
  enter(1, {.ttl = 1s, .max_hold = 1s});
  run_until(5);
  EXPECT_LE(terms[4].from - terms[3].from - terms[3].lasted, 350ms);
}

TEST_F(an_election, names_an_outage_or_a_loss_as_the_reason_and_then_goes_on) {
  enter(2, {.ttl = 1s, .max_hold = 1min});
  for (std::size_t i = 0; i < 10; ++i) {
    run_until(i + 1);
    if (i % 2 == 0) {
      nodes.lose("e");
    } else {
      for (const candidate& c : candidates) nodes.cut_off(c.locks);
      nodes.advance(2s);
      for (const candidate& c : candidates) nodes.reconnect(c.locks);
    }
    const std::string& reason = terms[i].reason;
    EXPECT_NE(reason.find(i % 2 == 0 ? "lost" : "unreachable"), std::string::npos) << reason;
    EXPECT_EQ(reason.find("max_hold"), std::string::npos) << reason;
  }
}

TEST_F(an_election, replaces_a_leader_that_is_cut_off_within_the_ttl_and_a_poll) {
  enter(3, {.ttl = 2s});
  for (std::size_t i = 0; i < 10; ++i) {
    nodes.advance(3s);
    candidate& leader = *std::ranges::find_if(candidates, [](auto& c) { return c.term.held(); });
    const clock::time_point cut_at = nodes.now();
    nodes.cut_off(leader.locks);
    EXPECT_EQ(observer.leader().value(), terms[i].leader);
    run_until(i + 2);
    EXPECT_LE(terms[i + 1].from - cut_at, 2s + 260ms);
    EXPECT_LE(terms[i].from + terms[i].lasted, terms[i + 1].from - 400ms);  // the stop margin
    nodes.reconnect(leader.locks);
  }
}

TEST_F(an_election, hands_over_at_once_when_the_leader_releases) {
  enter(3, {});
  for (std::size_t i = 0; i < 10; ++i) {
    for (candidate& c : candidates) c.step(0s);
    nodes.advance(2s);
    candidate& leader = *std::ranges::find_if(candidates, [](auto& c) { return c.term.held(); });
    EXPECT_TRUE(leader.term.release());
    nodes.advance(20ms);
    EXPECT_EQ(terms.size(), i + 2);
  }
}

TEST_F(an_election, waits_through_an_outage_and_the_restart_guard_until_it_is_cancelled) {
  stop_all();
  std::stop_source stop;
  const started cancelled(observer.campaign_async(stop.get_token()));
  const started patient(election(locks, "e").campaign_async());
  nodes.advance(5min);
  stop.request_stop();
  for (std::size_t node = 0; node < 3; ++node) nodes.start(node);
  nodes.advance(50s);
  EXPECT_EQ(error_of(cancelled.outcome()), errc::cancelled);
  EXPECT_FALSE(patient.has_ended());
  nodes.advance(20s);
  EXPECT_TRUE(patient.outcome().value().held());
  EXPECT_EQ(error_of(observer.campaign(stop.get_token())), errc::cancelled);
}

TEST_F(an_election, shows_each_candidates_own_value_and_its_term) {
  EXPECT_FALSE(observer.current_leader().value());
  for (const std::string& value :
       {std::string("10.0.0.7:80"), std::string("a@b \n\0\xff", 7), std::string(256, 'v')}) {
    lease term = election(locks, "e", {.ttl = 1s, .value = value}).campaign().value();
    nodes.advance(3s);
    const leader_info seen = observer.current_leader().value();
    EXPECT_EQ(seen.value, value);
    EXPECT_EQ(seen.term, term.fence());
    EXPECT_EQ(seen.token, term.token());
    EXPECT_EQ(observer.leader().value(), value);
    EXPECT_TRUE(term.release());
    EXPECT_EQ(observer.current_leader().value().term, std::nullopt);
  }
  const lease plain = election(locks, "e").campaign().value();
  EXPECT_EQ(observer.leader().value(), "client-1");
  EXPECT_THROW(election(locks, "e", {.value = std::string(257, 'v')}), lock_error);
}

TEST_F(an_election, reports_every_term_to_an_observer_within_its_poll_interval) {
  enter(2, {.ttl = 1s, .max_hold = 2s});
  leader_info known;
  for (std::size_t i = 0; i < 10; ++i) {
    run_until(i + 1);
    const started next(observer.next_leader_async(known));
    nodes.advance(0s);
    known = next.outcome().value();
    EXPECT_EQ(known.value, terms[i].leader);
    EXPECT_EQ(known.term, terms[i].number);
    const started change(observer.next_leader_async(known));
    nodes.advance(1s);
    EXPECT_FALSE(change.has_ended());
    run_until(i + 2);
    nodes.advance(250ms);
    EXPECT_NE(change.outcome().value().token, known.token);
  }
}

TEST_F(an_election, lets_an_observer_wait_through_an_outage_until_it_is_cancelled_or_closed) {
  stop_all();
  std::stop_source stop;
  const election slow(locks, "e", {.poll_interval = 1h});
  const started cancelled(slow.next_leader_async({}, stop.get_token()));
  const started closed(slow.next_leader_async({}));
  EXPECT_EQ(error_of(observer.current_leader()), errc::no_quorum);
  nodes.advance(1min);
  stop.request_stop();
  nodes.advance(0s);
  EXPECT_EQ(error_of(cancelled.outcome()), errc::cancelled);
  EXPECT_FALSE(closed.has_ended());
  EXPECT_TRUE(locks.close().get());
  nodes.advance(0s);
  EXPECT_EQ(error_of(closed.outcome()), errc::shut_down);
  EXPECT_EQ(error_of(slow.next_leader({})), errc::shut_down);
  const election rarely(rival, "e", {.poll_interval = 10min});
  EXPECT_EQ(error_of(rarely.next_leader({})), errc::would_deadlock);
}

using the_last_fence = on_cluster;

TEST_F(the_last_fence, stays_after_a_release_and_under_an_unfenced_holder) {
  const auto last = [&] { return rival.inspect("r").value().last_fence; };
  EXPECT_EQ(last(), std::nullopt);
  lease fenced = locks.acquire("r", {.fenced = true}).value();
  EXPECT_EQ(last(), fenced.fence());
  EXPECT_TRUE(fenced.release());
  EXPECT_EQ(last(), fenced.fence());
  lease plain = locks.acquire("r").value();
  EXPECT_EQ(last(), fenced.fence());
  EXPECT_TRUE(plain.release());
  lease reader = locks.acquire_shared("r", {.fenced = true}).value();
  EXPECT_EQ(last(), std::nullopt);
  EXPECT_TRUE(reader.release());
  nodes.restart(0);
  nodes.advance(5s);
  EXPECT_EQ(last(), reader.fence());
  nodes.stop(1);
  EXPECT_EQ(last(), std::nullopt);
}

}  // namespace
}  // namespace redlock::testing
