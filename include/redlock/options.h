// The options of a lock_manager and of one acquire, each with its default and the reason for it.

#ifndef REDLOCK_OPTIONS_H
#define REDLOCK_OPTIONS_H

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "redlock/detail/export.h"
#include "redlock/detail/stop_slot.h"
#include "redlock/event.h"

struct uv_loop_s;  // libuv's uv_loop_t

namespace redlock {

namespace detail {
class virtual_platform;
}  // namespace detail

using std::chrono::nanoseconds;

// Limits. Beyond them: invalid_argument before any I/O.
inline constexpr std::size_t nodes_max = 31;
inline constexpr std::size_t resource_bytes_max = 4096;
inline constexpr std::size_t resources_max = 64;  // of one lease
inline constexpr std::size_t token_bytes_max = 512;
inline constexpr std::size_t client_name_bytes_max = 256;
inline constexpr std::size_t owner_bytes_max = 256;
inline constexpr std::size_t permits_max = 64;           // of one semaphore
inline constexpr std::size_t unix_path_bytes_max = 107;  // what the system takes

// One Redis master. The masters must be independent of each other: replicas of one another, or
// shards of one Cluster, give no quorum.
//
//   redis://[user[:password]@]host[:port][/db]    host: a name, an IPv4 address, or [IPv6]
//   rediss://…                                     the same, over TLS: options::tls
//   unix:/path/to.sock                             credentials: unix://user:password@/path/to.sock
//   host[:port]
//
// Parameters may follow, as in `?db=1&durable=1`: db, the database; durable, 1 or 0.
// A user without a password, `user@`, is for options::password_file and options::credentials.
// User, password and path are percent-decoded. docs/input.md lists the accepted forms of other
// clients, such as valkey:// and ?password=.
struct REDLOCK_API endpoint {
  std::string host;
  std::uint16_t port = 6379;
  bool tls = false;       // rediss://
  std::string unix_path;  // when set, host and port are not used
  std::string username;
  std::string password;
  int database = 0;

  // If true, this server loses no data in a crash (`appendonly yes`, `appendfsync always`,
  // `no-appendfsync-on-rewrite no`), and may vote right after a restart. The library checks these
  // settings if the server allows CONFIG GET. If they differ, the node is guarded like any other,
  // and node_status::last_error says why. See options::restart_guard.
  bool durable = false;

  endpoint() = default;
  // Throws lock_error(invalid_argument), naming the part that is wrong, never the password.
  endpoint(std::string_view uri);  // NOLINT: a list of strings reads well
  endpoint(const char* uri) : endpoint(std::string_view(uri)) {}         // NOLINT
  endpoint(const std::string& uri) : endpoint(std::string_view(uri)) {}  // NOLINT

  // For people and logs: "10.0.0.1:6379", "[::1]:6379", "unix:/run/redis.sock". No credentials.
  [[nodiscard]] std::string name() const;
};

// The nodes in a list of URIs, as in REDLOCK_NODES: separated by commas, semicolons or white space,
// and optionally quoted. A comma within a URI is written %2C. Throws lock_error(invalid_argument)
// for an empty, wrong or ambiguous entry; the message gives its position and never a password.
[[nodiscard]] REDLOCK_API std::vector<endpoint> parse_nodes(std::string_view list);

// What a connection authenticates with. Without a password it does not authenticate. Without a user
// name it is the server's default user.
struct credentials {
  std::string username;
  std::string password;
};

// How connections to rediss:// nodes are secured: TLS 1.2 or later, by OpenSSL. All files are PEM,
// and are read again for every connection, so that certificates may be renewed while the
// lock_manager lives.
struct tls_options {
  // The trusted certificates: root or intermediate authorities, or the servers' own. Empty: those
  // that OpenSSL trusts on this machine.
  std::string ca_file = {};

  // What this client shows to servers that ask for it (`tls-auth-clients yes`, Redis' default): its
  // certificate, with those between it and the authority. Empty: none.
  std::string certificate_file = {};
  std::string key_file = {};  // its private key, without a passphrase; empty: in certificate_file

  // The name that every server's certificate must have. Empty: the endpoint's host; a unix socket
  // has none.
  std::string server_name = {};

  // If false, whoever answers is believed to be the server, with any certificate. Only for tests.
  bool verify = true;

  friend bool operator==(const tls_options&, const tls_options&) = default;
};

// The options of one lock_manager, for all of its locks.
struct options {
  // The defaults, with the nodes that the variable REDLOCK_NODES names, separated by commas; a
  // comma within a URI is written %2C. Throws lock_error (invalid_argument) if there is none, or if
  // one is wrong.
  [[nodiscard]] REDLOCK_API static options from_environment();

