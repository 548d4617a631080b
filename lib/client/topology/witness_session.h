// witness_session: polls one Sentinel or cluster node (V3). It has a connection of its own, so that
// no backlog of lock commands can delay a poll.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_SESSION_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_SESSION_H

#include <optional>
#include <span>

#include "client/transport/connector.h"
#include "protocol/witnesses.h"

namespace redlock::client {

// Thread safety: the loop thread. It must live until the loop is closed.
class witness_session final : private connector::handler {
 public:
  class listener {
   public:
    // Returns false if the Sentinel is not a member of the group (V10).
    virtual bool on_report(const witness_session& from, protocol::topology_report report,
                           core::time_point now) noexcept = 0;
    virtual void on_witness_failed(core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  // `slots`: those of a cluster's votes. They must outlive the session.
  witness_session(scheduler& loop, const settings& config, std::size_t entry,
                  std::span<const core::hash_slot> slots, listener& l)
      : settings_(config),
        entry_(entry),
        slots_(slots),
        listener_(l),
        connector_(loop, config, *this) {}

  // It connects, polls once, and reconnects by itself. REQUIRES: it is unused.
  void start(const server_address& at, core::time_point now) noexcept;
  void stop() noexcept;
  // Does nothing without a connection, or while a reply is due.
  void poll(core::time_point now) noexcept;

  // Only the reply to a poll from now on ends is_fresh(). Does nothing without a connection.
  void refresh(core::time_point now) noexcept;

  // The host is empty while the session is unused.
  [[nodiscard]] const server_address& address() const noexcept { return address_; }
  // What its name resolved to. REQUIRES: it is connected.
  [[nodiscard]] const std::vector<std::string>& hosts() const noexcept {
    return connector_.hosts();
  }
  // It has neither replied nor failed since start() or refresh().
  [[nodiscard]] bool is_fresh() const noexcept { return is_fresh_; }
  // Why it has not answered the latest poll; empty if it has.
  [[nodiscard]] const std::optional<protocol::refusal>& failure() const noexcept {
    return failure_;
  }

 private:
  // The next reply.
  enum class step : std::uint8_t { none, login, name, id, peers, report, idle };

  [[nodiscard]] const endpoint& listed() const noexcept { return settings_.nodes[entry_]; }
  [[nodiscard]] bool is_sentinel() const noexcept {
    return listed().topology == topology::sentinel;
  }
  [[nodiscard]] step first_step_of_poll() const noexcept {
    return asks_for_peers_ ? step::peers : step::report;
  }
  void append_poll(core::time_point now);
  void on_login(const redisReply& reply, core::time_point now) noexcept;
  void on_peers(const redisReply& reply, core::time_point now) noexcept;
  void on_report(const redisReply& reply, core::time_point now) noexcept;
  [[nodiscard]] protocol::refusal explain(const redisReply& error) const;

  // connector::handler
  void on_connecting() noexcept override {}
  void on_connected(core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_event_end() noexcept override {}
  void on_failed(protocol::refusal why, core::time_point now) noexcept override;

  const settings& settings_;
  const std::size_t entry_;
  const std::span<const core::hash_slot> slots_;
  listener& listener_;
  connector connector_;
  server_address address_;
  step expects_ = step::none;
  bool is_fresh_ = false;
  bool asks_for_peers_ = false;                                // on this connection
  std::optional<std::vector<protocol::sentinel_peer>> peers_;  // of the current poll
  std::uint64_t sentinel_id_ = 0;
  core::time_point polled_at_{};
  core::time_point refreshed_at_{};
  std::optional<protocol::refusal> failure_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_SESSION_H
