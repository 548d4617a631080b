// link: one simulated TCP connection from a client to a server. It can delay, block and split
// messages, break, and deliver a command after the client has replaced the connection. This is not
// the glossary's link, which lasts across reconnects and so uses a series of these connections.

#ifndef REDLOCK_TESTS_SIM_LINK_H
#define REDLOCK_TESTS_SIM_LINK_H

#include <algorithm>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/server.h"
#include "testing/memory_loop.h"

namespace redlock::sim {

class link;

// The network between one client and one server.
struct path {
  server& to;
  ns latency = 0;  // One way, without jitter.
  account user = {};
  // Until when commands are blocked, replies are blocked, and wake-ups are lost.
  real blocked_out = 0, blocked_back = 0, deaf = 0;
  real delayed_until = 0;  // The latest arrival time of any message that a fault has delayed.
  // True with TLS, where each write is a record. A busy server then reads only one write in each
  // server::cycle.
  bool has_records = false;
  real closed_at = -1;     // When the client last closed a working connection for lock commands.
  real misled_until = -1;  // Until when the server's name has led to another server.
  real last_error = -1;    // When the server last replied with an error.
  std::vector<std::shared_ptr<link>> links = {};  // All connections so far, including closed ones.

  void sever_all() const;
  [[nodiscard]] bool has_subscriber() const;
  // Returns since when the connection for lock commands has been silent, or no_time if it owes no
  // reply.
  [[nodiscard]] real silent_since() const;
};

// A link is owned by its path, which outlives all events.
class link final : public testing::transport, private testing::memory_node::peer {
 public:
  // Starts to connect. `manager` is the index of the lock_manager among the client's managers.
  link(run_state& run, path& over, std::shared_ptr<testing::stream_port> port,
       std::size_t manager = 0);

  std::size_t send(std::string_view bytes) override;
  void close() override;

  // Closes the server's end. Unread commands are lost, and the client notices after a delay.
  void sever();
  // Drops all messages until `until`, and then breaks the connection. New connections on the path
  // still work.
  void fall_silent(real until);
  // Delays the replies of this connection alone.
  void set_lag(ns lag) noexcept { lag_ = lag; }
  // The server drops the subscription, and the client is not told.
  void unsubscribe();
  [[nodiscard]] std::size_t manager() const noexcept { return manager_; }
  [[nodiscard]] bool is_open() const noexcept { return is_open_; }
  [[nodiscard]] real ended_at() const noexcept { return ended_at_; }
  [[nodiscard]] bool is_subscribed() const noexcept { return is_subscribed_; }
  [[nodiscard]] bool carries_locks() const noexcept { return carries_locks_; }
  [[nodiscard]] real silent_since() const noexcept {
    return unanswered_ == 0 ? no_time : silent_since_;
  }
  // Returns the latest time at which this connection had been silent for at least `span`, or -1 if
  // it never was.
  [[nodiscard]] real last_silent_for(ns span) const noexcept;
  // Returns the longest time so far from sending a command to the arrival of its reply.
  [[nodiscard]] ns longest_round_trip() const noexcept { return longest_round_trip_; }
  // Returns when the reply to the handshake or to the last script upload arrives. Returns no_time
  // if the server has not run the handshake yet.
  [[nodiscard]] real set_up_at() const noexcept { return set_up_at_; }
  // True while a command of the set-up is unanswered, or only partly written.
  [[nodiscard]] bool is_setting_up() const noexcept {
    return is_open_ && has_sent_ && has_only_set_up_ && (unanswered_ != 0 || !unsent_.empty());
  }
  // Returns when the set-up had last been waiting for a reply for `span`, or -1 if it never had. A
  // client may keep a connection open after such a timeout (A8). If it has sent any other command,
  // it has not abandoned the set-up, and the result is -1 too.
  [[nodiscard]] real set_up_timed_out_at(ns span) const noexcept;

 private:
  void finish_connecting();
  void transmit(std::string commands);
  void deliver_next();
  void deliver_late(const std::string& commands);
  [[nodiscard]] std::string execute(std::string_view commands);
  void check_texts(const testing::resp_value& reply);
  void reply(std::string bytes, bool completes_answer);
  void push(std::string bytes) override;
  [[nodiscard]] ns travel_time();

  run_state& run_;
  path& path_;
  const std::shared_ptr<testing::stream_port> port_;
  const std::size_t manager_;
  std::string unsent_;  // The start of a command whose rest the client has not written yet.
  std::string piece_;   // Complete commands that will travel together with the next one.
  std::size_t probe_parts_ = 0;
  const real opened_ = run_.now();
  // The pieces that the server has not read yet. A piece is one or more whole commands that travel
  // together.
  std::deque<std::string> in_transit_;
  std::vector<std::string_view> words_;
  std::set<std::size_t> texts_;    // Hashes of the script texts sent since the last NOSCRIPT.
  std::size_t known_scripts_ = 0;  // How many scripts the client has probed the server for.
  real last_request_ = 0, last_reply_ = 0;  // When the latest command and the latest reply arrive.
  std::size_t unanswered_ = 0;  // The number of pieces whose replies have not reached the client.
  real silent_since_ = 0;
  std::deque<real> sent_at_;  // When each unanswered piece was sent.
  ns longest_round_trip_ = 0;
  // The end and length of past silences, for last_silent_for(). A silence is dropped once a later
  // one has lasted as long.
  std::vector<std::pair<real, ns>> silences_;
  real set_up_at_ = no_time;
  std::vector<real> set_up_steps_{opened_};  // When it began, and when each piece was answered.
  bool has_only_set_up_ = true;              // False once the client has sent any other command.
  real readable_at_ = 0, muted_until_ = 0;
  real ended_at_ = 0;
  ns lag_ = 0;
  bool carries_locks_ = false;
  bool is_open_ = true;
  bool has_sent_ = false;
  bool has_answered_ = false;
  bool is_subscribed_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LINK_H
