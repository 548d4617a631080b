// link: one TCP connection from a client to a server. It delays, blocks, splits and breaks, and can
// deliver a command after the client has replaced the connection.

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
  ns latency = 0;  // one way, without jitter
  account user = {};
  // The ends of the faults that last. `deaf`: wake-ups are lost.
  real blocked_out = 0, blocked_back = 0, deaf = 0;
  real delayed_until = 0;    // when the last message that a fault has delayed arrives
  bool has_records = false;  // TLS: a busy server reads only one write in each cycle
  real closed_at = -1;       // when the client last ended a working connection for lock commands
  real last_error = -1;      // when the server last replied with one
  std::vector<std::shared_ptr<link>> links = {};  // all that it has had

  void sever_all() const;
  [[nodiscard]] bool has_subscriber() const;
  // Since when the connection that carries lock commands has owed a reply and delivered nothing.
  // no_time if it owes none.
  [[nodiscard]] real silent_since() const;
};

// Owned by its path, which outlives all events.
class link final : public testing::transport, private testing::memory_node::peer {
 public:
  // Starts to connect.
  link(run_state& run, path& over, std::shared_ptr<testing::stream_port> port);

  std::size_t send(std::string_view bytes) override;
  void close() override;

  // The server's end goes away: unread commands are lost, and the client notices later.
  void sever();
  // Nothing gets through on this connection until then, when it breaks. New connections work.
  void fall_silent(real until);
  // The server drops the subscription, and the client is not told.
  void unsubscribe();
  [[nodiscard]] bool is_open() const noexcept { return is_open_; }
  [[nodiscard]] real ended_at() const noexcept { return ended_at_; }
  [[nodiscard]] bool is_subscribed() const noexcept { return is_subscribed_; }
  [[nodiscard]] bool carries_locks() const noexcept { return carries_locks_; }
  [[nodiscard]] real silent_since() const noexcept {
    return unanswered_ == 0 ? no_time : silent_since_;
  }
  [[nodiscard]] ns longest_silence() const noexcept {
    return std::max(longest_silence_, unanswered_ == 0 ? 0 : run_.now() - silent_since_);
  }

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
  std::string unsent_;  // an incomplete command
  std::string piece_;   // commands that travel with the next one
  std::size_t probe_parts_ = 0;
  const real opened_ = run_.now();
  std::deque<std::string> in_transit_;  // whole commands
  std::vector<std::string_view> words_;
  std::set<std::size_t> texts_;    // hashes of the scripts sent since the last NOSCRIPT
  std::size_t known_scripts_ = 0;  // for which the client has learned whether the server has them
  real last_request_ = 0, last_reply_ = 0;  // arrival times
  std::size_t unanswered_ = 0;              // pieces whose replies have not reached the client
  real silent_since_ = 0;
  ns longest_silence_ = 0;  // of those that have ended
  real readable_at_ = 0, muted_until_ = 0;
  real ended_at_ = 0;
  bool carries_locks_ = false;
  bool is_open_ = true;
  bool has_sent_ = false;
  bool has_answered_ = false;
  bool is_subscribed_ = false;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_LINK_H
