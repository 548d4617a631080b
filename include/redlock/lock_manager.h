// lock_manager: locks on a fixed set of independent Redis masters.

#ifndef REDLOCK_LOCK_MANAGER_H
#define REDLOCK_LOCK_MANAGER_H

#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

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
}

// Owns one connection to each node and the threads that serve them: one that does all I/O and
// renews leases, one that runs callbacks of then(), one that signals stops, and one that calls
// options::on_event if there is one; options::loop and options::executor put a loop and an executor
// of yours in the place of the others. Connects in the background: construction never waits for
// a node. Make one per set of nodes and share it.
//
// The destructor ends all leases (signal, then release) and all operations (with shut_down), and
// waits at most one node time-out for the releases to be answered; then for callbacks that are
// running or due, so that none runs after it. It may itself run in such a callback, which then
// is not waited for. Leases may outlive the manager; they are no longer held. With options::loop it
// waits for nothing: the loop must be run on until what is left there has gone, which takes one
// node time-out at most; with options::executor, completions may run after it.
//
// After fork(), the child's managers and leases are dead: they hold nothing and touch no socket.
// Make a new manager in the child.
//
// Thread safety: every member from any threads at once.
class REDLOCK_API lock_manager {
 public:
  // Throws lock_error(invalid_argument) if an option breaks its stated limits, before any I/O, and
  // std::system_error if the system gives no thread or descriptor.
  explicit lock_manager(options o);
  // A template, and the copy constructor that of an lvalue: else g++ 12 finds ({.nodes = {"a",
  // "b"}}) ambiguous, where the standard does not.
  template <class = void>
  lock_manager(std::initializer_list<endpoint> nodes) : lock_manager(options{.nodes = nodes}) {}
  lock_manager(lock_manager&) = delete;
  lock_manager& operator=(const lock_manager&) = delete;
  ~lock_manager();

  // Takes the lock on `resource` (1 to 4,096 bytes, any bytes).
  // Until a node's first contact has ended, one way or the other, the first attempt waits for it,
  // at most options::connect_timeout. Errors: held_by_other, no_quorum, too_slow,
  // bad_configuration, cancelled, shut_down, invalid_argument, limit_reached. After a failure no
  // key is left behind: what may have been set is taken back, in the background where a node does
  // not answer.
  // With `o.owner`, the lock is re-entrant. If a lease of this manager holds it under that name,
  // the new lease shares it at once, with the same token, fence and end. If `o` asks for more than
  // that lease has, the acquire fails: invalid_argument for a fence or a longer stop_margin,
  // too_slow for more min_validity. The lock is released with the last of these leases. Errors
  // also: lost, if the lock was lost and one of them is neither released nor destroyed yet;
  // would_deadlock, see acquire_shared().
  // With `o.permits`, the lease is one of so many permits of a semaphore.
  result<lease> acquire(std::string_view resource, const lock_options& o = {});
  operation<lease> acquire_async(std::string_view resource, const lock_options& o = {});

  // Takes the lock for reading. Any number of readers may hold it at once. A writer uses acquire(),
  // and excludes them. Readers that come while a writer waits queue behind it, and the two take
  // turns. A reader that dies keeps writers out for its ttl at most. Otherwise as acquire(), but
  // `o.permits` is refused.
  // With `o.owner`, a reader may also acquire() the lock. It then waits until no other owner reads.
  // Error: would_deadlock, if another reader waits for the same.
  result<lease> acquire_shared(std::string_view resource, const lock_options& o = {});
  operation<lease> acquire_shared_async(std::string_view resource, const lock_options& o = {});

