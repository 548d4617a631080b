// command_pipeline: writes the commands for one node, and matches its replies to them.
//
// The commands queued in one iteration leave in one write, and neighbours of one kind in one script
// call where that is safe (rules B). While the socket is full, or too many replies are outstanding,
// they stay queued and can still be withdrawn.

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
#include "client/transport/resend_list.h"
#include "client/transport/send_queue.h"
#include "client/transport/sender.h"
#include "client/transport/window.h"
#include "protocol/handshake.h"
#include "protocol/shard_probe.h"
#include "util/ring.h"

namespace redlock::client {

// Thread safety: the loop thread.
class command_pipeline final : private timer, private query {
 public:
  // The functions that get a reply may end the connection.
  class handler {
   public:
    virtual void on_script_write(request& r) noexcept = 0;         // may still change it
    virtual void on_write_end(core::time_point now) noexcept = 0;  // may append plain commands
    // Returns true if it has changed the request, so that sending it again can succeed.
    virtual bool on_script_error(request& r, const redisReply& error,
                                 core::time_point now) noexcept = 0;
    // Must pass the reply on to the sender, now or later.
    virtual void on_script_reply(const request& to, const protocol::node_reply& r,
                                 core::time_point now) noexcept = 0;
    // The server does not serve the command's hash slot at present (V8).
    virtual void on_redirected(const redisReply& error, core::time_point now) noexcept = 0;
    virtual void on_silence(core::time_point now) noexcept = 0;  // it is late or suspected
    virtual void on_load_changed() noexcept = 0;
    virtual void on_pending_changed(std::size_t commands) noexcept = 0;
    // Must end the connection.
    virtual void fail(protocol::refusal why, core::time_point now) noexcept = 0;

   protected:
    ~handler() = default;
  };

  // `has_slots`: the server takes keys of only one hash slot in a call, and may redirect it.
  command_pipeline(scheduler& loop, const settings& config, connection& to,
                   protocol::server_info& server, handler& h, bool has_slots);

  // Commands are written only between these two calls. open() follows a handshake.
  void open() noexcept;
  void close() noexcept;
  // Ends the commands that were not written as `unsent`. Their senders may queue new ones.
  void fail_queued(std::string_view why, core::time_point now) noexcept;
  // The same, and ends those that were written as `unreachable`. REQUIRES: closed.
  void fail_all(std::string_view why, core::time_point now) noexcept;

  void enqueue(const request& r) {
    queue_.push(r.rank, r, r.rank == rank::renewals ? r.from->renewal_due() : core::time_point{});
    needs_flush_ = true;
  }
  // These two are for query::write() and handler::on_write_end().
  [[nodiscard]] std::string& out() {
    calls_.finish();
    return connection_.out();
  }
  void expect_reply(const request& r, core::time_point now) noexcept { add_pending(r, false, now); }
  // Returns true, and tells the handler, if the reply sends the command to another server.
  [[nodiscard]] bool detect_redirection(const redisReply& reply, core::time_point now) noexcept;
  // Ends the connection, since its replies no longer match the commands.
  void on_unexpected_reply(core::time_point now) noexcept {
    handler_.fail({"the server's reply does not belong to the command"}, now);
  }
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
  struct sent {
    request q;
    bool joins_previous = false;  // both are items of one batch
    std::uint32_t place = 0;      // in the window
    core::time_point at{};
  };
  // A command that the node did not run, and that can be sent in another form (B3).
  struct rejected {
    request q;
    bool was_batched = false;
  };

  void on_time(core::time_point now) noexcept override;
  // query: the probe that decides whether batches are safe (B4).
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent_at,
                core::time_point now) noexcept override;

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
  static void settle(const request& q, const protocol::node_reply& r,
                     core::time_point now) noexcept;
  void add_pending(const request& r, bool joins_previous, core::time_point now) noexcept;
  void append(request& q, bool is_last, core::time_point now) noexcept;
  void stage(const request& q);
  void append_staged(core::time_point now) noexcept;
  void deliver_all(std::size_t items, const protocol::node_reply& r, core::time_point now) noexcept;
  [[nodiscard]] bool settle_if_redirected(std::size_t items, const redisReply& error,
                                          core::time_point now) noexcept;
  void time_renewals(bool are_held_back, core::time_point now) noexcept;
  void end_write(core::time_point now) noexcept;
  sent take_answered() noexcept;

  scheduler& scheduler_;
  const settings& settings_;
  connection& connection_;
  protocol::server_info& server_;
  handler& handler_;

  const bool has_slots_;
  std::vector<request> staged_;  // with slots: the requests of one write, until they are sorted

  bool is_open_ = false;
  bool needs_flush_ = false;
  send_queue<request> queue_;
  util::ring<sent> pending_;
  call_writer calls_;
  protocol::shard_probe probe_;
  resend_list<rejected> rejected_;  // nothing is written until these have been resent
  window window_;
  core::time_point held_back_at_ = core::never;  // when a flush last left renewals in the queue
  core::time_point waiting_since_{};  // when a command was last written while no answer was due
  load load_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H