  std::vector<endpoint> nodes = {};  // 1 to 31; an odd number uses them best

  // The number of nodes that must agree. 0 means the majority, nodes/2+1. A smaller number is
  // refused, a larger one is allowed.
  std::size_t quorum = 0;

  // The time that a node has to answer in one round, or ttl/2 if that is less. A node that takes
  // longer has no vote in that round. Keep it far below every ttl. 1 ms to 1 h. An attempt that
  // wins its quorum after more than 5 s is repeated within this time (rule G8).
  nanoseconds node_timeout = std::chrono::milliseconds{50};

  // The time to connect to a node and to set the connection up. It starts again when a name,
  // credentials or certificates have been looked up. 1 ms to 1 h.
  nanoseconds connect_timeout = std::chrono::seconds{1};

  // If commands are pending and no byte has arrived for this time, the connection is closed and
  // made anew. A longer node_timeout takes its place. 1 ms to 1 h.
  nanoseconds hung_timeout = std::chrono::seconds{1};

  // The largest difference between the rates of two clocks. The validity of a lease is ttl - (ttl *
  // drift_factor + 2 ms). 0 to 0.5.
  double drift_factor = 0.01;

  // The longest ttl that this client may ask for. 1 ms to 365 days. The two guards below last for
  // max(60 s, max_ttl) plus drift, so a smaller value does not shorten them. Other clients do not
  // learn this value: a ttl above 60 s is safe across restarts and failovers only if every client
  // of the resource sets max_ttl at least that high (rule D6).
  nanoseconds max_ttl = std::chrono::seconds{60};

  // If true, a node has no vote on acquires for about a minute after it restarted or was promoted,
  // since it may have forgotten locks that are still held (rules D3, D6). The node's own uptime
  // counts, so that a new client does not have to wait. For a promoted replica, the minute begins
  // when the first client records the promotion on that node (D7); for a node that refuses INFO, it
  // begins with each connection. Set it to false only if all nodes keep all writes through any
  // crash, or are there to try things on.
  bool restart_guard = true;

  // If true, a node has no vote on acquires for about a minute after its clock jumped forward,
  // since its keys expired too early. Its earlier votes no longer count, so a lease that has too
  // few other nodes is lost at once (rule D4). Set it to false only if no clock of a node is ever
  // stepped.
  bool clock_guard = true;

  // Used by the clock guard at first contact with a node, and after more than a second without an
  // answer. If the node's clock is ahead of most other nodes' by more than this, it counts as one
  // that just jumped forward. A single node is compared with this machine's wall clock. 1 ms to 1
  // h.
  nanoseconds max_clock_offset = std::chrono::seconds{1};

  // If true, acquires that wait for the same resource are served first in, first out. Within one
  // lock_manager, only the first of them asks the nodes. Between processes, one node (the
  // resource's lead) keeps a queue beside the lock, in the key "redlock-queue:" + the lock's key; a
  // release hands the lock on to the first in that queue (rules W). The queue is only advice: any
  // client gets a lock that a quorum has free. Programs that do not queue (other libraries, or this
  // one with `false`) find the lock free for a moment about once a second. If the user of a node
  // has no right to the commands of queues (see docs/access.md), that node keeps none. True by
  // default, since without an order some may wait for ever. Use the same value in all clients.
  bool fairness = true;

  // If true, a waiter is called when its turn comes, over a second connection to each node, which
  // is opened when an acquire first waits. It still looks every 100 to 250 ms, in case a call was
  // lost. If false, or if a node refuses that connection, waiters look every 10 to 20 ms, which is
  // slower and more work for the nodes. Has no effect without fairness.
  bool wakeups = true;

  // A lock's key is key_prefix + resource. At most 4,096 bytes. No key may begin with
  // "redlock-fence:" or "redlock-queue:".
  std::string key_prefix = "redlock:";

  // The name of this client in the tokens on the nodes, so that people can see who holds a lock. If
  // empty, it is "host:pid". At most 256 bytes.
  std::string client_name = {};

  // The largest number of locks that are held or asked for at once, waiting ones included. One more
  // fails with limit_reached. The same number of ended leases may wait for a node to confirm their
  // release; the keys of any further ones are left to expire. 1 to 10 million.
  std::size_t max_locks = 100'000;
  // Old spelling (detail/compat.h). It applies while max_locks has its default value.
  std::size_t max_leases = 100'000;

