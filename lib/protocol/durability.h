// durability: what a server can show that contradicts durable=1.

#ifndef REDLOCK_LIB_PROTOCOL_DURABILITY_H
#define REDLOCK_LIB_PROTOCOL_DURABILITY_H

#include <array>
#include <string_view>

namespace redlock::protocol {

// The patterns for CONFIG GET. Redis 6.2 takes only one in each command.
inline constexpr std::array<const char*, 2> durability_settings{{"*append*", "io-threads"}};

// True if this setting, or this field of INFO, shows that a restart can lose a confirmed write.
[[nodiscard]] constexpr bool contradicts_durable(std::string_view name,
                                                 std::string_view value) noexcept {
  if (value.empty()) return false;
  if (name == "aof_enabled") return value != "1";
  if (name == "appendonly") return value != "yes";
  if (name == "appendfsync") return value != "always";
  if (name == "no-appendfsync-on-rewrite") return value != "no";
  // With I/O threads, some servers reply before they have written or synced the AOF.
  if (name == "io-threads") return value != "1";
  if (name == "io_threads_active") return value != "0";
  // This counts the commands of the AOF that failed while the server loaded it.
  return name == "unexpected_error_replies" && value != "0";
}

// The flag must go first: a server that restarts with corrected settings may be empty, and clients
// would trust it.
inline constexpr const char* durable_remedy =
    "remove durable=1 from every client before you change or restart any server";

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_DURABILITY_H
