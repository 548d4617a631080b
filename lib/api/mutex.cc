// The mutex: first a turn among the threads of this process, then a lease.

#include "redlock/mutex.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/runtime/runtime.h"
#include "redlock/detail/contract.h"

namespace redlock {

mutex::mutex(lock_manager& locks, std::string_view resource, const lock_options& o)
    : locks_(locks), resource_(resource), options_(o), owner_(o.owner) {}

mutex::~mutex() = default;

void mutex::lock() {
  if (const result<void> taken = take(wait_forever); !taken) {
    detail::throw_lock_error(taken.error());
  }
}

bool mutex::try_lock() { return take(nanoseconds{0}).has_value(); }
bool mutex::try_for(nanoseconds wait) { return take(wait).has_value(); }

void mutex::unlock() noexcept {
  lease ended;
  {
    const std::lock_guard lock(guard_);
    if (!taken_ || lease_.resource().empty())
      detail::broken("a mutex was unlocked that is not locked");
    ended = std::move(lease_);
  }
  // Posts the release first, so that it reaches each node before the next thread's acquire.
  ended = lease();
  end_turn();
}

bool mutex::held() const noexcept {
  const std::lock_guard lock(guard_);
  return lease_.held();
}

std::uint64_t mutex::fence() const noexcept {
  const std::lock_guard lock(guard_);
  return lease_.fence();
}

std::stop_token mutex::stop_token() const noexcept {
  const std::lock_guard lock(guard_);
  return lease_.stop_token();
}

std::optional<failure> mutex::last_failure() const {
  const std::lock_guard lock(guard_);
  return last_failure_;
}

nanoseconds mutex::time_left(wide_time deadline) const {
  return saturated(deadline - locks_.runtime_->now_for(deadline));
}

lock_options mutex::options(nanoseconds wait) const {
  lock_options o = options_;
  o.owner = owner_;
  o.wait = wait;
  o.max_attempts = 0;
  return o;
}

result<void> mutex::take(nanoseconds wait) {
  const auto fail = [this](failure why) {
    const std::lock_guard lock(guard_);
    last_failure_ = why;
    return why;
  };
  // Checked before waiting for another thread, whose acquire may need this one to run the loop.
  if (locks_.is_called_on_its_loop()) return fail(errc::would_deadlock);
  const result<nanoseconds> left = take_turn(wait);
  if (!left) return fail(left.error());
  // Ends the turn if acquire() fails, or throws std::bad_alloc.
  const auto end = [](mutex* m) { m->end_turn(); };
  std::unique_ptr<mutex, decltype(end)> turn(this, end);
  result<lease> granted = locks_.acquire(resource_, options(*left));
  if (!granted) return fail(std::move(granted).error());
  const std::lock_guard lock(guard_);
  lease_ = std::move(*granted);
  static_cast<void>(turn.release());
  return {};
}

// Returns what is left of the wait.
result<nanoseconds> mutex::take_turn(nanoseconds wait) {
  const auto is_free = [this] { return !taken_; };
  const detail::runtime& rt = *locks_.runtime_;
  const clock::time_point start = rt.now();
  std::unique_lock lock(guard_);
  const bool was_cut = rt.wait(turn_ended_, lock, options_.stop, wait, is_free);
  if (taken_) {
    if (options_.stop.stop_requested()) return errc::cancelled;
    std::string text = "by another thread, through the same mutex";
    if (was_cut) text.append("; ").append(detail::wait_limit_text);
    return failure(errc::held_by_other, std::move(text));
  }
  taken_ = true;
  if (wait == wait_forever) return wait;
  return std::max(wait - (rt.now() - start), nanoseconds{0});
}

void mutex::end_turn() noexcept {
  const std::lock_guard lock(guard_);
  taken_ = false;
  // Notifies under the lock, since the woken thread may lock, unlock and destroy the mutex.
  turn_ended_.notify_one();
}

}  // namespace redlock
