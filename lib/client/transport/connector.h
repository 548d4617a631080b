// connector: keeps a connection to one address open. It looks the address up, connects, and tries
// again after a pause. Its handler speaks the protocol, and decides when the connection has failed.
//
//      start()          address known
//   idle ────► resolving ──────────► connecting ────────► connected
//                  ▲                     │ failed             │ broken, too slow, or rest()
//                  └── pause over ── resting ◄────────────────┘

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H

#include "client/scheduler.h"
#include "client/settings.h"
#include "client/transport/connection.h"
#include "client/transport/reconnect_backoff.h"

namespace redlock::client {

// Thread safety: the loop thread. It must live until the loop is closed.
class connector final : private timer, private connection::user {
 public:
  class handler {
   public:
    virtual void on_connecting() noexcept = 0;
    // The deadline is set to the rest of connect_timeout.
    virtual void on_connected(core::time_point now) noexcept = 0;
    virtual void on_reply(const redisReply& reply, core::time_point now) noexcept = 0;
    virtual void on_event_end() noexcept = 0;
    // Must call rest() or stop().
    virtual void on_failed(protocol::refusal why, core::time_point now) noexcept = 0;

   protected:
    ~handler() = default;
  };

  connector(scheduler& loop, const settings& config, handler& h)
      : scheduler_(loop), settings_(config), handler_(h) {}

  // The handler may be called before this returns. REQUIRES: idle.
  void start(platform::route_request to, core::time_point now) noexcept;
  // These two close the connection.
  void rest(core::time_point now) noexcept;
  void stop() noexcept;
  // Applies from the next lookup on.
  void set_server_names(std::vector<std::string> names) noexcept {
    target_.server_names = std::move(names);
  }
  // Gives up this server for the name's next address, if there is one. The handler gets `why` if
  // none of those answers. It may be called before this returns.
  [[nodiscard]] bool try_elsewhere(const protocol::refusal& why, core::time_point now) noexcept;
  // Looks the name up beside the open connection. Calls `then` if that succeeds, and the connection
  // is still open.
  void look_up_again(std::function<void(const platform::route&, core::time_point)> then);

  // The connection fails at this time, unless the deadline is changed. REQUIRES: connected.
  void set_deadline(core::time_point at) noexcept { scheduler_.set_timeout(*this, at); }

  [[nodiscard]] connection& link() noexcept { return connection_; }
  [[nodiscard]] reconnect_backoff& backoff() noexcept { return backoff_; }
  [[nodiscard]] bool is_trying() const noexcept {
    return state_ != state::idle && state_ != state::resting;
  }
  [[nodiscard]] bool is_connected() const noexcept { return state_ == state::connected; }
  [[nodiscard]] const platform::route_request& target() const noexcept { return target_; }
  // REQUIRES for these four: connected. The hosts are empty if no name was looked up.
  [[nodiscard]] std::string host() const {
    return route_.hosts.size() == route_.addresses.size() ? route_.hosts[next_address_ - 1] : "";
  }
  [[nodiscard]] const std::vector<std::string>& hosts() const noexcept { return route_.hosts; }
  [[nodiscard]] const credentials& login() const noexcept { return route_.who; }
  [[nodiscard]] const std::any& address() const noexcept {
    return route_.addresses[next_address_ - 1];
  }

 private:
  enum class state : std::uint8_t { idle, resolving, connecting, connected, resting };

  void connect(core::time_point now) noexcept;
  void on_route(platform::route found, core::time_point now) noexcept;
  void try_next_address(core::time_point now) noexcept;
  void on_no_address_left(protocol::refusal why, core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;

  // connection::user
  void on_connected(core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override {
    has_reply_ = true;
    handler_.on_reply(reply, now);
  }
  void on_event_end(core::time_point /*now*/) noexcept override { handler_.on_event_end(); }
  void on_broken(protocol::refusal why, core::time_point now) noexcept override;

  scheduler& scheduler_;
  const settings& settings_;
  handler& handler_;
  platform::route_request target_;
  std::uint64_t starts_ = 0;
  state state_ = state::idle;
  std::uint64_t connections_ = 0;
  bool is_resolving_ = false;
  bool is_looking_up_again_ = false;
  bool has_reply_ = false;  // on this connection
  platform::route route_;
  std::size_t next_address_ = 0;
  std::optional<protocol::refusal> refusal_;  // of the first server of route_ that answered
  core::time_point deadline_{};               // of connecting and the handshake
  reconnect_backoff backoff_;
  connection connection_{scheduler_.loop(), *this};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H
