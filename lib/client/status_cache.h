// status_cache: node states and metrics, written by the loop thread and read by any thread. It also
// passes events on.

#ifndef REDLOCK_LIB_CLIENT_STATUS_CACHE_H
#define REDLOCK_LIB_CLIENT_STATUS_CACHE_H

#include <functional>
#include <mutex>
#include <string_view>
#include <vector>

#include "core/safety/messages.h"
#include "platform/event_loop.h"
#include "redlock/event.h"
#include "redlock/metrics.h"

namespace redlock::client {

// What is known of a node at its last change.
struct node_snapshot {
  node_status status;
  core::time_point guarded_until{};
  std::uint64_t process = 0;  // the server's; 0: it does not say
  bool is_listed = true;      // false for a session that a cluster does not need at present
};

// What changes with every command.
struct load {
  core::nanoseconds latency{0};  // smoothed; 0: none yet
  std::size_t pending = 0;
  std::uint64_t timeouts = 0;
  histogram reply_time;
};

// The events that follow from what a node's state was, and is.
class node_changes {
 public:
  // `process`: the server process that answered last; 0: it does not say.
  [[nodiscard]] std::vector<event_kind> on_status(const node_status& s, std::uint64_t process);

 private:
  node_state state_ = node_state::connecting;  // as last told
  no_vote_reason no_vote_ = no_vote_reason::none;
  std::uint64_t process_ = 0;
  std::vector<node_warning> warnings_;
};

class status_cache {
 public:
  status_cache(const platform::clock_source& time, std::size_t nodes, std::size_t quorum);

  // Any thread.
  [[nodiscard]] std::vector<node_status> nodes() const;
  [[nodiscard]] redlock::metrics metrics() const;

  // Lets f(redlock::metrics&) count, in all but the nodes' part.
  template <class F>
  void count(F f) {
    const std::lock_guard lock(mutex_);
    f(counts_);
  }

  // Only the loop thread, or while nothing runs the loop.

  // f is called with each event, on the loop thread. Empty: there are none.
  void report_to(std::function<void(event)> f) { report_to_ = std::move(f); }
  void add_node();
  void publish(std::size_t n, node_snapshot s);
  void publish(std::size_t n, const load& l) noexcept;
  // Updates load::pending alone, which is all that a write changes.
  void publish_pending(std::size_t n, std::size_t commands) noexcept {
    const std::lock_guard lock(mutex_);
    nodes_[n].work.pending = commands;
  }
  // `text`: the server's words.
  void count_error(std::size_t n, std::string_view text);
  [[nodiscard]] bool reports() const noexcept { return report_to_ != nullptr; }
  void report(event e);  // REQUIRES: reports()

 private:
  struct node_record {
    node_snapshot last;
    load work;
    std::map<std::string, std::uint64_t> errors;
    node_changes changes;  // only on the loop thread
  };
  [[nodiscard]] static node_status status_of(const node_record& e, core::time_point now);

  const platform::clock_source& time_;
  mutable std::mutex mutex_;
  std::vector<node_record> nodes_;
  redlock::metrics counts_;
  std::function<void(event)> report_to_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_STATUS_CACHE_H
