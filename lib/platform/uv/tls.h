// tls: a TLS session over a stream, by OpenSSL. In a build without OpenSSL (no_tls.cc) has_tls() is
// false, and nothing else here may be called.

#ifndef REDLOCK_LIB_PLATFORM_UV_TLS_H
#define REDLOCK_LIB_PLATFORM_UV_TLS_H

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/stream.h"
#include "platform/uv/socket.h"
#include "redlock/options.h"

struct ssl_ctx_st;
struct x509_st;

namespace redlock::platform::uv {

[[nodiscard]] bool has_tls() noexcept;

// Whom to trust and what to show, as the files were when they were read. For any number of
// sessions, on any threads.
using certificates = std::shared_ptr<ssl_ctx_st>;

// Reads the files, but parses them only if no result for the same texts is still in use. Blocks as
// long as the file system does. Throws misconfigured with a message that names the file.
[[nodiscard]] certificates read_certificates(const tls_options& o);

// How to secure a connection: not at all, if there are no certificates.
struct security {
  certificates with = {};
  // Its certificate must have one of these host names or IP addresses. The first is sent as SNI.
  std::vector<std::string> names = {};
  std::string advice = {};  // follows the error if it has none
};

class tls_session {
 public:
  // `over` must be connected, and outlive this.
  tls_session(const security& s, stream_socket& over);
  tls_session(const tls_session&) = delete;
  tls_session& operator=(const tls_session&) = delete;
  ~tls_session();

  // Goes on as far as it can without waiting. Call it again once the socket can be read, or
  // written.
  enum class handshake : std::uint8_t { done, reads, writes, failed };
  [[nodiscard]] handshake shake_hands() noexcept;

  // As those of stream; after the handshake. What -EPROTO means, error() says.
  [[nodiscard]] std::ptrdiff_t send(std::string_view bytes) noexcept;
  [[nodiscard]] std::ptrdiff_t receive(std::span<char> into) noexcept;

  // Why the last call failed.
  [[nodiscard]] const stream_error& error() const noexcept { return error_; }

 private:
  struct parts;  // what OpenSSL makes

  [[nodiscard]] std::ptrdiff_t outcome(int code) noexcept;

  std::unique_ptr<parts> parts_;
  stream_error error_;
};

[[nodiscard]] bool is_ip_address(const std::string& host) noexcept;

// The name in lower case, without a trailing dot, or the brackets and zone of an IPv6 address.
// Empty only if `name` is, because an empty name would turn OpenSSL's check off.
[[nodiscard]] std::string canonical_server_name(std::string_view name);

// Whether a DNS name or IP address of the certificate matches the canonical `name`, or its common
// name does and it lists no DNS name or address. Like curl and unlike OpenSSL, this accepts an
// address as the common name, a trailing dot in the certificate, and a wildcard for a label with an
// underscore.
[[nodiscard]] bool certificate_has_name(x509_st& certificate, const std::string& name);

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_TLS_H
