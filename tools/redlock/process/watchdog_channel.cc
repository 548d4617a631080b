// Each message is one packet: the kind, the value in host byte order, then the text.

#include "process/watchdog_channel.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "output/text.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

constexpr std::size_t packet_header_size = 1 + sizeof(std::int64_t);
constexpr std::size_t packet_text_max = 16384;

}  // namespace

received_signal signal_in(const watchdog_message& m) {
  return {static_cast<int>(m.value), util::number_in<pid_t>(m.text).value_or(0)};
}

std::pair<watchdog_channel, watchdog_channel> watchdog_channel::make_pair() {
  int ends[2] = {-1, -1};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    throw system_failure("socketpair");
  }
  return {watchdog_channel(ends[0]), watchdog_channel(ends[1])};
}

void watchdog_channel::send(message_kind kind, std::int64_t value, std::string_view text) const {
  if (!is_open()) return;
  std::string packet(packet_header_size, '\0');
  packet[0] = static_cast<char>(kind);
  std::memcpy(&packet[1], &value, sizeof value);
  packet += text.substr(0, packet_text_max);
  const bool may_drop = kind == message_kind::stopped || kind == message_kind::signalled ||
                        kind == message_kind::left_children || kind == message_kind::overheard ||
                        kind == message_kind::refused;
  const int flags = MSG_NOSIGNAL | (may_drop ? MSG_DONTWAIT : 0);
  while (::send(fd(), packet.data(), packet.size(), flags) < 0 && errno == EINTR) {
  }
}

std::optional<watchdog_message> watchdog_channel::receive() {
  if (!is_open()) return std::nullopt;
  std::array<char, packet_header_size + packet_text_max> packet{};
  ssize_t size = 0;
  // A peer that exits with unread messages causes one ECONNRESET, ahead of what it has sent.
  do {
    size = ::recv(fd(), packet.data(), packet.size(), MSG_DONTWAIT);
  } while (size < 0 && errno == ECONNRESET);
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  // The kernel checks for a packet and then for the peer's exit; both may happen in between.
  if (size == 0) size = ::recv(fd(), packet.data(), packet.size(), MSG_DONTWAIT);
  if (size < static_cast<ssize_t>(packet_header_size)) {
    close();
    return std::nullopt;
  }
  watchdog_message m{static_cast<message_kind>(packet[0]), 0,
                     std::string(packet.data() + packet_header_size, packet.data() + size)};
  std::memcpy(&m.value, &packet[1], sizeof m.value);
  return m;
}

}  // namespace redlock::tool
