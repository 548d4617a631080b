// The order in which a manager's threads end, and what each may wait for meanwhile.

#include <atomic>
#include <future>
#include <memory>
#include <thread>

#include "support/live.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

class a_pending_stop_wait : public with_masters<1> {
 protected:
  a_pending_stop_wait() {
    held_.stopped_async().then([this](const result<void>&) {
      // Gives a destructor that does not wait for this callback the time to return.
      static_cast<void>(eventually([this] { return is_destroyed_.load(); }, 100ms));
      has_ended_ = true;
    });
  }
  ~a_pending_stop_wait() override {
    EXPECT_TRUE(eventually([this] { return has_ended_.load(); }));
  }

  void expect_the_destructor_to_wait_for_it() {
    locks_.reset();
    EXPECT_TRUE(has_ended_);
    is_destroyed_ = true;
  }

  std::atomic<bool> is_destroyed_ = false;
  std::atomic<bool> has_ended_ = false;
  std::unique_ptr<lock_manager> locks_ = std::make_unique<lock_manager>(nodes.options());
  lease held_ = must(locks_->acquire("r", {.wait = patience}));
};

TEST_F(a_pending_stop_wait, ends_before_the_destructor_behind_a_slow_stop_callback) {
  const signal_log slow(held_, [this] {
    static_cast<void>(eventually([this] { return is_destroyed_.load(); }, 200ms));
  });
  expect_the_destructor_to_wait_for_it();
}

TEST_F(a_pending_stop_wait, ends_before_the_destructor_while_the_holder_is_in_a_stop_callback) {
  const signal_log blocked(
      held_, [this] { EXPECT_TRUE(eventually([this] { return is_destroyed_.load(); })); });
  const std::jthread holder([this] { EXPECT_TRUE(succeeded(held_.release())); });
  ASSERT_TRUE(eventually([&] { return blocked.count() > 0; }));
  expect_the_destructor_to_wait_for_it();
}

// A manager on the user's loop, whose on_event calls `wait` for the event of a grant. That waits
// for a future with a deadline, so that a blocked loop fails the test instead of hanging it.
class an_event_on_the_users_loop : public with_masters<1> {
 protected:
  options on_the_loop() {
    options o = nodes.options();
    o.loop = loop_.get();
    return o;
  }

  template <class F>
  void grant_and_call(F wait) {
    options o = on_the_loop();
    o.on_event = [this, wait](const event& e) {
      if (e.kind != event_kind::granted) return;
      EXPECT_EQ(wait().wait_for(at_once), std::future_status::ready);
      has_returned_ = true;
    };
    locks_.emplace(std::move(o));
    held_ = locks_->acquire_async("r", {.wait = patience}).future();
    ASSERT_TRUE(loop_.run_until([&] { return held_.wait_for(0s) == std::future_status::ready; }));
  }

  user_loop loop_;
  std::optional<lock_manager> locks_;
  std::future<result<lease>> held_;
  std::atomic<bool> has_returned_ = false;
};

TEST_F(an_event_on_the_users_loop, may_wait_for_close) {
  grant_and_call([this] { return locks_->close().future(); });
  ASSERT_TRUE(loop_.run_out());
  EXPECT_TRUE(has_returned_);
  EXPECT_TRUE(nodes.become_empty());
}

TEST_F(an_event_on_the_users_loop, delays_the_end_of_close_but_not_the_loop) {
  std::promise<void> loop_has_run;
  grant_and_call([later = loop_has_run.get_future().share()] { return later; });
  pending<void> closed(locks_->close());
  ASSERT_TRUE(loop_.run_until([&] { return nodes.keys() == 0; }));
  int turns = 0;
  ASSERT_TRUE(loop_.run_until([&] { return ++turns == 100; }));
  EXPECT_FALSE(closed.ended());

  loop_has_run.set_value();
  ASSERT_TRUE(loop_.run_until([&] { return closed.ended(); }));
  EXPECT_TRUE(has_returned_);
  EXPECT_EQ(uv_loop_alive(loop_.get()), 0);
}

}  // namespace
}  // namespace redlock::live
