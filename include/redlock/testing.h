/// @file
/// In-memory nodes and virtual time, for testing code that uses locks. Link `redlock::testing`.

#ifndef REDLOCK_TESTING_H
#define REDLOCK_TESTING_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include <cstddef>
#include <memory>
#include <string_view>

#include "redlock/lock_manager.h"

/// Test support.
///
/// Inside namespace redlock, and after `using namespace redlock`, GoogleTest's namespace `testing`
/// needs a leading `::`.
namespace redlock::testing {

/// A set of in-memory nodes that runs in virtual time.
///
///     redlock::testing::cluster nodes(3);
///     nodes.manual_time();
///     redlock::lock_manager locks(nodes.options());
///     auto lease = locks.acquire("invoice/42", {.ttl = 10s});
///     nodes.stop(0); nodes.stop(1);
///     nodes.advance(10s);
///     EXPECT_FALSE(lease->held());
///
/// Nodes are numbered from 0, and accept any password. Clusters are independent of each other and
/// of real servers. docs/testing.md is the introduction.
///
/// **Time** moves in advance() and while a call of the library blocks:
/// - If only one thread has used the cluster, it jumps until the call ends. An acquire, a mutex,
///   election::run() or election::observe() fails after one virtual hour, even if its wait is
///   longer.
/// - Once a second thread has used it, blocking calls wait at about real speed, without that limit.
/// - After 1,000 blocking calls or rounds of callbacks in a row that take no time, each further one
///   moves it by 1 ms, so that a retry loop sees keys expire.
///
/// Without manual_time(), and once the cluster is destroyed, it also moves by itself. Hours can
/// then pass while a test runs an `io_context` for a few seconds:
/// - While a future or an Asio handler is pending, it jumps until one such operation ends, after a
///   real second in which nothing has used the cluster. With a second thread, it passes at real
///   speed.
/// - A test may sleep between calls, after a failed acquire or with a future pending. After 8
///   sleeps and 2 real seconds without advance(), the time follows each further sleep by up to 1 s.
///
/// The wall clock of every cluster starts at 2030-01-01, and so do event::at and the fences.
/// Storage that is shared between tests therefore rejects the fences of a later cluster, unless it
/// is reset.
///
/// A single-threaded test has the same history in every run, including tokens and fences. The
/// exceptions are deadlines from a real clock, polling without manual_time(), and a pause of over
/// 50 ms while a future or an Asio handler is pending. Asio's timers stay real.
///
/// **Callbacks**, coroutines and options::on_event run on the thread that moves the time: in a
/// blocking call, a manager's destructor or a non-const member, which returns after the callbacks
/// that fell due. Do not hold a mutex there that a callback needs. Callbacks may call advance() and
/// destroy the manager. An options::executor gets its completions in the same calls. The
/// `executor`, `credentials` and `retry_pause` functions must not block or call the cluster. Once
/// the cluster is destroyed, a callback that is still pending after a real second runs on a
/// background thread.
///
/// A callback that blocks also blocks the call that ran it, and other callbacks run inside its
/// wait. If two callbacks wait for one lock, the outer one can get it and be unable to release it.
/// To test such code, use the `_async` calls, or call expect_threads() and give each manager an
/// executor thread.
///
/// Throws: lock_error with `invalid_argument` for a bad argument of any member, which then changes
/// nothing.
///
/// Thread safety: all members from any threads at once, and from callbacks.
class cluster {
 public:
  /// Creates 1 to 31 nodes, which have been running for long enough to vote at once.
  explicit cluster(std::size_t nodes = 3);
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  /// Destroys the cluster. It, its managers and their leases may be destroyed in any order.
  ~cluster();

  /// Returns the default options, with this cluster's nodes and a new client name.
  ///
  /// options::node_timeout is 50 ms. The names are "client-1", "client-2" and so on. You may change
  /// the options, but lock_manager refuses `loop`, TLS, other databases and addresses that are not
  /// this cluster's.
  [[nodiscard]] REDLOCK_SAME_LAYOUT redlock::options options() const;

  /// Returns the number of nodes.
  [[nodiscard]] std::size_t size() const noexcept;

  /// Returns the virtual time of this cluster's leases. clock::now() stays real, decades behind it.
  [[nodiscard]] clock::time_point now() const noexcept;

  /// Lets `time` pass without sleeping. Range: 0 to 24 h, rounded up to whole microseconds.
  ///
  /// A callback that blocks can move the time further, since it finishes before this call returns.
  /// The call does not wait for other threads to react. It runs every renewal and retry, so an hour
  /// with 1,000 leases takes tens of seconds.
  void advance(nanoseconds time);

  /// From now on, moves the time only in advance() and in blocking calls. Recommended.
  ///
  /// Real time spent in a sleep, a future's `get()` or an `io_context` then has no effect on it. An
  /// asynchronous operation that needs time stays pending until the test advances. lose() and a
  /// manager's destructor count as blocking calls. The mode ends when the cluster is destroyed.
  void manual_time();

  /// Makes blocking calls wait at about real speed, as they do once a second thread uses the
  /// cluster.
  ///
  /// Call it before you start threads, or a wait can jump to its end before they run. With false,
  /// waits jump again until a thread other than the cluster's creator uses it.
  void expect_threads(bool expected = true);

  /// Crashes a node, if it is running. It loses its keys, unless a manager has declared it durable.
  void stop(std::size_t node);

  /// Starts a node, if it is stopped. options::restart_guard applies, as on a real node.
  void start(std::size_t node);

  /// Crashes a node and starts it again at once.
  void restart(std::size_t node);

  /// Sets a node's round-trip time for later messages. Range: 0, the default, to 24 h.
  void delay(std::size_t node, nanoseconds round_trip);

  /// Breaks the manager's connections, and refuses new ones until reconnect().
  void cut_off(const lock_manager& locks);

  /// Accepts the manager's connections again. It connects at its next retry.
  void reconnect(const lock_manager& locks);

  /// Deletes the lease's keys, and returns when its manager has reported the loss.
  ///
  /// If the manager cannot find out by a renewal, time passes until the lease expires. Leases with
  /// the same token are lost too, but other holders of the lock are not. It does nothing if the
  /// lease has ended.
  void lose(const lease& held);

  /// Loses every lease that is now held on `resource`, in any manager, and returns their number.
  ///
  /// `resource` is the name without options::key_prefix, of 1 to resource_bytes_max bytes. A
  /// detached lock has no lease, and stays.
  std::size_t lose(std::string_view resource);

 private:
  class state;
  std::shared_ptr<state> state_;
};

}  // namespace redlock::testing

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_TESTING_H
