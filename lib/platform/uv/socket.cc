#include "platform/uv/socket.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "platform/uv/standard_descriptors.h"
#include "platform/uv/system.h"
#include "platform/uv/system_calls.h"

namespace redlock::platform::uv {
namespace {

void set(int fd, int level, int name, int value) noexcept {
  // Errors are ignored, since no option is essential, and a Unix socket supports none of them.
  static_cast<void>(::setsockopt(fd, level, name, &value, sizeof value));
}

void tune(int fd) noexcept {
  set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  // Keep-alives notice within 25 seconds that an idle connection's peer has vanished. While
  // commands are pending, hung_timeout notices that sooner.
  set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  set(fd, IPPROTO_TCP, os::keep_alive_idle, 10);
  set(fd, IPPROTO_TCP, TCP_KEEPINTVL, 5);
  set(fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

}  // namespace

int find_addresses(const std::string& host, std::uint16_t port, int flags,
                   std::vector<socket_address>& into) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) return error;
  for (const addrinfo* a = found; a != nullptr; a = a->ai_next) {
    socket_address& one = into.emplace_back();
    std::memcpy(&one.storage, a->ai_addr, a->ai_addrlen);
    one.length = a->ai_addrlen;
  }
  ::freeaddrinfo(found);
  return 0;
}

std::vector<socket_address> numeric_addresses(const std::string& host, std::uint16_t port) {
  std::vector<socket_address> list;
  find_addresses(host, port, AI_NUMERICHOST, list);
  return list;
}

std::vector<socket_address> unix_addresses(std::string_view path) {
  sockaddr_un un{};
  if (path.size() >= sizeof un.sun_path) return {};
  un.sun_family = AF_UNIX;
  path.copy(un.sun_path, path.size());
  socket_address one;
  std::memcpy(&one.storage, &un, sizeof un);
  one.length = sizeof un;
  return {one};
}

stream_socket::~stream_socket() { close(); }

int stream_socket::connect(const socket_address& to) noexcept {
  close();
  reserve_standard_descriptors();
  fd_ = open_socket(to.storage.ss_family);
  if (fd_ < 0 || !os::suppress_sigpipe(fd_)) return errno;
  tune(fd_);
  const auto* name = reinterpret_cast<const sockaddr*>(&to.storage);
  if (::connect(fd_, name, to.length) == 0 || errno == EINPROGRESS) return 0;
  return errno;
}

int stream_socket::connect_error() const noexcept {
  int error = 0;
  socklen_t length = sizeof error;
  if (::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &length) != 0) return errno;
  return error;
}

std::ptrdiff_t stream_socket::send(std::string_view bytes) noexcept {
  for (;;) {
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), os::send_flags);
    if (sent >= 0) return sent;
    if (errno != EINTR) return errno == EWOULDBLOCK ? -EAGAIN : -errno;
  }
}

std::ptrdiff_t stream_socket::receive(std::span<char> into) noexcept {
  for (;;) {
    const ssize_t got = ::recv(fd_, into.data(), into.size(), 0);
    if (got >= 0) return got;
    if (errno != EINTR) return errno == EWOULDBLOCK ? -EAGAIN : -errno;
  }
}

void stream_socket::close() noexcept {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

}  // namespace redlock::platform::uv
