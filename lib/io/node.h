// node: one Redis master. Connects to it, reconnects after a loss, and carries the commands for it.
//
//      start()          address known        connected            all steps answered
//   idle ────► resolving ──────► connecting ────────► setting_up ────────────────► up
//                  ▲                 │ failed             │ failed, refused        │ broken, hung,
//                  │                 ▼                    ▼                        │ out of step
//                  └── pause over ─ resting ◄──────────────────────────────────────┘
//
// Every connection goes through the same steps (AUTH, SELECT, CLIENT SETNAME, INFO, SCRIPT LOAD,
// TIME), which end with a check of who the server is (D1, D2, D3). Commands queued in one turn of
// the loop leave in one write. While the socket takes no more, or the node owes too many answers,
// they stay queued, and can still be taken back. Replies come in the order of the commands. A TIME
// follows the votes that one write asks for: they are reported once that TIME has been checked
// (D4). Nothing here decides anything about locks.

#ifndef REDLOCK_LIB_IO_NODE_H
#define REDLOCK_LIB_IO_NODE_H

#include <memory>
#include <string>
#include <vector>

#include "io/backlog.h"
#include "io/board.h"
#include "io/connection.h"
#include "io/listener.h"
#include "io/resolver.h"
#include "io/ring.h"
#include "io/schedule.h"
#include "io/sender.h"
#include "io/setup.h"
#include "redlock/options.h"
#include "redlock/status.h"

struct redisReply;

namespace redlock::io {

class driver;

// Lives on the loop thread.
class node final : public timer, private connection::user {
 public:
  node(driver& owner, core::node_id id, endpoint to);
  node(const node&) = delete;
  node& operator=(const node&) = delete;
  ~node();

  void start(core::time_point now) noexcept;

  // Closes the connection for good. Commands not yet answered are settled.
  void stop(core::time_point now) noexcept;

  // Queues a command for the end of this turn. REQUIRES: up, or fresh.
  void enqueue(sender& from, const core::command& c);
  // Queues the inspection of a key.
  void enqueue_inspect(sender& from, const core::command& c);

  // Asks for the node's clock (D4) and, if INFO is allowed, whether it is still a master and was no
  // replica meanwhile (D2, D3).
  void look() noexcept;

  // Writes as much of the queue as the window and the socket allow.
  void flush(core::time_point now) noexcept;

  [[nodiscard]] bool is_up() const noexcept { return state_ == state::up; }
  // Commands wait, or are under way.
  [[nodiscard]] bool is_busy() const noexcept { return !queue_.empty() || !pending_.empty(); }
  // The first set-up has neither succeeded nor failed yet: commands wait for its end.
  [[nodiscard]] bool is_fresh() const noexcept;

  // A node before it in the list turns out to be the same server.
  void become_duplicate_of(const node& first, core::time_point now) noexcept;

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const std::string& last_error() const noexcept { return last_error_; }
  [[nodiscard]] core::nanoseconds round_trip() const noexcept { return load_.latency; }  // smoothed
  // For a command that it did not answer within `limit`: its round trip beside that limit.
  [[nodiscard]] std::string why_timed_out(core::nanoseconds limit) const;
  // Why `durable=1` is disregarded for this server; empty if it is not.
  [[nodiscard]] const std::string& why_not_durable() const noexcept { return server_.not_durable; }
  void publish() const;
  void publish_load() noexcept;

  // Opens the connection for wake-ups.
  void listen(core::time_point now) noexcept;

 private:
  enum class state : std::uint8_t { idle, resolving, connecting, setting_up, up, resting };
  enum class request : std::uint8_t { script, clock, role, key_left, inspect };
  struct queued {
    sender* from = nullptr;  // of a script or an inspection
    core::command command;
    request kind = request::script;
    script what = script::acquire;
  };
  struct sent {
    queued q;
    io::rank rank = io::rank::urgent;
    core::time_point at{};
  };

  // Getting a connection (node_connect.cc).
  void connect(core::time_point now) noexcept;
  void look_around(inquiry what) noexcept;
  void try_next_address(core::time_point now) noexcept;
  void on_connected(core::time_point now) noexcept override;
  void on_setup_reply(const redisReply& reply, core::time_point now) noexcept;
  [[nodiscard]] bool admit(core::time_point now) noexcept;
  void come_up(core::time_point now) noexcept;

  // Losing it (node_connect.cc).
  void on_broken(refusal why, core::time_point now) noexcept override;
  [[nodiscard]] bool credentials_may_change() const noexcept;
  void fail(refusal why, core::time_point now) noexcept;
  void rest(std::string why, std::optional<redlock::answer> absence, core::time_point now) noexcept;
  void watch_silence(core::time_point now) noexcept;
  void settle_all(core::time_point now) noexcept;
  void settle_queued(core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;

  // Using it (node.cc).
  void on_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_event_end(core::time_point now) noexcept override;
  void measure(core::nanoseconds took) noexcept;
  [[nodiscard]] bool ask_differently(const redisReply& error, core::time_point now) noexcept;
  void ask_again(const sent& s, bool by_text, core::time_point now) noexcept;
  void on_look(const sent& asked, const redisReply& reply, core::time_point now) noexcept;
  void on_inspected(const sent& asked, const redisReply& reply, core::time_point now) noexcept;
  void on_role(const redisReply& reply, core::time_point now) noexcept;
  void on_clock(const redisReply& reply, core::time_point asked, core::time_point now) noexcept;
  void settle_votes(const node_reply& as, core::time_point now) noexcept;
  [[nodiscard]] static bool is_vote(const queued& q) noexcept;
  static void settle(const queued& q, const node_reply& r, core::time_point now) noexcept;
  void expect_reply(const queued& q, rank r, core::time_point now) noexcept;
  void append(const queued& q, rank r, bool by_text, core::time_point now) noexcept;
  void append_clock(core::time_point now) noexcept;
  sent take_answered() noexcept;

  driver& driver_;
  const core::node_id id_;
  const endpoint endpoint_;
  const std::string name_;

  state state_ = state::idle;
  std::string last_error_;
  listener listener_;

  redlock::credentials who_;  // on this connection
  io::security security_;     // likewise
  std::vector<address> addresses_;
  std::size_t next_address_ = 0;
  bool looking_up_ = false;
  core::time_point deadline_{};  // of connecting and setting up
  rests rests_;
  connection connection_;
  introduced server_;
  setup setup_{server_};

  backlog<queued> queue_;
  ring<sent> pending_;
  struct vote {
    queued q;
    std::uint64_t fence = 0;
  };
  ring<vote> votes_;           // commands answered with yes, until the TIME behind them is checked
  bool clock_is_due_ = false;  // a vote was asked for since the last TIME
  window window_;
  std::int64_t key_left_ = 0;         // the first half of an inspection
  core::time_point waiting_since_{};  // when a command was last written while no answer was due

  std::uint64_t connects_ = 0;
  load load_;
};

}  // namespace redlock::io

#endif  // REDLOCK_LIB_IO_NODE_H
