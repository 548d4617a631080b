// Stands in for tls.cc where there is no OpenSSL.

#include <stdexcept>

#include "platform/uv/tls.h"

namespace redlock::platform::uv {

struct tls_session::parts {};

bool has_tls() noexcept { return false; }

certificates read_certificates(const tls_options&, last_read<tls_files>*, std::string*) {
  throw std::logic_error("no TLS");
}

tls_session::tls_session(const security&, stream_socket&) {}
tls_session::~tls_session() = default;

tls_session::handshake tls_session::shake_hands() noexcept { return handshake::failed; }
std::ptrdiff_t tls_session::send(std::string_view) noexcept { return 0; }
std::ptrdiff_t tls_session::receive(std::span<char>) noexcept { return 0; }
tls_dates tls_session::dates() const noexcept { return {}; }

}  // namespace redlock::platform::uv
