/// @file
/// The entry point: acquires locks on a set of Redis masters.

#ifndef REDLOCK_LOCK_MANAGER_H
#define REDLOCK_LOCK_MANAGER_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "redlock/detail/resource_views.h"
#include "redlock/lease.h"
#include "redlock/metrics.h"
#include "redlock/options.h"
#include "redlock/status.h"
#include "redlock/with.h"

namespace redlock {

class election;
class mutex;
namespace detail {
class runtime;
struct tool_access;
}  // namespace detail

/// Acquires locks on a fixed set of *nodes*: Redis masters, Sentinel groups or a cluster.
///
/// Create one manager per set of nodes and share it. It owns the connections, and one thread each
/// for I/O and renewals, for operation::then(), for stop tokens, and for any options::on_event.
/// options::loop and options::executor replace the first three; docs/threads.md has the details.
/// While only one call is in flight, the thread that waits for it does the I/O itself. A blocking
/// caller does so for at most 50 ms, and needs 32 kB of stack.
///
/// Each blocking call has an `_async` form, which copies its arguments and returns an operation
/// with the same result and errors. On the thread of options::loop, every blocking call fails with
/// `would_deadlock`.
///
/// A new manager connects in the background. Until this *first contact* has succeeded or failed, a
/// call can take up to options::connect_timeout longer, even if it has no wait. It can take twice
/// that time while a node is loading the library's scripts.
/// Calls normally wait in the same way for the first reconnect after a connection was closed.
///
/// After `fork()`, the child's managers and leases are dead: they hold nothing and touch no socket.
/// Create a new manager in the child; on macOS, only after `exec()`.
///
/// docs/reference.md covers reconnects, long commands on a server, signal masks, CRIU, `dlclose()`,
/// sharing hiredis, libuv or OpenSSL with the program, and macOS.
///
/// Thread safety: all members from any threads at once, except destruction.
class REDLOCK_API lock_manager {
 public:
  /// Creates a manager and starts to connect. It never waits for a node.
  ///
  /// Throws: lock_error with `invalid_argument`, before any I/O, if an option is outside its
  /// limits; std::system_error if a thread or descriptor cannot be created, or with `not_supported`
  /// if the process uses an incompatible hiredis or libuv.
  REDLOCK_SAME_LAYOUT explicit lock_manager(options o);

  /// Creates a manager for `nodes` with the default options. Throws like the other constructor.
  // This is a template, and the deleted copy constructor takes a non-const lvalue, because g++ 12
  // otherwise finds ({.nodes = {"a", "b"}}) ambiguous.
  template <class = void>
  lock_manager(std::initializer_list<endpoint> nodes) : lock_manager(options{.nodes = nodes}) {}
  lock_manager(lock_manager&) = delete;
  lock_manager& operator=(const lock_manager&) = delete;

  /// Ends all leases and operations, and waits for the releases and callbacks.
  ///
  /// Each lease gets its stop signal and is then released. Operations fail with `shut_down`. The
  /// destructor waits at most one node timeout for the replies, and then for callbacks that are
  /// running or due, so that none runs after it. Leases may outlive the manager, but are no longer
  /// held.
  ///
  /// Those callbacks and coroutines may start further calls, which fail at once. The destructor
  /// waits for their callbacks too, and follows each such chain for 100 steps.
  ///
  /// The following run afterwards, and must not use the manager:
  /// - Later steps, and the callbacks of calls that other threads start meanwhile. They share one
  ///   thread. So do not retry after `shut_down`.
  /// - If a callback calls the destructor, the rest of it and the other callbacks of its thread.
  /// - With options::executor, any completion.
  /// - With options::loop, everything, since the destructor waits for nothing. Keep running the
  ///   loop until the manager's work has left it, which takes at most one node timeout and the
  ///   remaining events. A chain leaves the loop after 100 steps.
  ~lock_manager();

