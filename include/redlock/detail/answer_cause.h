// answer_cause: the facts from which the library wrote a text about a node. Messages choose their
// wording by these, and never by that text. It is not a part of the library's interface.

#ifndef REDLOCK_DETAIL_ANSWER_CAUSE_H
#define REDLOCK_DETAIL_ANSWER_CAUSE_H

#include <chrono>
#include <cstdint>
#include <optional>

namespace redlock {

enum class no_vote_reason : std::uint8_t;
enum class owner_guard : std::uint8_t;

namespace detail {

// How long the client waited for a reply that did not come.
struct reply_limit {
  std::chrono::nanoseconds node_timeout{0};
  std::chrono::nanoseconds effective{0};  // The node timeout, or half the TTL if that is less.
  bool ends_early = false;  // True if the client waited even less, because a quorum had replied.

  friend bool operator==(const reply_limit&, const reply_limit&) = default;
};

// What is wrong with a node, where that needs advice of its own.
enum class node_trouble : std::uint8_t {
  unknown,
  silent,          // It accepts connections, but does not reply.
  closed,          // Its connection has ended, and no new one has succeeded or failed yet.
  hangs_up,        // It has closed every connection without TLS before any reply.
  not_redis,       // It replies in another protocol.
  no_descriptor,   // The client cannot open a socket or a file.
  no_thread,       // The client cannot start the thread that prepares a connection.
  slow_files,      // The client has not yet finished reading its TLS files.
  host_name,       // Its name cannot be resolved.
  tls,             // The two sides disagree about TLS.
  certificate,     // A certificate is unusable, or has been refused.
  no_credentials,  // The client's password file or callback has failed.
  login,
  permission,
  protected_mode,
  wrong_uri,  // It is another kind of server, or lacks the database or the Sentinel group.
  too_old,
  missing_command,
  evicts,  // It does not meet options::require_noeviction.
  max_clients,
  loading,
  busy_script,
  memory,
  persistence,
  replicas,       // It has fewer than min-replicas-to-write.
  fence_counter,  // The key of a fence counter has another kind of value.
  cluster_down,
  slot_moves,
  paused,         // It answers reads, but holds scripts back, as after CLIENT PAUSE WRITE.
  lost_master,    // It is the master of a Sentinel group or a shard, and cannot be reached.
  failover,       // Its witnesses reply, but do not yet agree on its master.
  unseen_master,  // The client reaches this master, but its Sentinels do not.
};

// What a trouble affects. Of a node's troubles, reports show the one that comes first here.
enum class trouble_scope : std::uint8_t {
  connection,
  grants,    // The node is connected, but refuses every lock.
  acquires,  // Some acquires have failed, perhaps only those of some resources.
  fences,
  renewals,
  releases,
  setup,      // The connection lacks an optional ability, such as queues, for as long as it lasts.
  marker,     // The marker or promotion record from which a guard counts.
  witnesses,  // The trouble is that of the node's witnesses.
  none,
};

struct answer_cause {
  node_trouble trouble{};
  trouble_scope scope = trouble_scope::none;

  // For `guarded` and `absent`: the guard that the text names. At most one of the two is set.
  no_vote_reason no_vote{};
  owner_guard ownership{};
  bool has_remark = false;  // True if the text says more than the name of the guard.
  bool had_quorum = false;  // True if a quorum has been able to vote for this manager before.

  // For `absent` and `foreign`: true if the client has only a token, and so knows no expiry.
  bool is_for_token = false;

  // For `timed_out`. The limit is empty if the node has never been connected, so that it has no
  // round trip either.
  std::optional<reply_limit> limit = {};
  std::chrono::nanoseconds round_trip{0};
};

}  // namespace detail
}  // namespace redlock

#endif  // REDLOCK_DETAIL_ANSWER_CAUSE_H
