// witness_link: polls one Sentinel or cluster node (V3). It has a connection of its own, so that
// no backlog of lock commands can delay a poll.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_LINK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_LINK_H

#include <optional>

#include "client/transport/connector.h"
#include "protocol/witnesses.h"

namespace redlock::client {

class witness_group;

// Only the reply of a member reaches the directory (V10).
enum class membership : std::uint8_t { member, duplicate, unknown };

// Thread safety: the loop thread. It must live until the loop is closed.
class witness_link : private connector::listener {
 public:
  struct services {
    loop_context& loop;
    const settings& config;
    std::size_t entry;
    witness_group& group;
  };

  virtual ~witness_link() = default;

  // It connects, polls once, and reconnects by itself. `name`: as for route_to_witness().
  // REQUIRES: it is unused.
  void start(const server_address& at, const std::string& name, core::time_point now) noexcept;
  void rename(const std::string& name);  // a name may be announced later than the address
  virtual void stop() noexcept;
  // Does nothing without a connection, or while a reply is due.
  void poll(core::time_point now) noexcept;

  // Only the reply to a poll from now on ends is_fresh(). Does nothing without a connection.
  void refresh(core::time_point now) noexcept;

  // Connects anew, unless the name server fails: the address may lead to another server by now.
  void reconnect();

  // The host is empty while the session is unused.
  [[nodiscard]] const server_address& address() const noexcept { return address_; }
  // What its name resolved to. REQUIRES: it is connected.
  [[nodiscard]] const std::vector<std::string>& hosts() const noexcept {
    return connector_.hosts();
  }
  // It has neither replied nor failed since start() or refresh().
  [[nodiscard]] bool awaits_first_reply() const noexcept { return awaits_first_reply_; }
  // The ID in the latest reply on this connection; 0 before that.
  [[nodiscard]] std::uint64_t server() const noexcept { return server_; }
  // True if the latest reply on this connection is that of a Sentinel in a failover.
  [[nodiscard]] bool leads_failover() const noexcept { return server_ != 0 && leads_failover_; }
  // From when on the first connection is overdue; `never` once it has been made, or has failed.
  [[nodiscard]] core::time_point slow_at() const noexcept { return slow_at_; }
  // Why it has not answered the latest poll; empty if it has.
  [[nodiscard]] const std::optional<protocol::connect_error>& failure() const noexcept {
    return failure_;
  }

 protected:
  // `kind` names such a server in messages.
  witness_link(const services& with, std::string kind)
      : settings_(with.config),
        entry_(with.entry),
        kind_(std::move(kind)),
        group_(with.group),
        connector_(with.loop, with.config, *this) {}

  [[nodiscard]] const endpoint& listed() const noexcept { return settings_.nodes[entry_]; }
  [[nodiscard]] const settings& config() const noexcept { return settings_; }
  [[nodiscard]] bool has_replied() const noexcept { return has_replied_; }  // at any address
  [[nodiscard]] core::time_point polled_at() const noexcept { return polled_at_; }
  // One of these two ends each poll.
  void on_report(protocol::topology_report report, core::time_point now) noexcept;
  void on_bad_reply(const std::string& command, const redisReply& reply,
                    core::time_point now) noexcept {
    on_failed(explain(command, reply), now);
  }

 private:
  // The next reply.
  enum class step : std::uint8_t { none, login, name, poll, idle };

  virtual void append_poll(connection& to, bool is_first) = 0;  // on this connection
  virtual void on_poll_reply(const redisReply& reply, core::time_point now) noexcept = 0;
  virtual void explain_denied_login(protocol::connect_error& /*why*/) const {}

  void send_poll(step first_reply, core::time_point now) noexcept;
  void on_login(const redisReply& reply, core::time_point now) noexcept;
  [[nodiscard]] protocol::connect_error explain(const std::string& command,
                                                const redisReply& error) const;

  // connector::listener
  void on_connecting() noexcept override {}
  void on_connected(core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_event_end() noexcept override {}
  void on_failed(protocol::connect_error why, core::time_point now) noexcept override;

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
  std::uint64_t server_ = 0;
  core::time_point slow_at_ = core::never;
  core::time_point polled_at_{};
  core::time_point refreshed_at_{};
  std::optional<protocol::connect_error> failure_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_LINK_H
