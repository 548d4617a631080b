// Recognises the connection strings of other clients that are not URIs, to show the equivalent URI.

#ifndef REDLOCK_LIB_API_MESSAGES_CONNECTION_STRING_ERRORS_H
#define REDLOCK_LIB_API_MESSAGES_CONNECTION_STRING_ERRORS_H

#include <string_view>

namespace redlock::detail {

// Both throw lock_error(invalid_argument) with the equivalent URI, and return if they do not
// recognise the text. They show only the parts that the other client would not take for a password.

// For a redis-cli command, or NAME=value settings that include a password. Call it before parsing:
// the parser could take a part of such a password for a host, and show it in later messages.
void reject_foreign_login(std::string_view text);

// For settings without a password, and a URI after "NAME=" or "jdbc:". Call it if parsing fails.
void reject_foreign_address(std::string_view text);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_MESSAGES_CONNECTION_STRING_ERRORS_H
