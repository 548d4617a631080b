// stamp_checker: does the I/O for the core::stamp_guard of each voter on one server (D10). It reads
// the stamps behind the votes of each write, ahead of the vote_checker's TIME, and renews outdated
// ones.
//
// A *review* is a check that also reads the server's eviction policy and its count of evicted keys.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_STAMP_CHECKER_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_STAMP_CHECKER_H

#include <bitset>
#include <span>
#include <string>
#include <vector>

#include "client/topology/node_queries.h"
#include "client/topology/voter_names.h"
#include "core/safety/stamp_guard.h"

namespace redlock::client {

// Thread safety: the loop thread.
class stamp_checker final : private query {
 public:
  // `names` has one element for each voter, and is empty for a standalone node. `last_process` is
  // shared with the handshake's protocol::stamp_setup.
  stamp_checker(command_pipeline& pipeline, query_listener& l, protocol::server_info& server,
                const core::guard_config& config, int database, std::span<const voter_names> names,
                std::optional<std::uint64_t>& last_process);

  // False for a client with options::read_only_setup, until it has wanted a lock.
  [[nodiscard]] bool may_write() const noexcept { return may_write_; }
  // The handshake has succeeded, and the pipeline is open.
  void on_set_up();
  void on_disconnected() noexcept;
  // The link has a new address, so its guards no longer apply.
  void on_moved() noexcept;

  // Reviews the stamps of these voters.
  void review(std::span<const core::voter_id> voters);
  // Reviews the stamps that need it, so that a guard counts from the last loss. `voters` is empty
  // for a standalone node.
  void check_health(std::span<const core::voter_id> voters, core::time_point now);

  // Call this for each command that is queued. One that asks for a vote finishes the setup first,
  // if the handshake was not allowed or able to.
  void on_queued(const core::command& c) {
    if (!may_vote_ && c.what < core::verb::release) prepare();
  }
  void on_script_write(const request& r) {
    if (r.command.what < core::verb::release) require_check(r.voter);
  }

  // ---- Called by the vote_checker ----

  [[nodiscard]] bool is_check_due() const noexcept { return !due_.empty(); }
  // Writes the commands that are due. A TIME must follow them.
  void write_check(core::time_point now) {
    if (is_check_due()) write_due(now);
  }
  // That TIME has been answered; `sample` is empty after an error. This may end the connection.
  void end_check(const std::optional<core::clock_sample>& sample, core::time_point now) noexcept;
  // Turns a yes that preceded the last check into what its sender must get.
  void judge(core::voter_id v, const core::command& c, protocol::node_reply& yes) const noexcept {
    if (!passed_[v] && is_on()) discount(v, c, yes);
  }

  [[nodiscard]] bool is_on() const noexcept {
    return config_.restarts && server_.stamp.denial.empty();
  }
  [[nodiscard]] const core::stamp_guard& guard_of(core::voter_id v) const noexcept {
    return voters_[v].guard;
  }

 private:
  enum step : std::uint8_t { set_up, replace, memory, stats, value };
  struct voter {
    core::stamp_guard guard;
    std::string read_command = {};  // The encoded GET; empty until the first check.
    std::string text = {};          // The stamp as it was last read; empty if it is no string.
    std::optional<core::stamp> parsed = {};
    core::time_point next_write{};
    bool is_due = false;
  };

  [[nodiscard]] std::string key_of(core::voter_id v) const;
  void require_check(core::voter_id v) {
    if (is_on() && !std::exchange(voters_[v].is_due, true)) due_.push_back(v);
  }
  void write_due(core::time_point now);
  void discount(core::voter_id v, const core::command& c, protocol::node_reply& yes) const noexcept;
  void prepare();
  void continue_setup(core::time_point now);
  void take_setup();
  [[nodiscard]] bool on_read(core::voter_id v, const core::clock_sample& s);
  void on_info(const request& r, const redisReply& reply, core::time_point sent);
  void on_error(const redisReply& reply, core::time_point now);

  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;

  command_pipeline& pipeline_;
  query_listener& listener_;
  protocol::server_info& server_;
  const core::guard_config& config_;
  const int database_;
  const std::span<const voter_names> names_;
  std::vector<voter> voters_;

  bool may_write_;
  bool wants_votes_ = false;  // True if such a command was queued without a connection.
  bool may_vote_ = false;     // True if they need no prepare().
  protocol::stamp_setup setup_;
  std::string setup_commands_;     // The next round of a setup on the open connection.
  std::size_t setup_replies_ = 0;  // The replies that this round still lacks.
  bool has_failed_setup_ = false;  // True from such a setup's failure until the next check.

  std::vector<core::voter_id> due_;  // The voters whose stamps the next check reads.
  bool is_review_due_ = false;
  core::time_point reviewed_at_{};  // When the latest answered review was written.
  // What that review has shown. A health check may see a later policy, but not the count.
  bool could_evict_ = false;
  // These describe the check whose replies are arriving, or else the last one.
  std::vector<core::voter_id> read_;
  bool lacks_info_ = false;
  std::bitset<core::voters_max> judged_, passed_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_STAMP_CHECKER_H
