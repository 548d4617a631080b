// Leases that run out while the loop is behind: what is reported, and what the loop does first.
// The user's loop stands still whenever the test does not run it.

#include <deque>
#include <future>
#include <memory>
#include <string>
#include <tuple>

#include "support/live.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

class behind_a_blocked_loop : public with_masters<1> {
 protected:
  behind_a_blocked_loop() {
    options o = nodes.options();
    o.loop = loop_.get();
    o.on_event = [this](const event& e) {
      if (e.kind == event_kind::lost || e.kind == event_kind::released) ends_.push_back(e);
    };
    locks_ = std::make_unique<lock_manager>(std::move(o));
  }
  // After a failed assertion, events may still be on their way to `ends_`.
  void TearDown() override { shut_down(); }
  void shut_down() {
    locks_.reset();
    ASSERT_TRUE(loop_.run_out());
  }

  user_loop loop_;
  std::vector<event> ends_;  // complete after shut_down()
  std::unique_ptr<lock_manager> locks_;
};

using way_and_facts = std::tuple<std::string, std::string>;

class the_end_of_a_lease : public behind_a_blocked_loop,
                           public testing::WithParamInterface<way_and_facts> {
 protected:
  void end_in_the_way(const std::string& way, lease& held) {
    if (way == "release") static_cast<void>(held.release_async().future());
    if (way == "release_after") static_cast<void>(held.release_after_async(1s).future());
    if (way == "detach") static_cast<void>(held.detach());
    if (way == "destruction") held = lease();
    if (way == "close") static_cast<void>(locks_->close().future());
    if (way == "destructor") locks_.reset();
  }
};

TEST_P(the_end_of_a_lease, is_reported_by_the_facts_alone) {
  const auto [way, facts] = GetParam();
  const bool is_in_time = facts == "in_time";
  lock_options o = expiring(is_in_time ? 60s : 1s);
  if (facts == "max_hold") o.max_hold = o.ttl;
  lease held = must(loop_.end_of(locks_->acquire_async("r", o)));
  ASSERT_TRUE(is_in_time || eventually([&] { return !held.held(); }));
  end_in_the_way(way, held);
  if (locks_ != nullptr) {
    ASSERT_TRUE(loop_.run_until([&] { return locks_->metrics().leases == 0; }));
    const metrics counted = locks_->metrics();
    EXPECT_EQ(counted.ran_out, facts == "ran_out" ? 1U : 0U);
    EXPECT_EQ(counted.reached_max_hold, facts == "max_hold" ? 1U : 0U);
    EXPECT_EQ(counted.disowned, 0U);
  }
  shut_down();
  ASSERT_EQ(ends_.size(), 1U);
  EXPECT_EQ(ends_[0].kind, is_in_time ? event_kind::released : event_kind::lost);
  EXPECT_EQ(ends_[0].message().find("max_hold") != std::string::npos, facts == "max_hold");
}

INSTANTIATE_TEST_SUITE_P(by, the_end_of_a_lease,
                         testing::Combine(testing::Values("release", "release_after", "detach",
                                                          "destruction", "close", "destructor"),
                                          testing::Values("in_time", "ran_out", "max_hold")),
                         [](const auto& one) {
                           return std::get<0>(one.param) + "_" + std::get<1>(one.param);
                         });

TEST_F(behind_a_blocked_loop, a_stop_signal_goes_before_the_retries_that_were_due_earlier) {
  constexpr std::uint64_t many = 2'500;
  std::vector<pending<lease>> others;
  others.reserve(many);
  for (std::uint64_t i = 0; i < many; ++i) {
    others.emplace_back(locks_->acquire_async(
        std::to_string(i), {.ttl = 10s, .wait = patience, .renewal = renewal::every(1s)}));
  }
  ASSERT_TRUE(loop_.run_until([&] { return locks_->metrics().grants == many; }));
  const lease held = must(loop_.end_of(locks_->acquire_async("r", expiring(5s))));
  const auto failures = [&] { return locks_->metrics().failed_renewals; };
  std::uint64_t at_the_signal = 0;
  const signal_log signal(held, [&] { at_the_signal = failures(); });

  // Each retry is due within a quarter of the time that its lease has left.
  nodes[0].kill();
  ASSERT_TRUE(loop_.run_until([&] { return failures() >= many || signal.count() > 0; }));
  const std::uint64_t before = failures();
  ASSERT_TRUE(eventually([&] { return !held.held(); }));
  ASSERT_TRUE(loop_.run_until([&] { return signal.count() > 0; }));
  EXPECT_LT(at_the_signal, before + many / 2);
  EXPECT_TRUE(loop_.run_until([&] { return failures() >= before + many; })) << "no retries";
  shut_down();
}

class a_mass_expiry : public behind_a_blocked_loop,
                      public testing::WithParamInterface<std::string> {
 protected:
  operation<lease> acquire(const std::string& name) {
    lock_options o{.ttl = 4s, .wait = patience};
    if (GetParam() == "owner") o.owner = "me";
    const std::vector<std::string> set = {name, name + "+"};
    return GetParam() == "set" ? locks_->acquire_async(set, o) : locks_->acquire_async(name, o);
  }
};

TEST_P(a_mass_expiry, signals_all_leases_before_it_reports_most_losses) {
  constexpr std::size_t many = 500;
  std::vector<pending<lease>> asked;
  asked.reserve(many);
  for (std::size_t i = 0; i < many; ++i) asked.emplace_back(acquire(std::to_string(i)));
  ASSERT_TRUE(loop_.run_until([&] { return std::ranges::all_of(asked, &pending<lease>::ended); }));
  std::deque<lease> leases;
  std::deque<signal_log> signals;
  std::size_t signalled = 0;
  std::uint64_t most_losses = 0;
  for (pending<lease>& one : asked) {
    const lease& held = leases.emplace_back(must(one.take()));
    signals.emplace_back(held, [&] {
      ++signalled;
      most_losses = locks_->metrics().ran_out;
      EXPECT_EQ(held.why().value_or(errc::not_held).code(), errc::lost);
    });
  }
  ASSERT_TRUE(eventually([&] { return std::ranges::none_of(leases, &lease::held); }));
  ASSERT_TRUE(loop_.run_until([&] { return signalled == many; }));
  EXPECT_LT(most_losses, many / 2);
  EXPECT_TRUE(loop_.run_until([&] { return locks_->metrics().ran_out == many; }));
  EXPECT_TRUE(loop_.run_until([&] { return nodes.keys() == 0; }));
  shut_down();
  EXPECT_EQ(ends_.size(), many);
}

INSTANTIATE_TEST_SUITE_P(of_a, a_mass_expiry, testing::Values("plain", "owner", "set"),
                         [](const auto& kind) { return kind.param; });

}  // namespace
}  // namespace redlock::live
