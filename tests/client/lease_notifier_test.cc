#include <gtest/gtest.h>

#include "client/operations/lock_session.h"
#include "core/conversation.h"

namespace redlock::client {
namespace {

using follow_up = lease_notifier::follow_up;

struct recorder final : lock_observer {
  std::vector<std::size_t> counts;
  std::optional<errc> error;
  bool is_on_time = true;

  void on_acquired(const grant& /*g*/) noexcept override {}
  void on_gave_up(failure why) noexcept override { error = why.code(); }
  [[nodiscard]] bool is_held() const noexcept override { return true; }
  bool on_renewed(core::time_point /*until*/, renewed /*how*/) noexcept override {
    return is_on_time;
  }
  void on_renew_failed(failure /*why*/) noexcept override {}
  void on_nodes_held(std::size_t count) noexcept override { counts.push_back(count); }
  void on_expiring() noexcept override {}
  void on_lost(failure why) noexcept override { error = why.code(); }
  void on_released(release_outcome /*how*/,
                   const std::function<failure()>& /*f*/) noexcept override {}
  bool on_closing() noexcept override { return true; }
  void on_destroyed() noexcept override {}
};

class a_lease_notifier : public ::testing::Test {
 protected:
  follow_up notify(core::event e) {
    return notifier_.notify(e, talk_.op(), [](errc code) { return failure(code); });
  }

  core::conversation talk_{core::plain_config()};
  std::shared_ptr<recorder> seen_ = std::make_shared<recorder>();
  lease_notifier notifier_{seen_};
};

TEST_F(a_lease_notifier, reports_each_count_of_nodes_once) {
  talk_.acquire();
  for (core::node_id n = 0; n < 3; ++n) {
    talk_.answer(n, answer::yes);
    notify(core::event::none);
    notify(core::event::none);
  }
  EXPECT_EQ(seen_->counts, (std::vector<std::size_t>{2, 3}));
}

TEST_F(a_lease_notifier, passes_the_answers_of_the_observer_back) {
  EXPECT_EQ(notify(core::event::renewed), follow_up::none);
  seen_->is_on_time = false;
  EXPECT_EQ(notify(core::event::renewed), follow_up::holder_saw_expiry);  // N4
  EXPECT_EQ(notify(core::event::lost), follow_up::stop_signalled);
  EXPECT_EQ(seen_->error, errc::lost);
}

TEST_F(a_lease_notifier, reports_a_shutdown_instead_of_the_cancellation) {
  talk_.acquire();
  talk_.cancel();
  notify(core::event::gave_up);
  EXPECT_EQ(seen_->error, errc::cancelled);
  notifier_.on_closing();
  notify(core::event::gave_up);
  EXPECT_EQ(seen_->error, errc::shut_down);
}

}  // namespace
}  // namespace redlock::client
