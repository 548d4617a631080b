#include "sandbox/loopback.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <random>
#include <string>
#include <string_view>
#include <utility>

#include "exit_code.h"

namespace redlock::tool {
namespace {

constexpr int first_port = 10'000;  // below are those that well-known services use
constexpr int attempts_max = 1'000;
constexpr std::size_t reply_bytes_max = 16'384;
constexpr auto patience = std::chrono::milliseconds{200};

sockaddr_in address_of(std::uint16_t port) {
  sockaddr_in a{};
  a.sin_family = AF_INET;
  a.sin_port = htons(port);
  a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return a;
}

const sockaddr* generic(const sockaddr_in& a) { return reinterpret_cast<const sockaddr*>(&a); }

struct port_range {
  int first;
  int last;
};

// The larger of the two parts that the kernel's own range leaves.
port_range ports_to_try() {
  int low = 32'768;
  int high = 60'999;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> low >> high;
  const port_range below{first_port, low - 1};
  const port_range above{std::max(high + 1, first_port), 65'535};
  const port_range larger = below.last - below.first >= above.last - above.first ? below : above;
  return larger.last > larger.first ? larger : port_range{first_port, 65'535};
}

void turn_on(const descriptor& s, int level, int option) noexcept {
  const int on = 1;
  ::setsockopt(s.fd(), level, option, &on, sizeof on);
}

descriptor tcp_socket() {
  descriptor s(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!s) throw system_failure("socket");
  turn_on(s, IPPROTO_TCP, TCP_NODELAY);  // Accepted sockets inherit it.
  return s;
}

bool try_to_bind(const descriptor& s, std::uint16_t port) {
  const sockaddr_in a = address_of(port);
  return ::bind(s.fd(), generic(a), sizeof a) == 0;
}

bool try_to_connect(const descriptor& s, std::uint16_t port) {
  const sockaddr_in a = address_of(port);
  return ::connect(s.fd(), generic(a), sizeof a) == 0 || errno == EINPROGRESS;
}

listening_port bind_free_port() {
  const port_range range = ports_to_try();
  std::random_device random;
  std::uniform_int_distribution<int> any(range.first, range.last);
  for (int i = 0; i < attempts_max; ++i) {
    listening_port p{tcp_socket(), static_cast<std::uint16_t>(any(random))};
    if (try_to_bind(p.socket, p.port)) return p;
  }
  throw failed(exit_code::unavailable, "found no free port on the loopback address");
}

struct raw_reply {
  std::string text;
  bool is_closed = false;
};

// Sends `request` and returns what comes back until it contains `end`, or as much as came in time.
raw_reply ask(std::uint16_t port, std::string_view request, std::string_view end) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  const descriptor s = tcp_socket();
  const auto becomes = [&](short ready) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd one{s.fd(), ready, 0};
    return left.count() > 0 && ::poll(&one, 1, static_cast<int>(left.count())) > 0;
  };
  if (!try_to_connect(s, port)) return {{}, true};
  if (!becomes(POLLOUT)) return {};
  if (::send(s.fd(), request.data(), request.size(), MSG_NOSIGNAL) < 0) return {{}, true};

  std::string reply;
  while (!reply.contains(end) && reply.size() < reply_bytes_max && becomes(POLLIN)) {
    std::array<char, 4096> buffer;
    const ssize_t n = ::recv(s.fd(), buffer.data(), buffer.size(), 0);
    if (n <= 0) return {std::move(reply), true};
    reply.append(buffer.data(), static_cast<std::size_t>(n));
  }
  return {std::move(reply), false};
}

}  // namespace

std::uint16_t free_port() { return bind_free_port().port; }

descriptor reserve_port(std::uint16_t port) {
  descriptor s = tcp_socket();
  turn_on(s, SOL_SOCKET, SO_REUSEADDR);
  return try_to_bind(s, port) ? std::move(s) : descriptor();
}

listening_port listen_on_free_port() {
  listening_port p = bind_free_port();
  if (::listen(p.socket.fd(), SOMAXCONN) != 0) throw system_failure("listen");
  return p;
}

descriptor connect_to(std::uint16_t port) {
  descriptor s = tcp_socket();
  if (!try_to_connect(s, port)) throw system_failure("connect");
  return s;
}

descriptor accept_from(int listener) {
  return descriptor(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
}

pong ping(std::uint16_t port) {
  const raw_reply reply = ask(port, "PING\r\n", "\r\n");
  if (reply.text.empty()) return reply.is_closed ? pong::closed : pong::silent;
  return reply.text.starts_with("-LOADING") ? pong::loading : pong::serving;
}

bool answers(std::uint16_t port, pid_t pid) {
  const std::string identity = fmt::format("\r\nprocess_id:{}\r\n", pid);
  const std::string reply = ask(port, "PING\r\nINFO server\r\n", identity).text;
  return reply.starts_with("+PONG\r\n") && reply.contains(identity);
}

}  // namespace redlock::tool
