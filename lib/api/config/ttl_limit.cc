// Keep this function alone in its object file: tests/short_guards replaces it at link time.

#include "api/config/ttl_limit.h"

namespace redlock::detail {

std::chrono::milliseconds ttl_limit() noexcept { return std::chrono::minutes{1}; }

}  // namespace redlock::detail
