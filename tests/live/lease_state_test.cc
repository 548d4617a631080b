// The order of a lease's end, its stop signal and its release, while the signal thread is busy.

#include <atomic>
#include <future>
#include <string>
#include <vector>

#include "support/live.h"
#include "support/paths.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

// close() gives up on a stop signal after half of the node timeout, which no test here reaches.
constexpr timeouts without_fallback{.node_timeout = 60s, .hung_timeout = 60s};

// Keeps a manager's signal thread in a stop callback until resume().
class busy_signal_thread {
 public:
  explicit busy_signal_thread(lock_manager& locks) {
    while (!is_busy_) {
      signal_.reset();
      lease_ = must(locks.acquire("busy", expiring(100ms)));
      // If the lease has already run out, the callback runs on this thread, so try again.
      signal_.emplace(lease_, [this, test = std::this_thread::get_id()] {
        if (std::this_thread::get_id() == test) return;
        is_busy_ = true;
        EXPECT_TRUE(eventually([this] { return may_resume_.load(); }));
      });
      const bool has_run = signal_->count() > 0;
      if (!has_run && !eventually([this] { return is_busy_.load(); })) fail_at(__LINE__, "no stop");
    }
  }
  ~busy_signal_thread() { resume(); }

  void resume() { may_resume_ = true; }

 private:
  std::atomic<bool> is_busy_ = false;
  std::atomic<bool> may_resume_ = false;
  lease lease_;
  std::optional<signal_log> signal_;
};

class closing_with_a_busy_signal_thread : public testing::TestWithParam<const char*> {
 protected:
  lease take(nanoseconds ttl) {
    const std::string kind = GetParam();
    lock_options o{.ttl = ttl, .wait = patience, .renewal = renewal::manual()};
    if (kind == "owner") o.owner = "me";
    const std::vector<std::string> set = {"r", "s"};
    return must(kind == "set" ? locks_.acquire(set, o) : locks_.acquire("r", o));
  }

  // Closes the manager while the replies to a renewal are on their way. `survivors` nodes still
  // have the key.
  void expect_release_only_after_the_stop(std::size_t survivors) {
    lease held = take(60s);
    ASSERT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
    const std::stop_token stop = held.stop_token();
    busy_signal_thread signals(locks_);
    for (std::size_t i = survivors; i < 3; ++i) nodes_.del(i, key_of("r"));

    for (proxy& way : ways_) way.hold(direction::replies);
    const std::size_t sent = ways_[2].passed(direction::requests);
    [[maybe_unused]] const auto renewed = held.renew_async().future();
    ASSERT_TRUE(eventually([&] { return ways_[2].passed(direction::requests) > sent; }));
    auto closed = locks_.close().future();
    ASSERT_TRUE(eventually([&] { return !held.held(); }));
    for (proxy& way : ways_) way.pass(direction::replies);

    EXPECT_TRUE(throughout(200ms, [&] { return nodes_.count(key_of("r")) == survivors; }));
    EXPECT_FALSE(stop.stop_requested());
    signals.resume();
    EXPECT_TRUE(succeeded(closed.get()));
    EXPECT_TRUE(stop.stop_requested());
    EXPECT_TRUE(failed_with(errc::shut_down, held.release()));
    EXPECT_EQ(nodes_.count(key_of("r")), 0U);
  }

  masters nodes_{3};
  paths ways_{nodes_};
  connected_manager locks_{ways_.options(without_fallback)};
};

TEST_P(closing_with_a_busy_signal_thread, keeps_the_keys_although_a_renewal_is_confirmed) {
  expect_release_only_after_the_stop(3);
}

TEST_P(closing_with_a_busy_signal_thread, keeps_the_keys_although_a_renewal_is_refused) {
  expect_release_only_after_the_stop(1);
}

INSTANTIATE_TEST_SUITE_P(of_a, closing_with_a_busy_signal_thread,
                         testing::Values("plain", "owner", "set"),
                         [](const auto& kind) { return std::string(kind.param); });

// The destructor closes at once, before the loop has run the job of release_after().
TEST(a_last_extension, is_not_overtaken_by_the_destructor_on_the_users_loop) {
  masters nodes(1);
  user_loop loop;
  options o = nodes.options(without_fallback);
  o.loop = loop.get();
  auto locks = std::make_unique<lock_manager>(std::move(o));
  lease held = must(loop.end_of(locks->acquire_async("r", {.wait = patience})));
  auto extended = held.release_after_async(600s).future();
  locks.reset();
  ASSERT_TRUE(loop.run_out());
  EXPECT_TRUE(succeeded(extended.get()));
  EXPECT_GT(nodes.pttl(0, key_of("r")), 60s);
}

// The loop runs a few generations of jobs before it writes. At one depth, the lease thus ends after
// the renewal has begun and before its write, and the loop learns of the release only afterwards.
TEST(a_renewal_that_a_release_overtakes, does_not_blame_the_nodes) {
  masters nodes(1);
  user_loop loop;
  options o = nodes.options();
  o.loop = loop.get();
  lock_manager locks(std::move(o));
  const auto later = [&](std::function<void()> f) {
    locks.acquire_async("").then([f](const result<lease>& /*invalid*/) { f(); });
  };
  for (int depth = 0; depth < 6; ++depth) {
    lease held = must(loop.end_of(locks.acquire_async("r", {.ttl = 60s, .wait = patience})));
    std::optional<pending<void>> renewed;
    std::optional<pending<void>> released;
    std::function<void()> race = [&] {
      renewed.emplace(held.renew_async());
      later([&] { released.emplace(held.release_async()); });
    };
    for (int i = 0; i < depth; ++i) race = [&, next = race] { later(next); };
    race();
    ASSERT_TRUE(loop.run_until([&] { return released && released->ended() && renewed->ended(); }));
    const result<void> r = renewed->take();
    EXPECT_TRUE(r || failed_with(errc::not_held, r)) << r.error().message();
  }
  EXPECT_EQ(locks.metrics().failed_renewals, 0U);
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

}  // namespace
}  // namespace redlock::live
