// status_cache: the node states and the metrics. The loop thread writes them, and any thread may
// read them. It also reports changes of the nodes as events.

#ifndef REDLOCK_LIB_CLIENT_STATUS_CACHE_H
#define REDLOCK_LIB_CLIENT_STATUS_CACHE_H

#include <functional>
#include <mutex>
#include <string_view>
#include <vector>

#include "client/node_votes.h"
#include "core/safety/messages.h"
#include "platform/event_loop.h"
#include "redlock/event.h"
#include "redlock/metrics.h"

namespace redlock::client {

// A server's state, as of its last change.
struct node_snapshot {
  detail::node_votes status;
  core::time_point guarded_until{};  // When its longest guard ends.
  std::uint64_t process = 0;         // The hash of its run ID; 0 if the server hides it.
  // False for a link that its Sentinel group or cluster does not need at present. nodes() and
  // metrics() leave such a link out.
  bool is_listed = true;
};

// A server's figures that change with every command.
struct load {
  core::nanoseconds latency{0};  // The smoothed round trip; 0 before the first reply.
  std::size_t pending = 0;       // The number of commands that await a reply.
  std::uint64_t timeouts = 0;    // The number of replies that took longer than the node timeout.
  histogram reply_time;
};

// node_changes: decides which events to report when one node's state changes.
class node_changes {
 public:
  // Returns the events for the new state `s`. `process` is the hash of the server's run ID, or 0 if
  // the server hides it.
  [[nodiscard]] std::vector<event_kind> on_status(const node_status& s, std::uint64_t process);

 private:
  // This member and the next four hold the node's state as it was last reported.
  node_state state_ = node_state::connecting;
  no_vote_reason no_vote_ = no_vote_reason::none;
  owner_guard ownership_ = owner_guard::none;
  std::uint64_t process_ = 0;
  std::vector<node_warning> warnings_;
};

class status_cache {
 public:
  status_cache(const platform::clock_source& time, std::size_t nodes, std::size_t quorum);

  // Any thread may call the next four functions.
  [[nodiscard]] std::vector<node_status> nodes() const;
  [[nodiscard]] std::vector<detail::node_votes> votes() const;
  [[nodiscard]] redlock::metrics metrics() const;

  // Calls f(redlock::metrics&) under the mutex, to update counters other than those of the nodes.
  template <class F>
  void count(F f) {
    const std::lock_guard lock(mutex_);
    f(counts_);
  }

  // The remaining functions are for the loop thread, or for use while no thread runs the loop.
  //
  // Sets the function that receives each event on the loop thread. An empty one turns events off.
  void report_to(std::function<void(event)> f) { report_to_ = std::move(f); }
  void mute_nodes() noexcept { reports_nodes_ = false; }  // Turns off only the events of nodes.
  void add_node();
  void publish(std::size_t n, node_snapshot s);
  void publish(std::size_t n, const load& l) noexcept;
  // Updates only load::pending, which is all that a write changes.
  void publish_pending(std::size_t n, std::size_t commands) noexcept {
    const std::lock_guard lock(mutex_);
    nodes_[n].work.pending = commands;
  }
  // Counts an error reply of node n by its code. `text` is the server's message.
  void count_error(std::size_t n, std::string_view text);
  [[nodiscard]] bool reports() const noexcept { return report_to_ != nullptr; }
  // REQUIRES: reports().
  void report(event e);

 private:
  struct node_record {
    node_snapshot last;
    load work;
    std::map<std::string, std::uint64_t> errors;  // The number of error replies, by error code.
    node_changes changes;                         // Used only on the loop thread.
  };
  [[nodiscard]] static node_status status_of(const node_record& e, core::time_point now);
  // In the order of the node list. REQUIRES: mutex_ is held while the result is used.
  [[nodiscard]] std::vector<const node_record*> listed_nodes() const;

  const platform::clock_source& time_;
  mutable std::mutex mutex_;
  std::vector<node_record> nodes_;
  redlock::metrics counts_;
  std::function<void(event)> report_to_;
  bool reports_nodes_ = true;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_STATUS_CACHE_H
