// lease::stopped_async(): ends an operation at a lease's stop signal.

#include "api/lease/lease_state.h"

namespace redlock::detail {
namespace {

// Owns itself until it has delivered. Thread safety: its callbacks run on any thread.
class stop_waiter final {
 public:
  stop_waiter(std::shared_ptr<lease_state> of, recipient<void> w)
      : lease_(std::move(of)), recipient_(w) {}

  static void start(const std::shared_ptr<stop_waiter>& self) {
    std::stop_token abandoned = abandonment_of(*self->recipient_.target);
    self->self_ = self;
    self->on_stop_.emplace(self->lease_->stop_token(), hook{self.get(), false});
    self->on_abandon_.emplace(std::move(abandoned), hook{self.get(), true});
  }

 private:
  struct hook {
    stop_waiter* waiter;
    bool is_cancellation;
    void operator()() const noexcept { waiter->end(is_cancellation); }
  };

  // The loop delivers, since a thread that blocks for the result may be running it.
  void end(bool is_cancellation) noexcept {
    if (has_ended_.exchange(true)) return;
    const auto deliver = [self = std::move(self_),
                          why = is_cancellation ? failure(errc::cancelled)
                                                : lease_->why().value_or(errc::not_held)] {
      self->lease_->rt()->deliver(self->recipient_, why);
    };
    if (!lease_->rt()->post(recipient<void>{}, deliver)) deliver();
  }

  const std::shared_ptr<lease_state> lease_;
  const recipient<void> recipient_;
  std::shared_ptr<stop_waiter> self_;
  std::atomic<bool> has_ended_ = false;
  std::optional<std::stop_callback<hook>> on_stop_, on_abandon_;
};

}  // namespace

void lease_state::await_stop(recipient<void> w) {
  // In a test without threads, nothing might ever end a blocking call.
  if (w.how == delivery::waiting && runtime_->longest_wait() != wait_forever) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any unused;
    if (runtime_->wait(unused, lock, stop_token(), wait_forever, [] { return false; })) {
      return runtime_->deliver(w, failure(errc::would_deadlock, wait_limit_text));
    }
  }
  stop_waiter::start(std::make_shared<stop_waiter>(shared_from_this(), w));
}

}  // namespace redlock::detail
