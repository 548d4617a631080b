#include "source_address.h"

#include <dlfcn.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <atomic>

namespace redlock::fault {
namespace {

std::atomic<live::loopback_host> source_host = 1;

}  // namespace

void connect_from(live::loopback_host host) noexcept { source_host = host; }

}  // namespace redlock::fault

extern "C" int connect(int socket, const sockaddr* to, socklen_t size) {
  static const auto next = reinterpret_cast<decltype(&connect)>(::dlsym(RTLD_NEXT, "connect"));
  const redlock::live::loopback_host host = redlock::fault::source_host;
  if (host != 1 && to->sa_family == AF_INET) {
    sockaddr_in from{};
    from.sin_family = AF_INET;
    from.sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host);
    if (::bind(socket, reinterpret_cast<const sockaddr*>(&from), sizeof from) != 0) return -1;
  }
  return next(socket, to, size);
}
