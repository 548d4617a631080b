// When the certificates of a connection expire. For the library and the command-line tool; not a
// part of the library's interface.

#ifndef REDLOCK_DETAIL_CERTIFICATE_DATES_H
#define REDLOCK_DETAIL_CERTIFICATE_DATES_H

#include <chrono>
#include <optional>

namespace redlock::detail {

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

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_CERTIFICATE_DATES_H
