// stop_signal: a lease's stop token, and the reason for the stop (rule N5).

#ifndef REDLOCK_LIB_API_LEASE_STOP_SIGNAL_H
#define REDLOCK_LIB_API_LEASE_STOP_SIGNAL_H

#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

#include "api/lease/lease_validity.h"
#include "redlock/failure.h"

namespace redlock::detail {

// Stop callbacks are user code, so warn() and end() do not run them. They return the source, and
// the caller fires it on a suitable thread. The source is empty if nobody has asked for the token.
//
// Thread safety: any thread.
class stop_signal {
 public:
  explicit stop_signal(lease_validity& validity) noexcept : validity_(validity) {}

  // The first call allocates. If it comes after warn() or end(), the token is already stopped.
  [[nodiscard]] std::stop_token token() {
    const std::lock_guard lock(mutex_);
    if (!source_.stop_possible()) {
      source_ = std::stop_source();
      if (reason_) source_.request_stop();  // a new source has no callbacks to run under the mutex
    }
    return source_.get_token();
  }
  [[nodiscard]] std::optional<failure> reason() const {
    const std::lock_guard lock(mutex_);
    return reason_;
  }
  // True if the lease has ended, and its token is stopped or will be from its creation on. Only
  // then may its keys be released (N5, R4).
  [[nodiscard]] bool has_stopped() const {
    const std::lock_guard lock(mutex_);
    return validity_.has_ended() && (!source_.stop_possible() || source_.stop_requested());
  }

  // Keeps the reason why renewals fail, or null after a success. Only one thread may call this.
  void set_renewal_failure(std::unique_ptr<failure> why) {
    if (why == nullptr && renewal_failure_ == nullptr) return;
    const std::lock_guard lock(mutex_);
    renewal_failure_ = std::move(why);
  }
  [[nodiscard]] std::optional<failure> renewal_failure() const {
    const std::lock_guard lock(mutex_);
    return renewal_failure_ ? std::optional(*renewal_failure_) : std::nullopt;
  }

  // Returns the source, for a caller that must not act before the stop is requested.
  [[nodiscard]] std::stop_source source() const {
    const std::lock_guard lock(mutex_);
    return source_;
  }

  // Records why the lease is about to expire, unless it has ended. The lease stays held.
  [[nodiscard]] std::stop_source warn(failure why) {
    const std::lock_guard lock(mutex_);
    if (!validity_.has_ended()) reason_ = std::move(why);
    return source_;
  }

  // Ends the lease and records why. Returns nothing if lease_validity::end() fails. The lease ends
  // under the mutex, so a thread that sees it ended also finds the reason.
  [[nodiscard]] std::optional<std::stop_source> end(lease_validity::state how, failure why,
                                                    bool only_if_held = false) {
    const std::lock_guard lock(mutex_);
    if (!validity_.end(how, only_if_held)) return {};
    reason_ = std::move(why);
    return source_;
  }

  // Requests the stop on this thread, and calls `then` once, as soon as stop_requested() is true.
  // libstdc++ runs the newest callback first, so `then` does not wait for the user's slow ones. Any
  // other order only delays it. Several threads may fire one source at once, and `then` may run on
  // any of them, but has returned when this call returns.
  template <class F>
  static void fire(std::stop_source source, F then) {
    bool has_run = false;
    if (source.stop_possible()) {
      const std::stop_callback stopped(source.get_token(), [&] {
        has_run = true;
        then();
      });
      source.request_stop();
    }
    // If another thread has requested the stop, it may not have reached the callback above.
    if (!has_run) then();
  }

 private:
  lease_validity& validity_;
  mutable std::mutex mutex_;  // guards the members below
  std::optional<failure> reason_;
  std::unique_ptr<failure> renewal_failure_;
  std::stop_source source_{std::nostopstate};
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_STOP_SIGNAL_H
