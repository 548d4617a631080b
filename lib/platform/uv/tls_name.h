// Matches a server's name with its certificate. Only in builds with OpenSSL.

#ifndef REDLOCK_LIB_PLATFORM_UV_TLS_NAME_H
#define REDLOCK_LIB_PLATFORM_UV_TLS_NAME_H

#include <string>
#include <string_view>

struct x509_st;

namespace redlock::platform::uv {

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

#endif  // REDLOCK_LIB_PLATFORM_UV_TLS_NAME_H