  /// Acquires the exclusive lock on `resource`, a name of 1 to 4,096 arbitrary bytes.
  ///
  /// A failed acquire deletes the keys that it may have set, in the background if a node does not
  /// reply. If the manager is closed before that node is back, its key stays until the TTL ends.
  ///
  /// Every form of acquire(), acquire_shared() and with() honours lock_options::give_up_after.
  ///
  /// With lock_options::permits, the lease is one permit of a semaphore.
  ///
  /// With lock_options::owner, the lock is re-entrant. If a lease of this manager holds it for that
  /// owner, the new lease shares it at once, with the same token, fence and expiry. The lock is
  /// released with the last of these leases.
  ///
  /// Errors: `held_by_other`, `no_quorum`, `too_slow`, `bad_configuration`, `cancelled`,
  /// `shut_down`, `invalid_argument`, `limit_reached`. With an owner, also:
  /// - `invalid_argument`: `o` asks for a fence or a longer `stop_margin` than the held lease has.
  /// - `too_slow`: `o` asks for more `min_validity` than that lease has left.
  /// - `lost`: the lock was lost, and one of its leases is not yet released or destroyed.
  /// - `would_deadlock`: see acquire_shared().
  result<lease> acquire(std::string_view resource, const lock_options& o = {});

  /// The asynchronous form of acquire() for one resource.
  operation<lease> acquire_async(std::string_view resource, const lock_options& o = {});

  /// Acquires a shared (read) lock on `resource`.
  ///
  /// Any number of readers may hold it at once. A writer uses acquire(), which excludes them.
  /// Readers that arrive while a writer waits queue behind it, so the two kinds take turns. A dead
  /// reader blocks writers for at most its TTL.
  ///
  /// With lock_options::owner, a reader may upgrade by calling acquire(), which then waits until no
  /// other owner reads. An upgrade can fail with `would_deadlock` if another reader is waiting to
  /// upgrade too. A shared lease that an owner takes while it holds only the write lock becomes
  /// part of that lock, so other readers stay out until both have ended. While an owner reads, its
  /// next reader is admitted at once, even ahead of a waiting writer.
  ///
  /// Errors: as for acquire(); `invalid_argument` if `o.permits` is set.
  result<lease> acquire_shared(std::string_view resource, const lock_options& o = {});

  /// The asynchronous form of acquire_shared().
  operation<lease> acquire_shared_async(std::string_view resource, const lock_options& o = {});

  /// Locks all of `resources` or none, and returns one lease on them.
  ///
  /// The set has 1 to 64 different names, in any order. A repeated name counts once. Each resource
  /// counts as one lock in options::max_locks. The lease is lost as soon as one resource is lost.
  /// With `o.fenced`, all resources have the same fence.
  ///
  /// All resources are first requested at once. If that fails and `o.wait` is not 0, they are
  /// locked one by one in name order, so that overlapping sets cannot deadlock. Those already
  /// locked are kept meanwhile. Without a wait, a set that won some of its resources retries up to
  /// 4 times. `o.wait`, `o.max_attempts` and `o.give_up_after` apply to the whole set.
  ///
  /// Give the most contended resource a name that sorts first, so that a set holds nothing while it
  /// waits for that one.
  ///
  /// Errors: as for one resource, and failure::resource() names the one that could not be locked;
  /// `invalid_argument` if `o.owner` or `o.permits` is set for more than one resource.
  result<lease> acquire(std::initializer_list<std::string_view> resources,
                        const lock_options& o = {});

  /// Locks all of `resources` or none, like the overload for an initializer list.
  result<lease> acquire(std::span<const std::string> resources, const lock_options& o = {});

  /// Locks all of `resources` or none, given as a vector, array or span of std::string_view.
  result<lease> acquire(detail::resource_views resources, const lock_options& o = {}) {
    return acquire(resources.strings(), o);
  }

  /// The asynchronous form of acquire() for a set of resources.
  operation<lease> acquire_async(std::initializer_list<std::string_view> resources,
                                 const lock_options& o = {});

  /// The asynchronous form of acquire() for a set of resources.
  operation<lease> acquire_async(std::span<const std::string> resources,
                                 const lock_options& o = {});

  /// The asynchronous form of acquire() for a vector, array or span of std::string_view.
  operation<lease> acquire_async(detail::resource_views resources, const lock_options& o = {}) {
    return acquire_async(resources.strings(), o);
  }

