// The shared_mutex keeps one lease for each reading thread.

#include "redlock/shared_mutex.h"

#include <algorithm>

#include "redlock/detail/contract.h"

namespace redlock {
namespace {

// Removes the options with which other leases could hold the lock together with the writer.
lock_options for_a_writer(lock_options o) {
  o.owner = {};
  o.permits = 0;
  return o;
}

}  // namespace

shared_mutex::shared_mutex(lock_manager& locks, std::string_view resource, const lock_options& o)
    : alone_(locks, resource, for_a_writer(o)) {}

shared_mutex::~shared_mutex() = default;

void shared_mutex::lock_shared() {
  if (const result<void> taken = share(wait_forever); !taken) {
    detail::throw_lock_error(taken.error());
  }
}

bool shared_mutex::try_lock_shared() { return mutex::was_taken(share(nanoseconds{0})); }

result<void> shared_mutex::share(nanoseconds wait) {
  result<lease> granted = alone_.locks_.acquire_shared(alone_.resource_, alone_.options(wait));
  if (!granted) {
    const std::lock_guard lock(alone_.guard_);
    alone_.last_failure_ = granted.error();
    return std::move(granted).error();
  }
  const std::lock_guard lock(guard_);
  readers_.emplace_back(std::this_thread::get_id(), *std::move(granted));
  return {};
}

void shared_mutex::unlock_shared() noexcept {
  lease ended;  // released without the guard, since stop callbacks may run
  const std::lock_guard lock(guard_);
  const auto mine = std::ranges::find(readers_, std::this_thread::get_id(),
                                      &std::pair<std::thread::id, lease>::first);
  if (mine == readers_.end()) detail::broken("a shared_mutex was unlocked that is not locked");
  ended = std::move(mine->second);
  readers_.erase(mine);
}

bool shared_mutex::held() const noexcept {
  {
    const std::lock_guard lock(guard_);
    const auto mine = std::ranges::find(readers_, std::this_thread::get_id(),
                                        &std::pair<std::thread::id, lease>::first);
    if (mine != readers_.end()) return mine->second.held();
  }
  return alone_.held();
}

}  // namespace redlock
