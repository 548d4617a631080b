/// @file
/// Leader election.

#ifndef REDLOCK_ELECTION_H
#define REDLOCK_ELECTION_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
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

  /// The longest term, or 0 for no limit. The leader is asked to stop `stop_margin` earlier.
  ///
  /// With a limit, each campaign of an election object but its first pauses for 300 ms, so that a
  /// waiting candidate takes over.
  nanoseconds max_hold = nanoseconds{0};

  /// A leader that cannot renew its lease is asked to stop this long before the lease ends.
  /// Default: a fifth of the TTL.
  std::optional<nanoseconds> stop_margin = {};

  /// The pause between two queries of election::observe() and election::next_leader(). Range: 1 ms
  /// to 1 h.
  nanoseconds poll_interval = std::chrono::milliseconds{250};

  /// The value that observers see while this candidate leads, such as its address: up to 256 bytes
  /// of any kind. If it is empty, they see options::client_name. The options keep a copy.
  text_slot value = {};
};

/// An observer's view of the leader. It is a hint: only lease::held() proves leadership.
struct leader_info {
  /// The leader's election_options::value, or an empty string if there is no leader.
  std::string value = {};

  /// The leader's term, if it could be read. Never write with it; see lock_status::last_fence.
  std::optional<std::uint64_t> term = {};

  /// The leader's lease::token(), which tells one term from the next. Keep it secret.
  std::string token = {};

  /// True if there is a leader.
  explicit operator bool() const noexcept { return !token.empty(); }
};

/// Chooses one leader among the processes that campaign under the same name.
///
///     redlock::election scheduler(locks, "scheduler", {.ttl = 5s});
///     auto ended = scheduler.run([](const redlock::lease& lease, std::stop_token stop) {
///       while (!stop.stop_requested() && lease.held()) schedule_next(lease.fence());
///     });
///     if (!ended) return 1;  // it has given up: exit, so that a supervisor restarts the process
///
/// The leader is the holder of the fenced lock of that name, and the fence is its term. See
/// docs/election.md. Without options::fairness, candidates poll in no order, a takeover can take a
/// second, and the same leader can win again.
///
/// An object is one candidate, or an observer. It has no thread, and sends nothing until a member
/// is called. On the thread of options::loop, its blocking calls fail with `would_deadlock`.
///
/// Requires: this object outlives every call of a member. The operations and leases that it returns
/// may outlive it. After the lock_manager is destroyed, calls fail with `shut_down`.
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

  /// Waits until this candidate leads, and returns the lease of its term.
  ///
  /// The term lasts until the lease is released or its stop signal fires. resign() affects only
  /// run().
  ///
  /// The call waits through outages and guards. If the nodes refuse a login or a permission, it
  /// fails at once unless the manager has worked before. It then reports event_kind::waiting, and
  /// fails after 60 s of refusals, so that the process can exit and be restarted with a new
  /// password. It keeps waiting if the refused password can change.
  ///
  /// Errors:
  /// - `cancelled`: `stop` was requested.
  /// - `shut_down`, `bad_configuration`, `limit_reached`: as for lock_manager::acquire().
  result<lease> campaign(std::stop_token stop = {});

  /// The asynchronous form of campaign(). Asio's cancellation ends it, too.
  operation<lease> campaign_async(std::stop_token stop = {});

  /// Campaigns, and calls `lead(const lease&, std::stop_token)` on this thread for each term won.
  ///
  /// `lead` may also take only the token. It must return soon after its token is stopped, and check
  /// lease::held() before each effect. The lease is released after `lead` has returned.
  ///
  /// If the lease was lost or was about to expire, run() campaigns again. It waits through outages,
  /// and gives up when campaign() does. It succeeds after resign(), after `stop`, or when `lead`
  /// returns unasked while it is leader. An exception from `lead` releases the lease and goes to
  /// the caller.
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

  /// Returns the leader's election_options::value, or an empty string if there is no leader.
  ///
  /// The answer is a hint: a crashed leader is named for up to its TTL. Only lease::held() proves
  /// leadership. A query takes one round trip to the slowest node, or up to three if a node is down
  /// and the others disagree. A wrong password appears as `no_quorum`.
  ///
  /// Errors: `no_quorum` if too few nodes replied to tell; `shut_down`, `limit_reached`.
  result<std::string> leader() const;

  /// Like leader(), but also returns the term.
  result<leader_info> current_leader() const;

  /// The asynchronous form of current_leader().
  operation<leader_info> current_leader_async() const;

  /// Waits until the leader or its term differs from `known`, and returns the new state.
  ///
  /// That may be "no leader". Pass the previous result, or `{}` to wait for any leader. The call
  /// polls like observe(), and waits through outages.
  ///
  /// Errors: `cancelled` if `stop` was requested; `shut_down`, `limit_reached`.
  result<leader_info> next_leader(leader_info known, std::stop_token stop = {}) const;

  /// The asynchronous form of next_leader(). Asio's cancellation ends it, too.
  operation<leader_info> next_leader_async(leader_info known, std::stop_token stop = {}) const;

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

  const std::shared_ptr<detail::runtime> runtime_;
  const std::string name_;
  const election_options options_;

  std::atomic<bool> has_campaigned_ = false;
  std::atomic<bool> is_running_ = false;
  std::mutex mutex_;
  std::stop_source resignation_;  // guarded by mutex_; replaced when a run() ends
};

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_ELECTION_H
