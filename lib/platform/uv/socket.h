// A non-blocking stream socket, and the addresses it connects to. Knows nothing of Redis.

#ifndef REDLOCK_LIB_PLATFORM_UV_SOCKET_H
#define REDLOCK_LIB_PLATFORM_UV_SOCKET_H

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redlock::platform::uv {

struct socket_address {
  sockaddr_storage storage{};
  socklen_t length = 0;
};

// Appends what getaddrinfo() finds with these ai_flags, and returns its error. May block.
int find_addresses(const std::string& host, std::uint16_t port, int flags,
                   std::vector<socket_address>& into);

// Accepts only numeric IP addresses: never asks a name server, never blocks. Empty if `host` is
// none.
[[nodiscard]] std::vector<socket_address> numeric_addresses(const std::string& host,
                                                            std::uint16_t port);

// Empty if the path is too long for a unix socket.
[[nodiscard]] std::vector<socket_address> unix_addresses(std::string_view path);

// One connection. Errors are errno values; 0 is none. Move-only; closes itself.
class stream_socket {
 public:
  stream_socket() = default;
  stream_socket(stream_socket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~stream_socket();

  // Starts to connect. When the socket becomes writable, connect_error() says how that ended.
  [[nodiscard]] int connect(const socket_address& to) noexcept;
  [[nodiscard]] int connect_error() const noexcept;

  // Return the number of bytes; 0 received means that the peer has closed. Negative: -errno, with
  // -EAGAIN for "not now". Never raise SIGPIPE.
  [[nodiscard]] std::ptrdiff_t send(std::string_view bytes) noexcept;
  [[nodiscard]] std::ptrdiff_t receive(std::span<char> into) noexcept;

  [[nodiscard]] int fd() const noexcept { return fd_; }
  void close() noexcept;

 private:
  int fd_ = -1;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_SOCKET_H
