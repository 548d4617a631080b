// command_pipeline: writes the commands for one node, and matches its replies to them.
//
// The commands queued in one iteration leave in one write, and neighbours of one kind in one script
// call where that is safe (rules B). While the socket is full, or too many replies are outstanding,
// they stay queued and can still be withdrawn. A TIME follows the votes of each write, and the
// votes are reported only once that TIME has been checked (D4). Behind Sentinel or in a cluster,
// their markers are read before it (V5).

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "client/scheduler.h"
#include "client/settings.h"
#include "client/status_cache.h"
#include "client/transport/call_writer.h"
#include "client/transport/connection.h"
#include "client/transport/marker_reads.h"
#include "client/transport/resend_list.h"
#include "client/transport/send_queue.h"
#include "client/transport/sender.h"
#include "client/transport/window.h"
#include "protocol/handshake.h"
#include "protocol/shard_probe.h"
#include "util/ring.h"

namespace redlock::client {

// Thread safety: the loop thread.
class command_pipeline final : private timer {
 public:
  // Learns what the replies show about the node. Each function may end the connection.
  class handler {
   public:
    // A script has failed. Called before its sender is told.
    virtual void on_script_error(const core::command& c, const redisReply& error,
                                 core::time_point now) noexcept = 0;
    virtual void on_script_reply(const protocol::node_reply& r, core::time_point now) noexcept = 0;
    // Returns true if the node's clock has stepped forward. No sample: TIME failed.
    virtual bool on_clock(const std::optional<core::clock_sample>& sample,
                          core::time_point now) noexcept = 0;
    // Returns true if the votes that preceded this marker count.
    virtual bool on_marker(core::vote_id v, const std::optional<core::marker>& read,
                           const core::clock_sample& s) noexcept = 0;
    virtual void on_marker_error(core::vote_id v, const redisReply& error,
                                 core::time_point now) noexcept = 0;
    // A cluster node does not serve the command's slot at present (V8).
    virtual void on_redirected(const redisReply& error, core::time_point now) noexcept = 0;
    virtual void on_role(const redisReply& info, core::time_point now) noexcept = 0;
    // These get the replies to INFO memory and INFO stats (D10).
    virtual void on_memory(const redisReply& info, core::time_point now) noexcept = 0;
    virtual void on_stats(const redisReply& info) noexcept = 0;
    virtual void on_silence(core::time_point now) noexcept = 0;  // it is late or suspected
    virtual void on_load_changed() noexcept = 0;
    virtual void on_pending_changed(std::size_t commands) noexcept = 0;
    // Must end the connection.
    virtual void fail(protocol::refusal why, core::time_point now) noexcept = 0;

   protected:
    ~handler() = default;
  };

  // `votes`: those of its Sentinel group or cluster; empty for a standalone node.
  command_pipeline(scheduler& loop, const settings& config, connection& to,
                   protocol::server_info& server, handler& h, std::span<const vote_names> votes);

  // Commands are written only between these two calls. open() follows a handshake.
  void open() noexcept;
  void close() noexcept;
  // Ends the commands that were not written as `unsent`. Their senders may queue new ones.
  void fail_queued(std::string_view why, core::time_point now) noexcept;
  // The same, and ends those that were written as `unreachable`. REQUIRES: closed.
  void fail_all(std::string_view why, core::time_point now) noexcept;

  void enqueue(sender& from, const core::command& c, core::vote_id v);
  void enqueue_inspect(sender& from, const core::command& c, core::vote_id v);
  void enqueue_marker_read(core::vote_id v);
  void enqueue_marker_write(core::vote_id v, std::uint64_t epoch);  // and a read behind it
  // Asks for the node's clock (D4) and, if INFO is allowed, for its role (D2, D3) and eviction
  // policy (D10). Repeats a promotion record that the node has refused for now (D7).
  void enqueue_health_check() noexcept;
  void enqueue_promotion_record() noexcept;
  // The client is closing, so releases and last extensions that it kept back would never be sent.
  void on_closing() noexcept {
    window_.lift_for_closing();
    needs_flush_ = true;
  }

  // True once for each time that flush() has got new work.
  [[nodiscard]] bool take_flush_request() noexcept { return std::exchange(needs_flush_, false); }
  // Writes as much of the queue as the window and the socket allow.
  void flush(core::time_point now) noexcept;

  // From the connection.
  void on_reply(const redisReply& reply, core::time_point now) noexcept;
  void on_event_end() noexcept;

