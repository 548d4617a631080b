// name_check: finds out whether the name of an open connection leads to another running server now.
//
// A connection is not given up for an address that is dead. Its server would still count as the
// entry's (D1), so that no other entry could use it either.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_NAME_CHECK_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_NAME_CHECK_H

#include <algorithm>
#include <functional>

#include "client/transport/connector.h"

namespace redlock::client {

// Thread safety: the loop thread. It must live until the loop is closed.
class name_check final : private connection::user {
 public:
  name_check(scheduler& loop, connector& of, std::function<void(core::time_point)> on_moved)
      : connector_(of), on_moved_(std::move(on_moved)), trial_(loop.loop(), *this) {}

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
  void on_broken(protocol::refusal /*why*/, core::time_point /*now*/) noexcept override {}

  connector& connector_;
  const std::function<void(core::time_point)> on_moved_;
  connection trial_;
  std::size_t trials_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_NAME_CHECK_H
