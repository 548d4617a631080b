// accept_shim: makes a server that preloads it accept one connection per listener in each turn of
// its event loop.
//
// Redis 7.0 accepts up to 1,000 in a row, and starts each TLS handshake at once. On a busy machine,
// clients that time out and reconnect can keep it in that loop for a minute, during which it
// answers no command, not even on its unix socket.

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

// Only the server's main thread accepts. Its polling is level-triggered, so the next turn finds the
// connections that are left.
extern "C" [[gnu::visibility("default")]] int accept4(int listener, sockaddr* peer, socklen_t* size,
                                                      int flags) {
  static int last_served = -1;
  if (listener == last_served) {
    last_served = -1;
    errno = EAGAIN;
    return -1;
  }
  const auto accepted = static_cast<int>(::syscall(SYS_accept4, listener, peer, size, flags));
  if (accepted >= 0) last_served = listener;
  return accepted;
}
