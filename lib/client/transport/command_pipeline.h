// command_pipeline: writes the commands for one node, and matches its replies to them.
//
// The commands queued in one iteration leave in one write, and neighbours of one kind in one script
// call where that is safe (rules B). While the socket is full, or too many replies are outstanding,
// they stay queued and can still be withdrawn.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "client/loop_context.h"
#include "client/settings.h"
#include "client/status_cache.h"
#include "client/transport/call_writer.h"
#include "client/transport/connection.h"
#include "client/transport/send_queue.h"
#include "client/transport/send_window.h"
#include "client/transport/sender.h"
#include "protocol/handshake.h"
#include "protocol/shard_probe.h"
#include "util/ring.h"

namespace redlock::client {

class query;

struct request {
  sender* from = nullptr;  // may be null for a query
  query* plain = nullptr;  // null for a script call
  core::command command = {};
  client::send_priority priority = client::send_priority::urgent;
  protocol::script script = protocol::script::acquire;
  std::uint8_t voter = 0;  // on a server with hash slots, only requests of one group share a batch
  std::uint8_t step = 0;   // tells the requests of one query apart
};

// Writes plain commands instead of a script call, and reads their replies itself.
class query {
 public:
  // Appends any number of commands, and calls command_pipeline::expect_reply() for each.
  virtual void write(const request& r, core::time_point now) noexcept = 0;
  virtual void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                        core::time_point now) noexcept = 0;

 protected:
  ~query() = default;
};

// resend_list: the commands that a node rejected without running them, until all later commands are
// answered. Only then is it known which of them can be resent without changing a key's order (B3).
template <class Command>
class resend_list {
 public:
  struct item {
    Command command;
    bool is_overtaken = false;  // the node has run a later command for its key
  };

  [[nodiscard]] bool empty() const noexcept { return items_.empty(); }

  // Call these two in the order of the replies.
  void on_rejected(const Command& c, std::string_view key) {
    positions_.emplace(key, items_.size());
    items_.push_back({c});
  }
  void on_executed(std::string_view key) {
    const auto [first, last] = positions_.equal_range(std::string(key));
    for (auto one = first; one != last; ++one) items_[one->second].is_overtaken = true;
    positions_.erase(first, last);
  }

  // Empties the list. The oldest command comes first.
  [[nodiscard]] std::vector<item> take() noexcept {
    decltype(positions_)().swap(positions_);  // clear() would keep the buckets
    return std::exchange(items_, {});
  }

 private:
  std::vector<item> items_;
  std::unordered_multimap<std::string, std::size_t> positions_;  // in entries_, by key
};

// Thread safety: the loop thread.
class command_pipeline final : private timer, private query {
 public:
  // The functions that get a reply may end the connection.
  class listener {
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
    virtual void fail(protocol::connect_error why, core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  // `has_slots`: the server takes keys of only one hash slot in a call, and may redirect it.
  command_pipeline(loop_context& loop, const settings& config, connection& to,
                   protocol::server_info& server, listener& l, bool has_slots);

  // Commands are written only between these two calls. open() follows a handshake.
  void open() noexcept;
  void close() noexcept;
  // Ends the commands that were not written as `unsent`. Their senders may queue new ones.
  void fail_queued(std::string_view why, core::time_point now) noexcept;
  // The same, and ends those that were written as `unreachable`. REQUIRES: closed.
  void fail_all(std::string_view why, core::time_point now) noexcept;

  void enqueue(const request& r) {
    queue_.push(r.priority, r,
                r.priority == send_priority::renewals ? r.from->renewal_due() : core::time_point{});
    needs_flush_ = true;
  }
  // These two are for query::write() and listener::on_write_end().
  [[nodiscard]] std::string& out() {
    calls_.finish();
    return connection_.out();
  }
  void expect_reply(const request& r, core::time_point now) noexcept { add_pending(r, false, now); }
  // Returns true, and tells the listener, if the reply sends the command to another server.
  [[nodiscard]] bool detect_redirection(const redisReply& reply, core::time_point now) noexcept;
  // Ends the connection, since its replies no longer match the commands.
  void on_unexpected_reply(core::time_point now) noexcept {
    listener_.fail({"the server's reply does not belong to the command"}, now);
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
        window_.under_way() + queue_.size() - queue_.size_of(send_priority::background);
    return std::max(ahead, attempts) < window_.size() && !connection_.is_blocked() &&
           (retries == 0 || retries < window_.size_for_retries());
  }
  // Since when the node has owed a reply and sent nothing; `never` if it owes none.
  [[nodiscard]] core::time_point silent_since() const noexcept {
    return pending_.empty() ? core::never : std::max(waiting_since_, connection_.heard_at());
  }
  // The silence after which the node is suspected to be away (A6).
  [[nodiscard]] core::nanoseconds suspicion_time() const noexcept {
    return std::clamp(3 * load_.latency, settings_.suspicion_min, settings_.node_timeout);
  }
  // When that is reached, unless the node answers first; `never` if it owes no reply.
  [[nodiscard]] core::time_point suspected_at() const noexcept {
    return pending_.empty() ? core::never : silent_since() + suspicion_time();
  }
  [[nodiscard]] const load& current_load() const noexcept { return load_; }

 private:
  struct sent {
    request req;
    bool joins_previous = false;  // both are items of one batch
    std::uint32_t position = 0;   // in the window
    core::time_point at{};
  };
  // A command that the node did not run, and that can be sent in another form (B3).
  struct rejected {
    request req;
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
  void on_item_reply(const redisReply& reply, core::time_point now) noexcept;
  void on_batch_reply(std::size_t items, const redisReply& reply, core::time_point now) noexcept;
  void on_batch_error(std::size_t items, const redisReply& error, core::time_point now) noexcept;
  void deliver(const protocol::node_reply& r, core::time_point now) noexcept;
  [[nodiscard]] bool reject_call(std::size_t items, const redisReply& error) noexcept;
  void resend_rejected(core::time_point now) noexcept;
  static void report_result(const request& req, const protocol::node_reply& r,
                            core::time_point now) noexcept;
  void add_pending(const request& r, bool joins_previous, core::time_point now) noexcept;
  void append(request& req, bool is_last, core::time_point now) noexcept;
  void add_unsorted(const request& req);
  void append_by_slot(core::time_point now) noexcept;
  void deliver_all(std::size_t items, const protocol::node_reply& r, core::time_point now) noexcept;
  [[nodiscard]] bool fail_if_redirected(std::size_t items, const redisReply& error,
                                        core::time_point now) noexcept;
  void note_renewal_delay(bool are_held_back, core::time_point now) noexcept;
  void end_write(core::time_point now) noexcept;
  sent take_answered() noexcept;

  loop_context& loop_;
  const settings& settings_;
  connection& connection_;
  protocol::server_info& server_;
  listener& listener_;

  const bool has_slots_;
  std::vector<request> unsorted_;  // with slots: the requests of one write, until they are sorted

  bool is_open_ = false;
  bool needs_flush_ = false;
  send_queue<request> queue_;
  util::ring<sent> pending_;
  call_writer calls_;
  protocol::shard_probe probe_;
  resend_list<rejected> rejected_;  // nothing is written until these have been resent
  send_window window_;
  core::time_point held_back_at_ = core::never;  // when a flush last left renewals in the queue
  core::time_point waiting_since_{};  // when a command was last written while no answer was due
  load load_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_COMMAND_PIPELINE_H
