// The parts of URI syntax that the parsers of endpoints, parameters and node lists share.

#ifndef REDLOCK_LIB_API_CONFIG_URI_H
#define REDLOCK_LIB_API_CONFIG_URI_H

#include <string>
#include <string_view>

#include "redlock/failure.h"

namespace redlock::detail {

// Throws lock_error(invalid_argument). `what` must not quote the URI: it may carry a password.
[[noreturn]] void reject_uri(std::string_view what);

// The message of an invalid_argument, without the text of its code.
[[nodiscard]] std::string reason_of(const lock_error& e);

// The leading "NAME://" or "unix:", whether or not the scheme is supported; empty if there is none.
[[nodiscard]] std::string_view scheme_prefix(std::string_view text);

// Whether the scheme is one for unix sockets.
[[nodiscard]] bool has_socket_scheme(std::string_view uri);

// These throw as reject_uri(); `what` names the part of the URI.
[[nodiscard]] std::string percent_decode(std::string_view text, std::string_view what);
[[nodiscard]] int uri_number(std::string_view text, std::string_view what, int min, int max);
[[nodiscard]] int database_number(std::string_view text);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_URI_H
