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

#include "platform/certificate_dates.h"
#include "platform/stream.h"
#include "platform/uv/socket.h"
#include "redlock/options.h"

struct ssl_ctx_st;
struct x509_st;

namespace redlock::platform::uv {

[[nodiscard]] bool has_tls() noexcept;

// The trusted certificates and the client's own, as they were when their files were read. Any
// number of sessions on any threads may share them.
using certificates = std::shared_ptr<ssl_ctx_st>;

// Reads the files, but parses them only if no result for the same texts is still in use. Blocks as
// long as the file system does. Throws misconfigured with a message that names the file.
//
// With `last`, a file that cannot be opened gets its earlier text, and `file_fault` then says why.
[[nodiscard]] certificates read_certificates(const tls_options& o,
                                             last_read<tls_files>* last = nullptr,
                                             std::string* file_fault = nullptr);

// The TLS settings of one connection. Without certificates, the connection uses no TLS.
struct security {
  certificates with = {};
  // Its certificate must have one of these host names or IP addresses. The first is sent as SNI.
  std::vector<std::string> names = {};
  std::string advice = {};  // Appended to the error if the certificate has none of them.
};

class tls_session {
 public:
  // `over` must be connected, and outlive this. If OpenSSL refuses the session or the name,
  // shake_hands() fails.
  tls_session(const security& s, stream_socket& over);
  tls_session(const tls_session&) = delete;
  tls_session& operator=(const tls_session&) = delete;
  ~tls_session();

  // Continues the handshake as far as possible without waiting. Call it again once the socket is
  // readable or writable, as the result says.
  enum class handshake : std::uint8_t { done, reads, writes, failed };
  [[nodiscard]] handshake shake_hands() noexcept;

  // These work like the functions of stream_socket, once the handshake is done. After -EPROTO,
  // error() has the details.
  [[nodiscard]] std::ptrdiff_t send(std::string_view bytes) noexcept;
  [[nodiscard]] std::ptrdiff_t receive(std::span<char> into) noexcept;

  [[nodiscard]] tls_dates dates() const noexcept;

  // Why the last call failed.
  [[nodiscard]] const stream_error& error() const noexcept { return error_; }

 private:
  struct parts;  // The OpenSSL objects.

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