  // Called for every new connection, and used instead of the endpoint's user and password, so that
  // a password may change while the lock_manager lives. Runs on a thread of its own, for several
  // nodes at once, and may block: only that node waits for it. A late result is still used.
  // Rejected credentials are requested again and end no wait. The destructor does not wait for it,
  // so the function must own what it uses. If it throws, the connection is tried again later, and
  // node_status::last_error contains what(). Default: none.
  std::function<redlock::credentials(const endpoint&)> credentials = {};

  // A file whose first line is the password of all nodes that have none of their own. It is read
  // again for every new connection; the text of a pipe is remembered. Not together with
  // `credentials`. Empty: none.
  std::string password_file = {};

  // For rediss:// nodes. Certificates that cannot be read or are refused make a node `denied`, and
  // node_status::last_error says why.
  tls_options tls = {};

  // Runs completions on threads of yours. It is called with each completion, from any thread, and
  // must have it run once, later, on any thread. It must not run it inside the call, block, or
  // throw. Completions may still run after the lock_manager is destroyed. Default: a thread of the
  // lock_manager, one completion after the other; with `loop`, that loop.
  std::function<void(std::function<void()>)> executor = {};

  // Called with each event: what becomes of nodes, acquires and leases. Runs on a thread of its
  // own, one event after the other, and may block: nothing waits for it but the destructor or, with
  // `loop`, the last turn of that loop; afterwards it is not called any more. If 10,000 events
  // wait, further ones are left out, and event::missed counts them. It must not throw. Default:
  // none. lock_manager::metrics() counts without it.
  std::function<void(const event&)> on_event = {};

  // An acquire that waits for this long is reported as event_kind::waiting, and again each time its
  // wait has doubled. 1 ms to 1 h.
  nanoseconds long_wait = std::chrono::seconds{10};

  // A libuv loop of yours that does all the work, instead of a thread of the lock_manager. Run it
  // until the operation close() has ended or, after the destructor, until nothing of the
  // lock_manager is left on it. Without `executor`, completions and stop callbacks run on it, too,
  // in a later turn (rule H1). A blocking call on its thread fails with would_deadlock; on another
  // thread, it waits for you to run the loop. While the loop does not run, no lease is renewed and
  // no stop is signalled, but held() still follows the clock. REQUIRES: the lock_manager is made on
  // the thread that runs the loop.
  uv_loop_s* loop = nullptr;

  // If true, connections are set up without any write, so that inspect() and nodes() also work on a
  // server under CLIENT PAUSE WRITE. Meant for monitoring: locks still work, but every call sends
  // the text of its script, and this client records no promotion (rule D7).
  bool read_only_setup = false;

  // Set by testing::cluster::options(), to replace the network and the clock. Leave it as it is.
  std::shared_ptr<detail::virtual_platform> platform = {};

  // If true, commands for different locks may share one script call, which halves the load on the
  // nodes. A connection does that only after a probe has shown that keys of different slots reach
  // one server (rule B4). Set it to false behind a proxy that routes keys by their prefix, or that
  // may be given more shards: the probe cannot detect these, and two clients could hold one lock.
  bool batching = true;
};

// How long to pause between two attempts while others hold the lock. All policies but custom add
// jitter, so that clients that failed together do not try again together. With options::fairness, a
// waiter in a queue uses the policy only if its attempts are limited, by max_attempts or by `spin`.
enum class retry_policy : std::uint8_t {
  fixed,        // random, from half of retry_delay to one and a half times
  exponential,  // random in a window that doubles from retry_delay up to retry_max ("full jitter")
  hybrid,       // spins at first, for short holds, then exponential; never sleeps more than 4 ms
                // past the moment when the key that was met must have expired
  spin,      // about every spin_interval while spin_budget and spin_tries last; then it gives up,
             // whatever is left of `wait`
  adaptive,  // as this process has seen the resource being held by its own adaptive acquires: in
             // 99 of 100 cases for less than short_hold: about every spin_interval; for more
             // than long_hold: exponential; between, or not known yet: hybrid
  custom,    // what retry_pause says
};

// The input of retry_policy::custom.
struct pause_request {
  std::uint32_t attempts = 0;  // that failed so far
  nanoseconds waited{0};       // since the call
  nanoseconds key_left{0};     // the least that was left of a key in the way; 0: unknown
  nanoseconds usual_hold{0};   // p99, as adaptive sees it; 0: unknown
};

// Returns the pause before the next attempt, which is clamped to 1 ms to 1 h. It is called on the
// thread that runs the loop: the lock_manager's own, or one that waits in a blocking call.
// Everything else waits for it, so it must not block, nor call the lock_manager.
using pause_function = nanoseconds (*)(const pause_request& at, void* context) noexcept;

// When a lease renews itself.
class renewal {
 public:
  // At a third of the ttl.
  static constexpr renewal automatic() noexcept { return {kind::automatic, nanoseconds{0}}; }
  // Only by lease::renew().
  static constexpr renewal manual() noexcept { return {kind::manual, nanoseconds{0}}; }
  // At this age of the last confirmed round: 1 ms or more, and before the lease's stop signal.
  static constexpr renewal every(nanoseconds interval) noexcept { return {kind::every, interval}; }