  // Locks all of `resources`, or none, and returns one lease on them. 1 to 64 different names, in
  // any order; a repeated name counts once. All are asked for at once. If that fails and `o.wait`
  // is not 0, they are locked one by one in the order of their names, so that acquires of
  // overlapping sets cannot deadlock; those locked first are kept meanwhile. Without a wait, a set
  // that won some of them retries up to 4 times (rule S4). `o.wait` and `o.max_attempts` are for
  // the whole set. The lease is lost as soon as one resource is. With `o.fenced`, all have the same
  // fence. Each resource counts as one lock in options::max_locks. Errors: as for one resource;
  // failure::resource() is the one that could not be locked.
  result<lease> acquire(std::initializer_list<std::string_view> resources,
                        const lock_options& o = {});
  result<lease> acquire(std::span<const std::string> resources, const lock_options& o = {});
  operation<lease> acquire_async(std::initializer_list<std::string_view> resources,
                                 const lock_options& o = {});
  operation<lease> acquire_async(std::span<const std::string> resources,
                                 const lock_options& o = {});

  // Calls f(const lease&, std::stop_token), or with one of these, on this thread while it holds the
  // lock: with.h.
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(std::string_view resource,
                                                                      const lock_options& o, F&& f);
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      std::initializer_list<std::string_view> resources, const lock_options& o, F&& f);
  template <class F>
  requires detail::guarded_function<F> detail::guarded_result<F> with(
      std::span<const std::string> resources, const lock_options& o, F&& f);

  // Takes up a lock whose former handle gave its token away (lease::detach()), here or in another
  // process: one renewal round under that token, after first contact as in acquire. Held if a
  // quorum says "was yours, extended" with validity left (rule G3), counted from the start of that
  // round; from then on a lease like any other, under the same token. `o` is as for acquire, but
  // `wait`, `max_attempts` and the policy, which mean nothing here, and `owner`, `permits` and
  // `fenced`, which are refused: whoever hands the token on also hands on the number. REQUIRES: the
  // former handle was detached, and nobody else adopts the same token: two handles of one token
  // would both be held. Errors: lost: so many nodes do not have this token that no quorum can (it
  // ran out, was released, or never was): others may hold the lock; no_quorum, too_slow,
  // bad_configuration: nothing is changed but that keys may have been extended, and it may be tried
  // again; cancelled, shut_down, limit_reached; invalid_argument, also for what is no token of this
  // library. After a failure the keys stay (rule N3).
  //
  // Guarded nodes have no vote, so this can fail with no_quorum for a minute after a restart. Nodes
  // that deny INFO do vote, which is unsafe in that minute. No release of the token may still be in
  // flight (rule T3).
  result<lease> adopt(std::string_view resource, std::string_view token,
                      const lock_options& o = {});
  operation<lease> adopt_async(std::string_view resource, std::string_view token,
                               const lock_options& o = {});

  // Deletes the keys of `resource` that carry `token`, on every node (rule R4), without holding the
  // lock: what is left of a handle that is gone. Others that share the lock keep it. Any value of 1
  // to 512 bytes: also another library's. Returns once a quorum has answered, at the latest after
  // one node time-out (and first contact); the rest goes on in the background. A lease that stands
  // under this token learns of it with its next renewal: release the lease instead. Errors: lost:
  // confirmed, and no node that answered had it; no_quorum: unconfirmed, the keys expire by
  // themselves at the latest; invalid_argument, limit_reached, shut_down.
  result<void> release(std::string_view resource, std::string_view token);
  operation<void> release_async(std::string_view resource, std::string_view token);

  // Who holds `resource`, as the nodes see it: one round, at most one node time-out (and first
  // contact, as in acquire). Errors: invalid_argument, shut_down, limit_reached.
  result<lock_status> inspect(std::string_view resource);
  operation<lock_status> inspect_async(std::string_view resource);

  // The state of each node, in the order of options::nodes. Never waits for a node.
  [[nodiscard]] std::vector<node_status> nodes() const;

  // What was counted so far. Never waits for a node; may be called often.
  [[nodiscard]] redlock::metrics metrics() const;

  // Ends all leases and operations as the destructor does; afterwards every acquire gives
  // shut_down, called back on a thread of its own where options::loop would have done it. Ends with
  // options::loop when nothing of this manager is left on that loop; stop callbacks may still run
  // then. Calling it again is harmless. Error: no_quorum if some release was not confirmed.
  operation<void> close();

 private:
  friend class election;
  friend class mutex;
  friend struct detail::cluster_access;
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

#endif  // REDLOCK_LOCK_MANAGER_H
