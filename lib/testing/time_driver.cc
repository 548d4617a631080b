// Every waiting thread runs the same loop, drive(): events first, then callbacks, then time.

#include "testing/time_driver.h"

#include <algorithm>

#include "api/runtime/callback_thread.h"
#include "redlock/detail/contract.h"

namespace redlock::testing {
namespace {

// After this many rounds at one virtual instant, each further round moves the time by one step.
constexpr std::uint64_t instant_rounds_max = 1000;
constexpr std::chrono::milliseconds busy_loop_step{1};
constexpr std::chrono::hours single_thread_wait_max{1};  // named in detail::wait_limit_text

// The real time between two checks of a condition. Conditions are polled, since other threads
// change them without notice.
constexpr std::chrono::microseconds poll_interval{200};
constexpr std::chrono::milliseconds watchdog_interval{50};
constexpr std::chrono::seconds stall_timeout{1};

// Virtual time has the resolution of TIME, so that the nodes report it exactly.
timeline::instant whole_microseconds(timeline::instant at) {
  using std::chrono::microseconds;
  return at > timeline::instant::max() - microseconds{1} ? at : std::chrono::ceil<microseconds>(at);
}

}  // namespace

// A call by the user. The watchdog stands back meanwhile.
class time_driver::call_scope {
 public:
  explicit call_scope(time_driver& driver) : driver_(driver) { count(1); }
  call_scope(const call_scope&) = delete;
  call_scope& operator=(const call_scope&) = delete;
  ~call_scope() { count(-1); }

 private:
  void count(int change) {
    const std::lock_guard lock(driver_.mutex_);
    driver_.note_caller();
    const real_clock::time_point now = real_clock::now();
    const auto pause = now - std::exchange(driver_.last_call_, now);
    if (driver_.calls_ == 0) driver_.polling_.on_pause(pause, driver_.has_stalled_future());
    driver_.calls_ += change;
  }

  time_driver& driver_;
};

// The exclusive right to run events and to move the time.
class time_driver::event_scope {
 public:
  explicit event_scope(time_driver& driver) : driver_(driver) {
    if (driver_.event_thread_.load() == std::this_thread::get_id()) {
      detail::broken("a test cluster was called from an executor, credentials or retry function");
    }
    driver_.event_mutex_.lock();
    driver_.event_thread_ = std::this_thread::get_id();
  }
  event_scope(const event_scope&) = delete;
  event_scope& operator=(const event_scope&) = delete;
  ~event_scope() {
    driver_.event_thread_ = std::thread::id();
    driver_.event_mutex_.unlock();
  }

