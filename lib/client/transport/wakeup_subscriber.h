// wakeup_subscriber: a second connection to one master, which receives wake-ups. It must be
// separate because, in RESP2, a subscribed connection can run no other commands. It opens when an
// acquire first waits in a queue, and uses the address that the master_link has found. Without it,
// waiters still get the lock by polling.
//
//      listen()   credentials, certificates     connected           subscribed
//   off ────► asking ────────────────► connecting ───────────► greeting ───────────► listening
//    ▲          ▲                                                  │ failed, broken, silent    │
//    │ stop()   └───────────────────────────── pause over ── backing_off ◄─────────────────────┘
//    └── also after a denial, until the master_link has connected again

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_WAKEUP_SUBSCRIBER_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_WAKEUP_SUBSCRIBER_H

#include <string>
#include <vector>

#include "client/loop_context.h"
#include "client/settings.h"
#include "client/transport/connection.h"
#include "client/transport/connector.h"
#include "protocol/replies.h"
#include "redlock/options.h"

struct redisReply;

namespace redlock::client {

// Thread safety: the loop thread. The subscriber is a part of a master_link.
class wakeup_subscriber final : public timer, private connection::listener {
 public:
  class listener {
   public:
    // is_listening() or last_error() has changed.
    virtual void on_subscription(core::time_point now) noexcept = 0;
    virtual void on_wakeup(const protocol::wakeup_message& m, core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  wakeup_subscriber(loop_context& loop, const settings& config, listener& l, bool has_slots);
  wakeup_subscriber(const wakeup_subscriber&) = delete;
  wakeup_subscriber& operator=(const wakeup_subscriber&) = delete;
  ~wakeup_subscriber();

  // Subscribes to `channels`, and first connects if there is no connection yet. The channel names
  // are given without protocol::wakeup_prefix. A cluster node needs one channel for each of its
  // voters.
  void listen(const platform::route_request& to, const std::any& address,
              std::vector<std::string> channels, core::time_point now) noexcept;
  void stop() noexcept;

  [[nodiscard]] bool is_denied() const noexcept { return is_denied_; }
  [[nodiscard]] bool is_listening() const noexcept { return state_ == state::listening; }
  // Returns why the subscriber is not listening; empty if it is, or if nothing has failed yet.
  [[nodiscard]] const std::string& last_error() const noexcept { return last_error_; }

 private:
  enum class state : std::uint8_t { off, asking, connecting, greeting, listening, backing_off };

  void connect(core::time_point now) noexcept;
  void on_connected(core::time_point now) noexcept override;
  void on_reply(const redisReply& reply, core::time_point now) noexcept override;
  void on_event_end(core::time_point /*now*/) noexcept override {}
  void open(platform::route found, core::time_point now) noexcept;
  void on_broken(protocol::connect_error why, core::time_point now) noexcept override;
  void on_message(const redisReply& reply, core::time_point now) noexcept;
  void append_subscriptions();
  void subscribe_again_soon(core::time_point now) noexcept;
  void ping(core::time_point now) noexcept;
  void back_off(std::string why, bool is_permanent, core::time_point now) noexcept;
  void on_time(core::time_point now) noexcept override;

  loop_context& loop_;
  const settings& settings_;
  listener& listener_;
  const bool has_slots_;
  state state_ = state::off;
  platform::route_request target_;
  std::any address_;
  std::vector<std::string> channels_;
  credentials who_;
  std::string file_fault_;  // Why the connection being set up uses a file's earlier content.
  std::string last_error_;
  reconnect_backoff backoff_;
  core::nanoseconds setup_time_{0};  // How long the next set-up may take (A8).
  core::time_point pinged_at_{};     // When the last PING was sent.
  bool is_denied_ = false;           // True if the server denied the last attempt to subscribe.
  bool lacks_channel_ = false;       // True if a cluster node has refused or ended a subscription.
  bool asks_ = false;  // True while another thread is fetching the credentials and certificates.
  std::uint8_t greeted_ = 0;  // The number of replies to the commands of on_connected() so far.
  connection connection_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_WAKEUP_SUBSCRIBER_H
