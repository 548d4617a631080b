// One value for the whole process: all of its lock_managers must agree.

#include "api/config/ttl_limit.h"

#include <atomic>

namespace redlock::detail {
namespace {

std::atomic<std::chrono::milliseconds> limit{std::chrono::minutes{1}};

}  // namespace

std::chrono::milliseconds ttl_limit() noexcept { return limit; }

void shorten_ttl_limit(std::chrono::milliseconds to) noexcept { limit = to; }

}  // namespace redlock::detail
