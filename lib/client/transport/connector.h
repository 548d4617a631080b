// connector: keeps a connection to one address open. It looks the address up, connects, and tries
// again after a pause. Its listener speaks the protocol, and decides when the connection has
// failed.
//
//      start()          address known
//   idle ────► resolving ──────────► connecting ────────► connected
//                  ▲                     │ failed             │ broken, too slow, or rest()
//                  └── pause over ── resting ◄────────────────┘

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H

#include <algorithm>
#include <cstdint>
#include <functional>

#include "client/loop_context.h"
#include "client/settings.h"
#include "client/transport/connection.h"
#include "core/waiting/backoff.h"

namespace redlock::client {

// reconnect_backoff: the pause before the next attempt to connect. It doubles with each failure,
// and half of it is random, so that clients that lost a server together do not return together.
class reconnect_backoff {
 public:
  // 5 ms to 1 s.
  [[nodiscard]] nanoseconds next(std::uint64_t random) noexcept {
    constexpr nanoseconds shortest = std::chrono::milliseconds{10};
    constexpr nanoseconds longest = std::chrono::milliseconds{1000};
    const nanoseconds most = std::min(longest, shortest * (1 << std::min(failures_++, 7U)));
    return core::between(most / 2, most, random);
  }

  [[nodiscard]] std::uint32_t failures() const noexcept { return failures_; }  // in a row
  void reset() noexcept { failures_ = 0; }

 private:
  std::uint32_t failures_ = 0;
};

// Thread safety: the loop thread. It must live until the loop is closed.
class connector final : private timer, private connection::listener {
 public:
  class listener {
   public:
    virtual void on_connecting() noexcept = 0;
    // The deadline is set to the rest of connect_timeout.
    virtual void on_connected(core::time_point now) noexcept = 0;
    virtual void on_reply(const redisReply& reply, core::time_point now) noexcept = 0;
    virtual void on_event_end() noexcept = 0;
    // Must call rest() or stop().
    virtual void on_failed(protocol::connect_error why, core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  connector(loop_context& loop, const settings& config, listener& l)
      : loop_(loop), settings_(config), listener_(l) {}

  // The listener may be called before this returns. REQUIRES: idle.
  void start(platform::route_request to, core::time_point now) noexcept;
  // These two close the connection.
  void back_off(core::time_point now) noexcept;
  void stop() noexcept;
  // Applies from the next lookup on.
  void set_server_names(std::vector<std::string> names) noexcept {
    target_.server_names = std::move(names);
  }
  // Gives up this server for the name's next address, if there is one. The listener gets `why` if
  // none of those answers. It may be called before this returns.
  [[nodiscard]] bool try_elsewhere(const protocol::connect_error& why,
                                   core::time_point now) noexcept;
  // Looks the name up beside the open connection. Calls `then` if that succeeds, and the connection
  // is still open.
  void look_up_again(std::function<void(const platform::route&, core::time_point)> then);

  // The connection fails at this time, unless the deadline is changed. REQUIRES: connected.
  void set_deadline(core::time_point at) noexcept { loop_.set_timeout(*this, at); }

  [[nodiscard]] client::connection& connection() noexcept { return connection_; }
  [[nodiscard]] reconnect_backoff& backoff() noexcept { return backoff_; }
  [[nodiscard]] bool is_trying() const noexcept {
    return state_ != state::idle && state_ != state::backing_off;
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
  enum class state : std::uint8_t { idle, resolving, connecting, connected, backing_off };

  void connect(core::time_point now) noexcept;
  void on_route(platform::route found, core::time_point now) noexcept;
  void try_next_address(core::time_point now) noexcept;
  void on_no_address_left(protocol::connect_error why, core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;

  // connection::listener
  void on_connected(core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override {
    has_reply_ = true;
    listener_.on_reply(reply, now);
  }
  void on_event_end(core::time_point /*now*/) noexcept override { listener_.on_event_end(); }
  void on_broken(protocol::connect_error why, core::time_point now) noexcept override;

  loop_context& loop_;
  const settings& settings_;
  listener& listener_;
  platform::route_request target_;
  std::uint64_t starts_ = 0;
  state state_ = state::idle;
  std::uint64_t connections_ = 0;
  bool is_resolving_ = false;
  bool is_looking_up_again_ = false;
  bool has_reply_ = false;  // on this connection
  platform::route route_;
  std::size_t next_address_ = 0;
  std::optional<protocol::connect_error>
      first_error_;              // of the first server of route_ that answered
  core::time_point deadline_{};  // of connecting and the handshake
  reconnect_backoff backoff_;
  client::connection connection_{loop_.event_loop(), *this};
};

// name_check: finds out whether the name of an open connection leads to another running server now.
//
// A connection is not given up for an address that is dead. Its server would still count as the
// entry's (D1), so that no other entry could use it either.
//
// Thread safety: the loop thread. It must live until the loop is closed.
class name_check final : private connection::listener {
 public:
  name_check(loop_context& loop, connector& of, std::function<void(core::time_point)> on_moved)
      : connector_(of), on_moved_(std::move(on_moved)), trial_(loop.event_loop(), *this) {}

  // Each call tries one of the name's addresses, in turn.
  void start() {
    connector_.look_up_again([this](const platform::route& found, core::time_point /*now*/) {
      stop();
      if (found.hosts.empty() || std::ranges::count(found.hosts, connector_.host()) > 0) return;
      static_cast<void>(trial_.open(found.addresses[trials_++ % found.addresses.size()]));
    });
  }
  // Call it when the connection ends.
  void stop() noexcept { trial_.close(); }

 private:
  void on_connected(core::time_point now) noexcept override {
    stop();
    on_moved_(now);
  }
  void on_reply(const redisReply& /*reply*/, core::time_point /*now*/) noexcept override {}
  void on_event_end(core::time_point /*now*/) noexcept override {}
  void on_broken(protocol::connect_error /*why*/, core::time_point /*now*/) noexcept override {}

  connector& connector_;
  const std::function<void(core::time_point)> on_moved_;
  connection trial_;
  std::size_t trials_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H
