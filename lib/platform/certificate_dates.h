// When the certificates of a connection expire.

#ifndef REDLOCK_LIB_PLATFORM_CERTIFICATE_DATES_H
#define REDLOCK_LIB_PLATFORM_CERTIFICATE_DATES_H

#include <chrono>
#include <optional>

namespace redlock::platform {

// These count seconds, since the year 9999 would overflow a count of nanoseconds.
struct certificate_dates {
  std::chrono::sys_seconds start;
  std::chrono::sys_seconds expiry;
};

// For each side, the certificate of its chain that expires first.
struct tls_dates {
  std::optional<certificate_dates> server;  // empty unless its chain was verified
  std::optional<certificate_dates> client;  // empty without a client certificate
};

}  // namespace redlock::platform

#endif  // REDLOCK_LIB_PLATFORM_CERTIFICATE_DATES_H
