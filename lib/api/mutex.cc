// The mutex: first a turn among the threads of this process, then a lease.

#include "redlock/mutex.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/runtime/runtime.h"
#include "redlock/detail/contract.h"

namespace redlock {

mutex::mutex(lock_manager& locks, std::string_view resource, const lock_options& o)
    : locks_(locks), resource_(resource), options_(o) {}

mutex::~mutex() = default;

void mutex::lock() {
  if (const result<void> taken = take(wait_forever); !taken) {
    detail::throw_lock_error(taken.error());
  }
}

bool mutex::try_lock() { return was_taken(take(nanoseconds{0})); }
bool mutex::try_for(nanoseconds wait) { return was_taken(take(wait)); }

// False means that another try may succeed. If none can, every host would skip its work in silence.
bool mutex::was_taken(const result<void>& tried) {
  if (tried) return true;
  const errc why = tried.error().code();
  if (why == errc::bad_configuration || why == errc::invalid_argument)
    detail::throw_lock_error(tried.error());
  return false;
}

void mutex::unlock() noexcept {
  lease ended;
  {
    const std::lock_guard lock(guard_);
    if (!is_locked_ || lease_.resource().empty())
      detail::broken("a mutex was unlocked that is not locked");
    ended = std::move(lease_);
  }
  // Posts the release first, so that it reaches each node before the next thread's acquire.
  ended = lease();
  clear(is_locked_);
}

bool mutex::held() const noexcept {
  const std::lock_guard lock(guard_);
  return lease_.held();
}

std::uint64_t mutex::fence() const {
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
  const detail::runtime& rt = *locks_.runtime_;
  const clock::time_point start = rt.now();
  const auto left = [&](nanoseconds all) {
    return all == wait_forever || all <= nanoseconds{0}
               ? all
               : std::max(all - (rt.now() - start), nanoseconds{0});
  };
  // A further pass needs another thread to have locked the mutex meanwhile.
  for (;;) {
    const result<bool> has_turn = take_turn(std::min(left(wait), left(options_.give_up_after)));
    if (!has_turn) return fail(has_turn.error());
    // Also ends the turn if acquire() throws std::bad_alloc.
    const auto end = [](mutex* m) { m->clear(m->is_acquiring_); };
    const std::unique_ptr<mutex, decltype(end)> turn(*has_turn ? this : nullptr, end);
    lock_options o = options(left(wait));
    o.give_up_after = left(o.give_up_after);
    result<lease> granted = locks_.acquire(resource_, o);
    if (!granted) return fail(std::move(granted).error());
    const std::lock_guard lock(guard_);
    // With permits or an owner, two threads can be granted. The later lease is released.
    if (std::exchange(is_locked_, true)) continue;
    lease_ = std::move(*granted);
    return {};
  }
}

// Returns false if the wait ends while another thread is still acquiring. The caller must then try
// once itself, since that thread may be waiting for the nodes and not for a holder (W15).
//
// With give_up_after, there would be no time for that try. So no thread takes the turn, and each
// acquires as soon as the mutex is unlocked.
result<bool> mutex::take_turn(nanoseconds wait) {
  if (options_.give_up_after <= nanoseconds{0}) return false;
  const auto is_free = [this] { return !is_locked_ && !is_acquiring_; };
  std::unique_lock lock(guard_);
  const bool was_cut = locks_.runtime_->wait(turn_ended_, lock, options_.stop, wait, is_free);
  if (is_free()) {
    is_acquiring_ = options_.give_up_after == wait_forever;
    return is_acquiring_;
  }
  if (options_.stop.stop_requested()) return errc::cancelled;
  if (!is_locked_ && !was_cut) return false;
  std::string text = "by another thread, through the same mutex";
  if (was_cut) text.append("; ").append(detail::wait_limit_text);
  return failure(errc::held_by_other, std::move(text));
}

void mutex::clear(bool& flag) noexcept {
  const std::lock_guard lock(guard_);
  flag = false;
  // Notifies under the lock, since the woken thread may lock, unlock and destroy the mutex.
  if (is_locked_ || is_acquiring_) return;
  if (options_.give_up_after == wait_forever) {
    turn_ended_.notify_one();
  } else {
    turn_ended_.notify_all();
  }
}

}  // namespace redlock
