/// @file
/// Leader election.

#ifndef REDLOCK_ELECTION_H
#define REDLOCK_ELECTION_H

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>

#include "redlock/lock_manager.h"

namespace redlock {

/// The options of an election.
///
/// `ttl`, `max_hold` and `stop_margin` have the limits of the lock_options of the same name.
struct election_options {
  /// The time after which a crashed leader is replaced.
  nanoseconds ttl = std::chrono::seconds{10};

  /// The longest term, or 0 for no limit. The leader then campaigns again, behind the other
  /// candidates.
  nanoseconds max_hold = nanoseconds{0};

  /// A leader that cannot renew its lease is asked to stop this long before the lease ends.
  /// Default: a fifth of the TTL.
  std::optional<nanoseconds> stop_margin = {};

  /// The pause between two queries of election::observe(). Range: 1 ms to 1 h.
  nanoseconds poll_interval = std::chrono::milliseconds{250};
};

/// Chooses one leader among the processes that campaign under the same name.
///
///     redlock::election scheduler(locks, "scheduler", {.ttl = 5s});
///     auto ended = scheduler.run([](const redlock::lease& lease, std::stop_token stop) {
///       while (!stop.stop_requested() && lease.held()) schedule_next(lease.fence());
///     });
///
/// The leader is the holder of the fenced lock of that name, and the fence is its term. Everything
/// in docs/safety.md applies. See docs/election.md.
///
/// An object is one candidate, or an observer. It has no thread, and sends nothing until a member
/// is called. On the thread of options::loop, run(), leader() and observe() fail with
/// `would_deadlock`.
///
/// Requires: this object and the lock_manager outlive every call of a member.
///
/// Thread safety: all members from any threads at once, but not from a signal handler.
class REDLOCK_API election {
 public:
  /// Creates a candidate or observer of the election `name`, which is a resource name.
  ///
  /// Throws: lock_error with `invalid_argument` for a bad name or option.
  election(lock_manager& locks, std::string_view name, const election_options& o = {});
  election(const election&) = delete;
  election& operator=(const election&) = delete;

  /// Destroys the object. Requires: no call of a member is in progress.
  ~election();

  /// Campaigns, and calls `lead(const lease&, std::stop_token)` on this thread for each term won.
  ///
  /// `lead` may also take only the token. It must return soon after its token is stopped, and check
  /// lease::held() before each effect. The lease is released after `lead` has returned.
  ///
  /// If the lease was lost or was about to expire, run() campaigns again. It waits through outages.
  /// It succeeds after resign(), after `stop`, or when `lead` returns unasked while it is leader.
  /// An exception from `lead` releases the lease and goes to the caller.
  ///
  /// Errors:
  /// - `shut_down`, `bad_configuration`, `limit_reached`: as for lock_manager::acquire().
  /// - `cancelled`: see resign().
  /// - `invalid_argument`: another run() of this object is in progress.
  template <class F>
  result<void> run(F&& lead, const std::stop_token& stop = {}) {
    static_assert(
        std::is_invocable_v<F&, const lease&, std::stop_token> ||
            std::is_invocable_v<F&, std::stop_token>,
        "the function must take (const redlock::lease&, std::stop_token), or the token alone");
    static_assert(std::is_void_v<detail::guarded_returned<F&>>,
                  "the function must return void: run() would discard its result");
    return run_terms(
        [&lead](const lease& term, const std::stop_token& resigned) {
          detail::guarded_invoke(lead, term, resigned);
        },
        stop);
  }

  /// Asks run() to end, whether it leads or waits, and does not wait for it.
  ///
  /// A leader's lease is renewed until its function returns. Call run() again to rejoin the
  /// election. If no run() is in progress, the next one fails at once with `cancelled`, so a
  /// resignation that overtakes the start of a thread is not lost.
  void resign() noexcept;

  /// Returns the leader's options::client_name, or an empty string if there is no leader.
  ///
  /// The answer is a hint: a crashed leader is named for up to its TTL. Only lease::held() proves
  /// leadership.
  ///
  /// Errors: `no_quorum` if too few nodes replied to tell; `shut_down`, `limit_reached`.
  result<std::string> leader() const;

  /// Calls `on_change` on this thread with the result of leader(), at once and after every change.
  ///
  /// A new term of the same leader is a change. The call polls, so it reports a change up to
  /// election_options::poll_interval plus two queries late, and can miss a shorter term. It does
  /// not campaign. It succeeds after `stop`.
  ///
  /// Errors: `shut_down`; `invalid_argument` if `on_change` is empty. Other failures go to
  /// `on_change`, once for each outage.
  result<void> observe(const std::function<void(const result<std::string>&)>& on_change,
                       const std::stop_token& stop = {}) const;

 private:
  using term_function = std::function<void(const lease&, const std::stop_token&)>;
  class candidacy;

  result<void> run_terms(const term_function& lead, const std::stop_token& stop);

  lock_manager& locks_;
  const std::string name_;
  const election_options options_;

  std::atomic<bool> is_running_ = false;
  std::mutex mutex_;
  std::stop_source resignation_;  // guarded by mutex_; replaced when a run() ends
};

}  // namespace redlock

#endif  // REDLOCK_ELECTION_H
