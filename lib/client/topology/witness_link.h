// witness_link: polls one Sentinel or cluster node (V3). It has a connection of its own, so that no
// backlog of lock commands can delay a poll. Like a master_link, it keeps a connection until
// another one works (D5).

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_LINK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_LINK_H

#include <deque>
#include <optional>

#include "client/transport/connector.h"
#include "protocol/witnesses.h"

namespace redlock::client {

class witness_group;

// Whether a Sentinel's reply counts (V10). Only the reply of a `member` counts. A `duplicate` has
// replied at a discovered address, but is already polled at an address from the URI. An `unknown`
// Sentinel is not a peer of any listed Sentinel.
enum class membership : std::uint8_t { member, duplicate, unknown };

// Thread safety: the loop thread. The object must live until the loop is closed.
class witness_link : private connector::listener, private timer {
 public:
  struct services {
    loop_context& loop;
    const settings& config;
    std::size_t entry;
    witness_group& group;
  };

  virtual ~witness_link() = default;

  // Connects and polls once. From then on, the link reconnects by itself. `name` is the witness's
  // announced host name, if `at` does not contain it. REQUIRES: the link is unused.
  void start(const server_address& at, const std::string& name, core::time_point now) noexcept;
  // Sets the host name for TLS, which may be announced later than the address.
  void rename(const std::string& name);
  virtual void stop() noexcept;
  // Sends a poll, unless there is no connection or a reply is still due.
  void poll(core::time_point now) noexcept;

  // Makes awaits_first_reply() true again, until a poll sent after `now` is answered. Does nothing
  // for a witness that has failed.
  void refresh(core::time_point now) noexcept;

  // Resolves the host name again and replaces the connection, since the name may lead to another
  // server by now. The connection stays if no new one can be made.
  void reconnect(core::time_point now) noexcept;

  // The witness's address. Its host is empty while the link is unused.
  [[nodiscard]] const server_address& address() const noexcept { return address_; }
  // The IP addresses that the host name resolved to. REQUIRES: the link is connected.
  [[nodiscard]] const std::vector<std::string>& hosts() const noexcept {
    return connector_.hosts();
  }
  // True if the witness has neither replied nor failed since start() or refresh().
  [[nodiscard]] bool awaits_first_reply() const noexcept { return awaits_first_reply_; }
  // The witness's ID from its latest reply on this connection; 0 before the first.
  [[nodiscard]] std::uint64_t server() const noexcept { return server_; }
  // True if the connection works, but the latest attempt to replace it has failed.
  [[nodiscard]] bool refuses_connections() const noexcept { return refuses_connections_; }
  // True if the latest reply on this connection came from a Sentinel that leads a failover.
  [[nodiscard]] bool leads_failover() const noexcept { return server_ != 0 && leads_failover_; }
  // True if that reply came from a Sentinel that gets no valid reply from its master at `at`.
  [[nodiscard]] bool misses_master(const server_address& at) const noexcept {
    return server_ != 0 && unseen_master_ == at;
  }
  // When the first connection counts as overdue; `never` once it has been made or has failed.
  [[nodiscard]] core::time_point slow_at() const noexcept { return slow_at_; }
  // Why the witness has not answered the latest poll; empty if it has.
  [[nodiscard]] const std::optional<protocol::connect_error>& failure() const noexcept {
    return failure_;
  }
  // Returns the witness's name for messages, such as "Sentinel 10.0.0.1:26379".
  [[nodiscard]] std::string name() const { return kind_ + ' ' + address_.name(); }

 protected:
  // `kind` is what messages call such a server, for example "Sentinel".
  witness_link(const services& with, std::string kind)
      : loop_(with.loop),
        settings_(with.config),
        entry_(with.entry),
        kind_(std::move(kind)),
        group_(with.group),
        connector_(with.loop, with.config, *this) {}

  [[nodiscard]] const endpoint& listed() const noexcept { return settings_.nodes[entry_]; }
  [[nodiscard]] loop_context& loop() const noexcept { return loop_; }
  [[nodiscard]] const settings& config() const noexcept { return settings_; }
  // True if this link has ever had a reply, at any address.
  [[nodiscard]] bool has_replied() const noexcept { return has_replied_; }
  // When the poll that is being answered was sent.
  [[nodiscard]] core::time_point polled_at() const noexcept { return polls_.front(); }
  // The subclass ends each poll by calling one of these two.
  void on_report(protocol::topology_report report, core::time_point now) noexcept;
  void on_bad_reply(const std::string& command, const redisReply& reply,
                    core::time_point now) noexcept {
    fail(explain(command, reply), now);
  }

 private:
  // Which reply is expected next. `none`: there is no connection. `idle`: no reply is due.
  enum class step : std::uint8_t { none, login, name, poll, idle };

  // Appends the commands of one poll. `is_first` is true for the first poll on a connection.
  virtual void append_poll(connection& to, bool is_first) = 0;
  virtual void on_poll_reply(const redisReply& reply, core::time_point now) noexcept = 0;
  virtual void explain_denied_login(protocol::connect_error& /*why*/) const {}
  // True if the link may use any IP address of its host name, even though each address may lead to
  // a different witness.
  [[nodiscard]] virtual bool may_change_witness() const noexcept { return false; }
  // True if a poll may be sent while earlier polls are unanswered. This requires that a poll is a
  // single command.
  [[nodiscard]] virtual bool may_overlap_polls() const noexcept { return false; }

  void poll_again(core::time_point now) noexcept;
  void forget_polls() noexcept;
  void send_first_poll(core::time_point now) noexcept;
  void send_poll(connection& to, step first_reply, core::time_point now) noexcept;
  void on_trial_reply(const redisReply& reply, core::time_point now) noexcept;
  void on_replacement_failed(const protocol::connect_error& why, core::time_point now) noexcept;
  void fail(protocol::connect_error why, core::time_point now) noexcept;
  void report_failure(protocol::connect_error why, core::time_point now) noexcept;
  [[nodiscard]] bool is_hung() const noexcept { return failure_ && connector_.has_connection(); }
  // Fires when a poll has gone unanswered for hung_timeout.
  void on_time(core::time_point now) noexcept override;
  void on_login(const redisReply& reply, core::time_point now) noexcept;
  [[nodiscard]] protocol::connect_error explain(const std::string& command,
                                                const redisReply& error) const;

  // Overrides of connector::listener.
  void on_connecting() noexcept override {}
  void on_connected(core::time_point now) noexcept override;
  void on_setup_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_setup_failed(protocol::connect_error why, core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_event_end() noexcept override {}
  void on_broken(protocol::connect_error why, core::time_point now) noexcept override;

  loop_context& loop_;
  const settings& settings_;
  const std::size_t entry_;
  const std::string kind_;
  witness_group& group_;
  connector connector_;
  server_address address_;
  std::string name_;
  step expects_ = step::none;
  bool awaits_first_reply_ = false;
  bool has_replied_ = false;
  bool leads_failover_ = false;
  std::optional<server_address> unseen_master_;
  bool refuses_connections_ = false;
  std::uint64_t server_ = 0;
  core::time_point slow_at_ = core::never;
  std::deque<core::time_point> polls_;  // When each unanswered poll was sent, oldest first.
  member_timer<witness_link, &witness_link::poll_again> overlap_timer_{*this};
  core::time_point refreshed_at_{};
  std::optional<protocol::connect_error> failure_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_LINK_H
