// connector: keeps a connection to one server open. It resolves the name, tries each address, and
// reconnects after a pause. Its listener speaks the protocol, and decides when the connection has
// failed.
//
//      start()          address known
//   idle ────► resolving ──────────► connecting ────────► connected
//                  ▲                     │ failed             │ broken, too slow, or back_off()
//                  └─ pause over ─ backing_off ◄──────────────┘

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

// reconnect_backoff: computes the pause before the next attempt to connect. The pause doubles with
// each failure. Half of it is random, so that clients that lost a server together do not all return
// together.
class reconnect_backoff {
 public:
  // Counts a failure, and returns a pause of 5 ms to 1 s.
  [[nodiscard]] nanoseconds next(std::uint64_t random) noexcept {
    constexpr nanoseconds shortest = std::chrono::milliseconds{10};
    constexpr nanoseconds longest = std::chrono::milliseconds{1000};
    const nanoseconds most = std::min(longest, shortest * (1 << std::min(failures_++, 7U)));
    return core::between(most / 2, most, random);
  }

  // The number of failures in a row.
  [[nodiscard]] std::uint32_t failures() const noexcept { return failures_; }
  void reset() noexcept { failures_ = 0; }

 private:
  std::uint32_t failures_ = 0;
};

// Thread safety: the loop thread. A connector must live until the loop is closed.
class connector final : private timer, private connection::listener {
 public:
  class listener {
   public:
    virtual void on_connecting() noexcept = 0;
    // The listener must finish its handshake within the rest of connect_timeout, or call
    // set_deadline().
    virtual void on_connected(core::time_point now) noexcept = 0;
    virtual void on_reply(const redisReply& reply, core::time_point now) noexcept = 0;
    virtual void on_event_end() noexcept = 0;
    // The listener must call back_off() or stop().
    virtual void on_failed(protocol::connect_error why, core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  connector(loop_context& loop, const settings& config, listener& l)
      : loop_(loop), settings_(config), listener_(l) {}

  // Starts to connect. The listener may be called before this returns. REQUIRES: the connector is
  // idle.
  void start(platform::route_request to, core::time_point now) noexcept;
  // Both close the connection. back_off() reconnects after a pause, and stop() does not.
  void back_off(core::time_point now) noexcept;
  void stop() noexcept;
  // Sets the names for TLS, from the next lookup on.
  void set_server_names(std::vector<std::string> names) noexcept {
    target_.server_names = std::move(names);
  }
  // Tries the host name's next address. Returns false if there is none.
  //
  // If none of the remaining addresses answers, the listener's on_failed() is called, possibly
  // before this function returns. on_failed() receives the error from an earlier address that
  // answered with one, or else `why`.
  [[nodiscard]] bool try_elsewhere(const protocol::connect_error& why,
                                   core::time_point now) noexcept;
  // Resolves the name again, and leaves the connection open. Calls `then` if the lookup succeeds
  // and the same connection is still open.
  void look_up_again(std::function<void(const platform::route&, core::time_point)> then);

  // Makes the connection fail at this time, unless the deadline is changed first. REQUIRES: it is
  // connected.
  void set_deadline(core::time_point at) noexcept { loop_.set_timeout(*this, at); }

  [[nodiscard]] client::connection& connection() noexcept { return connection_; }
  [[nodiscard]] reconnect_backoff& backoff() noexcept { return backoff_; }
  [[nodiscard]] bool is_trying() const noexcept {
    return state_ != state::idle && state_ != state::backing_off;
  }
  [[nodiscard]] bool is_connected() const noexcept { return state_ == state::connected; }
  [[nodiscard]] const platform::route_request& target() const noexcept { return target_; }
  // Returns the IP address that is connected; empty if no name was resolved. REQUIRES:
  // is_connected().
  [[nodiscard]] std::string host() const {
    return route_.hosts.size() == route_.addresses.size() ? route_.hosts[next_address_ - 1] : "";
  }
  // Returns all IP addresses of the host name; empty if no name was resolved. REQUIRES:
  // is_connected().
  [[nodiscard]] const std::vector<std::string>& hosts() const noexcept { return route_.hosts; }
  // REQUIRES: is_connected().
  [[nodiscard]] const credentials& login() const noexcept { return route_.who; }
  // REQUIRES: is_connected().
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

  // Overrides of connection::listener.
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
  // Counts the calls of start(), to recognise a lookup for an earlier target.
  std::uint64_t starts_ = 0;
  state state_ = state::idle;
  // Counts the connections, to recognise a lookup for an earlier one.
  std::uint64_t connections_ = 0;
  bool is_resolving_ = false;
  bool is_looking_up_again_ = false;
  bool has_reply_ = false;        // True once the server has replied on this connection.
  platform::route route_;         // The result of the last lookup.
  std::size_t next_address_ = 0;  // The index in route_ of the address to try next.
  // The error from the first address in route_ at which a server answered.
  std::optional<protocol::connect_error> first_error_;
  core::time_point deadline_{};  // When connecting and the handshake must be over.
  reconnect_backoff backoff_;
  client::connection connection_{loop_.event_loop(), *this};
};

// name_check: finds out whether the host name of an open connection now leads to another server
// that is running.
//
// The check tries the new address first, so that a working connection is never given up for a dead
// address. Giving it up would also block the old server. That server would stay registered to this
// entry of the node list, so no other entry could use it (D1).
//
// Thread safety: the loop thread. The object must live until the loop is closed.
class name_check final : private connection::listener {
 public:
  name_check(loop_context& loop, connector& of, std::function<void(core::time_point)> on_moved)
      : connector_(of), on_moved_(std::move(on_moved)), trial_(loop.event_loop(), *this) {}

  // Resolves the host name again. If the result no longer includes the connected address, this
  // opens a trial connection to one of the new addresses. Successive calls try those addresses in
  // turn.
  void start() {
    connector_.look_up_again([this](const platform::route& found, core::time_point /*now*/) {
      stop();
      if (found.hosts.empty() || std::ranges::count(found.hosts, connector_.host()) > 0) return;
      static_cast<void>(trial_.open(found.addresses[trials_++ % found.addresses.size()]));
    });
  }
  // Call this when the checked connection ends.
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
  connection trial_;  // The trial connection to the new address.
  std::size_t trials_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTOR_H
