// Each step waits for the socket in poll().

#include "platform/uv/blocking_stream.h"

#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <stdexcept>

#include "util/connect_failure.h"

namespace redlock::platform::uv {

using detail::connect_failure;
using detail::node_trouble;

void blocking_stream::connect(const route& found) {
  untried_.clear();
  untried_ = name_untried(found.hosts, connect_to_one_of(found.addresses));
  if (const auto* const secured = std::any_cast<security>(&found.tls)) shake_hands(*secured);
}

std::string blocking_stream::transfer(std::string_view& out) {
  std::array<char, std::size_t{16} * 1024> buffer;
  for (;;) {
    if (!out.empty()) {
      out.remove_prefix(checked("write failed", tls_ ? tls_->send(out) : socket_.send(out)));
    }
    // Reads before it polls, since TLS may have buffered bytes.
    const std::ptrdiff_t got = tls_ ? tls_->receive(buffer) : socket_.receive(buffer);
    if (got == 0)
      throw connect_failure(node_trouble::closed, "the server closed the connection" + untried_);
    if (got != -EAGAIN) return {buffer.data(), checked("read failed", got)};
    wait(out.empty() ? POLLIN : POLLIN | POLLOUT);
  }
}

// Returns the number of addresses that it has tried.
std::size_t blocking_stream::connect_to_one_of(const std::vector<std::any>& all) {
  tls_.reset();
  for (const std::any& one : all) {
    try {
      int error = socket_.connect(std::any_cast<const socket_address&>(one));
      if (error == 0) {
        wait(POLLOUT);
        error = socket_.connect_error();
      }
      static_cast<void>(checked("cannot connect", -error));
      return static_cast<std::size_t>(&one - all.data()) + 1;
    } catch (const std::runtime_error&) {
      if (&one == &all.back()) throw;
    }
  }
  throw std::runtime_error("no address to connect to");
}

void blocking_stream::shake_hands(const security& s) {
  certificates_ = s.with;
  tls_.emplace(s, socket_);
  for (;;) {
    switch (tls_->shake_hands()) {
      case tls_session::handshake::done:
        return;
      case tls_session::handshake::reads:
        wait(POLLIN);
        break;
      case tls_session::handshake::writes:
        wait(POLLOUT);
        break;
      case tls_session::handshake::failed:
        throw connect_failure(tls_->error().trouble(), tls_->error().message);
    }
  }
}

void blocking_stream::wait(short events) {
  pollfd socket{.fd = socket_.fd(), .events = events, .revents = 0};
  const nanoseconds left = std::max(end_ - clock::now(), nanoseconds{0});
  const auto most = std::chrono::ceil<std::chrono::milliseconds>(std::min(left, silence_max_));
  int seen = 0;
  do {
    seen = ::poll(&socket, 1, static_cast<int>(most.count()));
  } while (seen < 0 && errno == EINTR);
  if (seen <= 0)
    throw connect_failure(node_trouble::silent, "the server did not answer in time" + untried_);
}

// Returns the number of bytes transferred, or 0 if the socket is not ready. Throws on an error.
std::size_t blocking_stream::checked(const char* what, std::ptrdiff_t result) const {
  if (result >= 0) return static_cast<std::size_t>(result);
  if (result == -EAGAIN) return 0;
  if (tls_ && result == -EPROTO)
    throw connect_failure(tls_->error().trouble(), tls_->error().message);
  const bool is_closed = result == -ECONNRESET || result == -EPIPE;
  throw connect_failure(
      is_closed ? node_trouble::closed : node_trouble::unknown,
      std::string(what) + ": " + std::strerror(static_cast<int>(-result)) + untried_);
}

std::string blocking_stream::peer() const {
  sockaddr_storage remote{};
  socklen_t length = sizeof remote;
  std::array<char, NI_MAXHOST> host{};
  auto* const name = reinterpret_cast<sockaddr*>(&remote);
  if (::getpeername(socket_.fd(), name, &length) != 0 || remote.ss_family == AF_UNIX ||
      ::getnameinfo(name, length, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
    return {};
  }
  return host.data();
}

}  // namespace redlock::platform::uv
