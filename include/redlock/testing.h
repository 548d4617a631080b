// testing::cluster: in-memory nodes and virtual time, for tests of code that uses locks.
//
//   redlock::testing::cluster nodes(3);
//   redlock::lock_manager locks(nodes.options());
//   auto lease = locks.acquire("invoice/42", {.ttl = 10s});
//   nodes.stop(0); nodes.stop(1);
//   nodes.advance(10s);
//   EXPECT_FALSE(lease->held());
//
// Link redlock::testing. Inside namespace redlock, and after `using namespace redlock`, write
// GoogleTest's namespace as `::testing`. See docs/testing.md.

#ifndef REDLOCK_TESTING_H
#define REDLOCK_TESTING_H

#include <cstddef>
#include <memory>
#include <string_view>

#include "redlock/lock_manager.h"

namespace redlock::testing {

// Time moves in advance() and while a call of the library blocks. Callbacks run inside those calls,
// and inside the non-const members, each of which returns after the callbacks that fell due.
//
// The cluster, its managers and their leases may be destroyed in any order. Nodes are numbered from
// 0. A bad argument throws lock_error(invalid_argument) and changes nothing.
// Thread safety: all members from any threads at once, and from callbacks.
class cluster {
 public:
  // 1 to 31 nodes, which have been running for so long that they vote at once.
  explicit cluster(std::size_t nodes = 3);
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;
  ~cluster();

  // The default options, with this cluster's nodes and a new client_name: "client-1", "client-2", …
  // You may change them, but lock_manager refuses `loop`, TLS, other databases and addresses that
  // are not this cluster's.
  [[nodiscard]] redlock::options options() const;
  [[nodiscard]] std::size_t size() const noexcept;

  // The time by which this cluster's leases are judged. clock::now() stays real, and is decades
  // behind.
  [[nodiscard]] clock::time_point now() const noexcept;
  // Lets 0 to 24 h pass, rounded up to whole microseconds, without sleeping. A callback that blocks
  // can move the time further: it runs to its end before this returns.
  void advance(nanoseconds time);
  // Makes blocking calls wait at about real speed, as they do once a second thread has used the
  // cluster. Call it before you start threads, or a wait can jump to its end before they run.
  // With false, waits jump again until a thread other than the cluster's creator uses it.
  void expect_threads(bool expected = true);

  // Crashes a node, if it runs. It loses its keys, unless a manager has declared it durable.
  void stop(std::size_t node);
  // Starts a node, if it is stopped. options::restart_guard applies, as on a real node.
  void start(std::size_t node);
  void restart(std::size_t node);
  // Sets the round-trip time for later messages: 0, the default, to 24 h.
  void delay(std::size_t node, nanoseconds round_trip);

  // Breaks the manager's connections, and refuses new ones until reconnect().
  void cut_off(const lock_manager& locks);
  // Accepts its connections again. The manager connects at its next retry.
  void reconnect(const lock_manager& locks);

  // Deletes the lease from the nodes, and returns when its manager has reported the loss. If the
  // manager cannot find out by a renewal, time passes until the lease expires. Leases with the same
  // token are lost too; other holders of the lock are not. Does nothing if the lease has ended.
  void lose(const lease& held);
  // Loses every lease that is now held on the resource, in any manager, and returns their number.
  // `resource` is the name without options::key_prefix, 1 to resource_bytes_max bytes. A detached
  // lock has no lease, and stays.
  std::size_t lose(std::string_view resource);

 private:
  class state;
  std::shared_ptr<state> state_;
};

}  // namespace redlock::testing

#endif  // REDLOCK_TESTING_H
