// connection: buffers the bytes that go to one Redis server, and parses its replies. It knows
// nothing about the commands.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTION_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTION_H

#include <any>
#include <cstdint>
#include <memory>
#include <string>

#include "core/safety/messages.h"
#include "platform/event_loop.h"
#include "protocol/identity.h"
#include "protocol/reader.h"

namespace redlock::client {

// Thread safety: the loop thread.
class connection final : private platform::stream::handler {
 public:
  // Each of these functions may close the connection, and open another.
  class listener {
   public:
    virtual void on_connected(core::time_point now) noexcept = 0;
    virtual void on_reply(const redisReply& reply, core::time_point now) noexcept = 0;
    // Called after all replies from one read, and when a full socket accepts data again.
    virtual void on_event_end(core::time_point now) noexcept = 0;
    // The connection has failed, and is already closed.
    virtual void on_broken(protocol::connect_error why, core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  connection(platform::event_loop& loop, listener& l)
      : time_(loop), listener_(l), stream_(loop.make_stream(*this)) {}

  // Starts to connect, as platform::stream::open() does.
  [[nodiscard]] std::string open(const std::any& address, const std::any& tls = {}) noexcept {
    return stream_->open(address, tls);
  }
  void close() noexcept;
  // Returns the error text for a timeout while connecting.
  [[nodiscard]] protocol::connect_error why_not_connected() const;

  // Accepts nested arrays in replies until the connection is closed. REQUIRES: it is connected.
  void allow_rows() noexcept { reader_->allow_rows(); }

  // The next write() sends whatever is appended to this buffer.
  [[nodiscard]] std::string& out() noexcept { return out_; }
  // Writes as much as the socket takes, and the rest as soon as it can. REQUIRES: the connection is
  // established.
  void write(core::time_point now) noexcept;
  // Frees the memory that a burst has left in the buffer. Call it when the connection is idle.
  void trim() noexcept;
  // True while the socket accepts no more data.
  [[nodiscard]] bool is_blocked() const noexcept { return is_blocked_; }

  // When bytes last arrived from the server.
  [[nodiscard]] core::time_point heard_at() const noexcept { return heard_at_; }
  // Returns when a blocked write was last continued.
  [[nodiscard]] core::time_point resumed_at() const noexcept { return resumed_at_; }

 private:
  void on_connected(core::time_point now) noexcept override;
  void on_data(std::string_view bytes, core::time_point now) noexcept override;
  void on_writable(core::time_point now) noexcept override;
  void on_broken(platform::stream_error error, core::time_point now) noexcept override;
  // Ends a connection on which `bytes` are no reply.
  void on_garbled(std::string error, std::string_view bytes, core::time_point now) noexcept;

  const platform::clock_source& time_;
  listener& listener_;
  const std::unique_ptr<platform::stream> stream_;
  // Incremented by each close(). Comparing it before and after a callback shows whether the
  // callback has closed the connection.
  std::uint64_t number_ = 0;
  std::shared_ptr<protocol::reader> reader_;  // Null until the connection is established.
  std::string out_;                           // The bytes to send.
  std::size_t taken_ = 0;                     // How many of them the socket has already taken.
  bool is_blocked_ = false;
  core::time_point heard_at_{};
  core::time_point resumed_at_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTION_H