 private:
  time_driver& driver_;
};

void time_driver::schedule(instant at, platform::job event) {
  const std::lock_guard lock(mutex_);
  note_caller();
  timeline_.add(whole_microseconds(at), std::move(event));
}

void time_driver::defer(std::size_t client, platform::job callback) {
  const std::lock_guard lock(mutex_);
  callbacks_.push_back({client, std::move(callback)});
  if (is_abandoned_) wake_watchdog();
}

void time_driver::apply(const std::function<void()>& change) {
  const call_scope call(*this);
  run_due_events();
  const event_scope exclusive(*this);
  change();
}

void time_driver::advance(instant until, const condition& done) {
  const call_scope call(*this);
  if (until > now()) {
    instant_calls_ = 0;
    const std::lock_guard lock(mutex_);
    polling_ = {};
  }
  drive(done, until, pace::jump);
}

void time_driver::wait(const condition& done, instant until) {
  const call_scope call(*this);
  const instant start = now();
  drive(done, until, pace::real_if_shared);
  if (!is_manual_) break_polling_loop();
  if (now() == start) return break_busy_loop();
  instant_calls_ = 0;
}

std::chrono::nanoseconds time_driver::longest_wait() {
  const call_scope call(*this);
  return is_shared_ ? std::chrono::nanoseconds::max() : single_thread_wait_max;
}

void time_driver::count_external_waits(int change) {
  if (change > 0) {
    const call_scope call(*this);
    run_due_events();
    if (!is_manual_) {
      break_polling_loop();
      break_busy_loop();
    }
  }
  const std::lock_guard lock(mutex_);
  external_waits_ += change;
  ++activity_;
  wake_watchdog();
}

void time_driver::on_acquire_failed() {
  const std::lock_guard lock(mutex_);
  polling_.on_acquire_failed();
}

void time_driver::abandon() {
  advance(now());
  const std::lock_guard lock(mutex_);
  is_abandoned_ = true;
  is_manual_ = false;
  wake_watchdog();
}

void time_driver::shut_down() {
  std::unique_lock lock(mutex_);
  is_shut_down_ = true;
  std::thread watchdog = std::move(watchdog_);
  lock.unlock();
  watchdog_needed_.notify_one();
  if (watchdog.get_id() == std::this_thread::get_id()) watchdog.detach();
  if (watchdog.joinable()) watchdog.join();
  timeline_ = {};
}

// A call that needs no time runs no callback, since its caller may hold a mutex that one needs.
void time_driver::drive(const condition& done, instant until, pace how) {
  for (std::uint64_t rounds = 0;;) {
    run_due_events();
    if (done()) return;
    rounds = run_callbacks(done) ? rounds + 1 : 0;
    const bool is_busy_loop = rounds > instant_rounds_max;
    if (rounds > 0 && !is_busy_loop) continue;

    const bool is_over = now() >= until;
    instant target = until;
    if (is_busy_loop) {
      run_due_events();
      target = now() + busy_loop_step;
    } else if (how != pace::jump && is_shared_) {
      target = sleep_briefly();
    }
    if (!move_time(std::min(target, until), how, !is_busy_loop)) {
      std::this_thread::sleep_for(poll_interval);
    } else if (is_over) {
      return;
    }
  }
}

void time_driver::run_due_events() {
  const event_scope exclusive(*this);
  for (;;) {
    std::unique_lock lock(mutex_);
    if (timeline_.next() > timeline_.now()) return;
    platform::job event = timeline_.take_next();
    lock.unlock();
    event.run();
  }
}

// Runs at most as many as are queued now. Returns false if it ran none.
bool time_driver::run_callbacks(const condition& done) {
  std::unique_lock lock(mutex_);
  const std::size_t queued = callbacks_.size();
  std::size_t count = 0;
  for (bool is_done = false; count < queued && !is_done; ++count) {
    const auto next = next_callback();
    if (next == callbacks_.end()) break;
    const auto running = running_.insert(
        running_.end(), {next->client, std::this_thread::get_id(), real_clock::now()});
    {
      platform::job callback = std::move(next->job);
      callbacks_.erase(next);
      lock.unlock();
      try {
        callback.run();
      } catch (...) {
        std::terminate();  // as on the threads of a real manager
      }
    }
    is_done = done();
    lock.lock();
    running_.erase(running);
  }
  return count > 0;
}

// Moves to the next event, or to `until`. Returns false if another thread has to act first.
bool time_driver::move_time(instant until, pace how, bool waits_for_callbacks) {
  const event_scope exclusive(*this);
  const std::lock_guard lock(mutex_);
  if (how == pace::background && is_manual_) return false;
  if (waits_for_callbacks && has_unfinished_callbacks()) return false;
  if (std::min(until, timeline_.next()) == instant::max()) return false;
  timeline_.skip_to(whole_microseconds(until));
  now_ = timeline_.now();
  return true;
}

// Returns the virtual time that the sleep has earned. Overlapping sleeps count once.
time_driver::instant time_driver::sleep_briefly() {
  const real_clock::time_point start = real_clock::now();
  std::this_thread::sleep_for(poll_interval);
  const std::lock_guard lock(mutex_);
  const real_clock::time_point from = std::max(start, slept_until_);
  slept_until_ = real_clock::now();
  return now() + (slept_until_ - from);
}

// Without this, `while (!mutex.try_lock()) {}` would never see a key expire.
void time_driver::break_busy_loop() {
  if (++instant_calls_ <= instant_rounds_max) return;
  drive([] { return false; }, now() + busy_loop_step, pace::jump);
}

// The same loop with a real sleep would take minutes to count as busy.
void time_driver::break_polling_loop() {
  std::unique_lock lock(mutex_);
  const instant step = polling_.take_step(has_stalled_future());
  lock.unlock();
  if (step > instant{0}) drive([] { return false; }, now() + step, pace::jump);
}

void time_driver::watch() {
  std::unique_lock lock(mutex_);
  // Intervals are counted, so that a pause in a debugger counts as only one.
  for (std::chrono::milliseconds idle{0};;) {
    watchdog_needed_.wait(lock, [this] { return is_shut_down_ || needs_watchdog(); });
    const std::uint64_t seen = activity_;
    if (watchdog_needed_.wait_for(lock, watchdog_interval, [this] { return is_shut_down_; }))
      return;
    const auto should_stand_back = [this, seen] {
      return !needs_watchdog() || (!is_shared_ && activity_ != seen);
    };
    // A callback that waits for a future is inside a call, but does not drive.
    if (should_stand_back() || (calls_ > 0 && running_.empty())) {
      idle = {};
      continue;
    }
    idle += watchdog_interval;
    lock.unlock();
    run_due_events();
    if (!is_manual_ && (idle >= stall_timeout || is_shared_)) {
      drive(
          [&] {
            const std::lock_guard relock(mutex_);
            return is_manual_ || should_stand_back();
          },
          instant::max(), pace::background);
    }
    lock.lock();
    if (activity_ != seen) idle = {};
  }
}

void time_driver::note_caller() {
  const std::thread::id caller = std::this_thread::get_id();
  if (caller == watchdog_.get_id()) return;
  ++activity_;
  if (caller != first_thread_) is_shared_ = true;
}

void time_driver::wake_watchdog() {
  if (!needs_watchdog()) return;
  if (!watchdog_.joinable()) {
    watchdog_ = detail::quiet_thread([self = shared_from_this()] { self->watch(); });
  }
  watchdog_needed_.notify_one();
}

// With a single thread, each call makes the watchdog stand back.
bool time_driver::has_stalled_future() const { return external_waits_ > 0 && !is_shared_; }

bool time_driver::needs_watchdog() const {
  return !is_shut_down_ && (external_waits_ > 0 || (is_abandoned_ && !callbacks_.empty()));
}

// A callback that has run for long on another thread does not count: it may be waiting for us.
bool time_driver::has_unfinished_callbacks() {
  return next_callback() != callbacks_.end() ||
         std::ranges::any_of(running_, [](const running_callback& r) {
           return r.thread != std::this_thread::get_id() &&
                  real_clock::now() - r.since < stall_timeout;
         });
}

std::deque<time_driver::queued_callback>::iterator time_driver::next_callback() {
  return std::ranges::find_if(callbacks_, [this](const queued_callback& c) {
    return std::ranges::none_of(running_, [&c](const running_callback& r) {
      return r.client == c.client && r.thread != std::this_thread::get_id();
    });
  });
}

}  // namespace redlock::testing
