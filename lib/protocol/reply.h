// A server's reply as a plain value, for a node_connection.

#ifndef REDLOCK_LIB_PROTOCOL_REPLY_H
#define REDLOCK_LIB_PROTOCOL_REPLY_H

#include <cstdint>
#include <string>
#include <vector>

namespace redlock::protocol {

struct reply {
  enum class type : std::uint8_t { nothing, text, number, list, error };
  type is = type::nothing;
  std::string text;  // of an error, too
  std::int64_t number = 0;
  std::vector<reply> items;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_REPLY_H