  [[nodiscard]] bool has_queued() const noexcept { return !queue_.empty(); }
  [[nodiscard]] bool is_busy() const noexcept {
    return !queue_.empty() || !pending_.empty() || !rejected_.empty();
  }
  // Whether an attempt would be written at once, and its window takes more than the attempts and
  // retries that are open (A2).
  [[nodiscard]] bool has_room(std::size_t attempts, std::size_t retries) const noexcept {
    const std::size_t ahead =
        window_.under_way() + queue_.size() - queue_.size_of(rank::background);
    return std::max(ahead, attempts) < window_.size() && !connection_.is_blocked() &&
           (retries == 0 || retries < window_.size_for_retries());
  }
  // Since when the node has owed a reply and sent nothing; `never` if it owes none.
  [[nodiscard]] core::time_point quiet_since() const noexcept {
    return pending_.empty() ? core::never : std::max(waiting_since_, connection_.heard_at());
  }
  // The silence after which the node is suspected to be away (A6).
  [[nodiscard]] core::nanoseconds suspicion_time() const noexcept {
    return std::clamp(3 * load_.latency, settings_.suspicion_min, settings_.node_timeout);
  }
  // When that is reached, unless the node answers first; `never` if it owes no reply.
  [[nodiscard]] core::time_point suspected_at() const noexcept {
    return pending_.empty() ? core::never : quiet_since() + suspicion_time();
  }
  [[nodiscard]] const load& current_load() const noexcept { return load_; }

 private:
  enum class request : std::uint8_t {
    script,
    clock,
    role,
    memory,
    stats,
    record,
    marker,
    marker_write,
    key_left,
    first_value,
    counter,
    inspect,
    shard_probe
  };
  struct queued {
    sender* from = nullptr;  // of a script or an inspection
    core::command command;   // of a marker write: `fence` is the epoch
    request kind = request::script;
    protocol::script what = protocol::script::acquire;
    core::vote_id vote = 0;
  };
  struct sent {
    queued q;
    client::rank rank = client::rank::urgent;
    bool joins_previous = false;  // both are items of one batch
    std::uint32_t place = 0;      // in the window
    core::time_point at{};
  };
  // A command that the node did not run, and that can be sent in another form (B3).
  struct rejected {
    queued q;
    bool was_batched = false;
  };

  void on_time(core::time_point now) noexcept override;
  void enqueue_eviction_check() noexcept;
  void publish_load() noexcept;
  void measure(core::nanoseconds took) noexcept;
  [[nodiscard]] std::size_t items_of_oldest_call() noexcept;
  [[nodiscard]] std::size_t script_of_oldest_call(std::size_t items) noexcept;
  void on_result(const redisReply& reply, core::time_point now) noexcept;
  void on_batch_result(std::size_t items, const redisReply& reply, core::time_point now) noexcept;
  void on_batch_error(std::size_t items, const redisReply& error, core::time_point now) noexcept;
  void deliver(const protocol::node_reply& r, core::time_point now) noexcept;
  [[nodiscard]] bool reject_call(std::size_t items, const redisReply& error) noexcept;
  void resend_rejected(core::time_point now) noexcept;
  void on_look(const sent& asked, const redisReply& reply, core::time_point now) noexcept;
  void on_inspected(const sent& asked, const redisReply& reply, core::time_point now) noexcept;
  void on_clock(const redisReply& reply, core::time_point asked, core::time_point now) noexcept;
  void settle_votes(const protocol::node_reply& as, core::time_point now) noexcept;
  [[nodiscard]] static bool is_vote(const queued& q) noexcept;
  static void settle(const queued& q, const protocol::node_reply& r, core::time_point now) noexcept;
  void expect_reply(sent s) noexcept;
  void append(const queued& q, rank r, bool is_last, core::time_point now) noexcept;
  void append_clock(const queued& q, rank r, core::time_point now) noexcept;
  void stage(const queued& q, rank r);
  void append_staged(core::time_point now) noexcept;
  void on_redirected(std::size_t items, const redisReply& error, core::time_point now) noexcept;
  void on_marker(const queued& asked, const redisReply& reply, core::time_point now) noexcept;
  void time_renewals(bool are_held_back, core::time_point now) noexcept;
  void end_write(core::time_point now) noexcept;
  sent take_answered() noexcept;

  scheduler& scheduler_;
  const settings& settings_;
  connection& connection_;
  protocol::server_info& server_;
  handler& handler_;

  marker_reads markers_;
  const bool is_in_cluster_;
  // The commands of one write to a cluster node, until they are sorted by slot.
  std::vector<std::pair<queued, rank>> staged_;

  bool is_open_ = false;
  bool needs_flush_ = false;
  std::uint32_t health_checks_ = 0;
  send_queue<queued> queue_;
  util::ring<sent> pending_;
  call_writer calls_;
  protocol::shard_probe probe_;
  resend_list<rejected> rejected_;  // nothing is written until these have been resent
  struct vote {
    queued q;
    std::uint64_t fence = 0;
  };
  util::ring<vote> votes_;     // commands answered with yes, until the TIME behind them is checked
  bool clock_is_due_ = false;  // a vote was asked for since the last TIME
  const bool holds_votes_ = settings_.guard.clocks || markers_.is_used();
  window window_;
  core::time_point held_back_at_ = core::never;  // when a flush last left renewals in the queue
  protocol::inspect_prelude inspected_;          // the replies before the last one of an inspection
  core::time_point waiting_since_{};  // when a command was last written while no answer was due
  load load_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H