  /// Calls `f` on this thread while holding the lock, and reports whether the lock lasted.
  ///
  /// `f` takes a `const lease&`, a `std::stop_token`, or both. with.h states the contract.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(std::string_view resource,
                                                                      const lock_options& o, F&& f);

  /// Calls `f` while holding the locks on a set of resources. See with.h.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      std::initializer_list<std::string_view> resources, const lock_options& o, F&& f);

  /// Calls `f` while holding the locks on a set of resources. See with.h.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      std::span<const std::string> resources, const lock_options& o, F&& f);

  /// Calls `f` while holding the locks on a vector, array or span of std::string_view. See with.h.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      detail::resource_views resources, const lock_options& o, F&& f) {
    return with(resources.strings(), o, std::forward<F>(f));
  }

  /// Same as `with(resource, {}, f)`, which does not wait for another holder.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(std::string_view resource,
                                                                      F&& f) {
    return with(resource, lock_options{}, std::forward<F>(f));
  }

  /// Same as `with(resources, {}, f)`, which does not wait for another holder.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      std::initializer_list<std::string_view> resources, F&& f) {
    return with(resources, lock_options{}, std::forward<F>(f));
  }

  /// Same as `with(resources, {}, f)`, which does not wait for another holder.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      std::span<const std::string> resources, F&& f) {
    return with(resources, lock_options{}, std::forward<F>(f));
  }

  /// Same as `with(resources, {}, f)`, which does not wait for another holder.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      detail::resource_views resources, F&& f) {
    return with(resources, lock_options{}, std::forward<F>(f));
  }

  /// Takes over a lock by the token that lease::detach() returned, in this process or another.
  ///
  /// It runs one renewal round under the token. It succeeds if a quorum confirms and extends the
  /// key with enough validity left, counted from the start of that round. The result is
  /// an ordinary lease with the same token. It never shortens the TTL of a key, and a failed
  /// adoption deletes none.
  ///
  /// `o` is as for acquire(), but `wait`, `max_attempts`, the retry policy and `label` are ignored,
  /// and `owner`, `permits` and `fenced` are refused. Pass a fence along with the token yourself.
  /// `give_up_after` is honoured.
  ///
  /// Guarded nodes have no vote, so the call can fail with `no_quorum` for a minute after a
  /// restart. Nodes that deny INFO do vote, which is unsafe in that minute.
  ///
  /// Success shows that no other client had the lock in between only if it comes before the
  /// detached lease's validity ends.
  ///
  /// Requires: the former lease was detached, no release of the token is in flight, and the token
  /// is adopted once for each detach(). Two leases with one token would both be held.
  ///
  /// Errors:
  /// - `lost`: so many nodes lack the token that no quorum can have it. It expired, was released or
  ///   never existed, and another client may hold the lock.
  /// - `no_quorum`, `too_slow`, `bad_configuration`: some keys may have been extended, but nothing
  ///   else has changed. The call may be retried.
  /// - `invalid_argument`: also if `token` is not in this library's format.
  /// - `cancelled`, `shut_down`, `limit_reached`.
  result<lease> adopt(std::string_view resource, std::string_view token,
                      const lock_options& o = {});

  /// The asynchronous form of adopt().
  operation<lease> adopt_async(std::string_view resource, std::string_view token,
                               const lock_options& o = {});

  /// Deletes the keys of `resource` that carry `token` on every node, without a lease.
  ///
  /// Use it to clean up after a lease that no longer exists. A lease that still holds this token
  /// notices only at its next renewal, so call lease::release() instead where you can. Other
  /// holders of a shared lock keep it. `token` is any value of 1 to 512 bytes, including another
  /// library's.
  ///
  /// The call returns once a quorum has replied, or after one node timeout and the first contact.
  /// The rest continues in the background.
  ///
  /// Errors:
  /// - `lost`: a quorum replied, but none of the nodes that replied had the token.
  /// - `no_quorum`: the release is unconfirmed. Remaining keys expire with their TTL.
  /// - `invalid_argument`, `limit_reached`, `shut_down`.
  result<void> release(std::string_view resource, std::string_view token);

  /// The asynchronous form of release().
  operation<void> release_async(std::string_view resource, std::string_view token);

  /// Returns the holders of `resource`, as each node sees them, and the clients that wait for it.
  ///
  /// It takes at most one node timeout and the first contact, and another node timeout for a lock
  /// that may have several holders. Silent nodes are not an error: see
  /// lock_status::known.
  ///
  /// Errors: `invalid_argument`, `shut_down`; `limit_reached` if options::max_locks inspections are
  /// in progress.
  REDLOCK_SAME_LAYOUT result<lock_status> inspect(std::string_view resource);

  /// The asynchronous form of inspect().
  REDLOCK_SAME_LAYOUT operation<lock_status> inspect_async(std::string_view resource);

  /// Returns the state of each node, in the order of options::nodes. It never waits for a node.
  ///
  /// A cluster has one element for each master with votes, so the size can change.
  [[nodiscard]] REDLOCK_SAME_LAYOUT std::vector<node_status> nodes() const;

  /// Returns the resources that this manager holds or waits for, sorted by name. It has no tokens.
  ///
  /// It asks no node, and does not need the manager's loop. The calling thread does the work, which
  /// grows with the number of leases and waiters, while renewals go on. With options::loop and many
  /// leases, call it from another thread than the loop's.
  ///
  /// An acquire of several resources counts for each of them, and as a waiter until it has all. A
  /// lease or an acquire that begins or ends during the call may be missing. A lease that is
  /// destroyed or lost is listed until the loop has noticed that.
  [[nodiscard]] REDLOCK_SAME_LAYOUT std::vector<local_lock> locks() const;

  /// Like locks(), but only for the terms and campaigns of elections, and with only their work.
  ///
  /// An election whose campaign has given up stays in the list, with no lease and no waiter, until
  /// it campaigns again or is destroyed.
  [[nodiscard]] REDLOCK_SAME_LAYOUT std::vector<local_lock> elections() const;

  /// Returns a copy of the manager's counters. It never waits for a node, and may be called often.
  [[nodiscard]] REDLOCK_SAME_LAYOUT redlock::metrics metrics() const;

  /// Ends all leases and operations, as the destructor does, once the operation is started.
  ///
  /// Afterwards every acquire fails with `shut_down`. Closing again is harmless.
  ///
  /// With options::loop, the operation ends when the manager has nothing left on that loop,
  /// although stop callbacks may still be running. Later operations that would have called back on
  /// the loop do so on a separate thread, one at a time. If options::on_event starts the operation
  /// with get(), future() or Asio, it ends before the remaining events, so that on_event may wait
  /// for it.
  ///
  /// Errors: `no_quorum` if a release was not confirmed.
  operation<void> close();

 private:
  friend class election;
  friend class mutex;
  friend struct detail::cluster_access;
  friend struct detail::tool_access;
  lock_manager(const detail::tool_access& /*from*/,
               std::shared_ptr<detail::runtime> started) noexcept
      : runtime_(std::move(started)) {}
  [[nodiscard]] bool is_called_on_its_loop() const noexcept;

  std::shared_ptr<detail::runtime> runtime_;
};

template <class F>
requires detail::guarded_function<F> detail::guarded_result<F> lock_manager::with(
    std::string_view resource, const lock_options& o, F&& f) {
  return detail::guarded_call(acquire(resource, o), std::forward<F>(f), o.stop);
}

template <class F>
requires detail::guarded_function<F> detail::guarded_result<F> lock_manager::with(
    std::initializer_list<std::string_view> resources, const lock_options& o, F&& f) {
  return detail::guarded_call(acquire(resources, o), std::forward<F>(f), o.stop);
}

template <class F>
requires detail::guarded_function<F> detail::guarded_result<F> lock_manager::with(
    std::span<const std::string> resources, const lock_options& o, F&& f) {
  return detail::guarded_call(acquire(resources, o), std::forward<F>(f), o.stop);
}

}  // namespace redlock

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_LOCK_MANAGER_H
