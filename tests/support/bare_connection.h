// bare_connection: a client that exchanges raw RESP with one server, without the library.
//
// Everything is inline, because the benchmarks need it optimised and the fixtures are not.

#ifndef REDLOCK_SUPPORT_BARE_CONNECTION_H
#define REDLOCK_SUPPORT_BARE_CONNECTION_H

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <system_error>

#include "eventually.h"
#include "sockets.h"

namespace redlock::live {

[[nodiscard]] inline std::string array_header(std::size_t count) {
  return "*" + std::to_string(count) + "\r\n";
}

[[nodiscard]] inline std::string bulk_strings(std::initializer_list<std::string_view> words) {
  std::string out;
  for (const std::string_view w : words) {
    out.append("$").append(std::to_string(w.size())).append("\r\n").append(w).append("\r\n");
  }
  return out;
}

[[nodiscard]] inline std::string resp_command(std::initializer_list<std::string_view> words) {
  return array_header(words.size()) + bulk_strings(words);
}

// Connects to 127.0.0.1. Members throw std::system_error: ETIMEDOUT if one wait exceeds `limit`,
// EPIPE at the end of the stream, or the socket's error. Thread safety: one thread at a time.
class bare_connection {
 public:
  explicit bare_connection(std::uint16_t port, std::chrono::milliseconds limit = patience)
      : socket_(connect_to(port)), limit_(limit) {
    if (!socket_ || (await(POLLOUT) & POLLERR) != 0) fail(ECONNREFUSED);
  }
  // Uses the port at the end of a node's name or URI.
  explicit bare_connection(const std::string& address, std::chrono::milliseconds limit = patience)
      : bare_connection(
            static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))), limit) {}

  // For a caller with its own poll loop. read_some() requires that the socket is readable.
  [[nodiscard]] int fd() const noexcept { return socket_.get(); }
  std::size_t write_some(std::string_view bytes) {
    const ssize_t sent = ::send(fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) fail(errno);
    return sent < 0 ? 0 : static_cast<std::size_t>(sent);
  }
  std::string_view read_some(std::span<char> buffer) {
    const ssize_t got = ::recv(fd(), buffer.data(), buffer.size(), 0);
    if (got <= 0) fail(got == 0 ? EPIPE : errno);
    return {buffer.data(), static_cast<std::size_t>(got)};
  }

  void write(std::string_view bytes) {
    while (!(bytes = bytes.substr(write_some(bytes))).empty()) await(POLLOUT);
  }
  // Consumes the input through `end`, and returns it without `end`.
  std::string read_until(std::string_view end = "\r\n") {
    std::string text;
    for (char byte = 0; !text.ends_with(end); text += read_some({&byte, 1})) await(POLLIN);
    return text.substr(0, text.size() - end.size());
  }
  // Returns the first line of the reply, such as "+PONG".
  std::string ask(std::initializer_list<std::string_view> words) {
    write(resp_command(words));
    return read_until();
  }

 private:
  [[noreturn]] static void fail(int code) {
    throw std::system_error(code, std::generic_category(), "bare connection");
  }
  short await(short event) {
    pollfd p{.fd = fd(), .events = event, .revents = 0};
    while (::poll(&p, 1, static_cast<int>(limit_.count())) < 0) {
      if (errno != EINTR) fail(errno);
    }
    if (p.revents == 0) fail(ETIMEDOUT);
    return p.revents;
  }

  descriptor socket_;
  std::chrono::milliseconds limit_;
};

// Returns the code of the std::system_error that `action` throws, or 0.
template <class F>
[[nodiscard]] int errno_of(F action) {
  try {
    action();
  } catch (const std::system_error& e) {
    return e.code().value();
  }
  return 0;
}

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_BARE_CONNECTION_H
