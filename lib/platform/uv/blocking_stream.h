// blocking_stream: a connection without a loop, for the diagnostics of the tool.

#ifndef REDLOCK_LIB_PLATFORM_UV_BLOCKING_STREAM_H
#define REDLOCK_LIB_PLATFORM_UV_BLOCKING_STREAM_H

#include <optional>
#include <string>
#include <string_view>

#include "platform/stream.h"
#include "platform/uv/socket.h"
#include "platform/uv/tls.h"

namespace redlock::platform::uv {

// Every failure throws std::runtime_error. Thread safety: one thread at a time.
class blocking_stream {
 public:
  // `silence_max` limits each wait for the server, and the deadline all of them together.
  explicit blocking_stream(nanoseconds silence_max) noexcept : silence_max_(silence_max) {}
  void set_deadline(time_point end) noexcept { end_ = end; }

  // Replaces any earlier connection.
  void connect(const route& found);

  // Sends from the front of `out` until bytes arrive, and returns those.
  [[nodiscard]] std::string transfer(std::string_view& out);

  // The peer's numeric IP address; empty if it has none.
  [[nodiscard]] std::string peer() const;

  [[nodiscard]] tls_dates dates() const { return tls_ ? tls_->dates() : tls_dates{}; }

 private:
  std::size_t connect_to_one_of(const std::vector<std::any>& all);
  void shake_hands(const security& s);
  void wait(short events);
  [[nodiscard]] std::size_t checked(const char* what, std::ptrdiff_t result) const;

  const nanoseconds silence_max_;
  time_point end_{};
  stream_socket socket_;
  std::string untried_;        // Names the host's other addresses, for the message of a failure.
  certificates certificates_;  // kept, so that other connections can share them
  std::optional<tls_session> tls_;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_BLOCKING_STREAM_H
