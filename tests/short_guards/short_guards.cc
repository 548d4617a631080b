// Replaces lib/api/config/ttl_limit.cc in test programs.

#include "short_guards/short_guards.h"

#include <atomic>

namespace redlock::detail {
namespace {

std::atomic<std::chrono::milliseconds> limit{std::chrono::minutes{1}};

}  // namespace

std::chrono::milliseconds ttl_limit() noexcept { return limit; }

void shorten_ttl_limit(std::chrono::milliseconds to) noexcept { limit = to; }

}  // namespace redlock::detail
