// The token of a lock as text, `base.attempt@client_name`: the value of a key. Pure functions.

#ifndef REDLOCK_LIB_PROTOCOL_TOKEN_H
#define REDLOCK_LIB_PROTOCOL_TOKEN_H

#include <optional>
#include <string>
#include <string_view>

#include "core/safety/messages.h"

namespace redlock::protocol {

struct token_parts {
  core::operation_id base{};
  core::attempt_id attempt = 0;  // from 1
  std::string_view client_name;  // of 1 to 256 bytes, any bytes
};

// The base in hexadecimal.
inline constexpr std::size_t base_digits = 32;
[[nodiscard]] std::string hexadecimal(const core::operation_id& id);
void append_hexadecimal(std::string& to, const core::operation_id& id);

// The whole token.
void append_token(std::string& to, const token_parts& parts);

// Accepts only what this library writes: lower-case digits, and no leading zero in the attempt. So
// the parts, written again, give the same bytes. `nullopt` for any other text. The name is a view
// of `text`.
[[nodiscard]] std::optional<token_parts> parse_token(std::string_view text) noexcept;

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_TOKEN_H
