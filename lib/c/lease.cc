// Leases of the C API.

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "c/boundary.h"

namespace c = redlock::c;

// The callback ends first, since it writes to the descriptor.
redlock_lease::~redlock_lease() {
  on_stop.reset();
  if (stop_fd >= 0) ::close(stop_fd);
}

int redlock_lease_held(const redlock_lease* lease) {
  return lease != nullptr && lease->value.held() ? 1 : 0;
}

int64_t redlock_lease_remaining_ms(const redlock_lease* lease) {
  if (lease == nullptr) return 0;
  return std::chrono::floor<std::chrono::milliseconds>(lease->value.remaining()).count();
}

uint64_t redlock_lease_fence(const redlock_lease* lease) {
  return lease != nullptr && lease->value.has_fence() ? lease->value.fence() : 0;
}

const char* redlock_lease_token(const redlock_lease* lease, size_t* length) {
  const std::string_view token = lease != nullptr ? lease->value.token() : std::string_view();
  if (length != nullptr) *length = token.size();
  return token.data();  // a view of a whole std::string
}

redlock_status redlock_lease_why(const redlock_lease* lease, char** message) {
  return c::guarded(message, [&]() -> redlock::result<void> {
    if (auto why = c::required(lease, "the lease")->value.why()) return *std::move(why);
    return {};
  });
}

redlock_status redlock_lease_stop_fd(redlock_lease* lease, int* fd, char** message) {
  return c::guarded(message, [&]() -> redlock::result<void> {
    *c::required(fd, "the pointer for the result") = -1;
    const std::lock_guard lock(c::required(lease, "the lease")->mutex);
    if (lease->stop_fd < 0) {
      lease->stop_fd = lease->stop_latch.open();
      if (lease->stop_fd < 0) {
        throw std::system_error(errno, std::generic_category(), "cannot open a descriptor");
      }
      lease->on_stop.emplace(lease->value.stop_token(), [lease] { lease->stop_latch.set(); });
    }
    *fd = lease->stop_fd;
    return {};
  });
}

redlock_status redlock_lease_renew(redlock_lease* lease, int64_t ttl_ms, char** message) {
  return c::guarded(message, [&] {
    redlock::lease& held = c::required(lease, "the lease")->value;
    constexpr std::int64_t far = std::int64_t{1} << 40;  // out of range, but fits nanoseconds
    return ttl_ms == 0 ? held.renew()
                       : held.renew(std::chrono::milliseconds{std::clamp(ttl_ms, -far, far)});
  });
}

redlock_status redlock_lease_release(redlock_lease* lease, char** message) {
  return c::guarded(message, [&] { return c::required(lease, "the lease")->value.release(); });
}

void redlock_lease_free(redlock_lease* lease) { delete lease; }
