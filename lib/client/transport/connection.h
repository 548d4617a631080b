// connection: buffers the bytes for a Redis server, and parses its replies. Knows no commands.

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
  // Each of these functions may close the connection and open another.
  class listener {
   public:
    virtual void on_connected(core::time_point now) noexcept = 0;
    virtual void on_reply(const redisReply& reply, core::time_point now) noexcept = 0;
    // Called after all replies that came at once, and when the socket takes more again.
    virtual void on_event_end(core::time_point now) noexcept = 0;
    // The connection is closed now.
    virtual void on_broken(protocol::connect_error why, core::time_point now) noexcept = 0;

   protected:
    ~listener() = default;
  };

  connection(platform::event_loop& loop, listener& l)
      : time_(loop), listener_(l), stream_(loop.make_stream(*this)) {}

  // As platform::stream::open().
  [[nodiscard]] std::string open(const std::any& address, const std::any& tls = {}) noexcept {
    return stream_->open(address, tls);
  }
  void close() noexcept;
  // The error text for a timeout while it connects.
  [[nodiscard]] const char* why_not_connected() const noexcept;

  // As protocol::reader::allow_rows(), until it is closed. REQUIRES: connected.
  void allow_rows() noexcept { reader_->allow_rows(); }

  // The next write() sends what is appended here.
  [[nodiscard]] std::string& out() noexcept { return out_; }
  // Writes as much as the socket takes; the rest follows by itself. REQUIRES: connected.
  void write(core::time_point now) noexcept;
  // Frees the memory that a burst has left in the buffer. Call it when the connection is idle.
  void trim() noexcept;
  // The socket takes no more for now.
  [[nodiscard]] bool is_blocked() const noexcept { return is_blocked_; }

  // When bytes last arrived.
  [[nodiscard]] core::time_point heard_at() const noexcept { return heard_at_; }

 private:
  void on_connected(core::time_point now) noexcept override;
  void on_data(std::string_view bytes, core::time_point now) noexcept override;
  void on_writable(core::time_point now) noexcept override;
  void on_broken(platform::stream_error error, core::time_point now) noexcept override;

  const platform::clock_source& time_;
  listener& listener_;
  const std::unique_ptr<platform::stream> stream_;
  std::uint64_t number_ = 0;                  // changes when the connection is closed
  std::shared_ptr<protocol::reader> reader_;  // null while it connects
  std::string out_;                           // the stream has taken the first `taken_` bytes of it
  std::size_t taken_ = 0;
  bool is_blocked_ = false;
  core::time_point heard_at_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CONNECTION_H
