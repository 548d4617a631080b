// A request is one packet of text. A reply is one packet with an exit code as its first byte, and
// then the text.

#include "faults/control_socket.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <cerrno>
#include <cstdlib>
#include <exception>
#include <system_error>

#include "exit_code.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr const char* socket_name = "control";
constexpr std::size_t packet_bytes_max = 16'384;
constexpr std::size_t callers_max = 32;  // Further ones wait in the backlog.

// Binds or connects `socket` in that directory, and returns false with errno if it cannot. The
// address leads through a descriptor, since the directory's own path may be too long for one.
template <class Call>
bool address_control(const descriptor& socket, const char* directory, Call call) {
  const descriptor parent(::open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!parent) return false;
  sockaddr_un a{};
  a.sun_family = AF_UNIX;
  fmt::format("/proc/self/fd/{}/{}", parent.fd(), socket_name)
      .copy(a.sun_path, sizeof a.sun_path - 1);
  return call(socket.fd(), reinterpret_cast<const sockaddr*>(&a), socklen_t{sizeof a}) == 0;
}

descriptor packet_socket(int flags) {
  descriptor s(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | flags, 0));
  if (!s) throw system_failure("socket");
  return s;
}

// Empty if the other end is gone.
std::string receive_packet(const descriptor& from) {
  std::string packet(packet_bytes_max, '\0');
  ssize_t n = 0;
  do {
    n = ::recv(from.fd(), packet.data(), packet.size(), 0);
  } while (n < 0 && errno == EINTR);
  packet.resize(n < 0 ? 0 : static_cast<std::size_t>(n));
  return packet;
}

// The other end may be gone, and then does not care.
void send_packet(const descriptor& to, const std::string& packet) {
  static_cast<void>(::send(to.fd(), packet.data(), packet.size(), MSG_NOSIGNAL));
}

std::string reply_to(const std::string& request, const control_socket::handler& answer) {
  const auto packet = [](int code, const std::string& text) {
    return static_cast<char>(code) + text;
  };
  try {
    return packet(exit_code::ok, answer(request));
  } catch (const failed& why) {
    return packet(why.code(), why.what());
  } catch (const std::exception& why) {
    return packet(exit_code::system, why.what());
  }
}

}  // namespace

std::string ask_sandbox(const std::string& request) {
  const char* const directory = std::getenv(sandbox_variable);
  if (directory == nullptr || *directory == '\0') {
    throw failed(
        exit_code::usage,
        fmt::format("this is no sandbox ({} is not set): run your test with "
                    "'redlock sandbox -- CMD', or copy that variable from a sandbox's shell",
                    sandbox_variable));
  }
  const descriptor sandbox = packet_socket(0);
  if (!address_control(sandbox, directory, ::connect)) {
    const std::string why = std::generic_category().message(errno);
    throw failed(exit_code::usage, fmt::format("{} is {}, where no sandbox of this user runs: {}",
                                               sandbox_variable, printable(directory), why));
  }
  send_packet(sandbox, request);
  const std::string reply = receive_packet(sandbox);
  if (reply.empty()) throw failed(exit_code::unavailable, "the sandbox has ended");
  if (reply.front() != exit_code::ok) throw failed(reply.front(), reply.substr(1));
  return reply.substr(1);
}

control_socket::control_socket(const std::filesystem::path& directory)
    : listener_(packet_socket(SOCK_NONBLOCK)) {
  // The socket's own mode still protects it if somebody opens the directory to other users.
  if (!address_control(listener_, directory.c_str(), ::bind) ||
      ::chmod((directory / socket_name).c_str(), S_IRUSR | S_IWUSR) != 0 ||
      ::listen(listener_.fd(), SOMAXCONN) != 0) {
    throw system_failure("cannot make a socket in " + printable(directory.native()));
  }
}

void control_socket::serve(int wake, const handler& answer) {
  for (;;) {
    std::vector<pollfd> all{{wake, POLLIN, 0},
                            {callers_.size() < callers_max ? listener_.fd() : -1, POLLIN, 0}};
    for (const descriptor& caller : callers_) all.push_back({caller.fd(), POLLIN, 0});
    if (::poll(all.data(), all.size(), -1) < 0 && errno != EINTR) throw system_failure("poll");
    if (all[0].revents != 0) return;
    for (std::size_t i = 0; i < callers_.size(); ++i) {
      if (all[i + 2].revents == 0) continue;
      const std::string request = receive_packet(callers_[i]);
      if (!request.empty()) send_packet(callers_[i], reply_to(request, answer));
      callers_[i].close();
    }
    if (all[1].revents != 0) {
      callers_.emplace_back(::accept4(listener_.fd(), nullptr, nullptr, SOCK_CLOEXEC));
    }
    std::erase_if(callers_, [](const descriptor& caller) { return !caller; });
  }
}

}  // namespace redlock::tool