  [[nodiscard]] constexpr bool is_automatic() const noexcept { return kind_ == kind::automatic; }
  [[nodiscard]] constexpr bool is_manual() const noexcept { return kind_ == kind::manual; }
  [[nodiscard]] constexpr nanoseconds interval() const noexcept { return interval_; }

 private:
  enum class kind : std::uint8_t { automatic, manual, every };
  constexpr renewal(kind k, nanoseconds interval) noexcept : kind_(k), interval_(interval) {}
  kind kind_;
  nanoseconds interval_;
};

inline constexpr nanoseconds wait_forever = nanoseconds::max();

// The options of one acquire, and of the lease that it returns.
struct lock_options {
  // The time after which the nodes drop the lock unless it is renewed. Rounded up to whole
  // milliseconds. At most options::max_ttl; renewal, which is on by default, keeps a lock for
  // longer. It must leave a validity above min_validity.
  nanoseconds ttl = std::chrono::seconds{10};

  // The time to keep trying while others hold the lock. With 0, a holder refuses the acquire in one
  // round trip; but if rivals split the votes so that none has a quorum, up to 4 more attempts
  // follow within 4 node time-outs (rule G7). These attempts, and the first one, may overrun a
  // short wait.
  nanoseconds wait = nanoseconds{0};
  // The largest number of attempts. 1 also turns off the retries of a split vote; 0 means no limit
  // but `wait`. With `permits`, asking for one after the other is one attempt. With
  // options::fairness, time spent behind other acquires of this lock_manager counts as attempts,
  // too, although no node is asked.
  std::uint32_t max_attempts = 0;

  retry_policy policy = retry_policy::hybrid;
  nanoseconds retry_delay = std::chrono::milliseconds{50};   // 1 ms to 1 h
  nanoseconds retry_max = std::chrono::seconds{1};           // retry_delay to 1 h
  nanoseconds spin_interval = std::chrono::milliseconds{5};  // 1 ms to 1 h
  nanoseconds spin_budget = std::chrono::milliseconds{200};  // of the wait, at most; 0 to 1 h
  std::uint32_t spin_tries = 0;                              // 0: no limit but the budget
  nanoseconds short_hold = std::chrono::milliseconds{50};    // 0 to long_hold
  nanoseconds long_hold = std::chrono::milliseconds{200};    // to 1 h
  pause_function retry_pause = nullptr;                      // for custom, and only for it
  void* retry_context = nullptr;                             // passed to it

  // A renewal that would come after the stop signal is refused: invalid_argument.
  redlock::renewal renewal = redlock::renewal::automatic();

  // The longest time that renewals may keep the lock, from its grant. 0 means no limit. Otherwise
  // ttl to 365 days.
  nanoseconds max_hold = nanoseconds{0};

  // If less validity than this is left when the nodes have answered, the lock is given back, and
  // the acquire fails with too_slow.
  nanoseconds min_validity = std::chrono::milliseconds{1};

  // The stop token is stopped this long before the lease runs out, so that work can end in time.
  nanoseconds stop_margin = nanoseconds{0};

  // Whether the lease has a number by which a resource can refuse the writes of an earlier holder:
  // lease::fence(). The nodes do more work for it, and keep a second key, "redlock-fence:" + the
  // lock's key, for a week after the last grant. Only numbers of fenced grants are in order, so all
  // who lock the resource should ask for them.
  bool fenced = false;

  // If not empty, the lock is re-entrant: acquires with the same name share it, in any thread or
  // process. At most 256 bytes; must live until the call with these options, which copies them.
  // Only for one resource. See docs/lock-types.md.
  std::string_view owner = {};

  // If not 0, the resource is a semaphore: at most so many leases hold it at once, 1 to 64. All who
  // use it must give the same number: while somebody holds a permit, an acquire with another
  // number, or of a lock, is refused (held_by_other), or waits if it has a `wait`. Only for
  // acquire() of one resource, without `owner` and `fenced`: else invalid_argument. Cannot be
  // detached. See docs/lock-types.md.
  std::uint32_t permits = 0;

  // A std::stop_token that ends the waiting, with errc::cancelled. It does not end a lease that was
  // granted.
  stop_slot stop = {};
};

}  // namespace redlock

#endif  // REDLOCK_OPTIONS_H
