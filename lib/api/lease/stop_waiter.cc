// lease::stopped_async(): ends an operation at a lease's stop signal.

#include <thread>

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
    // The stop's hook may have to wait behind a slow stop callback on the holder's thread. The
    // manager's destructor does not wait for that thread, but must wait for this result. So the
    // shutdown's hook comes first, and leaves that thread nothing to do once it is due.
    self->on_shutdown_.emplace(self->lease_->rt()->shutdown_token(),
                               hook{self.get(), cause::shutdown});
    self->on_stop_.emplace(self->lease_->stop_token(), hook{self.get(), cause::stop});
    self->on_abandon_.emplace(std::move(abandoned), hook{self.get(), cause::cancellation});
  }

 private:
  enum class cause : std::uint8_t { stop, cancellation, shutdown };
  struct hook {
    stop_waiter* waiter;
    cause of_end;
    void operator()() const noexcept { waiter->end(of_end); }
  };

  // The loop delivers, since a thread that blocks for the result may be running it.
  void end(cause c) noexcept {
    if (has_ended_.exchange(true)) {
      // Another thread is in the lines below, which block on nothing.
      while (c == cause::shutdown && !is_posted_) std::this_thread::yield();
      return;
    }
    const bool is_cancellation = c == cause::cancellation;
    const auto deliver = [self = std::move(self_),
                          why = is_cancellation ? failure(errc::cancelled)
                                                : lease_->why().value_or(errc::not_held)] {
      self->lease_->rt()->deliver(self->recipient_, why);
    };
    if (!lease_->rt()->post(recipient<void>{}, deliver)) deliver();
    is_posted_ = true;
  }

  const std::shared_ptr<lease_state> lease_;
  const recipient<void> recipient_;
  std::shared_ptr<stop_waiter> self_;
  std::atomic<bool> has_ended_ = false;
  std::atomic<bool> is_posted_ = false;  // the loop or the executor has the result
  std::optional<std::stop_callback<hook>> on_stop_, on_abandon_, on_shutdown_;
};

}  // namespace

void lease_state::await_stop(recipient<void> w) {
  // In a test without threads, nothing might ever end a blocking call.
  if (w.how == delivery::waiting && runtime_->longest_wait() != wait_forever) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    condition unused;
    if (runtime_->wait(unused, lock, stop_token(), wait_forever, [] { return false; })) {
      return runtime_->deliver(w, failure(errc::would_deadlock, wait_limit_text));
    }
  }
  stop_waiter::start(std::make_shared<stop_waiter>(shared_from_this(), w));
}

}  // namespace redlock::detail
